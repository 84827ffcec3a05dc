package org.steelworks.ops.cli.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.PodProcesses;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.cli.console.CommandFailure;

/**
 * Runs the life cycle of ephemeral machines during training. The run must be bit-identical to a fault-free run.
 *
 * <p>{@code EphemeralRegistryTest}, {@code AbsencesTest} and {@code NodeStartTest} are the fast counterparts.
 */
@Tag("long")
class EphemeralMachinesSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String CONTROL = "node-1";

    @TempDir
    Path dir;

    private PodProcesses pods;
    private int httpPort;
    private int podPort;
    private String invitation;
    private String job;
    private TrainedRun run;
    private final Set<String> alerts = new TreeSet<>();

    @BeforeEach
    void createCluster() throws IOException {
        pods = new PodProcesses(dir);
        httpPort = FreePort.find();
        podPort = FreePort.find();
        pods.cert("init", "--host", "control.localhost", "--port", FreePort.find(), "--data-port", 0);
        invitation = pods.cert("invite", "--ephemeral", "--dismiss-after", "10s", "--uses", 3);
        Files.writeString(dir.resolve("admin"), "3f9a1c77e2b04d5896a0c3e1f7b2d648\n");
        Files.writeString(dir.resolve("viewer"), "7c2e9b05f1a84d63c0e7b3925a6f18d4\n");
    }

    @AfterEach
    void stop() throws InterruptedException {
        pods.killAll();
    }

    private CliRun steel(String role, Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", "http://127.0.0.1:" + httpPort, "--token-file", dir.resolve(role)));
        return CliRun.of(all.toArray());
    }

    private void startControl() throws IOException {
        pods.start(
                CONTROL,
                httpPort,
                "--join=" + dir.resolve("certs/node-1.join"),
                "--workers=0",
                "--admin-token-file=" + dir.resolve("admin"),
                "--viewer-token-file=" + dir.resolve("viewer"));
    }

    private void startPod(String name, String host) throws IOException {
        pods.start(
                name,
                0,
                "--join=" + invitation,
                "--name=" + name,
                "--host=" + host,
                "--port=" + podPort,
                "--data-port=0",
                "--workers=1",
                "--worker-logs-to-stderr");
    }

    /** Reads the status as a viewer, and records its alerts. Empty while the control node is away. */
    private JsonNode status() throws IOException {
        JsonNode status = JSON.readTree(steel("viewer", "status", "--json").out());
        status.path("attention").forEach(alert -> alerts.add(alert.path("kind").asText()));
        return status;
    }

    private static List<String> enrolled(JsonNode status) {
        return status.path("ephemeral_nodes").findValuesAsText("name");
    }

    private void awaitEnrolled(String... names) throws IOException {
        pods.awaitOrDumpLogs(
                "enrolled: " + List.of(names), () -> enrolled(status()).equals(List.of(names)));
    }

    /** Waits until the workers of exactly these machines have made more steps. */
    private void awaitTraining(String... names) throws IOException {
        pods.awaitOrDumpLogs("training: " + List.of(names), () -> {
            List<String> running = new ArrayList<>();
            for (JsonNode worker : status().path("workers")) {
                if (worker.path("state").asText().equals("running")) {
                    running.add(worker.path("node").asText());
                }
            }
            return running.equals(List.of(names));
        });
        long startStep = run.steps();
        pods.awaitOrDumpLogs("more steps", () -> run.steps() >= startStep + 4);
    }

    private void signal(String name, String signal) throws IOException, InterruptedException {
        String command = "kill -" + signal + " " + pods.process(name).pid();
        assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
    }

    @Test
    void shouldStayBitExactAndRaiseNoAlertWhileMachinesComeAndGo() throws Exception {
        Path recipe = TinyRun.write(dir.resolve("job"), TinyRun.ENDLESS);
        Files.writeString(recipe, Files.readString(recipe).replace("max: 1", "max: 2"));

        startBeforeTheNamesResolve(recipe);
        replaceAMachineAtItsAddress();
        suspendAMachineUntilItIsDismissed();
        restartTheControlNode();
        loseEveryHolderOfTheState();

        pods.awaitOrDumpLogs("the run stops", () -> {
            steel("admin", "stop", job);
            return run.stopped();
        });
        assertThat(alerts).doesNotContain("node_lost", "node_unreachable", "node_refused");
        assertThat(status().path("missing_nodes")).isEmpty();
        assertThat(dir.resolve("node-1/revoked.txt")).doesNotExist();
        assertThat(Files.readAllLines(dir.resolve("node-1/ephemeral.txt"))).hasSize(2);
        stop();
        for (String name : List.of("pod-a", "pod-b", "pod-c")) {
            assertThat(pods.log(name))
                    .anyMatch(line -> line.path("loggerName").asText().equals("worker")
                            && line.path("worker").asText().equals(name + "/w0")
                            && line.path("level").asText().equals("INFO"));
        }
        assertThat(pods.log(CONTROL)).isNotEmpty();
        int steps = (int) run.steps();
        run.assertSameAs(TrainedRun.reference(recipe, dir.resolve("calm"), steps), steps);
    }

    private void startBeforeTheNamesResolve(Path recipe) throws IOException {
        startControl();
        startPod("pod-a", "pod-a.localhost");
        startPod("pod-b", "127.0.0.3");
        pods.awaitMessage(CONTROL, "this node's name control.localhost cannot be resolved");
        pods.awaitMessage("pod-a", "this node's name pod-a.localhost cannot be resolved");
        pods.awaitMessage("pod-b", "its name cannot be resolved");
        pods.publish("control.localhost", "127.0.0.1");
        pods.publish("pod-a.localhost", "127.0.0.2");
        awaitEnrolled("pod-a", "pod-b");

        assertThat(steel("viewer", "submit", recipe).exitCode()).isEqualTo(CommandFailure.UNAUTHORISED);
        CliRun submitted = steel("admin", "submit", recipe);
        assertThat(submitted.exitCode()).as(submitted.err()).isZero();
        job = submitted.out().strip();
        run = new TrainedRun(dir.resolve("node-1/state/jobs").resolve(job));
        awaitTraining("pod-a", "pod-b");
        assertThat(steel("viewer", "status").out()).containsPattern("up, ephemeral +pod-a");
    }

    private void replaceAMachineAtItsAddress() throws IOException, InterruptedException {
        SteelProcess.kill(pods.process("pod-b"));
        startPod("pod-c", "127.0.0.3");
        awaitEnrolled("pod-a", "pod-c");
        awaitTraining("pod-a", "pod-c");
    }

    private void suspendAMachineUntilItIsDismissed() throws IOException, InterruptedException {
        signal("pod-c", "STOP");
        awaitEnrolled("pod-a");
        signal("pod-c", "CONT");
        pods.awaitMessage("pod-c", "This node has enrolled again");
        awaitTraining("pod-a", "pod-c");
    }

    private void restartTheControlNode() throws IOException, InterruptedException {
        SteelProcess.kill(pods.process(CONTROL));
        // The machine gives up on its cluster after more time than its invitation lets it stay away.
        pods.awaitMessage("pod-a", "is in no cluster");
        startControl();
        awaitTraining("pod-a", "pod-c");
        assertThat(pods.said("pod-a", "enrolled again")).isFalse();
    }

    /** The dismissed pod-b returns with its folder, and takes the fourth use of an invitation that has three. */
    private void loseEveryHolderOfTheState() throws IOException, InterruptedException {
        pods.process("pod-a").destroyForcibly();
        SteelProcess.kill(pods.process("pod-c"));
        startPod("pod-b", "127.0.0.4");
        pods.awaitOrDumpLogs(
                "the run waits for its holders",
                () -> status().path("jobs").toString().contains("awaits_holders"));
        pods.awaitOrDumpLogs("the run ends its wait", () -> {
            JsonNode status = status();
            String jobs = status.path("jobs").toString();
            if (jobs.contains("awaits_holders")) {
                List.of("pod-a", "pod-c").stream()
                        .filter(name -> jobs.contains(name + "/w0"))
                        .forEach(name -> assertThat(enrolled(status)).contains(name));
            }
            return status.has("jobs") && !jobs.contains("awaits_holders");
        });
        awaitEnrolled("pod-b");
        awaitTraining("pod-b");
    }
}
