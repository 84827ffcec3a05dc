package org.steelworks.ops.node.wiring;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.ops.platform.machine.WorkerJvm;

/** Tests a real worker process. A probe takes the place of its node. */
class WorkerMainSystemTest {
    private static final Duration STARTUP_DEADLINE = Duration.ofMinutes(5);
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private final ActorTestKit kit = ActorKits.create(WorkerMain.config());
    private final TestProbe<WorkerProtocol.FromWorker> node = kit.createTestProbe(WorkerProtocol.FromWorker.class);

    @TempDir
    private Path folder;

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    /** Artery drops a message without notice if the handshake is slow, as it is on an overloaded machine. */
    @Test
    void shouldRepeatThatItIsUpIfTheNodeDoesNotAnswer() throws Exception {
        try (MediaDriverOwner driver = MediaDriverOwner.start(AeronSettings.from(WorkerMain.config()), "m", 64 << 20)) {
            Process worker = startWorker(driver.driverFolder());
            try {
                WorkerProtocol.Up first = awaitUp(STARTUP_DEADLINE);

                assertThat(first.pid()).isEqualTo(worker.pid());
                assertThat(awaitUp(DEADLINE)).isEqualTo(first);
                assertThat(folder.resolve("worker.log")).content().doesNotContain("ActorRefProvider directly");
            } finally {
                worker.destroyForcibly().waitFor();
            }
        }
    }

    private WorkerProtocol.Up awaitUp(Duration deadline) {
        return (WorkerProtocol.Up) node.fishForMessage(
                        deadline,
                        message -> message instanceof WorkerProtocol.Up
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .get(0);
    }

    private Process startWorker(Path driverFolder) throws Exception {
        List<String> command = WorkerJvm.command(256, 256, List.of(), WorkerMain.class.getName());
        command.addAll(
                List.of("--node-actor", ActorRefResolver.get(kit.system()).toSerializationFormat(node.getRef())));
        command.addAll(List.of("--worker", "node-1/w0", "--incarnation", "1", "--threads", "1"));
        command.addAll(List.of("--aeron", driverFolder.toString(), "--machine", "m", "--stream", "5"));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("worker.log").toFile());
        builder.environment().putAll(WorkerJvm.environment(1));
        return builder.start();
    }
}
