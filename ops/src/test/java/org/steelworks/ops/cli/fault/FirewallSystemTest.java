package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.cli.WatchedRun;

/**
 * Tests training when a firewall allows a machine's control connection but blocks its data plane.
 *
 * <p>The fast counterparts, which need no lab cluster, are {@code LinkMonitorTest}, {@code PeerRouteTest} and
 * {@code SlotTableTest}.
 */
@Tag("long")
@Faults(42)
@Tag("needs-root")
class FirewallSystemTest {
    @TempDir
    Path dir;

    @Test
    void shouldExcludeTheBlockedMachineAndReportThePort() throws Exception {
        try (LabRun lab = new LabRun(dir.resolve("lab"))) {
            lab.lab().add();
            lab.lab().blockDataPorts(lab.lab().add());
            Path recipe = TinyRun.write(lab.lab().folder(1).resolve("job"), TinyRun.ENDLESS);
            Files.writeString(recipe, Files.readString(recipe).replace("max: 1", "max: 2"));
            TrainedRun run = lab.submit(recipe);

            String reason = "nothing arrives at UDP port 7711 of 10.77.0.2 from 10.77.0.1";
            await("the status says why")
                    .atMost(LabRun.TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> lab.steel("status").out().contains(reason));
            assertThat(run.dir().resolve("events.jsonl")).content().contains(reason);
            long before = run.steps();
            await("the run goes on").atMost(LabRun.TIMEOUT).until(() -> run.steps() > before + 100);
        }
    }

    @Test
    void shouldFallBackToUdpAndReportItIfTcpIsBlocked() throws Exception {
        try (LabRun lab = new LabRun(dir.resolve("lab"))) {
            lab.lab().add();
            lab.lab().lab().block(lab.lab().add(), "tcp", 7710, 7711);
            Path recipe = lab.writeDrillRecipe();
            TrainedRun run = lab.submit(recipe);
            Path events = run.dir().resolve("events.jsonl");

            String reason = "TCP port 7711 of 10.77.0.2 cannot be used from 10.77.0.1 (no answer within 3 s)";
            await("an event says why")
                    .atMost(LabRun.TIMEOUT)
                    .until(() ->
                            Files.exists(events) && Files.readString(events).contains(reason));
            new WatchedRun(List.of(run)).awaitSteadyTraining(2);

            assertThat(events).content().containsOnlyOnce(reason);
            lab.stopAndCompare(List.of(run), recipe, dir.resolve("calm"));
        }
    }
}
