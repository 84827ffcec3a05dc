package org.steelworks.ops.run.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.example.RowScorer;

class CachingPairScorerTest {
    @TempDir
    Path folder;

    /** Scores one pair per token, and returns the tokens whose scores had to be computed. */
    private List<Integer> scoreAndListCacheMisses(int modelId, int... tokens) throws IOException {
        List<Integer> computed = new ArrayList<>();
        RowScorer scorer = (rows, count) -> {
            computed.add(rows[0]);
            return new double[] {rows[0] / 3.0, modelId};
        };
        try (CachingPairScorer scores =
                new CachingPairScorer(folder.resolve("scores"), scorer, new Digest128(modelId, 0))) {
            for (int token : tokens) {
                assertThat(scores.score(new int[] {token, 0}, 2)).containsExactly(token / 3.0, modelId);
            }
        }
        return computed;
    }

    @Test
    void shouldScoreOnlyUncachedOrChangedPairs() throws IOException {
        assertThat(scoreAndListCacheMisses(1, 10, 11)).containsExactly(10, 11);
        assertThat(scoreAndListCacheMisses(1, 10, 11, 12)).containsExactly(12);
        assertThat(scoreAndListCacheMisses(1, 10, 20, 12)).containsExactly(20);
        assertThat(scoreAndListCacheMisses(2, 10, 20, 12)).containsExactly(10, 20, 12);
    }

    @Test
    void shouldRecomputeCorruptAndTruncatedEntries() throws IOException {
        scoreAndListCacheMisses(1, 10, 11, 12);
        byte[] bytes = Files.readAllBytes(folder.resolve("scores"));
        bytes[3] ^= 1;
        Files.write(folder.resolve("scores"), Arrays.copyOf(bytes, bytes.length - 1));

        assertThat(scoreAndListCacheMisses(1, 10, 11, 12)).containsExactly(10, 12);
    }
}
