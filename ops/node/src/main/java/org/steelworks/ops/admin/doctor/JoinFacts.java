package org.steelworks.ops.admin.doctor;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.steelworks.ops.admin.join.HostLocation;
import org.steelworks.ops.admin.join.LoopbackRule;

/**
 * The input of {@link JoinRule}: the current state of a machine that is about to join.
 *
 * @param now the time on this machine's clock
 * @param validFrom the start of the certificate's validity, which is earlier than {@code issued}
 * @param issued when the join file was created, on the issuing machine's clock
 * @param expires the end of the certificate's validity
 * @param location whether the join file's host is this machine
 * @param bind the local address to listen on, or empty for the join file's host
 * @param loopback the problem, if the host resolves to a loopback address
 * @param ports the ports that the node would listen on
 * @param controlProbes the probe results of the control nodes, excluding this machine
 * @param mtu the network interface's MTU in bytes, or 0 if unknown
 * @param requirements the requirements of the data plane
 * @param freeSharedMemoryBytes the free bytes in {@code requirements.sharedFolder()}, or -1 if the folder does not exist
 * @param socketBufferBytes the UDP socket buffer size that the kernel grants, in bytes
 */
record JoinFacts(
        Instant now,
        Instant validFrom,
        Instant issued,
        Instant expires,
        HostLocation location,
        String bind,
        Optional<LoopbackRule.Problem> loopback,
        List<Port> ports,
        List<ControlProbeResult> controlProbes,
        int mtu,
        Requirements requirements,
        long freeSharedMemoryBytes,
        int socketBufferBytes) {
    JoinFacts {
        ports = List.copyOf(ports);
        controlProbes = List.copyOf(controlProbes);
    }

    /**
     * A port of this machine.
     *
     * @param udp true for UDP, false for TCP
     * @param bindError the bind error, or empty if the port is free
     */
    record Port(boolean udp, int number, String bindError) {}

    /**
     * The requirements of the data plane.
     *
     * @param maxDatagramBytes the maximum datagram size in bytes
     * @param sharedFolder the memory-backed folder for streams
     * @param sharedBytes the shared memory that the node needs to start
     * @param socketBufferBytes the socket buffer size to request from the kernel, in bytes
     */
    record Requirements(int maxDatagramBytes, Path sharedFolder, long sharedBytes, int socketBufferBytes) {}
}
