package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.testkit.TinyModel;

/** Runs commands on one emulated GPU in exclusive-process mode, where only one process may have a CUDA context. */
@Tag("cuda")
@Tag("stand-in")
class CudaExclusiveSystemTest {
    /** Only a hung command reaches this. */
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    @TempDir
    private Path folder;

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void stop() throws InterruptedException {
        for (Process process : processes) {
            SteelProcess.kill(process);
        }
    }

    @Test
    void trainAndForkLeaveTheGpuToTheWorker() throws IOException {
        Path parent = folder.resolve("parent");
        run(0, "train", recipe(4), "--dir", parent, "--threads=1");
        assertThat(new TrainedRun(parent).steps()).isEqualTo(4);

        // Step 2 has no checkpoint, so the command replays the parent on the GPU.
        Path fork = folder.resolve("fork");
        run(0, "fork", parent, "--at=2", "--dir", fork);
        assertThat(new TrainedRun(fork).steps()).isEqualTo(4);

        // RUN@STEP is replayed in a child process, because a command such as finetune starts workers afterwards.
        Path ids = Files.writeString(folder.resolve("ids.json"), "[1, 2]");
        assertThat(run(0, "generate", "--model", parent + "@2", "--ids", ids, "--max-new-tokens=2", "--device=cuda"))
                .contains("replaying steps 1 to 2");
    }

    @Test
    void trainRefusesTwoWorkersOnOneGpu() throws IOException {
        assertThat(run(1, "train", recipe(4), "--dir", folder.resolve("run"), "--workers=2"))
                .contains("2 workers", "exclusive-process mode", "--workers 1", "nvidia-smi -c DEFAULT");
    }

    @Test
    void finetuneUsesTheGpuBeforeAndAfterItsWorker() throws IOException {
        Path model = TinyModel.write(folder.resolve("start"));
        Path data = Files.writeString(
                folder.resolve("rows.csv"),
                IntStream.range(0, 20)
                        .mapToObj(i -> "Parcel " + i + (i % 2 == 0 ? " came,good" : " broke,bad"))
                        .collect(Collectors.joining("\n", "question,answer\n", "\n")));

        assertThat(run(0, "finetune", model, "--data", data, "--out", folder.resolve("out"), "--set=train.steps=3"))
                .contains("Device: 1 GPU", "  after:");
        assertThat(new TrainedRun(folder.resolve("out/run")).steps()).isEqualTo(3);
    }

    @Test
    void quickstartUsesTheGpuBeforeAndAfterItsWorker() throws IOException {
        Path text = Files.writeString(
                folder.resolve("notes.txt"),
                Files.readString(TinyModel.home().resolve("LICENSE")).substring(0, 4000));

        assertThat(run(0, "quickstart", "--in", text, "--dir", folder.resolve("mine")))
                .contains("Device: 1 GPU", "Before: ", "After: ");
    }

    @Test
    void theBundledQuickstartStartsOneWorkerByDefault() throws IOException {
        Path log = folder.resolve("said");
        Process quickstart = start(log, "quickstart", "--dir", folder.resolve("demo"));
        await().atMost(TIMEOUT)
                .until(() -> !quickstart.isAlive() || Files.readString(log).contains("untrained model"));

        assertThat(folder.resolve("demo/recipe.yaml"))
                .as(Files.readString(log))
                .content()
                .contains("device: cuda", "max: 1");
    }

    @Test
    void aNodeHoldsTheGpuOnlyDuringARun() throws IOException {
        Path log = folder.resolve("node.log");
        Process node = start(log, "up", "--dir", folder.resolve("cluster"), "--workers=1", "--port=0", "--no-save");
        Pattern token = Pattern.compile("Token +(\\S+)\n");
        await().atMost(TIMEOUT)
                .until(() ->
                        !node.isAlive() || token.matcher(Files.readString(log)).find());
        String cluster = "--cluster=" + find(Pattern.compile("Cluster +(http\\S+)"), log);
        String tokenFile = "--token-file=" + find(token, log);

        CliRun job = CliRun.of("submit", recipe(4), cluster, tokenFile, "--follow");
        assertThat(job.exitCode()).as(job.err()).isZero();

        Path model = TinyModel.write(folder.resolve("model"));
        run(0, "generate", "--model", model, "--prompt=hello", "--device=cuda");
    }

    @Test
    void aSecondProcessIsToldWhyItCannotUseTheGpu() throws IOException {
        Path model = TinyModel.write(folder.resolve("model"));
        Path log = folder.resolve("server.log");
        Process server = start(log, "serve", model, "--port=0", "--device=cuda");
        await().atMost(TIMEOUT)
                .until(() -> !server.isAlive() || Files.readString(log).contains("API "));

        assertThat(run(1, "generate", "--model", model, "--prompt=hello", "--device=cuda"))
                .contains("exclusive-process mode", "another process", "one worker per GPU", "nvidia-smi -c DEFAULT");
    }

    private static String find(Pattern pattern, Path log) throws IOException {
        Matcher matcher = pattern.matcher(Files.readString(log));
        assertThat(matcher.find()).as(Files.readString(log)).isTrue();
        return matcher.group(1);
    }

    private Path recipe(int steps) throws IOException {
        Path recipe = TinyRun.write(folder, steps);
        return Files.writeString(recipe, Files.readString(recipe).replace("  seed: 1", "  seed: 1\n  device: cuda"));
    }

    private String run(int exitCode, Object... arguments) throws IOException {
        Path log = folder.resolve("said");
        Process process = start(log, arguments);
        await().atMost(TIMEOUT).until(() -> !process.isAlive());
        String output = Files.readString(log);
        assertThat(process.exitValue()).as(output).isEqualTo(exitCode);
        return output;
    }

    private Process start(Path log, Object... arguments) throws IOException {
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:+UseSerialGC"), List.of(arguments))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("STAND_IN_FOLDER", folder.toString());
        builder.environment().put("STAND_IN_EXCLUSIVE", "1");
        builder.environment().put("CUDA_VISIBLE_DEVICES", "0");
        processes.add(builder.start());
        return processes.get(processes.size() - 1);
    }
}
