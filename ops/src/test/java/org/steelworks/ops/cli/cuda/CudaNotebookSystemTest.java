package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Executes every cell of the notebook for a borrowed GPU with Jupyter, on an emulated T4. The notebook clones and
 * builds this checkout, downloads Maven, and finds the PyTorch of the stand-in. {@code apt-get} and {@code sudo} are replaced, and
 * the machine's own Maven is hidden.
 */
@Tag("cuda")
@Tag("stand-in")
class CudaNotebookSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String NOTEBOOK = "borrowed-gpu.ipynb";
    private static final int STEPS = 32;

    @TempDir
    private Path folder;

    private final ProcessBuilder builder = new ProcessBuilder();
    private final Map<String, String> environment = builder.environment();
    private Process process;

    @BeforeEach
    void prepareMachine() throws IOException {
        Files.copy(TinyModel.home().resolve("docs/examples").resolve(NOTEBOOK), folder.resolve(NOTEBOOK));
        builder.directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("said").toFile());
        Path programs = Files.createDirectory(folder.resolve("bin"));
        writeScript(programs.resolve("apt-get"), "echo \"apt-get $*\"");
        writeScript(programs.resolve("sudo"), "exec \"$@\"");
        writeScript(programs.resolve("mvn"), "echo '[ERROR] The notebook must install its own Maven'; exit 1");
        environment.put("PATH", programs + ":" + environment.get("PATH"));
        environment.put("TMPDIR", Files.createDirectory(folder.resolve("tmp")).toString());
        environment.put("IPYTHONDIR", folder.resolve("ipython").toString());
        environment.put("JUPYTER_DATA_DIR", folder.resolve("jupyter").toString());
        environment.put("STEEL_CUDA_DIR", folder.resolve("cuda").toString());

        // The notebook must find the machine's PyTorch, and the launcher must set what cuBLAS needs.
        writeScript(
                programs.resolve("python3"),
                "exec '" + CudaInstallation.find().orElseThrow().torch().python() + "' \"$@\"");
        List.of("STEEL_CPU_LIBTORCH", "NVIDIA_TF32_OVERRIDE").forEach(environment::remove);
        // With so little memory, doctor leaves out its timing of a large model, which would take hours on a CPU.
        environment.putAll(Map.of("STAND_IN_CARD", "t4", "STAND_IN_MIB", "900", "CUDA_VISIBLE_DEVICES", "0"));
    }

    @AfterEach
    void stop() {
        if (process != null) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    @Test
    @Timeout(value = 90, unit = TimeUnit.MINUTES)
    void bothRunsHaveTheSameHashOnACardWithoutBf16() throws Exception {
        environment.put("NOTEBOOK_REPOSITORY", commitCheckout());
        environment.put(
                "NOTEBOOK_MODEL", TinyModel.write(folder.resolve("tiny")).toString());
        environment.put("NOTEBOOK_STEPS", Integer.toString(STEPS));
        environment.put("NOTEBOOK_MINUTES", "1");

        executeNotebook(0);

        assertThat(outputOfCells())
                .contains("apt-get -qq install openjdk-25-jdk-headless g++", "steel: built in", "now installed")
                .doesNotContain("Downloading PyTorch")
                .containsPattern("warning +bf16-mixed +not supported")
                .contains("  after:", "Killed the worker", "The hashes are equal.");
        try (FileSystem report = FileSystems.newFileSystem(folder.resolve("steel-report.zip"))) {
            JsonNode gpu = JSON.readTree(Files.readString(report.getPath("steel-gpu-report.json")));
            assertThat(gpu.at("/device/cuda.capability").asText()).isEqualTo("75");
            assertThat(gpu.findValuesAsText("precision")).containsOnly("fp32");
            assertThat(gpu.at("/fused/known_answers/passed").asBoolean()).isTrue();
            assertThat(Files.readString(report.getPath("recipe.yaml"))).contains("device: cuda", "lora:");

            JsonNode result = JSON.readTree(Files.readString(report.getPath("hashes.json")));
            assertThat(result.at("/hashes/killed").asText())
                    .hasSize(64)
                    .isEqualTo(result.at("/hashes/undisturbed").asText());
            assertThat(result.path("kills")).hasSize(1);
            assertThat(result.at("/kills/0/step").asInt()).isStrictlyBetween(STEPS / 4, STEPS);
            assertThat(Files.readString(report.getPath("events.jsonl"))).contains("\"lost\"", "\"recovered\"");

            JsonNode summary = JSON.readTree(Files.readString(report.getPath("summary.json")));
            assertThat(summary.path("loss_after").asDouble())
                    .isPositive()
                    .isLessThan(summary.path("loss_before").asDouble());
        }
    }

    @Test
    void aFailedCommandStopsTheNotebook() throws Exception {
        environment.put("NOTEBOOK_REPOSITORY", folder.resolve("missing").toString());

        assertThat(executeNotebook(1)).contains("RuntimeError", "missing steelworks exited with 128");
        assertThat(folder.resolve("steel-report/log.txt")).content().contains("apt-get -qq update", "missing");
    }

    @Test
    void asksForTheRepository() throws Exception {
        environment.remove("NOTEBOOK_REPOSITORY");

        assertThat(executeNotebook(1)).containsPattern("ValueError\\S*: REPOSITORY is empty");
    }

    /** Returns the URL of a new repository with the checkout's files, which may have uncommitted changes. */
    private String commitCheckout() throws Exception {
        Path repository = folder.resolve("origin.git");
        String script = """
                git init -q --bare "$1" && export GIT_DIR="$1" GIT_WORK_TREE="$2" && cd "$2" && git add -A &&
                git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false -c gc.auto=0 commit -qm test
                """;
        run(0, "sh", "-c", script, "sh", repository.toString(), TinyModel.home().toString());
        return "file://" + repository;
    }

    private String executeNotebook(int exitCode) throws Exception {
        return run(exitCode, TinyModel.home().resolve(".ci/jupyter").toString(), "execute", "--inplace", NOTEBOOK);
    }

    private String outputOfCells() throws IOException {
        StringBuilder output = new StringBuilder();
        for (JsonNode text : JSON.readTree(folder.resolve(NOTEBOOK).toFile()).findValues("text")) {
            text.forEach(line -> output.append(line.asText()));
        }
        return output.toString();
    }

    private String run(int expectedExitCode, String... command) throws Exception {
        process = builder.command(command).start();
        int exitCode = process.waitFor();
        String output = Files.readString(folder.resolve("said"));
        assertThat(exitCode).as(output).isEqualTo(expectedExitCode);
        return output;
    }

    private static void writeScript(Path file, String command) throws IOException {
        Files.writeString(file, "#!/bin/sh\n" + command + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
