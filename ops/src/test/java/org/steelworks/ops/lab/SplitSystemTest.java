package org.steelworks.ops.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.job.PostgresServer;
import org.steelworks.core.node.NodeProcess;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.admin.join.CertificateAuthority;
import org.steelworks.ops.admin.join.JobStorage;
import org.steelworks.ops.admin.join.JoinBundle;

/**
 * Checks that three control nodes re-form one cluster automatically after network failures. Needs root. With
 * {@code -Dsteel.flaps=30} the link flaps for longer, and then all three nodes are isolated.
 *
 * <p>{@code NodeTest} is the quick, single-process variant.
 */
@Tag("long")
@Faults({38, 39})
@Tag("needs-root")
class SplitSystemTest {
    private static final int FLAPS = Integer.getInteger("steel.flaps", 1);
    private static final boolean EXTENDED_RUN = FLAPS > 1;
    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final int MACHINES = 3;
    private static final int PORT = 7701;
    private static final String FULL_MEMBERSHIP_LINE = "sees [m1, m2, m3]";

    @TempDir
    Path dir;

    private final List<Process> nodes = new ArrayList<>();
    private Lab lab;
    private PostgresServer database;

    @BeforeEach
    void start() throws Exception {
        lab = new Lab(dir.resolve("machines"));
        database = PostgresServer.start(lab.bridge(), lab.bridgeCommandPrefix());
        CertificateAuthority authority = CertificateAuthority.create(dir.resolve("certificates"));
        List<String> seeds = new ArrayList<>();
        for (int machine = 1; machine <= MACHINES; machine++) {
            seeds.add(lab.address(lab.add()) + ":" + PORT);
        }
        JobStorage jobs = JobStorage.of(
                database.url().replace("jdbc:postgresql://", "postgresql://steel@"),
                "",
                lab.localFolder().resolve("jobs"),
                true);
        for (int machine = 1; machine <= MACHINES; machine++) {
            Path settings = JoinBundle.issue(
                            authority, "m" + machine, lab.address(machine), PORT, 0, List.of("control"), seeds, jobs)
                    .unpack(lab.folder(machine), 0, false);
            List<String> command = new ArrayList<>(NodeProcess.command());
            command.addAll(List.of(
                    "include file(\"" + settings + "\")",
                    // Detect a lost machine faster than in production.
                    "steel.cluster.heartbeat-pause = 4s",
                    "steel.cluster.stable-after = 2s"));
            nodes.add(lab.wrapCommand(machine, new ProcessBuilder(command))
                    .redirectErrorStream(true)
                    .redirectOutput(log(machine).toFile())
                    .start());
        }
    }

    @AfterEach
    void tearDown() throws Exception {
        try {
            if (database != null) {
                database.close();
            }
        } finally {
            lab.close();
        }
    }

    private Path log(int machine) {
        return dir.resolve("m" + machine + ".log");
    }

    private List<String> membershipLines(int machine) throws IOException {
        return Files.readString(log(machine))
                .lines()
                .filter(line -> line.startsWith("sees ["))
                .toList();
    }

    private void awaitOneCluster(String when) {
        for (int machine = 1; machine <= MACHINES; machine++) {
            int node = machine;
            await(when + ", m" + node + " sees all").atMost(DEADLINE).until(() -> {
                List<String> membershipLines = membershipLines(node);
                return !membershipLines.isEmpty()
                        && membershipLines.get(membershipLines.size() - 1).equals(FULL_MEMBERSHIP_LINE);
            });
        }
    }

    /** Counts how often the machine's node dropped out of the cluster. */
    private long dropouts(int machine) throws IOException {
        return Files.readString(log(machine))
                .lines()
                .filter(line -> line.contains("is in no cluster, and tries to join one"))
                .count();
    }

    @Test
    void shouldRejoinAfterEachNetworkFailure() throws Exception {
        awaitOneCluster("at first");

        for (int flap = 0; flap < FLAPS; flap++) {
            // the fault itself: 2 s off, 2 s on
            lab.disconnect(2);
            Thread.sleep(2000);
            lab.heal(2);
            Thread.sleep(2000);
        }
        awaitOneCluster("after a link was on and off");

        if (EXTENDED_RUN) {
            long[] before = new long[MACHINES + 1];
            for (int machine = 1; machine <= MACHINES; machine++) {
                before[machine] = dropouts(machine);
                lab.disconnect(machine);
            }
            for (int machine = 1; machine <= MACHINES; machine++) {
                int node = machine;
                await("m" + node + ", alone, has no majority")
                        .atMost(DEADLINE)
                        .until(() -> dropouts(node) > before[node]);
            }
            for (int machine = 1; machine <= MACHINES; machine++) {
                lab.heal(machine);
            }
            awaitOneCluster("after a split of three");
        }
        assertThat(nodes).allMatch(Process::isAlive);
    }
}
