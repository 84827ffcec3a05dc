package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.lab.Lab;
import org.steelworks.ops.remote.hub.HubSettings;

/**
 * Tests remote fine-tuning: a client that shares no folder with the cluster submits SmolLM2-135M-Instruct over HTTPS
 * and downloads the result.
 *
 * <p>The test network cannot reach the Hugging Face Hub, so each machine's hub cache is filled beforehand. Needs root.
 * The expected values are those of {@link RealModelSystemTest}.
 */
@Tag("real")
@Tag("needs-root")
class RealModelRemoteSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Path CASES = Path.of("src/test/resources/real").toAbsolutePath();
    private static final List<String> JVM_FLAGS = List.of("-XX:+UseSerialGC");
    /** A generous timeout that only guards against a hung command. */
    private static final Duration DEADLINE = Duration.ofMinutes(15);
    /** As in {@link RealModelSystemTest}. */
    private static final double LOSS_TOLERANCE = 2e-3;

    private static final int NODE = 1;
    private static final int LAPTOP = 2;

    @TempDir
    private Path folder;

    private Lab lab;

    @Test
    void aSubmitterFineTunesOnLocalFilesAndDownloadsTheModel() throws Exception {
        JsonNode expected = JSON.readTree(CASES.resolve("expected.json").toFile());
        String model = expected.path("model").asText();
        try (Lab network = new Lab(folder.resolve("machines"))) {
            lab = network;
            lab.add();
            lab.add();
            cacheOnBothMachines(model);
            Map<String, String> clientEnvironment = startCluster(model);
            for (String file : List.of("sft.yaml", "train.jsonl", "validation.jsonl")) {
                Files.copy(CASES.resolve(file), lab.folder(LAPTOP).resolve(file));
            }

            String job = runToCompletion(steelCommandOn(LAPTOP, clientEnvironment, "submit", "sft.yaml"));
            runToCompletion(steelCommandOn(LAPTOP, clientEnvironment, "download", job, "--out", "model", "--wait"));

            List<String> steps =
                    Files.readAllLines(lab.folder(NODE).resolve("node/state/jobs/" + job + "/metrics.jsonl"));
            assertThat(steps).hasSameSizeAs(expected.at("/sft/steps"));
            for (int step = 0; step < steps.size(); step++) {
                assertThat(JSON.readTree(steps.get(step)).path("loss").asDouble())
                        .isCloseTo(expected.at("/sft/steps/" + step + "/loss").asDouble(), within(LOSS_TOLERANCE));
            }
            Path question = Files.writeString(
                    folder.resolve("question"),
                    expected.at("/sft/answer/question").asText() + "\n");
            assertThat(runToCompletion(steelCommandOn(LAPTOP, Map.of(), "chat", "model", "--greedy")
                            .redirectInput(question.toFile())))
                    .isEqualTo(expected.at("/sft/answer/text").asText());
        }
    }

    private void cacheOnBothMachines(String model) throws Exception {
        runToCompletion(SteelProcess.builder(
                JVM_FLAGS, List.of("generate", "--model", model, "--prompt", "Hi", "--max-new-tokens=1")));
        Path cached = HubSettings.ofProcess().cache().resolve("models--" + model.replace("/", "--"));
        for (int machine : List.of(NODE, LAPTOP)) {
            Path cache = Files.createDirectories(lab.folder(machine).resolve("hub"));
            runToCompletion(new ProcessBuilder("cp", "-a", cached.toString(), cache.toString()));
        }
    }

    /** Starts the cluster and returns the environment variables that a client needs to submit jobs. */
    private Map<String, String> startCluster(String model) throws Exception {
        Path machineDir = lab.folder(NODE);
        runToCompletion(steelCommandOn(NODE, Map.of(), "cert", "init", "--host", lab.address(NODE)));
        // Allow the model explicitly, because an offline node cannot confirm that it is public.
        Files.writeString(machineDir.resolve("local.conf"), "steel.access.hub-models = [\"" + model + "\"]\n");
        Path log = folder.resolve("node.log");
        String arguments = "node --join steel-certs/node-1.join --dir node --config local.conf --workers 1 --https";
        Process node = steelCommandOn(NODE, Map.of(), (Object[]) arguments.split(" "))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        await("the node serves")
                .atMost(DEADLINE)
                .until(() -> !node.isAlive() || Files.readString(log).contains("Token"));
        assertThat(node.isAlive()).as(Files.readString(log)).isTrue();
        Files.copy(machineDir.resolve("node/ca.pem"), lab.folder(LAPTOP).resolve("ca.pem"));
        String token = runToCompletion(
                steelCommandOn(NODE, Map.of(), "token", "create", "--role", "submitter", "--name", "ada"));
        return Map.of(
                "STEEL_CLUSTER", "https://" + lab.address(NODE) + ":7600", "STEEL_CA", "ca.pem", "STEEL_TOKEN", token);
    }

    private ProcessBuilder steelCommandOn(int machine, Map<String, String> environment, Object... arguments) {
        ProcessBuilder command = SteelProcess.builder(JVM_FLAGS, List.of(arguments));
        Path machineDir = lab.folder(machine);
        command.environment().putAll(environment);
        command.environment()
                .put("XDG_CONFIG_HOME", machineDir.resolve("config").toString());
        command.environment().put("HF_HUB_CACHE", machineDir.resolve("hub").toString());
        command.environment().put("HF_HUB_OFFLINE", "1");
        return lab.wrapCommand(machine, command);
    }

    /** Runs a command, which must succeed, and returns its standard output. */
    private String runToCompletion(ProcessBuilder command) throws IOException, InterruptedException {
        Path out = folder.resolve("stdout");
        Path err = folder.resolve("stderr");
        Process process =
                command.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
        try {
            boolean ended = process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS);
            assertThat(ended && process.exitValue() == 0)
                    .as("%s", Files.readString(err))
                    .isTrue();
            return Files.readString(out).strip();
        } finally {
            process.destroyForcibly();
        }
    }
}
