package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.KeptKernels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.Placement;

/**
 * Tests that evaluation and LoRA results are bit-identical to those of the archived kernel source that their
 * fingerprints refer to.
 */
class ReleasedKernelsTest {
    @Test
    void shouldMatchTheArchivedKernelsInScoringAndLora() {
        OnDevice.run(library -> {
            try (KernelLibrary archived =
                    KernelLibrary.open(Placement.HOST, KeptKernels.all().get(KeptKernels.LORA))) {
                for (TrainSpec.Precision precision : TrainSpec.Precision.values()) {
                    for (SelfTestCase test : cases(precision)) {
                        assertThat(SelfTestPasses.compute(library, test))
                                .as("%s %s", test.name(), precision)
                                .isNotEmpty()
                                .containsExactlyEntriesOf(SelfTestPasses.compute(archived, test));
                    }
                }
            }
        });
    }

    /**
     * Returns all passes for LoRA models and only inference passes for the others. {@code KernelCompatibilityTest} covers
     * training without an adapter.
     */
    private static List<SelfTestCase> cases(TrainSpec.Precision precision) {
        Set<SelfTestCase.Pass> inference = Set.of(SelfTestCase.Pass.SCORING, SelfTestCase.Pass.GENERATION);
        return SelfTestCase.all(precision).stream()
                .map(test -> test.table().spec().hasLora()
                        ? test
                        : new SelfTestCase(test.name(), test.table(), precision, inference))
                .toList();
    }
}
