package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.kernel.Nf4Kernel;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.testkit.TinyWrapper;

/** Tests which processes of real QLoRA runs launch the fused kernel for NF4, and that it changes no bit of a run. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(600)
class CudaNf4RunsSystemTest {
    private static final String WRONG_ADDRESSES = "words.columns - 1;\nwords.columns;\n";

    @TempDir
    private Path folder;

    private final Map<String, String> environment = new HashMap<>();

    /** @param launchers the number of processes that launched the kernel */
    private record Outcome(String text, int launchers) {}

    @BeforeEach
    void writeRows() throws IOException {
        writeRows("sft", "{\"prompt\": \"%d+1\", \"completion\": \"%d\"}");
        writeRows("dpo", "{\"prompt\": \"%d+1\", \"chosen\": \"%d\", \"rejected\": \"no\"}");
        TinyModel.write(folder.resolve("classic"));
        TinyWrapper.write(folder.resolve("general"));
    }

    private void writeRows(String kind, String row) throws IOException {
        Files.write(
                folder.resolve(kind + ".jsonl"),
                IntStream.range(0, 8).mapToObj(i -> row.formatted(i, i + 1)).toList());
    }

    /** DPO's reference pass has a process of its own. */
    @ParameterizedTest
    @CsvSource({"classic, sft, 1", "general, dpo, 2"})
    void aRunChangesItsWayOfExpandingWithoutAnotherBitOrChapter(String model, String kind, int processes)
            throws Exception {
        assertThat(train(model, kind, "with", "--set=train.steps=3").launchers).isEqualTo(processes);

        environment.put(Nf4Kernel.VARIABLE, "off");
        assertThat(train(model, kind, "without").launchers).isZero();

        environment.clear();
        Outcome continued = steel("continue", folder.resolve("without"), "--steps", "+1");
        assertThat(continued.launchers).isEqualTo(1);
        assertThat(continued.text).doesNotContain("chapter");
        assertThat(hash("without")).isEqualTo(hash("with"));
    }

    @Test
    void theGeneralBlockTakesTheStockKernelIfTheRecipeSaysSoOrTheFusedOneCrashes() throws Exception {
        assertThat(train("general", "sft", "stock", "--set=train.kernels=stock").launchers)
                .isZero();
        assertThat(steel("generate", folder.resolve("stock"), "--prompt=1+1", "--max-new-tokens=2", "--device=cuda")
                        .launchers)
                .isEqualTo(1);

        Files.writeString(folder.resolve("edit-0"), WRONG_ADDRESSES);

        assertThat(train("general", "sft", "crashed").text)
                .contains("warning: the run uses the stock kernels", "an illegal memory access")
                .doesNotContain("retired");
        assertThat(hash("crashed")).isEqualTo(hash("stock"));
    }

    private String hash(String run) {
        return Steel.hash(folder.resolve(run));
    }

    private Outcome train(String model, String kind, String run, String... options) throws Exception {
        Path recipe = Files.writeString(folder.resolve("recipe.yaml"), """
                kind: %s
                model: {init: %s}
                lora: {rank: 4, base: nf4}
                data: {train: [{path: %s.jsonl}]}
                train:
                  device: cuda
                  precision: bf16-mixed
                  steps: 2
                  global_batch: 2
                  micro_batch: 2
                  schedule: {warmup_steps: 0, decay_steps: 10}
                cluster: {threads_per_worker: 1}
                """.formatted(kind, model, kind));
        List<Object> arguments = new ArrayList<>(List.of("train", recipe, "--dir", folder.resolve(run)));
        arguments.addAll(List.of(options));
        return steel(arguments.toArray());
    }

    private Outcome steel(Object... arguments) throws Exception {
        Path output = folder.resolve("output");
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:+UseSerialGC"), List.of(arguments))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("STAND_IN_FOLDER", folder.toString());
        builder.environment().put("CUDA_VISIBLE_DEVICES", "0");
        builder.environment().putAll(environment);
        Process process = builder.start();
        try {
            int exitCode = process.waitFor();
            assertThat(exitCode).as(Files.readString(output)).isZero();
        } finally {
            SteelProcess.kill(process);
        }
        int launchers = 0;
        for (Path list : Disk.list(folder, file -> file.getFileName().toString().startsWith("kernels-"))) {
            launchers += Files.readString(list).contains("steel::nf4") ? 1 : 0;
            Files.delete(list);
        }
        return new Outcome(Files.readString(output), launchers);
    }
}
