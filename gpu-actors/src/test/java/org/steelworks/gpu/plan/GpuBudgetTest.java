package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import org.junit.jupiter.api.Test;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.LayerModels;

class GpuBudgetTest {
    private static final long GIB = 1L << 30;
    private static final GpuBudget GPU_24_GIB = GpuBudget.ofSize(24 * GIB);
    private static final ObjectiveSpec SFT = new ObjectiveSpec(8193, new ObjectiveSpec.Sft());

    /** Llama 3.1 8B, with biases for query, key and value. */
    private static final ModelSpec MODEL = ModelSpec.builder()
            .vocabSize(128_256)
            .hiddenSize(4096)
            .layers(32)
            .maxPositions(131_072)
            .heads(32, 8)
            .feedForward(FeedForwardSpec.swiGlu(14_336))
            .build();

    static TrainingFit trainingFit(int length, ObjectiveSpec objective) {
        return new TrainingFit(
                ParameterTable.of(MODEL),
                MemoryPlanTest.trainSpec(BF16_MIXED, 0, TrainSpec.Device.CUDA),
                length,
                objective,
                4096);
    }

    @Test
    void shouldGiveTheRemainingMemoryToTheKvCache() {
        InferenceFit fit = new InferenceFit(MODEL, BF16_MIXED, 8);
        long kvCacheBytes = fit.cacheBudget(GPU_24_GIB.usableBytes());

        // Llama 3.1 8B's published parameter count, plus the QKV biases.
        assertThat(InferenceFit.weightBytes(MODEL, FP32)).isEqualTo(4 * (8_030_261_248L + 32 * 6144));
        assertThat(kvCacheBytes).isBetween(5 * GIB, 7 * GIB);
        assertThat(fit.peakBytes(kvCacheBytes)).isLessThanOrEqualTo(23 * GIB);
        assertThat(fit.cacheBudget(8 * GIB)).isZero();
    }

    @Test
    void shouldSuggestOnlyRemediesThatHelp() {
        InferenceFit fp32 = new InferenceFit(MODEL, FP32, 1);
        InferenceFit bf16 = new InferenceFit(MODEL, BF16_MIXED, 1);

        assertThat(bf16.rejectionReason(GPU_24_GIB, 64)).isEmpty();
        assertThat(fp32.rejectionReason(GPU_24_GIB, 64).orElseThrow())
                .endsWith("has 24.00 GiB: use --precision bf16-mixed");
        assertThat(fp32.rejectionReason(new GpuBudget(75, 24 * GIB, 24 * GIB), 64)
                        .orElseThrow())
                .endsWith("(this one has no bf16)");
        assertThat(bf16.rejectionReason(new GpuBudget(89, 24 * GIB, 12 * GIB), 64)
                        .orElseThrow())
                .contains("has 12.00 GiB free of 24.00 GiB: stop the other programs");
        assertThat(bf16.rejectionReason(new GpuBudget(89, 12 * GIB, 6 * GIB), 64)
                        .orElseThrow())
                .doesNotContain("stop");
    }

    @Test
    void aSequenceIsRejectedOnlyIfItsKvCacheCannotFit() {
        InferenceFit fit = new InferenceFit(MODEL, BF16_MIXED, 1);

        // The KV cache takes 128 KiB per token, on top of 15.94 GiB of weights.
        assertThat(fit.sequenceRejectionReason(GPU_24_GIB, 65_536)).isEmpty();
        assertThat(fit.sequenceRejectionReason(GPU_24_GIB, 67_000).orElseThrow())
                .contains("limit the prompt and the new tokens to");
    }

    @Test
    void aRunEstimatedSlightlyOverBudgetIsWarnedAboutButAccepted() {
        TrainingFit fit = trainingFit(2048, null);
        GpuBudget tight = GpuBudget.ofSize(fit.bytes() - GIB);

        assertThat(fit.fits(tight)).isFalse();
        assertThat(fit.shortageMessage(tight).orElseThrow()).endsWith("set train.micro_batch=1, train.accumulate=8");
        assertThat(fit.rejectionReason(tight, 0)).isEmpty();
    }

    @Test
    void shouldCheckFineTuningAgainstActualRatherThanMaximumSequenceLength() {
        GpuBudget gpu = GpuBudget.ofSize(80 * GIB);

        assertThat(trainingFit(8192, SFT).rejectionReason(gpu, 0)).isEmpty();
        assertThat(trainingFit(8192, SFT).rejectionReason(gpu, 8192).orElseThrow())
                .contains("train.recompute_layers=32");
        assertThat(trainingFit(8192, null).rejectionReason(gpu, 0)).isPresent();
        assertThat(trainingFit(512, SFT).rejectionReason(GPU_24_GIB, 0).orElseThrow())
                .contains("lora.rank");
    }

    @Test
    void shouldCountAKvPoolBesideTheCachesOfSequencesBeyondTheWindow() {
        ModelSpec mistral = LayerModels.of(LayerType.FULL_ATTENTION).toBuilder()
                .blocks(BlockSpec.STANDARD)
                .build();
        long caches = 1L << 30;

        assertThat(new InferenceFit(mistral, TrainSpec.Precision.BF16_MIXED, 1).peakBytes(caches)
                        - new InferenceFit(mistral, TrainSpec.Precision.FP32, 1).peakBytes(caches))
                .as("only bf16 has a pool, and this model's weights and passes take less than 16 MiB")
                .isBetween(caches - (16 << 20), caches + (16 << 20));
    }
}
