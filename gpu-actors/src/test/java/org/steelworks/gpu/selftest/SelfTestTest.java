package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.EditedKernels;
import org.steelworks.gpu.fixture.MuonSetups;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Placement;

/** Runs the self-test with real values, using a CPU with separate memory as the device. */
class SelfTestTest {
    private static final SelfTestCase STEEL_LLM_CASE =
            SelfTestCase.ofRun(TrainingRate.STEEL_LLM, BF16_MIXED, null, SelfTestCase.SEQUENCE_LENGTH);

    @Test
    void acceptsADeviceThatMatchesTheCpu() {
        OnDevice.run(cpu -> {
            try (KernelLibrary device = KernelLibrary.open(Placement.HOST_APART)) {
                long openTensorsBefore = device.memory().openTensors();
                SelfTestRule.Verdict verdict = SelfTest.run(cpu, device, STEEL_LLM_CASE);

                assertThat(verdict.failure()).isEmpty();
                assertThat(verdict.maxRelativeError()).isZero();
                assertThat(SelfTest.requirePass(cpu, device, STEEL_LLM_CASE)).isEqualTo(verdict.digest());
                assertThat(device.memory().openTensors()).isEqualTo(openTensorsBefore);
            }
        });
    }

    /**
     * A GPU rounds to bf16 at different points than the CPU. Their difference is therefore about 1.4 times the error of
     * either against fp32.
     */
    @Test
    void toleranceAllowsForBf16Rounding() {
        List<SelfTestCase> cases = new ArrayList<>(SelfTestCase.all(BF16_MIXED));
        cases.add(STEEL_LLM_CASE);
        cases.addAll(SelfTestCase.ofGeneralBlock(BF16_MIXED));
        SoftAssertions softly = new SoftAssertions();
        OnDevice.run(cpu -> {
            for (SelfTestCase test : cases) {
                Map<String, float[]> bf16Results = SelfTestPasses.compute(cpu, test);
                Map<String, float[]> fp32Results =
                        SelfTestPasses.compute(cpu, new SelfTestCase(test.name(), test.table(), FP32, test.passes()));
                SelfTestRule.Verdict verdict = SelfTestRule.judge(bf16Results, bf16Results, fp32Results, BF16_MIXED);

                softly.assertThat(verdict.maxRelativeError())
                        .as("%s: %s", test.name(), verdict.worstResult())
                        .isBetween(1e-4, verdict.tolerance() / 3);
                softly.assertThat(verdict.norm().relativeError())
                        .as("%s: norm of %s", test.name(), verdict.norm().result())
                        .isLessThan(SelfTestRule.NORM_TOLERANCE / 3);
            }
        });
        softly.assertAll();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "sdpa_backward | return [dq, dk, dv] | return [dq * 0.7, dk, dv] | q_proj",
                "sdpa_backward | return [dq, dk, dv] | return [dq * 1.1, dk, dv] | the norm of",
                "add_rows | grad_VD.zero_() | pass | embed_tokens",
                "attention_forward | True | False | differs from the CPU's",
                "add_rows | return grad_VD | return grad_VD.div_(0.0) | embed_tokens",
                "add_rows | return grad_VD | return grad_VD.add_(torch.rand_like(grad_VD), alpha=1e-7) | different bits"
            })
    void refusesADeviceWithAWrongKernel(String kernel, String originalCode, String buggyCode, String message) {
        OnDevice.run(cpu -> {
            try (KernelLibrary device =
                    new EditedKernels().replace(kernel, originalCode, buggyCode).open()) {
                assertThatThrownBy(() -> SelfTest.requirePass(cpu, device, STEEL_LLM_CASE))
                        .isInstanceOf(DeviceMissingException.class)
                        .hasMessageContainingAll("failed its self-test", message, "steel doctor --gpu");
            }
        });
    }

    /** The model's first layer has only one of the cores. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "delta_rule | memory, carries[n]) | memory, carries[n] * 0.0)",
                "convolution_span | (c * mixed) | (b * mixed)",
                "trailing_attention | T - S - window + 1 | T - S - window // 2"
            })
    void refusesADeviceWithAWrongCoreOfTheRun(String kernel, String originalCode, String buggyCode) {
        ModelSpec model = TinyModels.withAllCores();
        SelfTestCase test = SelfTestCase.ofRun(model, FP32, null, model.maxPositions());
        OnDevice.run(cpu -> {
            try (KernelLibrary device = new EditedKernels()
                            .replace(kernel, originalCode, buggyCode)
                            .open(Placement.HOST_APART);
                    KernelLibrary sound = KernelLibrary.open(Placement.HOST_APART)) {
                RealMicroBatch real = RealMicroBatch.of(model, FP32, Arithmetic.NEWEST, 1, 130);

                assertThatThrownBy(() -> SelfTest.requirePass(cpu, device, test))
                        .hasMessageContaining("differs from the CPU's");
                assertThat(real.compute(device, 0).digest())
                        .isNotEqualTo(real.compute(sound, 0).digest());
            }
        });
    }

    /** The self-test's results are in the fingerprint of stored runs, none of which exceeded its window. */
    @Test
    void aWindowIsTestedOnlyIfTheRunExceedsIt() {
        ModelSpec plain = TinyModels.smallDenseTable().spec();
        ModelSpec windowed = plain.toBuilder().window(32).build();

        assertThat(SelfTestCase.ofRun(windowed, FP32, null, 32).table().spec())
                .isEqualTo(SelfTestCase.ofRun(plain, FP32, null, 32).table().spec());
        assertThat(SelfTestCase.ofRun(windowed, FP32, null, 33).table().spec().windowOf(0))
                .isEqualTo(32);
    }

    @ParameterizedTest
    @CsvSource({"V5, 32, AUTO", "V5, 33, STOCK", "V7, 33, AUTO"})
    void anEarlierRunOnTheGeneralBlockDoesNotTryTheFusedKernels(
            Arithmetic arithmetic, int length, TrainSpec.Kernels expected) {
        ModelSpec model =
                TinyModels.smallDenseTable().spec().toBuilder().window(32).build();
        TrainSpec train = MuonSetups.train(null, FP32, TrainSpec.Device.CUDA);

        assertThat(new RunSetup(new RunId("window"), model, train, length, "", "", 1, 0)
                        .withArithmetic(arithmetic)
                        .kernels())
                .isEqualTo(expected);
    }
}
