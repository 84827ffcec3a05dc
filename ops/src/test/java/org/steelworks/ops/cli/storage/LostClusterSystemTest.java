package org.steelworks.ops.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.S3Commands;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.lab.LabCluster;
import org.steelworks.ops.lab.Relay;
import org.steelworks.ops.platform.machine.LinkRate;
import org.steelworks.ops.remote.s3.S3Server;
import org.steelworks.ops.remote.s3.S3Storage;

/**
 * Tests that a run with its shards and checkpoint mirror in S3 resumes on a new cluster after all machines are lost.
 * {@code MirrorRulesTest} is the faster test.
 */
@Tag("long")
@Timeout(1800)
@Tag("needs-root")
class LostClusterSystemTest {
    private static final int STEPS = 600;
    private static final Duration DEADLINE = Duration.ofMinutes(10);

    private final S3Server server = S3Server.shared();
    private final int port =
            URI.create(server.environment().get("AWS_ENDPOINT_URL")).getPort();

    @TempDir
    private Path dir;

    @Test
    void shouldResumeOnANewClusterAndMatchAnUninterruptedRun() throws Exception {
        S3Url bucket = server.newBucket();
        Path localRecipe = TinyRun.write(dir.resolve("job"), STEPS);
        String text = Files.readString(localRecipe).replace("global_batch: 2", "global_batch: 8");
        Files.writeString(localRecipe, text);
        Path recipe = Files.writeString(
                localRecipe.resolveSibling("s3.yaml"),
                text.replace("path: shards", "path: " + bucket + "/shards")
                        .replace("every_steps: 100", "every_steps: 10, mirror: " + bucket + "/mirror")
                        .replace("{min: 1, max: 1}, replicas: all", "{min: 2, max: 2}, replicas: 2"));
        try (S3Storage storage = S3Storage.open(server.settings())) {
            for (Path shard : Disk.list(localRecipe.resolveSibling("shards"))) {
                storage.upload(shard, bucket.resolve("shards/" + shard.getFileName()));
            }
        }

        long mirroredStep;
        ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(dir.resolve("s3.sock")));
        try (Relay relay = Relay.start(socket, () -> SocketChannel.open(new InetSocketAddress("127.0.0.1", port)))) {
            try (TestCluster first = new TestCluster("first")) {
                first.start(8);
                for (int machine = 2; machine <= 8; machine++) {
                    // Throttling the network keeps the run from finishing on this cluster without using CPU time.
                    first.lab.throttle(machine, new LinkRate(1_000_000));
                }
                first.submit(recipe);
                first.awaitWorkers(2);
                first.steel("scale", first.run.getFileName(), "--workers", 8);
                first.awaitWorkers(8);
                first.lab.kill(2);
                first.awaitWorkers(7);
                first.lab.kill(8);
                long stepAfterFailures = first.awaitWorkers(6);
                mirroredStep = first.awaitLine("events.jsonl", line -> isMirrored(line, stepAfterFailures));
            }
            Disk.delete(dir.resolve("first"));

            try (TestCluster second = new TestCluster("second")) {
                second.start(1);
                second.submit(Files.writeString(recipe, Files.readString(recipe).replace("min: 2", "min: 1")));
                second.awaitLine("events.jsonl", line -> isMirrored(line, STEPS));

                Matcher restored = Pattern.compile("step (\\d+) was restored")
                        .matcher(Files.readString(second.run.resolve("events.jsonl")));
                assertThat(restored.find()).isTrue();
                assertThat(Long.parseLong(restored.group(1))).isBetween(mirroredStep, STEPS - 1L);
                System.out.println("On the new cluster, " + restored.group());
                new TrainedRun(second.run)
                        .assertSameAs(TrainedRun.reference(localRecipe, dir.resolve("calm"), STEPS), STEPS);
            }
        }
    }

    private static boolean isMirrored(JsonNode event, long fromStep) {
        return event.path("type").asText().equals("mirrored")
                && event.path("step").asLong() >= fromStep;
    }

    /** A cluster with one job. Closing it cuts the power of all its machines. */
    private final class TestCluster implements AutoCloseable {
        private final LabCluster lab;
        private final int httpPort;
        private Path run;
        private long lastAwaitedStep;

        TestCluster(String name) throws IOException {
            List<String> launcher = new ArrayList<>(List.of("env"));
            server.environment().forEach((key, value) -> launcher.add(key + "=" + value));
            launcher.addAll(
                    SteelProcess.builder(LabRun.SMALL_JVM_FLAGS, List.of()).command());
            httpPort = FreePort.find();
            lab = new LabCluster(dir.resolve(name), launcher, 1);
        }

        void start(int machines) throws IOException {
            lab.add();
            ProcessBuilder tunnel = new ProcessBuilder(
                    System.getProperty("java.home") + "/bin/java",
                    "-cp",
                    System.getProperty("java.class.path"),
                    Tunnel.class.getName(),
                    String.valueOf(port),
                    dir.resolve("s3.sock").toString());
            lab.lab()
                    .wrapCommand(1, tunnel)
                    .redirectErrorStream(true)
                    .redirectOutput(dir.resolve("tunnel.log").toFile())
                    .start();
            await("the first machine serves").atMost(DEADLINE).until(lab::isServing);
            lab.serve(httpPort);
            for (int machine = 2; machine <= machines; machine++) {
                lab.add();
            }
            await("all workers are idle")
                    .atMost(DEADLINE)
                    .pollInterval(Duration.ofSeconds(2))
                    .until(() -> {
                        JsonNode workers = Steel.JSON
                                .readTree(CliRun.of(withClusterOptions("status", "--json"))
                                        .out())
                                .path("workers");
                        return Collections.frequency(workers.findValuesAsText("state"), "idle") == machines;
                    });
        }

        private Object[] withClusterOptions(Object... arguments) {
            return Stream.<Object>concat(
                            Stream.of(arguments),
                            Stream.of("--cluster", "http://127.0.0.1:" + httpPort, "--token-file", lab.tokenFile()))
                    .toArray();
        }

        void steel(Object... arguments) {
            Steel.ok(withClusterOptions(arguments));
        }

        void submit(Path recipe) throws IOException, InterruptedException {
            new S3Commands(server.environment(), dir).runExpectingSuccess(withClusterOptions("submit", recipe));
            run = lab.stateDir().resolve("jobs/pretrain-0001");
        }

        /** Waits for a step with the given worker count that follows the previously awaited step, and returns it. */
        long awaitWorkers(int workers) {
            long after = lastAwaitedStep;
            lastAwaitedStep = awaitLine(
                    "metrics.jsonl",
                    line -> line.path("workers").asInt() == workers
                            && line.path("step").asLong() > after);
            return lastAwaitedStep;
        }

        /** Returns the step of the first matching line. */
        long awaitLine(String name, Predicate<JsonNode> condition) {
            return await().atMost(DEADLINE)
                    .pollInterval(Duration.ofMillis(500))
                    .until(
                            () -> {
                                String job = CliRun.of(withClusterOptions("job", run.getFileName(), "--json"))
                                        .out();
                                String text =
                                        Files.exists(run.resolve(name)) ? Files.readString(run.resolve(name)) : "";
                                for (String line : text.substring(0, text.lastIndexOf('\n') + 1)
                                        .lines()
                                        .toList()) {
                                    JsonNode json = Steel.JSON.readTree(line);
                                    if (condition.test(json)) {
                                        return json.path("step").asLong();
                                    }
                                }
                                assertThat(Steel.JSON
                                                .readTree(job)
                                                .path("state")
                                                .asText())
                                        .as(job)
                                        .isNotIn("failed", "succeeded");
                                return 0L;
                            },
                            step -> step > 0);
        }

        @Override
        public void close() throws IOException {
            lab.close();
        }
    }

    /** Forwards a loopback port of a simulated machine to the S3 server's Unix socket. Exits when the machine stops. */
    static final class Tunnel {
        private Tunnel() {}

        public static void main(String[] arguments) throws IOException {
            ServerSocketChannel listener =
                    ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])));
            try (Relay relay =
                    Relay.start(listener, () -> SocketChannel.open(UnixDomainSocketAddress.of(arguments[1])))) {
                ProcessHandle.current().parent().orElseThrow().onExit().join();
            }
        }
    }
}
