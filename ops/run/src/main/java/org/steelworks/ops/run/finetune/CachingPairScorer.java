package org.steelworks.ops.run.finetune;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.example.RowScorer;

/**
 * Caches reference log-probabilities on disk as they are computed, so that an interrupted reference pass can resume.
 */
final class CachingPairScorer extends PairScorer implements Closeable {
    private final ScoreFile file;
    private final RowScorer scorer;
    private final Digest128 identity;

    /** @param identity a digest of everything besides the tokens that affects the scores */
    CachingPairScorer(Path path, RowScorer scorer, Digest128 identity) throws IOException {
        this.file = new ScoreFile(path);
        this.scorer = scorer;
        this.identity = identity;
    }

    @Override
    double[] scorePair(long pairIndex, int[] tokens) throws IOException {
        Digest128 key = Digest128.combine(List.of(identity, Digest128.of(bytes(tokens))));
        Optional<double[]> saved = file.get(pairIndex, key);
        if (saved.isPresent()) {
            return saved.get();
        }
        double[] scores = scorer.score(tokens, 2);
        file.put(pairIndex, key, scores);
        return scores;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
