package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Tests node enrolment, certificate revocation and data key rotation during training. The run must be bit-identical to
 * a fault-free run.
 *
 * <p>{@code RegistryTest} and {@code RevokedNodeTest} are the fast counterparts.
 */
@Tag("long")
class CertificatesSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path dir;

    private final Map<String, Process> nodes = new LinkedHashMap<>();
    private int httpPort;

    @AfterEach
    void stop() throws InterruptedException {
        for (Process node : nodes.values()) {
            SteelProcess.kill(node);
        }
    }

    private CliRun cert(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of("cert"));
        all.addAll(List.of(arguments));
        all.addAll(List.of("--dir", dir.resolve("certs")));
        CliRun run = CliRun.of(all.toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    private CliRun steel(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", "http://127.0.0.1:" + httpPort));
        all.addAll(List.of("--token-file", dir.resolve("node-1/state/token")));
        return CliRun.of(all.toArray());
    }

    private void start(String name, Object... arguments) throws IOException {
        List<Object> all = new ArrayList<>(List.of("node"));
        all.addAll(List.of(arguments));
        List<String> flags = new ArrayList<>(LabRun.SMALL_JVM_FLAGS);
        flags.addAll(List.of("-Dsteel.http.port=" + httpPort, "-Duser.home=" + dir));
        nodes.put(name, SteelProcess.start(dir.resolve(name + ".log"), flags, all));
    }

    private void startInvited(String name, String invitation) throws IOException {
        start(
                name,
                "--join",
                invitation,
                "--name",
                name,
                "--dir",
                dir.resolve(name),
                "--port",
                0,
                "--data-port",
                0,
                "--workers",
                1);
    }

    private String log(String name) throws IOException {
        return Files.readString(dir.resolve(name + ".log"));
    }

    private void awaitOrDumpLogs(String description, Callable<Boolean> condition) throws IOException {
        try {
            await(description)
                    .atMost(LabRun.TIMEOUT)
                    .pollInterval(Duration.ofMillis(500))
                    .until(condition);
        } catch (ConditionTimeoutException e) {
            StringBuilder logs = new StringBuilder(description);
            for (String name : nodes.keySet()) {
                logs.append("\n=== ").append(name).append('\n').append(log(name));
            }
            throw new AssertionError(logs.toString(), e);
        }
    }

    private void awaitExitWithError(String name, String cause) throws IOException {
        awaitOrDumpLogs(name + " stops", () -> !nodes.get(name).isAlive());
        assertThat(nodes.get(name).exitValue()).isEqualTo(1);
        assertThat(log(name)).contains(cause);
    }

    /** Waits until the run has made more steps with the given number of workers. */
    private void awaitTraining(TrainedRun run, int workers) throws IOException {
        long startStep = run.steps();
        awaitOrDumpLogs(workers + " workers train", () -> {
            if (run.steps() < startStep + 4) {
                return false;
            }
            List<String> lines = Files.readAllLines(run.dir().resolve("metrics.jsonl"));
            JsonNode step = JSON.readTree(lines.get(lines.size() - 2));
            return step.path("workers").asInt() == workers;
        });
    }

    @Test
    void shouldStayBitExactThroughEnrolmentRevocationAndRotation() throws Exception {
        httpPort = FreePort.find();
        cert("init", "--host", "127.0.0.1", "--port", FreePort.find(), "--data-port", 0);
        cert("node", "filed", "--host", "127.0.0.2", "--port", 0, "--data-port", 0);
        String invitation = cert("invite", "--uses", 1, "--expires", "1h").out().strip();
        start("node-1", "--join", dir.resolve("certs/node-1.join"), "--dir", dir.resolve("node-1"), "--workers", 0);
        awaitOrDumpLogs("the control node answers", () -> steel("status").exitCode() == 0);

        CliRun doctor = CliRun.of(
                "doctor", "--join", invitation, "--name", "invited", "--port", 0, "--data-port", 0, "--workers", 1);
        assertThat(doctor.out()).containsPattern("ok +invitation +this machine can enrol as invited .* uses left: 1");
        startInvited("invited", invitation);
        Path joinFile = Files.copy(dir.resolve("certs/filed.join"), dir.resolve("filed.join"));
        start("filed", "--join", joinFile, "--dir", dir.resolve("filed"), "--workers", 1);
        Path recipe = TinyRun.write(dir.resolve("job"), TinyRun.ENDLESS);
        Files.writeString(recipe, Files.readString(recipe).replace("max: 1", "max: 2"));
        CliRun submitted = steel("submit", recipe);
        assertThat(submitted.exitCode()).as(submitted.err()).isZero();
        String job = submitted.out().strip();
        TrainedRun run = new TrainedRun(dir.resolve("node-1/state/jobs").resolve(job));
        awaitTraining(run, 2);

        cert("revoke", "invited");
        awaitExitWithError("invited", "the certificate of invited was revoked");
        awaitTraining(run, 1);
        startInvited("invited", invitation);
        awaitExitWithError("invited", "invited was revoked");
        String oldKey = Files.readString(dir.resolve("invited/data.key"));

        startInvited("invited", cert("invite").out().strip());
        awaitTraining(run, 2);
        cert("rotate");
        String newKey = Files.readString(dir.resolve("certs/data.key"));
        assertThat(newKey).isNotEqualTo(oldKey);
        for (String name : nodes.keySet()) {
            assertThat(dir.resolve(name).resolve("data.key")).hasContent(newKey);
        }
        awaitTraining(run, 2);

        // Rejoin with the original join file, which still contains the old key.
        SteelProcess.kill(nodes.get("filed"));
        awaitTraining(run, 1);
        start("filed", "--join", joinFile, "--dir", dir.resolve("filed-again"), "--workers", 1);
        awaitTraining(run, 2);

        awaitOrDumpLogs("the run stops", () -> {
            steel("stop", job);
            return run.stopped();
        });
        assertThat(log("node-1")).doesNotContain("Using serializer");
        stop();
        int steps = (int) run.steps();
        run.assertSameAs(TrainedRun.reference(recipe, dir.resolve("calm"), steps), steps);
    }
}
