package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.model.ModelFamiliesGoldenTest;
import org.steelworks.gpu.model.SteelDecoderGoldenTest;
import org.steelworks.gpu.objective.ObjectiveGoldenTest;
import org.steelworks.gpu.train.DistillGoldenTest;
import org.steelworks.gpu.train.GrpoGoldenTest;
import org.steelworks.gpu.train.LoraGoldenTest;

/**
 * Compares both sets of kernels on a GPU with PyTorch's losses and gradients. The tolerances are those of the CPU's
 * tests, which derive them from PyTorch's own rounding errors.
 */
@Tag("cuda")
class CudaGoldensSystemTest {
    @ParameterizedTest
    @EnumSource(names = {"FUSED", "STOCK"})
    void pretrainingOfEverySteelLlmVariant(TrainSpec.Kernels set) {
        for (String variant : List.of(
                "raw_raw",
                "raw_raw_gqa2",
                "raw_senet",
                "softmoe_v1_raw",
                "softmoe_v2_raw_slots2",
                "softmoe_v3_senet")) {
            SteelDecoderGoldenTest.check(OnDevice.gpu(set), variant);
        }
    }

    @ParameterizedTest
    @CsvSource({"FUSED, FP32", "FUSED, BF16_MIXED", "STOCK, FP32", "STOCK, BF16_MIXED"})
    void everyFamilyOfTransformersAndAnAdapterOfPeft(TrainSpec.Kernels set, TrainSpec.Precision precision) {
        assertThat(ModelFamiliesGoldenTest.check(OnDevice.gpu(set), precision))
                .contains("llama", "mistral", "qwen2", "qwen3", "qwen3_5_text", "gemma3_text", "gemma4_text", "lfm3");
        // The other cases of peft have head sizes that a GPU's attention does not support.
        LoraGoldenTest.check(OnDevice.gpu(set), "mistral", precision);
        LoraGoldenTest.check(OnDevice.gpu(set), "mistral_nf4", precision);
    }

    @ParameterizedTest
    @CsvSource({"FUSED, FP32", "FUSED, BF16_MIXED", "STOCK, FP32", "STOCK, BF16_MIXED"})
    void grpoOfTrl(TrainSpec.Kernels set, TrainSpec.Precision precision) {
        GrpoGoldenTest.check(OnDevice.gpu(set), precision);
    }

    @ParameterizedTest
    @EnumSource
    void distillationOfTrl(TrainSpec.Precision precision) {
        DistillGoldenTest.check(OnDevice.gpu(TrainSpec.Kernels.STOCK), precision);
    }

    @ParameterizedTest
    @EnumSource(names = {"FUSED", "STOCK"})
    void sftDpoAndGrpo(TrainSpec.Kernels set) {
        for (String variant : List.of("raw_raw", "softmoe_v1_raw", "softmoe_v3_senet")) {
            ObjectiveGoldenTest.checkSft(OnDevice.gpu(set), variant);
        }
        for (boolean sharedPrompts : List.of(false, true)) {
            ObjectiveGoldenTest.checkDpo(OnDevice.gpu(set), sharedPrompts);
            ObjectiveGoldenTest.checkGrpo(OnDevice.gpu(set), sharedPrompts);
        }
    }
}
