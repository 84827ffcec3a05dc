package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.testkit.TestModels;

class ArithmeticTest {
    /**
     * Commit c1eb0f9b stored arithmetic version V2 for every run, but included it only in DPO and GRPO fingerprints.
     */
    @ParameterizedTest
    @CsvSource({
        "qwen2, , V1, V1",
        "qwen2, SFT, V1, V4",
        "llama, SFT, V1, V4",
        "qwen2, DPO, V2, V2",
        "qwen2, GRPO, V2, V2"
    })
    void shouldNameTheOldestVersionWithEqualBits(
            String family, RunKind kind, Arithmetic expectedForExistingRun, Arithmetic expectedWithV4) {
        ModelSpec model = dense(family);
        ObjectiveSpec objective =
                kind == null ? null : RecipeReader.objective(kind, List.of()).withSampleLength(8);

        assertThat(Arithmetic.V2.forRun(model, objective)).isEqualTo(expectedForExistingRun);
        assertThat(Arithmetic.V4.forRun(model, objective)).isEqualTo(expectedWithV4);
        assertThat(Arithmetic.V1.inRequestedChapter().forRun(model, objective)).isEqualTo(expectedForExistingRun);
        assertThat(expectedWithV4.inRequestedChapter().forRun(model, objective)).isEqualTo(expectedWithV4);
        assertThat(Arithmetic.of(new Fingerprint(Map.of()).with(expectedWithV4)))
                .isEqualTo(expectedWithV4);
    }

    @Test
    void shouldSkipMaskedLogitsInNewRunsAndLeaveExistingRunsUnchanged() {
        ModelSpec qwen2 = dense("qwen2");
        ModelSpec steel = TestModels.small()
                .feedForward(FeedForwardSpec.steel(FeedForwardKind.SOFTMOE_V3, MlpKind.SENET, 24, 1, 6, 1))
                .build();
        List<ModelSpec> models = List.of(qwen2, steel, dense("llama"), qwen2.withLora(LoraSpec.allLinear(qwen2, 2, 2)));
        ObjectiveSpec sft = new ObjectiveSpec(8, new ObjectiveSpec.Sft());

        assertThat(models)
                .allMatch(model -> Arithmetic.NEWEST.forRun(model, sft).skipsMaskedLogits(model));
        assertThat(models.stream().map(Arithmetic.V1::skipsMaskedLogits)).containsExactly(false, false, true, true);
    }

    @ParameterizedTest
    @CsvSource({"qwen2, V3", "llama, V1"})
    void shouldNotSharePrefixesInRunsPreparedWithV3(String family, Arithmetic expected) {
        Arithmetic version = Arithmetic.V3.forRun(dense(family), new ObjectiveSpec(8, new ObjectiveSpec.Sft()));

        assertThat(version).isEqualTo(expected);
        assertThat(version.inRequestedChapter().sharesExamplePrefixes()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "V7, grpo, auto, V7",
        "V7, grpo, libtorch, V6_LIBTORCH",
        "V7, sft, auto, V7",
        "V7, sft, libtorch, V4",
        "V6, grpo, auto, V6",
        "V6, grpo, libtorch, V6_LIBTORCH",
        "V6, dpo, auto, V5",
        "V6, dpo, libtorch, V2",
        "V6, sft, libtorch, V4",
        "V5, grpo, auto, V5",
        "V5, grpo, libtorch, V2"
    })
    void shouldStartARunWithTheVersionOfItsJob(
            Arithmetic newest, String kind, String kernels, Arithmetic expected, @TempDir Path folder)
            throws IOException {
        Files.writeString(Files.createDirectory(folder.resolve("model")).resolve("config.json"), "{}");
        Files.writeString(folder.resolve("rows.jsonl"), "{}");
        String recipe = "kind: %s\nmodel: {init: ./model}\ndata: {train: [{path: rows.jsonl}]}\n".formatted(kind)
                + "train: {global_batch: 1, micro_batch: 1, kernels: %s}\n".formatted(kernels)
                + (kind.equals("grpo") ? "grpo: {prompt_tokens: 8, new_tokens: 8}" : "");
        RunSpec.Training run = new RecipeReader(path -> dense("llama"))
                .read(recipe, "r.yaml", folder, Overrides.none())
                .training();

        Arithmetic version = newest.forNewRun(run);

        assertThat(version).isEqualTo(expected);
        assertThat(version.batchesSpans()).isEqualTo(expected == Arithmetic.V7);
        assertThat(version.updatesExactly()).isEqualTo(kernels.equals("auto"));
        assertThat(version.choosesKernels()).isEqualTo(kernels.equals("auto"));
        assertThat(Arithmetic.of(new Fingerprint(Map.of()).with(version))).isEqualTo(version);
        assertThat(version.inRequestedChapter()).isEqualTo(version);
    }

    private static ModelSpec dense(String family) {
        return TestModels.small()
                .family(family)
                .feedForward(FeedForwardSpec.swiGlu(24))
                .build();
    }

    @Test
    void onlyNewRunsUpdateExactlyAndChooseTheirKernels() {
        ModelSpec model = dense("llama");

        assertThat(Arithmetic.NEWEST.forRun(model, null))
                .matches(Arithmetic::updatesExactly)
                .matches(Arithmetic::choosesKernels);
        assertThat(List.of(Arithmetic.V1, Arithmetic.V2, Arithmetic.V3, Arithmetic.V4))
                .map(stored -> stored.inRequestedChapter().forRun(model, null))
                .noneMatch(Arithmetic::updatesExactly)
                .noneMatch(Arithmetic::choosesKernels);
    }
}
