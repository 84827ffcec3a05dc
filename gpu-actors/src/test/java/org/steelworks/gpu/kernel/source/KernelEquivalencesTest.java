package org.steelworks.gpu.kernel.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.testkit.TestModels;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.KeptKernels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.TrainingKernels;

class KernelEquivalencesTest {
    private static final String F = "def f(self: __torch__.Kernels, x: Tensor) -> Tensor:\n  return (self).g(x, )\n";
    private static final String G = "def g(self: __torch__.Kernels, x: Tensor) -> Tensor:\n  return x\n";
    private static final String H = "def h(self: __torch__.Kernels, x: Tensor) -> Tensor:\n  return x\n";

    private static KernelSource source(String... texts) {
        return KernelSource.of(Map.of("a.ts", String.join("\n", texts)));
    }

    private static KernelEquivalences tableOf(KernelSource source) {
        return KernelEquivalences.parse(
                "# about\n\nresults first\n" + String.join("\n", KernelEquivalences.lines(source.kernels())));
    }

    @Test
    void shouldIdentifyListedSourcesByTheirEquivalenceGroup() {
        KernelEquivalences equivalences = tableOf(source(F, G));

        assertThat(equivalences.name(source(F, G), List.of("f"))).isEqualTo("first");
        assertThat(equivalences.name(source("# said anew\n" + G, H, F), List.of("f")))
                .as("extra kernels, kernel order and comments do not change the id")
                .isEqualTo("first");
    }

    @Test
    void shouldUseADigestForAChangedKernelAndItsCallers() {
        KernelEquivalences equivalences = tableOf(source(F, G, H));
        KernelSource changed = source(F, G.replace("return x", "return torch.mul(x, 1)"), H);

        String name = equivalences.name(changed, List.of("f"));
        assertThat(name).matches("[0-9a-f]{64}");
        assertThat(equivalences.name(changed, List.of("h")))
                .as("h does not call the changed kernel")
                .isEqualTo("first");
        assertThat(equivalences.name(source(F, changed.kernels().get("g")), List.of("f")))
                .as("unused kernels do not change the id")
                .isEqualTo(name);
        assertThatThrownBy(() -> equivalences.name(changed, List.of("k"))).hasMessage("there is no kernel k");
    }

    @Test
    void shouldRecognizeASourceAddedToTheTable() {
        KernelSource other = source(F, G.replace("return x", "return torch.alias(x)"));
        KernelEquivalences equivalences = KernelEquivalences.parse("results first\n"
                + String.join("\n", KernelEquivalences.lines(source(F, G).kernels()))
                + "\n"
                + String.join("\n", KernelEquivalences.lines(other.kernels())));

        assertThat(equivalences.name(other, List.of("f"))).isEqualTo("first");
    }

    /**
     * Checks the table against the archived sources. KernelCompatibilityTest checks that other sources give the same results.
     */
    @Test
    void shouldIdentifyArchivedKernelsByTheirSourceDigest() {
        KernelEquivalences equivalences = KernelEquivalences.forCpu();
        KernelSource first = KeptKernels.all().get(KeptKernels.FIRST_RELEASE);
        List<String> pretraining = List.of("attention_forward", "dense_forward", "mixture_forward", "head_chunk");

        assertThat(equivalences.name(first, pretraining)).isEqualTo(first.digest());
    }

    /** Stored fine-tuning runs identify their kernels by the digest of the archived sources that they used. */
    @ParameterizedTest
    @EnumSource(names = {"SFT", "DPO", "GRPO"})
    void shouldKeepTheKernelIdOfExistingFineTuningRuns(RunKind kind) {
        KernelSource archived = KeptKernels.all().get(KeptKernels.FINE_TUNING);
        KernelSource current = KernelLibrary.kernelSource();
        for (String variant : List.of("raw_raw", "softmoe_v1_raw", "raw_senet")) {
            List<String> kernels = TrainingKernels.of(
                    GoldenFiles.spec(variant),
                    RecipeReader.objective(kind, List.of()).withSampleLength(8),
                    Arithmetic.V1,
                    8);

            assertThat(KernelEquivalences.forCpu().name(current, kernels))
                    .as(
                            "equivalence table entries for the current source:%n%s",
                            String.join("\n", KernelEquivalences.lines(current.kernels(kernels))))
                    .isEqualTo(KernelSource.digest(archived.kernels(kernels)));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"PRETRAIN", "SFT", "DPO", "GRPO"})
    void shouldKeepTheKernelIdOfExistingLoraRuns(RunKind kind) {
        KernelSource archived = KeptKernels.all().get(KeptKernels.LORA);
        KernelSource current = KernelLibrary.kernelSource();
        ObjectiveSpec objective = kind == RunKind.PRETRAIN
                ? null
                : RecipeReader.objective(kind, List.of()).withSampleLength(8);
        for (String variant : List.of("raw_raw", "softmoe_v3_senet")) {
            ModelSpec base = GoldenFiles.spec(variant);
            ModelSpec model = base.withLora(LoraSpec.allLinear(base, 2, 2));
            List<String> kernels = TrainingKernels.of(model, objective, Arithmetic.V2.forRun(model, objective), 8);

            assertThat(KernelEquivalences.forCpu().name(current, kernels))
                    .as(
                            "equivalence table entries for the current source:%n%s",
                            String.join("\n", KernelEquivalences.lines(current.kernels(kernels))))
                    .isEqualTo(KernelSource.digest(archived.kernels(kernels)));
        }
    }

    /** The expected kernel id was recorded by the first build that computed logits only for target tokens. */
    @Test
    void shouldKeepTheKernelIdOfSftRunsThatSkipMaskedTokens() {
        ModelSpec llama = TestModels.small()
                .family("llama")
                .feedForward(FeedForwardSpec.swiGlu(24))
                .build();
        List<String> kernels =
                TrainingKernels.of(llama, new ObjectiveSpec(8, new ObjectiveSpec.Sft()), Arithmetic.V1, 8);

        assertThat(KernelEquivalences.forCpu().name(KernelLibrary.kernelSource(), kernels))
                .isEqualTo("04a2e27b96be47758af270eded6d787135b4ef9022a01ab72e76474f337c7a17");
    }
}
