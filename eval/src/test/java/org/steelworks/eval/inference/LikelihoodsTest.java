package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.VectorModel;

class LikelihoodsTest {
    @TempDir
    private Path folder;

    /**
     * The CPU decoder runs the first model and libtorch the second. The reference is the loss, which uses a different
     * code path.
     */
    @ParameterizedTest
    @ValueSource(strings = {"raw_raw", "raw_senet"})
    void shouldMatchTheLossForAnySharedPrefix(String variant) throws IOException {
        List<Continuation> continuations = continuations(251);

        try (LanguageModel model =
                LanguageModel.load(TinyModel.golden(variant), TinyModel.writeTokenizer(folder), ModelDevice.cpu(1))) {
            List<Likelihood> scores = model.likelihoods(continuations, () -> false);

            for (int i = 0; i < continuations.size(); i++) {
                int[] ids = continuations.get(i).ids();
                double expected =
                        loss(model, Arrays.copyOf(ids, continuations.get(i).firstScoredIndex())) - loss(model, ids);
                // The losses are fp32 sums of up to 256 terms near 6.
                assertThat(scores.get(i).logProb()).isCloseTo(expected, within(1e-3));
                assertThat(model.likelihoods(List.of(continuations.get(i)), () -> false))
                        .containsExactly(scores.get(i));
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"SLIDING_ATTENTION", "CONV"})
    void shouldShareAPrefixAmongLayersThatForget(LayerType type) throws IOException {
        ModelSpec spec = ModelSpec.builder()
                .vocabSize(41)
                .hiddenSize(16)
                .layers(2)
                .maxPositions(256)
                .initializerRange(0.2)
                .heads(2, 1)
                .window(5)
                .feedForward(FeedForwardSpec.swiGlu(16))
                .blocks(BlockSpec.builder()
                        .layerTypes(List.of(type, LayerType.FULL_ATTENTION))
                        .convTaps(3)
                        .build())
                .build();
        PackedWeights weights = new PackedWeights(ParameterTable.of(spec), false);
        weights.fill((parameter, first, out) -> ParameterInit.fill(parameter, 1, first, out.asFloatBuffer()));
        List<Continuation> continuations = continuations(40);
        try (VectorModel model = new VectorModel(weights, 1)) {
            List<Likelihood> alone = continuations.stream()
                    .map(one -> new VectorLikelihoods(model, List.of(one), () -> false)
                            .compute()
                            .get(0))
                    .toList();

            assertThat(new VectorLikelihoods(model, continuations, () -> false).compute())
                    .isEqualTo(alone);
        }
    }

    private static List<Continuation> continuations(int idLimit) {
        int[] tokenIds = IntStream.range(0, 257).map(i -> i * 37 % idLimit).toArray();
        return List.of(
                new Continuation(Arrays.copyOf(tokenIds, 140), 100),
                new Continuation(Arrays.copyOf(tokenIds, 120), 100),
                new Continuation(tokenIds, 100),
                new Continuation(prefixWithChangedToken(tokenIds, 150, 110), 100),
                new Continuation(prefixWithChangedToken(tokenIds, 140, 139), 139),
                new Continuation(prefixWithChangedToken(tokenIds, 90, 64), 70),
                new Continuation(prefixWithChangedToken(tokenIds, 9, 0), 2));
    }

    private static int[] prefixWithChangedToken(int[] tokenIds, int length, int changedIndex) {
        int[] ids = Arrays.copyOf(tokenIds, length);
        ids[changedIndex]++;
        return ids;
    }

    private static double loss(LanguageModel model, int[] ids) {
        return model.loss(ids, -100, () -> false).sum();
    }
}
