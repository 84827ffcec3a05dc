package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.KeptKernels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TestVectors;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.source.KernelEquivalences;
import org.steelworks.gpu.kernel.source.KernelSource;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

class EvaluationKernelsTest {
    @ParameterizedTest
    @CsvSource({"raw_raw, HOST", "raw_raw, CUDA", "softmoe_v3_senet, HOST", "softmoe_v3_senet, CUDA"})
    void shouldKeepTheReleasedDigestUntilAUsedKernelChanges(String variant, Placement placement) {
        ModelSpec model = GoldenFiles.spec(variant);
        KernelSource released = KeptKernels.all().get(KeptKernels.LORA);
        Map<String, String> kernelSources = released.kernels();
        kernelSources.merge("head_loss", "  # a comment\n", String::concat);
        kernelSources.merge("adamw", "  pass\n", String::concat);

        assertThat(EvaluationKernels.name(KernelSource.of(kernelSources), model, placement))
                .isEqualTo(released.digest());

        kernelSources.merge("linear", "  pass\n", String::concat);
        assertThat(EvaluationKernels.name(KernelSource.of(kernelSources), model, placement))
                .isNotEqualTo(released.digest());
    }

    /** The expected digests were computed by 58805836, which used them on a GPU. */
    @ParameterizedTest
    @CsvSource({
        "raw_raw, 095fa8fb8c4431326bf00bc4df462f71c5d702423e8efa70308fa7425eb88877",
        "softmoe_v3_senet, 15693952d3471e82f6156dac6186203b60e810976c4eb5e5aefc324160626285"
    })
    void shouldKeepTheNamesOfStoredEvaluations(String variant, String releasedDigest) {
        ModelSpec model = GoldenFiles.spec(variant);
        KernelSource current = KernelLibrary.kernelSource();

        assertThat(KernelEquivalences.forGpu().name(current, EvaluationKernels.of(model)))
                .isEqualTo(releasedDigest);
        for (Placement placement : List.of(Placement.HOST, Placement.CUDA)) {
            assertThat(EvaluationKernels.name(current, model, placement))
                    .isEqualTo(EvaluationKernels.name(KeptKernels.released(), model, placement));
        }
    }

    /** The library holds only the listed kernels, so a call of any other fails. */
    @ParameterizedTest
    @CsvSource({"raw_raw, BF16_MIXED", "softmoe_v3_senet, FP32"})
    void shouldListEveryKernelThatAnEvaluationCalls(String variant, TrainSpec.Precision precision) {
        ModelSpec model = GoldenFiles.spec(variant);
        List<String> listed = new ArrayList<>(EvaluationKernels.of(model));
        listed.add("cpu_capability");
        OnDevice.run(fullLibrary -> {
            try (KernelLibrary restrictedLibrary = KernelLibrary.open(
                    Placement.HOST_APART, KernelSource.of(fullLibrary.source().kernels(listed)))) {
                assertThat(evaluate(restrictedLibrary, variant, precision))
                        .isEqualTo(evaluate(fullLibrary, variant, precision));
                assertThat(EvaluationKernels.fingerprint(restrictedLibrary, model))
                        .containsEntry("kernels", KeptKernels.LORA);
            }
        });
    }

    private static List<Object> evaluate(KernelLibrary library, String variant, TrainSpec.Precision precision) {
        FlatVectors host = TinyModels.weights(variant);
        int[] ids = {5, 9, 2, 7};
        ByteBuffer logits =
                AlignedBuffers.allocate(DType.F32, host.table().spec().vocabSize());
        try (SteelDecoder decoder = new SteelDecoder(library, host.table(), precision);
                DeviceVectors weights = decoder.bind(
                        precision == TrainSpec.Precision.FP32 ? host : TestVectors.withBf16Matrices(host));
                KvCache cache = decoder.cache(8);
                KvCache copy = decoder.cache(8);
                DeviceTensor previousHiddenState = decoder.dummyHiddenState();
                DeviceTensor h = decoder.prefill(ids, weights, cache, () -> false)) {
            decoder.copyCachePrefix(cache, copy, 2);
            decoder.decodeStep(new int[] {1}, weights, List.of(copy), 1, logits, () -> false);
            return List.of(
                    logits,
                    decoder.topLogProbs(previousHiddenState, h, ids, weights, 1)[1][0],
                    decoder.loss(
                                    MicroBatch.ofBlocks(ids, 1, 3),
                                    weights,
                                    CausalLmLoss.plain(MicroBatch.IGNORE_INDEX),
                                    () -> false)
                            .sum());
        }
    }
}
