package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.score.Likelihood;

class ContinuationScoresTest {
    @TempDir
    private Path folder;

    /** The reference is the training loss, which computes the same sum by a different code path. */
    @Test
    void sumsLogProbsOverMultiTokenContinuations() throws IOException {
        int[] prompt = {11, 12, 13, 14, 15};
        List<int[]> continuations =
                List.of(new int[] {32, 65}, new int[] {32, 66}, new int[] {67}, new int[] {1, 2, 3});
        try (LanguageModel model = LanguageModel.load(TinyModel.write(folder), null, ModelDevice.cpu(1))) {
            List<Likelihood> scores = new ContinuationScores(model).score(prompt, continuations, () -> false);
            for (int i = 0; i < continuations.size(); i++) {
                int[] continuation = continuations.get(i);
                int[] fullSequence = Arrays.copyOf(prompt, prompt.length + continuation.length);
                System.arraycopy(continuation, 0, fullSequence, prompt.length, continuation.length);
                double expected = loss(model, prompt) - loss(model, fullSequence);
                assertThat(scores.get(i).logProb()).isCloseTo(expected, within(1e-4));
            }
        }
    }

    private static double loss(LanguageModel model, int[] ids) {
        return model.loss(ids, -100, () -> false).sum();
    }
}
