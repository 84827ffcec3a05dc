package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.EditedKernels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.Placement;

/** Tests that the CUDA kernels match the CPU results. */
@Tag("cuda")
class CudaValuesSystemTest {
    /** Only the order of sums differs, which changes a result by about 1e-6. */
    private static final double FP32_TOLERANCE = 1e-5;
    /** The two paths round to bf16 at different points, by up to 0.4 % each time. */
    private static final double BF16_TOLERANCE = 0.03;

    @ParameterizedTest
    @CsvSource({"FP32, STOCK", "BF16_MIXED, STOCK", "FP32, FUSED", "BF16_MIXED, FUSED"})
    void everyPassOfEveryModelFamilyMatchesTheCpu(TrainSpec.Precision precision, TrainSpec.Kernels set) {
        assertCloseToTheCpu(SelfTestCase.all(precision), set);
    }

    /** Steel-LLM's feed-forward blocks have no adapter, but the gradient passes through them. Qwen3 has QK-norm. */
    @ParameterizedTest
    @CsvSource({"FP32, STOCK", "FP32, FUSED", "BF16_MIXED, FUSED"})
    void loraOnEveryModelFamilyMatchesTheCpu(TrainSpec.Precision precision, TrainSpec.Kernels set) {
        assertCloseToTheCpu(
                SelfTestCase.all(precision).stream()
                        .filter(test -> !test.table().spec().hasLora())
                        .map(test -> {
                            ModelSpec model = test.table().spec();
                            return new SelfTestCase(
                                    test.name(),
                                    ParameterTable.of(model.withLora(LoraSpec.allLinear(model, 8, 8))),
                                    precision,
                                    EnumSet.of(SelfTestCase.Pass.EXAMPLES));
                        })
                        .toList(),
                set);
    }

    @ParameterizedTest
    @CsvSource({"4, FP32", "12, FP32", "8, BF16_MIXED", "80, BF16_MIXED", "192, BF16_MIXED", "264, BF16_MIXED"})
    void matchesTheCpuForUnusualHeadSizes(int headSize, TrainSpec.Precision precision) {
        List<SelfTestCase> cases = List.of(CudaKernelsSystemTest.caseWithHeadSize(headSize, precision));
        String attention = precision == FP32 || headSize > 192 ? "fmha_cutlassB" : "flash_bwd";
        StandIn.checkCounts(
                () -> List.of(TrainSpec.Kernels.STOCK, TrainSpec.Kernels.FUSED)
                        .forEach(set -> assertCloseToTheCpu(cases, set)),
                counts -> assertThat(counts.launches(attention)).isPositive());
    }

    /**
     * Each bug is injected into a CUDA-only branch. The simulated GPU's layout checks catch two, and the self-test
     * catches the rest.
     */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            rows of the embedding are not added | FP32 | add_rows | accumulate=True | accumulate=False | self-test: .*embed_tokens
            the backward pass is not causal | FP32 | sdpa_backward | unused, int(causal) | unused, 0 | self-test: .*gradient of
            dk and dv are exchanged | FP32 | sdpa_backward | dq, dk, dv, _ | dq, dv, dk, _ | self-test: .*gradient of
            log-sum-exps are strided | BF16_MIXED | flash_attention_backward | q_end).contiguous() | q_end) | logsumexp must be contiguous
            padding is not written | BF16_MIXED | causal_bounds | bounds[-1] != (b + 1) * S | False | failed its self-test
            the longest sequence is understated | BF16_MIXED | flash_attention | max(S, 2) | 128 | longer than max_q
            the head loses its factor | BF16_MIXED | store_scaled_grad | alpha=factor | alpha=1. | self-test: .*lm_head
            the factor of the head is 10 % off | BF16_MIXED | store_scaled_grad | alpha=factor | alpha=1.1 * factor | self-test: the norm of .*lm_head
            the head keeps its old gradient | BF16_MIXED | store_scaled_grad | grad.zero_() | pass | self-test: .*lm_head
            """)
    @Tag("stand-in")
    void catchesAnInjectedKernelBug(
            String fault,
            TrainSpec.Precision precision,
            String kernel,
            String originalCode,
            String buggyCode,
            String message) {
        SelfTestCase qwen2 = SelfTestCase.all(precision).get(0);
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu =
                    new EditedKernels().replace(kernel, originalCode, buggyCode).open(Placement.CUDA)) {
                assertThatThrownBy(() -> SelfTest.requirePass(cpu, gpu, qwen2), "%s", fault)
                        .hasMessageFindingMatch(message);
            }
        });
    }

    private static void assertCloseToTheCpu(List<SelfTestCase> cases, TrainSpec.Kernels set) {
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu = OnDevice.openGpu(set)) {
                for (SelfTestCase test : cases) {
                    SelfTestRule.Verdict verdict = SelfTest.run(cpu, gpu, test);

                    assertThat(verdict.failure()).as(test.name()).isEmpty();
                    assertThat(verdict.maxRelativeError())
                            .as("%s: %s", test.name(), verdict.worstResult())
                            .isLessThan(test.precision() == FP32 ? FP32_TOLERANCE : BF16_TOLERANCE);
                }
            }
        });
    }
}
