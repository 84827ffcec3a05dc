package org.steelworks.ops.admin.doctor;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.core.aeron.InterfaceMtu;
import org.steelworks.core.protocol.WireProtocol;
import org.steelworks.ops.admin.join.HostLocation;
import org.steelworks.ops.admin.join.LoopbackRule;
import org.steelworks.ops.platform.machine.ByteSize;

/** Predicts the problems that a machine will have when it joins, with advice for each. */
final class JoinRule {

    /** How far the local time may precede the join file's creation time without a warning. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    private static final String PORT_OPTIONS_HINT =
            "steel cert node, or steel node with an invitation, takes --port and --data-port";

    private JoinRule() {}

    /**
     * @param node the node name in the join file
     * @param host the address in the join file
     */
    static List<Finding> findings(String node, String host, JoinFacts facts) {
        List<Finding> findings = new ArrayList<>();
        findings.add(facts.loopback()
                .map(JoinRule::loopback)
                .orElseGet(() -> address(host, facts.bind(), facts.location())));
        findings.add(certificate(node, host, facts));
        findings.add(clock(facts));
        findings.addAll(ports(facts.ports()));
        if (facts.controlProbes().isEmpty()) {
            findings.add(Finding.ok("control node", "this machine is the control node: others join it"));
        }
        for (ControlProbeResult control : facts.controlProbes()) {
            findings.add(checkReachability(control));
            if (control.connected()) {
                findings.add(tls(control, facts.now()));
            }
        }
        findings.addAll(checkDataPlane(facts));
        return findings;
    }

    /**
     * Returns the findings for a machine that has not enrolled yet.
     *
     * @param invitation the result of checking the invitation with the control node
     */
    static List<Finding> findings(String host, Finding invitation, JoinFacts facts) {
        List<Finding> findings = new ArrayList<>(List.of(address(host, facts.bind(), facts.location()), invitation));
        findings.addAll(ports(facts.ports()));
        findings.addAll(checkDataPlane(facts));
        return findings;
    }

    private static List<Finding> checkDataPlane(JoinFacts facts) {
        List<Finding> findings = new ArrayList<>();
        findings.add(Finding.ok(
                "protocol",
                WireProtocol.version() + "; steel version on the control node must print the same version"));
        findings.add(mtu(facts.mtu(), facts.requirements()));
        findings.add(sharedMemory(facts));
        findings.add(socketBuffer(facts));
        return findings;
    }

    private static Finding loopback(LoopbackRule.Problem problem) {
        return problem.fatal()
                ? Finding.missing("address", problem.reason(), problem.advice())
                : Finding.warning("address", problem.reason(), problem.advice());
    }

    private static Finding address(String host, String bind, HostLocation location) {
        if (!bind.isEmpty()) {
            return Finding.ok(
                    "address",
                    "listens at " + bind + "; " + host + " must forward the ports below to it (not checked from here)");
        }
        if (location.local()) {
            return Finding.ok("address", host + " is this machine");
        }
        return location.resolved()
                ? Finding.missing(
                        "address",
                        "the file is for the machine at " + host + ", and this one has "
                                + location.localAddressesText(),
                        "create a file for this machine:  steel cert node NAME --host ADDRESS;  behind NAT, add "
                                + " --bind 0.0.0.0")
                : Finding.missing(
                        "address",
                        "the file is for the machine " + host + ", a name that cannot be resolved here",
                        "add the name to the DNS or to /etc/hosts, or make a file with  --host ADDRESS");
    }

    private static Finding certificate(String node, String host, JoinFacts facts) {
        String item = "certificate";
        if (facts.now().isBefore(facts.validFrom())) {
            return Finding.missing(
                    item,
                    "it is valid from " + facts.validFrom() + ", and the clock here says "
                            + truncateToSeconds(facts.now()),
                    "set the clock of this machine, and check the clock of the machine that created the file");
        }
        return facts.now().isAfter(facts.expires())
                ? Finding.missing(
                        item,
                        "it expired on " + facts.expires() + ", and the clock here says "
                                + truncateToSeconds(facts.now()),
                        "set the clock, or make a new file:  steel cert node " + node + " --host " + host)
                : Finding.ok(item, "valid until " + facts.expires());
    }

    /** Checks the clock against the join file's creation time, because a non-member cannot get the cluster's time. */
    private static Finding clock(JoinFacts facts) {
        Duration lag = Duration.between(facts.now(), facts.issued());
        String localTimeText = "it is " + truncateToSeconds(facts.now()) + " here";
        return lag.compareTo(CLOCK_TOLERANCE) > 0
                ? Finding.warning(
                        "clock",
                        localTimeText + ", and the file was made at " + truncateToSeconds(facts.issued())
                                + ": one of the two clocks is wrong by " + lag.toMinutes() + " min or more",
                        "synchronize both machines with NTP, for example  timedatectl set-ntp true;  a clock that"
                                + " is a day slow makes the certificate invalid")
                : Finding.ok(
                        "clock",
                        localTimeText
                                + ", after the file was made; steel status compares it with the control node's after the"
                                + " join");
    }

    private static Instant truncateToSeconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    private static List<Finding> ports(List<JoinFacts.Port> ports) {
        List<Finding> findings = new ArrayList<>();
        for (boolean udp : new boolean[] {false, true}) {
            String protocol = udp ? "UDP" : "TCP";
            List<JoinFacts.Port> protocolPorts =
                    ports.stream().filter(port -> port.udp() == udp).toList();
            List<JoinFacts.Port> unavailablePorts = protocolPorts.stream()
                    .filter(port -> !port.bindError().isEmpty())
                    .toList();
            findings.add(
                    unavailablePorts.isEmpty()
                            ? Finding.ok(protocol + " ports", range(protocolPorts) + " free")
                            : Finding.missing(
                                    protocol + " ports",
                                    numbers(unavailablePorts) + " cannot be bound: "
                                            + unavailablePorts.get(0).bindError(),
                                    "is this node already running, or does another program use the port?  ss -lnp  shows which; "
                                            + PORT_OPTIONS_HINT + " for other ports"));
        }
        return findings;
    }

    private static String range(List<JoinFacts.Port> ports) {
        int first = ports.get(0).number();
        int last = ports.get(ports.size() - 1).number();
        return first == last ? Integer.toString(first) : first + " to " + last;
    }

    private static String numbers(List<JoinFacts.Port> ports) {
        return ports.stream().map(port -> Integer.toString(port.number())).collect(Collectors.joining(", "));
    }

    private static Finding checkReachability(ControlProbeResult control) {
        String item = "control node";
        String to = control.host() + ", TCP port " + control.port();
        String route = "from " + control.localAddress() + " to " + to;
        return switch (control.outcome()) {
            case UNKNOWN_HOST ->
                Finding.missing(
                        item,
                        control.host() + " is a name that cannot be resolved here",
                        "add the name to the DNS or to /etc/hosts");
            case NO_ROUTE ->
                Finding.missing(
                        item,
                        "there is no route " + route + ": " + control.detail(),
                        "check the network:  ip route get " + control.host());
            case TIMED_OUT ->
                Finding.missing(
                        item,
                        "no answer " + route + ": " + control.detail(),
                        "check that the machine is running, and allow TCP port " + control.port()
                                + " through every firewall between " + control.localAddress() + " and "
                                + control.host());
            case CONNECTION_REFUSED ->
                Finding.missing(
                        item,
                        "the connection " + route + ", reaches a closed port",
                        "start  steel node --join  there first; if it is already running, a firewall rejects the port");
            default -> Finding.ok(item, to + " can be reached from " + control.localAddress());
        };
    }

    private static Finding tls(ControlProbeResult control, Instant now) {
        String item = "TLS";
        String address = control.host() + ":" + control.port();
        return switch (control.outcome()) {
            case UNTRUSTED_CA ->
                Finding.missing(
                        item,
                        address + " belongs to another cluster: its certificate was signed by another authority",
                        "all join files of a cluster come from one  steel cert init;  create this machine's file"
                                + " again where the control node's file was created");
            case HOSTNAME_MISMATCH ->
                Finding.missing(
                        item,
                        "the server at " + address + " has the certificate of another address: " + control.detail(),
                        "start the control node with the join file for its own machine");
            case CERTIFICATE_DATE_INVALID ->
                Finding.missing(
                        item,
                        "the certificate of " + address + " is not valid at " + truncateToSeconds(now)
                                + ", the time here",
                        "compare  date -u  on both machines");
            case CLIENT_CERTIFICATE_REJECTED ->
                Finding.missing(
                        item,
                        address + " refuses this machine's certificate: " + control.detail(),
                        "compare  date -u  on both machines, and create this machine's file again where the"
                                + " control node's file was created");
            case NO_TLS ->
                Finding.missing(
                        item,
                        "the server at " + address + " does not use TLS: " + control.detail(),
                        "another program listens there, or a node that was started without a join file");
            default -> Finding.ok(item, address + " and this machine accept each other's certificates");
        };
    }

    private static Finding mtu(int mtu, JoinFacts.Requirements requirements) {
        int frame = InterfaceMtu.frameBytes(requirements.maxDatagramBytes(), mtu);
        int packet = frame + InterfaceMtu.HEADER_BYTES;
        String requirementText = (frame < requirements.maxDatagramBytes()
                        ? "the node lowers steel.aeron.udp-mtu, and"
                        : "steel.aeron.udp-mtu")
                + " makes packets of " + packet;
        if (mtu == 0) {
            return Finding.warning(
                    "MTU",
                    "unknown, because the network interface is unknown; " + requirementText,
                    "the interface must accept packets of that size");
        }
        return mtu < packet
                ? Finding.missing(
                        "MTU",
                        "the interface accepts packets of " + mtu + " bytes, and " + requirementText,
                        "raise the interface's MTU")
                : Finding.ok("MTU", mtu + " bytes; " + requirementText);
    }

    private static Finding sharedMemory(JoinFacts facts) {
        JoinFacts.Requirements requirements = facts.requirements();
        String requirementText = "the node's streams need " + ByteSize.format(requirements.sharedBytes());
        if (facts.freeSharedMemoryBytes() < 0) {
            return Finding.missing(
                    "stream memory",
                    requirements.sharedFolder() + " does not exist, and " + requirementText,
                    "steel.aeron.folder must name a memory-backed folder");
        }
        return facts.freeSharedMemoryBytes() < requirements.sharedBytes()
                ? Finding.missing(
                        "stream memory",
                        requirements.sharedFolder() + " has " + ByteSize.format(facts.freeSharedMemoryBytes())
                                + " free, and " + requirementText,
                        "mount it larger, for example  mount -o remount,size=2g " + requirements.sharedFolder()
                                + ",  or use fewer --workers")
                : Finding.ok(
                        "stream memory", ByteSize.format(facts.freeSharedMemoryBytes()) + " free; " + requirementText);
    }

    private static Finding socketBuffer(JoinFacts facts) {
        int requestedBytes = facts.requirements().socketBufferBytes();
        return facts.socketBufferBytes() < requestedBytes
                ? Finding.warning(
                        "UDP buffers",
                        "the kernel grants " + (facts.socketBufferBytes() >> 10) + " KiB of the "
                                + (requestedBytes >> 10)
                                + " KiB that steel.aeron.socket-buffer asks for: transfers between machines will be slower",
                        "sysctl -w net.core.rmem_max=" + requestedBytes + " net.core.wmem_max=" + requestedBytes)
                : Finding.ok("UDP buffers", (requestedBytes >> 10) + " KiB");
    }
}
