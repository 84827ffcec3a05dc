package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * The options of a machine that joins with an invitation. A null component selects the default, or the value of an
 * earlier enrolment in the same folder.
 *
 * @param bind the address to listen on, or empty to use the host
 */
public record EnrolmentOptions(String name, String host, Integer port, Integer dataPort, Path dir, String bind) {
    private static final Path KERNEL_HOST_NAME = Path.of("/proc/sys/kernel/hostname");

    /** The given name, or the first part of this machine's host name. */
    String nameOrDefault() throws IOException {
        if (name != null) {
            return name;
        }
        String hostName = Files.isReadable(KERNEL_HOST_NAME)
                ? Files.readString(KERNEL_HOST_NAME).strip()
                : InetAddress.getLocalHost().getHostName();
        return hostName.toLowerCase(Locale.ROOT).replaceFirst("\\..*", "").replaceAll("[^a-z0-9]", "-");
    }

    /** The node's folder. */
    public Path folder() throws IOException {
        return dir == null ? Path.of("steel-" + nameOrDefault()) : dir;
    }

    /** The local address from which this machine reaches a control node. Sends nothing. */
    static String localAddressFor(List<String> controlAddresses) throws IOException {
        String failure = "";
        boolean unresolved = false;
        for (String address : controlAddresses) {
            String controlHost = RegistryClient.host(address);
            try (DatagramChannel probe = DatagramChannel.open()) {
                probe.connect(new InetSocketAddress(InetAddress.getByName(controlHost), 1));
                if (((InetSocketAddress) probe.getLocalAddress()).getAddress() instanceof Inet4Address localAddress) {
                    return localAddress.getHostAddress();
                }
                failure = controlHost + " is reached over IPv6, and nodes use IPv4 only";
            } catch (UnknownHostException e) {
                unresolved = true;
                failure = "the control node's name " + controlHost + " cannot be resolved here";
            } catch (IOException e) {
                failure = controlHost + ": " + Objects.toString(e.getMessage(), e.toString());
            }
        }
        String reason = "this machine has no route to a control node (" + failure + ")";
        throw unresolved ? new NotReachableYet(reason) : new IOException(reason);
    }

    /**
     * Returns why other machines could not reach this one at the address {@code address}, or an empty string if they can.
     */
    String addressError(String address, List<String> controlAddresses) throws IOException {
        String hostError = HostRule.validationError(address);
        if (!hostError.isEmpty()) {
            return "--host " + hostError;
        }
        if (!bind.isEmpty()) {
            return "";
        }
        HostLocation location = HostLocation.of(address);
        String advice =
                ": give --host with an address of this machine (" + location.localAddressesText() + "), or omit it";
        if (!location.local()) {
            return address + (location.resolved() ? " is not this machine" : " cannot be resolved here") + advice;
        }
        return JoinBundle.loopbackProblem(address, controlAddresses)
                .map(problem -> problem.reason() + advice)
                .orElse("");
    }
}
