package org.steelworks.ops.run.curves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.testkit.ActorKits;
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
        kit = ActorKits.create();
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private void append(int step) throws IOException {
        SampleSteps.append(folder, step, Map.of("tokens", 10.0));
    }

    /** Waits for the first export. Plots are written last, so the other sinks are done once they exist. */
    private ActorRef<RunSinks.Command> spawn() throws IOException {
        Path plot = folder.resolve("plots/loss.svg");
        Files.deleteIfExists(plot);
        ActorRef<RunSinks.Command> sinks =
                kit.spawn(RunSinks.create("pretrain-0001", folder, meters, Clock.systemUTC(), "node-1"));
        await().atMost(Duration.ofSeconds(20)).until(() -> Files.exists(plot));
        return sinks;
    }

    private void awaitOneCountedStep() {
        await().atMost(Duration.ofSeconds(20))
                .until(() -> meters.scrape(EMPTY).contains("steel_train_tokens_total{job=\"pretrain-0001\"} 10.0"));
    }

    private long lastTensorBoardStep() throws IOException {
        return TensorBoardSteps.last(folder.resolve("tensorboard")).step();
    }

    @Test
    void shouldUpdateOtherSinksWhileOneFailsAndLetItCatchUp() throws Exception {
        Path obstacle = Files.createFile(folder.resolve("tensorboard"));
        append(1);
        ActorRef<RunSinks.Command> sinks = spawn();
        append(2);
        awaitOneCountedStep();

        Files.delete(obstacle);
        kit.stop(sinks, Duration.ofSeconds(20));

        String events = Files.readString(Disk.list(obstacle).get(0), StandardCharsets.ISO_8859_1);
        assertThat(Pattern.compile("grad_norm").matcher(events).results()).hasSize(2);
    }

    @Test
    void shouldExportEachStepOnceAcrossARestartAndFlushOnStop() throws Exception {
        append(1);
        append(2);
        ActorRef<RunSinks.Command> first = spawn();

        assertThat(lastTensorBoardStep()).isEqualTo(2);
        append(3);
        kit.stop(first, Duration.ofSeconds(20));
        assertThat(lastTensorBoardStep()).isEqualTo(3);

        ActorRef<RunSinks.Command> second = spawn();
        append(4);
        awaitOneCountedStep();
        kit.stop(second, Duration.ofSeconds(20));
        assertThat(meters.scrape(EMPTY)).doesNotContain("pretrain-0001");

        assertThat(lastTensorBoardStep()).isEqualTo(4);
        try (Stream<Path> files = Files.list(folder.resolve("tensorboard"))) {
            assertThat(files).hasSize(2);
        }
    }
}
