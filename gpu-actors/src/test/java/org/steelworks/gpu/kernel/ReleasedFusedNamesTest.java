package org.steelworks.gpu.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.kernel.source.KernelEquivalences;
import org.steelworks.gpu.model.TrainingKernels;

/** Checks that runs with the fused kernels keep the fingerprint items that b8723755c stored. */
class ReleasedFusedNamesTest {
    private static final int LENGTH = 8;
    private static final String CONSEQUENCE = "stored runs with the fused kernels need a new chapter if this changes";

    @ParameterizedTest(name = "{0}, LoRA {1}, {2}")
    @CsvFileSource(resources = "/released-fused-names.csv")
    void shouldKeepTheNameOfTheKernels(String variant, boolean lora, RunKind kind, String released) {
        ModelSpec base = GoldenFiles.spec(variant);
        ModelSpec model = lora ? base.withLora(LoraSpec.allLinear(base, 2, 2)) : base;
        ObjectiveSpec objective = kind == RunKind.PRETRAIN
                ? null
                : RecipeReader.objective(kind, List.of()).withSampleLength(LENGTH);
        List<String> kernels = TrainingKernels.of(model, objective, Arithmetic.V5, LENGTH).stream()
                .map(KernelLibrary::fusedName)
                .toList();

        assertThat(KernelEquivalences.forGpu().name(KernelLibrary.fusedKernelSource(), kernels))
                .as(CONSEQUENCE)
                .isEqualTo(released);
    }

    @Test
    void shouldKeepTheDigestOfTheCudaSource() {
        assertThat(KernelLibrary.fusedSource().digest())
                .as(CONSEQUENCE)
                .isEqualTo("26d3866e0fdbf5ca65100336a6b719bdf67ecd6f03979da6184a40a696deac66");
    }
}
