package org.steelworks.ops.admin.doctor;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.steelworks.ops.admin.join.HostPlace;
import org.steelworks.ops.admin.join.LoopbackRule;

/**
 * What {@link JoinRule} decides on: a machine that is about to join, as it is now.
 *
 * @param now by the machine's clock
 * @param validFrom beginning of the file's certificate, some time before it was made
 * @param issued when the file was made, by the clock of the machine that made it
 * @param expires end of the file's certificate
 * @param place whether the file is for this machine
 * @param bind the local address that the node listens at; empty for the host of the file
 * @param loopback what is wrong if its host resolves to a loopback address
 * @param ports those that the node would listen at
 * @param controls the ways to the control nodes; none where this machine is the control node
 * @param mtu largest packet of the network interface, bytes; 0 where it is not known
 * @param needs what the data plane takes
 * @param sharedFree bytes free in {@code needs.sharedFolder()}; -1 where there is no such folder
 * @param socketBuffer bytes that the kernel gives a UDP socket of those asked for
 */
record JoinFacts(
        Instant now,
        Instant validFrom,
        Instant issued,
        Instant expires,
        HostPlace place,
        String bind,
        Optional<LoopbackRule.Problem> loopback,
        List<Port> ports,
        List<ControlTry> controls,
        int mtu,
        Needs needs,
        long sharedFree,
        int socketBuffer) {
    JoinFacts {
        ports = List.copyOf(ports);
        controls = List.copyOf(controls);
    }

    /**
     * A port of this machine.
     *
     * @param udp else TCP
     * @param failure why nobody can listen there; empty where it is free
     */
    record Port(boolean udp, int number, String failure) {}

    /**
     * Of the data plane.
     *
     * @param datagram longest one, bytes
     * @param sharedFolder in memory
     * @param sharedBytes without which the node does not start
     * @param socketBuffer asked of the kernel
     */
    record Needs(int datagram, Path sharedFolder, long sharedBytes, int socketBuffer) {}
}
