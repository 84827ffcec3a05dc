package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.PostgresServer;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Follows the manual through a promotion and a restore during a sweep. Three control nodes use TLS, and PostgreSQL has a
 * real standby. Every job must end with the bits of a run without faults.
 *
 * <p>The short forms are {@code JournalRecoveryActorTest}, {@code HistorySimulationTest} and {@code BackupSystemTest}.
 */
@Faults(55)
@Tag("needs-postgresql")
@Tag("long")
@Timeout(1200)
class LostDatabaseSystemTest {
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final List<String> NODES = List.of("node-1", "node-2", "node-3");

    /** The node whose folder is lost. */
    private static final String RESTORED = "node-1";

    /** The node that answers the commands and has the worker. */
    private static final String ASKED = "node-3";

    /** The first job trains until the test stops it, so the others are queued during both faults. */
    private static final String SWEEP = "train.steps=" + TinyRun.ENDLESS + ",20,30";

    private static final List<String> JOBS = List.of("pretrain-0001", "pretrain-0002", "pretrain-0003");

    @TempDir
    Path dir;

    private final List<Process> nodes = new ArrayList<>();
    private PostgresServer primary;
    private PostgresServer standby;
    private String url;

    @BeforeEach
    void startDatabases() throws Exception {
        primary = PostgresServer.start();
        standby = primary.startStandby();
    }

    @AfterEach
    void tearDown() throws Exception {
        for (Process node : nodes) {
            SteelProcess.kill(node);
        }
        standby.close();
        primary.close();
    }

    @Test
    void shouldFinishASweepAcrossAPromotionAndARestore() throws Exception {
        Path recipe = TinyRun.write(Files.createDirectories(dir.resolve("work")), TinyRun.ENDLESS);
        createCertificates();
        startNodes();
        await("the standby has the journal")
                .atMost(DEADLINE)
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(this::standbyHasEvents);

        standby.stop();
        assertThat(steel("submit", recipe, "--name", "lengths", "--sweep", SWEEP)
                        .lines())
                .containsExactlyElementsOf(JOBS);
        TrainedRun first = run(JOBS.get(0));
        first.awaitStep(1);
        primary.stop();
        standby.startAndWait();
        standby.promote();
        awaitAnswer(
                status -> status.path("attention").findValuesAsText("kind").contains("journal_went_back"), "status");
        assertSweepContinues(first);

        Path backup = dir.resolve("node.zip");
        Steel.ok("backup", dir.resolve(RESTORED), "--out", backup);
        first.awaitStep(first.steps() + 10);
        stopNodes();
        emptyDatabase();
        Disk.delete(dir.resolve(RESTORED));
        Steel.ok("restore", backup);
        startNodes();
        assertSweepContinues(first);

        steel("stop", JOBS.get(0));
        awaitStates("stopped", "succeeded", "succeeded");
        assertThat(steel("submit", recipe, "--set", "train.steps=10").strip())
                .startsWith("pretrain-")
                .isNotIn(JOBS);
        stopNodes();
        assertHealthy(recipe, JOBS.get(0), (int) first.steps());
        assertHealthy(recipe, JOBS.get(1), 20);
        assertHealthy(recipe, JOBS.get(2), 30);
    }

    private void createCertificates() throws IOException {
        Steel.ok(
                "cert",
                "init",
                "--host=127.0.0.1,127.0.0.2,127.0.0.3",
                "--port=" + FreePort.find(),
                "--data-port=0",
                "--database=postgresql://steel@%s,%s/postgres".formatted(primary.hostAndPort(), standby.hostAndPort()),
                "--jobs-dir=" + Files.createDirectory(dir.resolve("jobs")),
                "--dir=" + dir.resolve("certificates"));
    }

    private void startNodes() throws IOException {
        for (String name : NODES) {
            int port = FreePort.find();
            Path bundle = dir.resolve("certificates").resolve(name + ".join");
            int workers = name.equals(ASKED) ? 1 : 0;
            ProcessBuilder node = SteelProcess.builder(
                    List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx384m", "-Dsteel.http.port=" + port),
                    List.of("node", "--join", bundle, "--dir", dir.resolve(name), "--workers", workers));
            // The node saves its token in the user's configuration.
            node.environment().put("XDG_CONFIG_HOME", dir.resolve("config").toString());
            nodes.add(node.redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(
                            dir.resolve(name + ".log").toFile()))
                    .start());
            url = name.equals(ASKED) ? "http://127.0.0.1:" + port : url;
        }
        awaitAnswer(
                status -> status.path("members").findValuesAsText("status").equals(List.of("up", "up", "up"))
                        && status.at("/control/database/accepting").asBoolean(),
                "status");
    }

    private void stopNodes() throws InterruptedException {
        nodes.forEach(Process::destroy);
        for (Process node : nodes) {
            node.waitFor();
        }
        nodes.clear();
    }

    private boolean standbyHasEvents() throws SQLException {
        try (Connection connection = standby.connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT 1 FROM event_journal")) {
            return rows.next();
        }
    }

    private void emptyDatabase() throws SQLException {
        try (Connection connection = standby.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
        }
    }

    private void assertSweepContinues(TrainedRun first) throws IOException {
        awaitStates("running", "queued", "queued");
        first.awaitStep(first.steps() + 10);
        assertThat(steel("jobs", "--group", "lengths")).contains(JOBS);
    }

    private void assertHealthy(Path recipe, String job, int steps) throws IOException {
        run(job).assertSameAs(TrainedRun.reference(recipe, dir.resolve("calm-" + job), steps), steps);
    }

    private TrainedRun run(String job) {
        return new TrainedRun(dir.resolve("jobs").resolve(job));
    }

    /** Waits for the states of the sweep's jobs, in the order of their submission. */
    private void awaitStates(String... states) {
        for (int i = 0; i < states.length; i++) {
            String state = states[i];
            awaitAnswer(job -> job.path("state").asText().equals(state), "job", JOBS.get(i));
        }
    }

    private void awaitAnswer(Predicate<JsonNode> condition, Object... command) {
        Object[] arguments =
                Stream.concat(Stream.of(command), Stream.of("--json")).toArray();
        await().atMost(DEADLINE).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            assertThat(nodes).as("the nodes are running").allMatch(Process::isAlive);
            JsonNode answer = Steel.JSON.readTree(steel(arguments));
            assertThat(condition.test(answer)).as(answer.toString()).isTrue();
        });
    }

    private String steel(Object... arguments) {
        Path token = dir.resolve(ASKED).resolve("state/token");
        return Steel.ok(Stream.concat(Stream.of(arguments), Stream.of("--cluster", url, "--token-file", token))
                .toArray());
    }
}
