package org.steelworks.gpu.kernel.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.KeptKernels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.TrainingKernels;
import org.steelworks.gpu.optim.Muon;

/**
 * Checks that every kind of run has the kernel name that 58805836 stored in its fingerprint, so that it resumes without a
 * new chapter. {@code CudaKernelGraphsSystemTest} checks that the kernels deserve those names.
 */
class ReleasedKernelNamesTest {
    private static final KernelSource RELEASED = KeptKernels.released();
    private static final KernelSource CURRENT = KernelLibrary.kernelSource();

    static Set<Set<String>> kernelsOfAllRuns() {
        Set<Set<String>> sets = new HashSet<>();
        sets.add(new TreeSet<>(Muon.KERNELS));
        for (String variant : List.of("raw_raw", "softmoe_v1_raw", "softmoe_v3_senet")) {
            ModelSpec base = GoldenFiles.spec(variant);
            for (ModelSpec model : List.of(base, base.withLora(LoraSpec.allLinear(base, 2, 2)))) {
                for (RunKind kind : List.of(RunKind.PRETRAIN, RunKind.SFT, RunKind.DPO, RunKind.GRPO)) {
                    ObjectiveSpec objective = kind == RunKind.PRETRAIN
                            ? null
                            : RecipeReader.objective(kind, List.of()).withSampleLength(8);
                    for (Arithmetic version : Arithmetic.values()) {
                        sets.add(new TreeSet<>(
                                TrainingKernels.of(model, objective, version.forRun(model, objective), 8)));
                    }
                }
            }
        }
        return sets;
    }

    /** Leaves out the kernels of later versions of the arithmetic, which do not change a name. */
    static Set<String> released(Set<String> kernels) {
        Set<String> released = new TreeSet<>(kernels);
        released.remove("scale_in_place");
        return released;
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("kernelsOfAllRuns")
    void shouldKeepTheReleasedNames(Set<String> kernels) {
        String lines = String.join("\n", KernelEquivalences.lines(CURRENT.kernels(kernels)));

        assertThat(KernelEquivalences.forGpu().name(CURRENT, kernels))
                .as("kernel-graphs.txt needs these lines:%n%s", lines)
                .isEqualTo(KernelSource.digest(RELEASED.kernels(released(kernels))));
        assertThat(KernelEquivalences.forCpu().name(CURRENT, kernels))
                .as("kernel-results.txt needs these lines:%n%s", lines)
                .isEqualTo(KernelEquivalences.forCpu().name(RELEASED, released(kernels)));
    }

    @Test
    void shouldGiveAChangedKernelAnotherNameOnAGpu() {
        Map<String, String> edited = CURRENT.kernels();
        edited.computeIfPresent("muon_factor", (name, text) -> text.replace("3.4445", "3.4446"));

        assertThat(KernelEquivalences.forGpu().name(KernelSource.of(edited), Muon.KERNELS))
                .isNotEqualTo(KernelEquivalences.forGpu().name(CURRENT, Muon.KERNELS));
    }
}
