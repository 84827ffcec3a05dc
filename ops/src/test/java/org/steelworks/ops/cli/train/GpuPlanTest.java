package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.RowsProgress;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.ops.cli.SparseModel;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.GpuStepTimeEstimate;
import org.steelworks.ops.run.plan.SharedMemoryFolder;
import org.steelworks.ops.run.recipe.RunRecipes;

/** Tests what {@code steel plan} says about GPUs that this machine does not have. */
class GpuPlanTest {
    private static final long GIB = 1L << 30;
    private static final GpuBudget H100 = new GpuBudget(90, 80 * GIB, 80 * GIB);

    /** The parameters of Llama 3.1 8B. */
    private static final double PARAMETERS = 8.03e9;

    @TempDir
    private Path folder;

    @BeforeEach
    void writeProject() throws IOException {
        SparseModel.write(folder.resolve("model"), SparseModel.LLAMA_8B);
        Files.writeString(
                folder.resolve("rows.jsonl"),
                ("{\"prompt\": \"" + "q".repeat(100) + "\", \"answer\": \"" + "1".repeat(880) + "\"}\n").repeat(4));
    }

    private Path recipe(String kind, String sections) throws IOException {
        return Files.writeString(folder.resolve("recipe.yaml"), """
                kind: %s
                model: {init: model}
                data: {train: [{path: rows.jsonl}], template: plain}
                train: {device: cuda, precision: bf16-mixed, steps: 10, global_batch: 32, micro_batch: 4}
                %s
                """.formatted(kind, sections));
    }

    @Test
    void shouldGiveTheIdleShareWithWhatLowersItAndCountSharedMemoryOnce() throws IOException {
        Path recipe = recipe("sft", "");

        JsonNode plan = Steel.json("plan", recipe, "--workers=8", "--gpu-memory=80", "--json");

        double share = plan.requiredAt("/gpu_idle/share").asDouble();
        assertThat(share).isBetween(0.75, 0.95);
        assertThat(plan.requiredAt("/gpu_idle/changes").findValues("idle_share"))
                .isNotEmpty()
                .allMatch(lower -> lower.asDouble() < share)
                .anyMatch(lower -> lower.asDouble() <= share / 2);
        long worker = plan.requiredAt("/memory_per_worker/total").asLong();
        long received = plan.requiredAt("/memory_per_worker/inbox").asLong();
        assertThat(plan.requiredAt("/machine/memory_bytes").asLong()).isEqualTo(8 * (worker - received));
        // Eight gradients in fp32.
        assertThat(plan.requiredAt("/machine/shared_memory_bytes").asDouble()).isGreaterThan(8 * 4 * PARAMETERS);
        assertThat(Steel.ok("plan", recipe, "--workers=8", "--gpu-memory=80"))
                .contains("GPUs idle", "train.reduce_dtype=bf16", "train.global_batch=", "shared memory");
    }

    @Test
    void shouldFindTwoOfEightGpusFastestForFullTrainingAndAllForLora() throws IOException {
        for (int rank : new int[] {0, 16}) {
            Path recipe = recipe("sft", "lora: {rank: " + rank + "}");
            int fastest = Stream.of(1, 2, 4, 8)
                    .min(Comparator.comparingDouble(workers -> {
                        List<String> settings = List.of(
                                "train.reduce_dtype=bf16",
                                "data.sequence_length=1024",
                                "train.accumulate=" + 8 / workers);
                        RunSpec.Training run = RunRecipes.reader()
                                .read(recipe, new Overrides(settings, Map.of()))
                                .training();
                        return new GpuStepTimeEstimate(run, Workload.full(run), H100).stepSeconds(workers, 8);
                    }))
                    .orElseThrow();

            assertThat(fastest).isEqualTo(rank == 0 ? 2 : 8);
        }
    }

    /**
     * The expected times are those of flash attention's two passes on an H200, for rows of 2,048 tokens. Its rate varies
     * with the heads, and the plan has only one, so it may differ by a quarter. Halving the rows halves only that work.
     */
    @ParameterizedTest
    @CsvSource({"8, 32, 32, 56, 2.35", "8, 32, 32, 64, 2.11", "8, 12, 2, 128, 1.81", "16, 9, 3, 64, 1.90"})
    void shouldEstimateAttentionAsItWasMeasured(int rows, int heads, int keyHeads, int headSize, double milliseconds)
            throws IOException {
        String model = """
                {"model_type": "llama", "vocab_size": 32000, "hidden_size": 2048, "intermediate_size": 8192,
                 "num_hidden_layers": 1, "num_attention_heads": %d, "num_key_value_heads": %d, "head_dim": %d,
                 "max_position_embeddings": 2048}""".formatted(heads, keyHeads, headSize);

        double halfOfAttention =
                microBatchSeconds(sft(model, rows, 2048)) - microBatchSeconds(sft(model, 2 * rows, 1024));

        assertThat(2e3 * halfOfAttention).isCloseTo(milliseconds, withinPercentage(25));
    }

    /** An H200 multiplies at 590 to 760 TFLOP/s. In so wide a model, all other work adds less than a tenth. */
    @Test
    void shouldEstimateProductsAsTheyWereMeasured() throws IOException {
        RunSpec.Training run = sft("""
                {"model_type": "llama", "vocab_size": 256, "hidden_size": 16384, "intermediate_size": 16384,
                 "num_hidden_layers": 1, "num_attention_heads": 128, "num_key_value_heads": 128}""", 128, 128);

        double flops = 6.0 * 7 * 16_384 * 16_384 * 128 * 128;
        assertThat(flops / microBatchSeconds(run)).isBetween(590e12, 760e12);
    }

    @Test
    void shouldCountTheFlopsOfATokenForAFrozenBase() throws IOException {
        JsonNode plan = Steel.json("plan", recipe("sft", "lora: {rank: 1}"), "--gpu-memory=80", "--json");

        // The embedding has no products. Attention adds 3 % for these rows.
        double multiplied = PARAMETERS - 128_256 * 4096;
        assertThat(plan.required("flops_per_token").asDouble()).isBetween(4 * multiplied, 4.3 * multiplied);
    }

    @Test
    void shouldEstimateThatOnlyARunOfAnEarlierReleaseDecodesEachRowByItself() throws IOException {
        SparseModel.write(folder.resolve("lfm2"), """
                {"model_type": "lfm2", "vocab_size": 512, "hidden_size": 64, "block_ff_dim": 64, "num_hidden_layers": 2,
                 "num_attention_heads": 2, "num_key_value_heads": 2, "full_attn_idxs": [1]}""");
        Path recipe =
                recipe("grpo", "grpo: {completions: 16, prompt_tokens: 128, new_tokens: 256, reward: {name: gsm8k}}");
        RunSpec.Training run = read(recipe, "model.init=" + folder.resolve("lfm2"));
        Workload workload = Workload.full(run);

        assertThat(new GpuStepTimeEstimate(run, workload.withArithmetic(Arithmetic.V6), H100).microBatchSeconds())
                .isGreaterThan(4 * microBatchSeconds(run));
    }

    private RunSpec.Training sft(String config, int rows, int length) throws IOException {
        Path model = SparseModel.write(Files.createTempDirectory(folder, "").resolve("model"), config);
        return read(
                recipe("sft", ""),
                "model.init=" + model,
                "data.sequence_length=" + length,
                "train.global_batch=" + rows,
                "train.micro_batch=" + rows);
    }

    private static RunSpec.Training read(Path recipe, String... settings) throws IOException {
        return RunRecipes.reader()
                .read(recipe, new Overrides(List.of(settings), Map.of()))
                .training();
    }

    private static double microBatchSeconds(RunSpec.Training run) {
        return new GpuStepTimeEstimate(run, Workload.full(run), H100).microBatchSeconds();
    }

    @Test
    void shouldRefuseARolloutBatchThatDoesNotFitWithOneThatDoes() throws IOException {
        Path recipe = recipe(
                "grpo",
                "lora: {rank: 16}\ngrpo: {completions: 8, prompt_tokens: 128, new_tokens: 384, reward: {name: gsm8k}}");
        Object[] plan = {
            "plan",
            recipe,
            "--workers=1",
            "--gpu-memory=40",
            "--set=train.micro_batch=64",
            "--set=train.global_batch=64"
        };

        assertThat(Steel.expectFailure(plan))
                .contains(
                        "does not fit: with a rollout batch of 512 answers",
                        "train.micro_batch=32",
                        "for a rollout batch of 256");
        plan[4] = "--set=train.micro_batch=32";
        Steel.ok(plan);
    }

    @Test
    void shouldAdviseFourBitsIfNothingElseFits() throws IOException {
        Path recipe = recipe("sft", "lora: {rank: 16}");
        Object[] plan = {
            "plan",
            recipe,
            "--workers=1",
            "--gpu-memory=12",
            "--set=train.micro_batch=1",
            "--set=train.recompute_layers=32",
            "--set=lora.base=unquantized"
        };

        assertThat(Steel.expectFailure(plan)).contains("lora.base=nf4");
        plan[6] = "--set=lora.base=nf4";
        Steel.ok(plan);
    }

    @Test
    void shouldPlanHalfTheLogitsOfALargeVocabularyUnlessAnEarlierReleaseBeganTheRun() throws IOException {
        SparseModel.write(Files.createDirectory(folder.resolve("small")).resolve("model"), """
                {"model_type": "llama", "vocab_size": 262144, "hidden_size": 16, "intermediate_size": 16,
                 "num_hidden_layers": 1, "num_attention_heads": 2}
                """);
        Files.copy(folder.resolve("rows.jsonl"), folder.resolve("small/rows.jsonl"));
        Path recipe = Files.move(recipe("sft", ""), folder.resolve("small/recipe.yaml"));
        List<String> settings = List.of("train.micro_batch=8", "data.sequence_length=1024");
        RunSpec.Training run = RunRecipes.reader()
                .read(recipe, new Overrides(settings, Map.of()))
                .training();
        Map<Arithmetic, Long> activations = new EnumMap<>(Arithmetic.class);

        for (Arithmetic release : List.of(Arithmetic.V6, Arithmetic.NEWEST)) {
            Path dir = Files.createDirectory(folder.resolve(release.name()));
            TuningRun.prepare(run, dir, release, RowsProgress.NONE, null);
            JsonNode plan = Steel.json(
                    "plan",
                    recipe,
                    "--set=" + settings.get(0),
                    "--set=" + settings.get(1),
                    "--dir=" + dir,
                    "--gpu-memory=80",
                    "--json");
            activations.put(
                    release,
                    plan.requiredAt("/device_memory_per_worker/activations").asLong());
        }

        // 2,048 rows of logits, in fp32 and in bf16.
        assertThat(activations.get(Arithmetic.V6) - activations.get(Arithmetic.NEWEST))
                .isEqualTo(3 * GIB);
    }

    @Test
    void shouldWarnOfTooLittleSharedMemory() {
        Path shm = Path.of("/dev/shm");

        assertThat(new SharedMemoryFolder(shm, true, 2 * GIB).warning(8, 29 * GIB))
                .hasValueSatisfying(
                        warning -> assertThat(warning).contains("29.00 GiB", "2.00 GiB free", "--shm-size"));
        assertThat(new SharedMemoryFolder(shm, true, 29 * GIB).warning(8, 29 * GIB))
                .isEmpty();
        assertThat(new SharedMemoryFolder(shm, false, 0).warning(8, 29 * GIB)).isEmpty();
    }
}
