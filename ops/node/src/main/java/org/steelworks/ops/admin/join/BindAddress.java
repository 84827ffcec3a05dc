package org.steelworks.ops.admin.join;

import java.net.SocketException;

/** Checks whether a node can listen at the address of {@code steel.node.bind}. */
public final class BindAddress {
    /** Every interface of the machine. */
    private static final String ALL_INTERFACES = "0.0.0.0";

    private BindAddress() {}

    /**
     * Returns why a node cannot listen on the address, or an empty string if it can. An empty address selects the
     * default and is always valid.
     */
    public static String validationError(String bind) throws SocketException {
        if (bind.isEmpty() || bind.equals(ALL_INTERFACES)) {
            return "";
        }
        HostLocation location = HostLocation.of(bind);
        String hostError = HostRule.validationError(bind);
        if (!hostError.isEmpty() || location.local()) {
            return hostError;
        }
        return "'" + bind + "' is not an address of this machine, which has " + location.localAddressesText()
                + ": give one of its addresses, or " + ALL_INTERFACES + " for all";
    }
}
