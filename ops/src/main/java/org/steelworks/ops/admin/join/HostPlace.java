package org.steelworks.ops.admin.join;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;

/**
 * Whether a host is this machine.
 *
 * @param known whether it has an address
 * @param here whether that is one of this machine's
 * @param loopback whether that is a loopback address, which no other machine reaches
 * @param own addresses at which others may reach this machine
 */
public record HostPlace(boolean known, boolean here, boolean loopback, List<String> own) {
    /** Looks it up. */
    public static HostPlace of(String host) throws SocketException {
        List<String> own = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(each -> !each.isLoopbackAddress() && !each.isLinkLocalAddress())
                .map(InetAddress::getHostAddress)
                .sorted()
                .toList();
        try {
            InetAddress address = InetAddress.getByName(host);
            boolean here = address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
            return new HostPlace(true, here, address.isLoopbackAddress(), own);
        } catch (UnknownHostException e) {
            return new HostPlace(false, false, false, own);
        }
    }

    /** This machine's addresses for people. */
    public String ownText() {
        return own.isEmpty() ? "no address" : String.join(", ", own);
    }
}
