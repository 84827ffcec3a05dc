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
        int[] text = IntStream.range(0, 257).map(i -> i * 37 % 251).toArray();
        List<Continuation> all = List.of(
                new Continuation(Arrays.copyOf(text, 140), 100),
                new Continuation(Arrays.copyOf(text, 120), 100),
                new Continuation(text, 100),
                new Continuation(changed(text, 150, 110), 100),
                new Continuation(changed(text, 140, 139), 139),
                new Continuation(changed(text, 90, 64), 70),
                new Continuation(changed(text, 9, 0), 2));

        try (LanguageModel model =
                LanguageModel.load(TinyModel.golden(variant), TinyModel.writeTokenizer(folder), ModelDevice.cpu(1))) {
            List<Likelihood> scores = model.likelihoods(all, () -> false);

            for (int i = 0; i < all.size(); i++) {
                int[] ids = all.get(i).ids();
                double expected = loss(model, Arrays.copyOf(ids, all.get(i).firstScoredIndex())) - loss(model, ids);
                // The losses are fp32 sums of up to 256 terms near 6.
                assertThat(scores.get(i).logProb()).isCloseTo(expected, within(1e-3));
                assertThat(model.likelihoods(List.of(all.get(i)), () -> false)).containsExactly(scores.get(i));
            }
        }
    }

    private static int[] changed(int[] text, int length, int at) {
        int[] ids = Arrays.copyOf(text, length);
        ids[at]++;
        return ids;
    }

    private static double loss(LanguageModel model, int[] ids) {
        return model.loss(ids, -100, () -> false).sum();
    }
}
