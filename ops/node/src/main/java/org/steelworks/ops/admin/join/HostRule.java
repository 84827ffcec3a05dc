package org.steelworks.ops.admin.join;

import org.bouncycastle.util.IPAddress;

/** Validates a node's host, which must be a DNS name or an IPv4 address without a port. */
public final class HostRule {
    private HostRule() {}

    /** Returns why the host is invalid, or an empty string if it is valid. */
    public static String validationError(String host) {
        if (host.startsWith("[") || host.indexOf(':') != host.lastIndexOf(':')) {
            return "'" + host
                    + "' is an IPv6 address, and nodes use IPv4 only: give an IPv4 address or a name that has one";
        }
        if (host.contains(":")) {
            return "'" + host + "' includes a port: give the name or address alone, and set the port separately";
        }
        if (host.matches("[0-9.]*") && !IPAddress.isValidIPv4(host)) {
            return "'" + host + "' is neither a name nor an IPv4 address such as 10.0.0.1";
        }
        return "";
    }
}
