package org.steelworks.ops.admin.doctor;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.InterfaceMtu;
import org.steelworks.core.aeron.StreamPlan;
import org.steelworks.ops.admin.join.Enrolment;
import org.steelworks.ops.admin.join.EnrolmentOptions;
import org.steelworks.ops.admin.join.HostLocation;
import org.steelworks.ops.admin.join.Invitation;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.admin.join.JoinKeys;
import org.steelworks.ops.admin.join.LocalSettings;
import org.steelworks.ops.admin.join.LoopbackRule;
import org.steelworks.ops.admin.join.RegistryService;

/** Checks whether this machine can join a cluster. Blocks for up to about 11 s per control node. */
public final class JoinCheck {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration REJECTION_TIMEOUT = Duration.ofSeconds(1);

    private JoinCheck() {}

    /**
     * Runs the checks for a join file.
     *
     * @param workers the number of workers that the node would run
     * @param local the settings that the node would add to those of the join file
     */
    public static List<Finding> of(JoinBundle bundle, int workers, LocalSettings local, Clock clock)
            throws IOException {
        JoinKeys keys = JoinKeys.of(bundle);
        Candidate node = new Candidate(bundle.host(), bundle.port(), bundle.dataPort(), workers, local);
        JoinFacts facts = node.facts(
                clock.instant(),
                new Validity(keys.validFrom(), keys.issuedAt(), bundle.expires()),
                local.bind().isEmpty() ? bundle.loopbackProblem() : Optional.empty(),
                probeControlNodes(bundle, new ControlProbe(keys.context(), CONNECT_TIMEOUT, REJECTION_TIMEOUT)));
        List<Finding> findings = new ArrayList<>(JoinRule.findings(bundle.node(), bundle.host(), facts));
        // The registry can only be queried if a control node of this cluster is running.
        if (!bundle.roles().contains("control")
                && facts.controlProbes().stream()
                        .anyMatch(control -> control.outcome() == ControlProbeResult.Outcome.ACCEPTED
                                || control.outcome() == ControlProbeResult.Outcome.CLIENT_CERTIFICATE_REJECTED)) {
            findings.add(checkRevocation(bundle));
        }
        return findings;
    }

    /** Runs the checks for an invitation. Does not consume a use of the invitation, and writes no file. */
    public static List<Finding> of(
            Invitation invitation, EnrolmentOptions applicant, int workers, LocalSettings local, Clock clock)
            throws IOException {
        Enrolment enrolment;
        try {
            enrolment = new Enrolment(invitation, applicant);
        } catch (IOException e) {
            return List.of(Finding.missing("enrolment", e.getMessage(), ""));
        }
        if (enrolment.existing().isPresent()) {
            return of(enrolment.existing().get(), workers, local, clock);
        }
        Invitation.Terms terms = invitation.terms();
        JoinFacts facts = new Candidate(enrolment.host(), enrolment.port(), enrolment.dataPort(), workers, local)
                .facts(
                        clock.instant(),
                        new Validity(terms.made(), terms.made(), terms.expires()),
                        Optional.empty(),
                        List.of());
        return JoinRule.findings(enrolment.host(), invitation(enrolment, terms), facts);
    }

    private static Finding invitation(Enrolment enrolment, Invitation.Terms terms) {
        String item = "invitation";
        try {
            return Finding.ok(
                    item,
                    "this machine can enrol as " + enrolment.name() + " until " + terms.expires() + "; uses left: "
                            + enrolment.check()
                            + (terms.ephemeral()
                                    ? "; it is ephemeral, and is dismissed after " + terms.dismissAfterSeconds()
                                            + " s away"
                                    : ""));
        } catch (IOException e) {
            return enrolment.hasKey()
                    ? Finding.warning(
                            item, e.getMessage(), "this machine may have enrolled already: try steel node --join")
                    : Finding.missing(item, e.getMessage(), "");
        }
    }

    private static Finding checkRevocation(JoinBundle bundle) {
        String item = "registry";
        try {
            String revocationReason = RegistryService.revocationReason(bundle);
            return revocationReason.isEmpty()
                    ? Finding.ok(item, bundle.node() + " is not revoked")
                    : Finding.missing(item, revocationReason, "");
        } catch (IOException e) {
            return Finding.warning(
                    item, e.getMessage(), "without that port this node gets no revocations and no new data key");
        }
    }

    private record Validity(Instant from, Instant issued, Instant until) {}

    /** The node that this machine would run. */
    private record Candidate(String host, int port, int dataPort, int workers, LocalSettings local) {
        JoinFacts facts(
                Instant now,
                Validity validity,
                Optional<LoopbackRule.Problem> loopback,
                List<ControlProbeResult> controlProbes)
                throws IOException {
            String bind = local.bind();
            String listenHost = bind.isEmpty() ? host : bind;
            HostLocation location = HostLocation.of(listenHost);
            AeronSettings aeron = DoctorSettings.aeron(local);
            return new JoinFacts(
                    now,
                    validity.from(),
                    validity.issued(),
                    validity.until(),
                    location,
                    bind,
                    loopback,
                    ports(this, listenHost, location),
                    controlProbes,
                    InterfaceMtu.of(host, bind),
                    new JoinFacts.Requirements(
                            aeron.udpMtuBytes(),
                            aeron.folder(),
                            StreamPlan.sharedMemoryBytes(workers + 1, 1, aeron),
                            aeron.socketBufferBytes()),
                    freeBytes(aeron.folder()),
                    grantedSocketBufferBytes(aeron.socketBufferBytes()));
        }
    }

    private static List<JoinFacts.Port> ports(Candidate node, String listenHost, HostLocation location)
            throws UnknownHostException {
        // Binding to another machine's address always fails, so test the port on the wildcard address in that case.
        InetAddress bindAddress =
                location.local() ? InetAddress.getByName(listenHost) : new InetSocketAddress(0).getAddress();
        List<JoinFacts.Port> ports = new ArrayList<>();
        ports.add(
                new JoinFacts.Port(false, node.port(), tcpBindError(new InetSocketAddress(bindAddress, node.port()))));
        // Port 0 means that the node picks free ports.
        int last = node.dataPort() == 0 ? 0 : node.dataPort() + node.workers();
        for (int port = node.dataPort(); port <= last; port++) {
            ports.add(new JoinFacts.Port(true, port, udpBindError(new InetSocketAddress(bindAddress, port))));
        }
        return ports;
    }

    private static String tcpBindError(InetSocketAddress address) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(address);
            return "";
        } catch (IOException e) {
            return e.getMessage();
        }
    }

    private static String udpBindError(InetSocketAddress address) {
        try (DatagramChannel socket = DatagramChannel.open()) {
            socket.bind(address);
            return "";
        } catch (IOException e) {
            return e.getMessage();
        }
    }

    private static List<ControlProbeResult> probeControlNodes(JoinBundle bundle, ControlProbe probe) {
        List<ControlProbeResult> results = new ArrayList<>();
        String selfAddress = bundle.roles().contains("control") ? bundle.host() + ":" + bundle.port() : "";
        for (String control : bundle.control()) {
            if (!control.equals(selfAddress)) {
                int colon = control.lastIndexOf(':');
                results.add(probe.probe(control.substring(0, colon), Integer.parseInt(control.substring(colon + 1))));
            }
        }
        return results;
    }

    private static long freeBytes(Path folder) throws IOException {
        return Files.isDirectory(folder) ? Files.getFileStore(folder).getUsableSpace() : -1;
    }

    private static int grantedSocketBufferBytes(int requestedBytes) throws IOException {
        try (DatagramChannel socket = DatagramChannel.open()) {
            socket.setOption(StandardSocketOptions.SO_RCVBUF, requestedBytes);
            socket.setOption(StandardSocketOptions.SO_SNDBUF, requestedBytes);
            return Math.min(
                    socket.getOption(StandardSocketOptions.SO_RCVBUF),
                    socket.getOption(StandardSocketOptions.SO_SNDBUF));
        }
    }
}
