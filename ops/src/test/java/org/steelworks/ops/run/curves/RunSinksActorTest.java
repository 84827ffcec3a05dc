package org.steelworks.ops.run.curves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.node.metrics.Meters;
import org.steelworks.ops.node.status.ClusterSnapshot;

class RunSinksActorTest {
    private static final ClusterSnapshot EMPTY = new ClusterSnapshot(
            0, 0, List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), Map.of(), List.of(), List.of());

    @TempDir
    Path folder;

    private final Meters meters = new Meters();
    private ActorTestKit kit;

    @BeforeEach
    void start() {
        kit = ActorTestKit.create();
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private void append(int step) throws IOException {
        Files.writeString(
                folder.resolve("metrics.jsonl"),
                StepMetricsJson.object(
                                new StepMetrics(step, 2, 1, 1e-3, 10, 10L * step, 1, 10, null, 1, 1, null, null, 0))
                        + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    private ActorRef<RunSinks.Command> spawn() {
        return kit.spawn(RunSinks.create("pretrain-0001", folder, meters, Clock.systemUTC(), "node-1"));
    }

    private long lastTensorBoardStep() throws IOException {
        return TensorBoardSteps.lastStep(folder.resolve("tensorboard"));
    }

    @Test
    void shouldExportEachStepOnceAcrossARestartAndFlushOnStop() throws Exception {
        append(1);
        append(2);
        ActorRef<RunSinks.Command> first = spawn();
        // Plots are written last, so the other exports are complete once they exist.
        await().atMost(Duration.ofSeconds(20)).until(() -> Files.exists(folder.resolve("plots/loss.svg")));
        assertThat(lastTensorBoardStep()).isEqualTo(2);
        assertThat(meters.scrape(EMPTY)).contains("steel_train_tokens_total{job=\"pretrain-0001\"} 20.0");
        append(3);
        kit.stop(first, Duration.ofSeconds(20));
        assertThat(lastTensorBoardStep()).isEqualTo(3);
        assertThat(meters.scrape(EMPTY)).doesNotContain("pretrain-0001");

        spawn();
        append(4);
        await().atMost(Duration.ofSeconds(20))
                .until(() -> meters.scrape(EMPTY).contains("steel_train_tokens_total{job=\"pretrain-0001\"} 10.0"));

        assertThat(lastTensorBoardStep()).isEqualTo(4);
        try (Stream<Path> files = Files.list(folder.resolve("tensorboard"))) {
            assertThat(files).hasSize(2);
        }
    }
}
