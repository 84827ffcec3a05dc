package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;

/**
 * The result of resolving a host and comparing it with this machine's addresses.
 *
 * @param resolved whether the host resolves to an address
 * @param local whether that address belongs to this machine
 * @param loopback whether it is a loopback address, which other machines cannot reach
 * @param localAddresses the addresses at which other machines may reach this one
 */
public record HostLocation(boolean resolved, boolean local, boolean loopback, List<String> localAddresses) {
    /** Resolves a host name or address. */
    public static HostLocation of(String host) throws SocketException {
        List<String> localAddresses = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(candidate -> !candidate.isLoopbackAddress() && !candidate.isLinkLocalAddress())
                .map(InetAddress::getHostAddress)
                .sorted()
                .toList();
        try {
            InetAddress address = InetAddress.getByName(host);
            boolean local = address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
            return new HostLocation(true, local, address.isLoopbackAddress(), localAddresses);
        } catch (UnknownHostException e) {
            return new HostLocation(false, false, false, localAddresses);
        }
    }

    /** @throws NotReachableYet if the name of this node does not resolve */
    public static void requireResolved(String host) throws IOException {
        if (!of(host).resolved()) {
            throw new NotReachableYet("this node's name " + host + " cannot be resolved here (check its spelling; if it"
                    + " is published only after the node has started, add --bind with this machine's address)");
        }
    }

    /** Formats this machine's addresses for a message. */
    public String localAddressesText() {
        return localAddresses.isEmpty() ? "no address" : String.join(", ", localAddresses);
    }
}
