package org.steelworks.ops.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.admin.doctor.ControlProbeResult.Outcome;
import org.steelworks.ops.admin.doctor.Finding.State;
import org.steelworks.ops.admin.join.HostLocation;
import org.steelworks.ops.admin.join.LoopbackRule;

class JoinRuleTest {
    private static final Instant ISSUED = Instant.parse("2026-03-01T12:00:00Z");
    private static final HostLocation LOCAL_HOST = new HostLocation(true, true, false, List.of("10.0.0.2"));
    private static final List<JoinFacts.Port> FREE_PORTS = List.of(
            new JoinFacts.Port(false, 7701, ""),
            new JoinFacts.Port(true, 7710, ""),
            new JoinFacts.Port(true, 7711, ""));

    private Instant now = ISSUED.plusSeconds(600);
    private HostLocation location = LOCAL_HOST;
    private Optional<LoopbackRule.Problem> loopback = Optional.empty();
    private List<JoinFacts.Port> ports = FREE_PORTS;
    private List<ControlProbeResult> probeResults = List.of(probeResult(Outcome.ACCEPTED, ""));
    private int mtu = 1500;
    private long sharedMemoryFreeBytes = 64L << 20;
    private int socketBuffer = 2 << 20;

    private static ControlProbeResult probeResult(Outcome outcome, String detail) {
        return new ControlProbeResult("10.0.0.2", "10.0.0.1", 7701, outcome, detail);
    }

    private List<Finding> findings() {
        return JoinRule.findings(
                "gpu-2",
                "10.0.0.2",
                new JoinFacts(
                        now,
                        ISSUED.minus(Duration.ofDays(1)),
                        ISSUED,
                        ISSUED.plus(Duration.ofDays(3650)),
                        location,
                        "",
                        loopback,
                        ports,
                        probeResults,
                        mtu,
                        new JoinFacts.Requirements(1408, Path.of("/dev/shm"), 40L << 20, 2 << 20),
                        sharedMemoryFreeBytes,
                        socketBuffer));
    }

    /** Asserts that exactly one finding is not OK, and returns it. */
    private Finding onlyProblem() {
        List<Finding> problems = findings().stream()
                .filter(finding -> finding.state() != State.OK)
                .toList();
        assertThat(problems).hasSize(1);
        assertThat(problems.get(0).advice()).isNotEmpty();
        return problems.get(0);
    }

    @Test
    void shouldListPassingChecks() {
        assertThat(findings())
                .allMatch(finding ->
                        finding.state() == State.OK && finding.advice().isEmpty())
                .extracting(Finding::item)
                .containsExactly(
                        "address",
                        "certificate",
                        "clock",
                        "TCP ports",
                        "UDP ports",
                        "control node",
                        "TLS",
                        "protocol",
                        "MTU",
                        "stream memory",
                        "UDP buffers");
        assertThat(findings()).extracting(Finding::description).contains("7701 free", "7710 to 7711 free");
    }

    @Test
    void shouldReportAJoinFileIssuedForAnotherHost() {
        location = new HostLocation(true, false, false, List.of("10.0.0.3", "10.1.0.3"));
        assertThat(onlyProblem().description())
                .isEqualTo("the file is for the machine at 10.0.0.2, and this one has 10.0.0.3, 10.1.0.3");

        location = new HostLocation(false, false, false, List.of());
        assertThat(onlyProblem().description()).contains("a name that cannot be resolved here");
    }

    @Test
    void shouldReportAHostOnLoopback() {
        loopback = Optional.of(new LoopbackRule.Problem(true, "reason", "advice"));
        assertThat(onlyProblem()).isEqualTo(Finding.missing("address", "reason", "advice"));

        loopback = Optional.of(new LoopbackRule.Problem(false, "reason", "advice"));
        assertThat(onlyProblem().state()).isEqualTo(State.WARNING);
    }

    @Test
    void shouldReportAWrongClock() {
        now = ISSUED.minusSeconds(300);
        assertThat(onlyProblem().state()).isEqualTo(State.WARNING);
        assertThat(onlyProblem().description())
                .isEqualTo("it is 2026-03-01T11:55:00Z here, and the file was made at 2026-03-01T12:00:00Z: one of the"
                        + " two clocks is wrong by 5 min or more");

        now = ISSUED.plus(Duration.ofDays(3651));
        assertThat(onlyProblem().item()).isEqualTo("certificate");
        assertThat(onlyProblem().advice()).endsWith("steel cert node gpu-2 --host 10.0.0.2");

        now = ISSUED.minus(Duration.ofDays(2));
        assertThat(findings())
                .filteredOn(finding -> finding.state() == State.MISSING)
                .extracting(Finding::description)
                .containsExactly("it is valid from 2026-02-28T12:00:00Z, and the clock here says 2026-02-27T12:00:00Z");
    }

    @Test
    void shouldReportPortsInUse() {
        ports = List.of(FREE_PORTS.get(0), FREE_PORTS.get(1), new JoinFacts.Port(true, 7711, "Address already in use"));

        assertThat(onlyProblem().item()).isEqualTo("UDP ports");
        assertThat(onlyProblem().description()).isEqualTo("7711 cannot be bound: Address already in use");
    }

    @Test
    void shouldReportSourceDestinationAndPort() {
        probeResults = List.of(probeResult(Outcome.TIMED_OUT, "waited 5 s"));
        assertThat(onlyProblem().description())
                .isEqualTo("no answer from 10.0.0.2 to 10.0.0.1, TCP port 7701: waited 5 s");
        assertThat(onlyProblem().advice())
                .contains("allow TCP port 7701 through every firewall between 10.0.0.2 and 10.0.0.1");

        probeResults = List.of(probeResult(Outcome.CONNECTION_REFUSED, ""));
        assertThat(onlyProblem().description()).contains("from 10.0.0.2 to 10.0.0.1, TCP port 7701", "closed port");

        probeResults = List.of(probeResult(Outcome.NO_ROUTE, "Network is unreachable"));
        assertThat(onlyProblem().description()).contains("from 10.0.0.2 to 10.0.0.1", "Network is unreachable");
    }

    @Test
    void shouldExplainTlsFailures() {
        probeResults = List.of(probeResult(Outcome.UNTRUSTED_CA, "path validation"));
        assertThat(onlyProblem().item()).isEqualTo("TLS");
        assertThat(onlyProblem().description()).contains("10.0.0.1:7701 belongs to another cluster");

        probeResults = List.of(probeResult(Outcome.CERTIFICATE_DATE_INVALID, ""));
        assertThat(onlyProblem().description()).contains("is not valid at 2026-03-01T12:10:00Z, the time here");

        probeResults = List.of(probeResult(Outcome.CLIENT_CERTIFICATE_REJECTED, "bad_certificate"));
        assertThat(onlyProblem().description()).contains("refuses this machine's certificate: bad_certificate");
    }

    @Test
    void shouldSkipConnectivityChecksOnTheControlNode() {
        probeResults = List.of();

        assertThat(findings())
                .extracting(Finding::item, Finding::state)
                .contains(org.assertj.core.groups.Tuple.tuple("control node", State.OK))
                .noneMatch(finding -> finding.toList().contains("TLS"));
    }

    @Test
    void shouldCheckDataPlaneRequirements() {
        mtu = 283;
        assertThat(onlyProblem().description()).contains("packets of 283 bytes", "makes packets of 284");
        mtu = 1435;
        assertThat(findings())
                .contains(Finding.ok(
                        "MTU", "1435 bytes; the node lowers steel.aeron.udp-mtu, and makes packets of 1404"));

        sharedMemoryFreeBytes = 39L << 20;
        assertThat(onlyProblem().description())
                .isEqualTo("/dev/shm has 39.0 MiB free, and the node's streams need 40.0 MiB");
        sharedMemoryFreeBytes = 40L << 20;

        socketBuffer = 212_992;
        assertThat(onlyProblem().state()).isEqualTo(State.WARNING);
        assertThat(onlyProblem().advice()).isEqualTo("sysctl -w net.core.rmem_max=2097152 net.core.wmem_max=2097152");
    }
}
