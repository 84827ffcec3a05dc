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
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.score.Likelihood;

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
        int[] tokenIds = IntStream.range(0, 257).map(i -> i * 37 % 251).toArray();
        List<Continuation> continuations = List.of(
                new Continuation(Arrays.copyOf(tokenIds, 140), 100),
                new Continuation(Arrays.copyOf(tokenIds, 120), 100),
                new Continuation(tokenIds, 100),
                new Continuation(prefixWithChangedToken(tokenIds, 150, 110), 100),
                new Continuation(prefixWithChangedToken(tokenIds, 140, 139), 139),
                new Continuation(prefixWithChangedToken(tokenIds, 90, 64), 70),
                new Continuation(prefixWithChangedToken(tokenIds, 9, 0), 2));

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

    private static int[] prefixWithChangedToken(int[] tokenIds, int length, int changedIndex) {
        int[] ids = Arrays.copyOf(tokenIds, length);
        ids[changedIndex]++;
        return ids;
    }

    private static double loss(LanguageModel model, int[] ids) {
        return model.loss(ids, -100, () -> false).sum();
    }
}
