package org.steelworks.ops.admin.join;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;

/**
 * The result of resolving a host and comparing it with this machine's addresses.
 *
 * @param known whether the host resolves to an address
 * @param here whether that address belongs to this machine
 * @param loopback whether it is a loopback address, which other machines cannot reach
 * @param own the addresses at which other machines may reach this one
 */
public record HostPlace(boolean known, boolean here, boolean loopback, List<String> own) {
    /** Resolves a host name or address. */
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

    /** Formats this machine's addresses for a message. */
    public String ownText() {
        return own.isEmpty() ? "no address" : String.join(", ", own);
    }
}
