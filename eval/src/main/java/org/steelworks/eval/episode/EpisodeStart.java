package org.steelworks.eval.episode;

import org.steelworks.core.digest.Sha256;
import org.steelworks.gpu.generate.Sampling;

/**
 * One episode to play. Equal starts give equal episodes with a deterministic environment, however they are batched.
 *
 * @param row the dataset row as JSON
 * @param seed the environment's seed, unless the row has its own
 */
public record EpisodeStart(String row, long seed, Sampling sampling) {
    /** Returns the greedy episode that evaluates the row at this position of its file. */
    public static EpisodeStart forEvaluation(String row, long position) {
        return new EpisodeStart(row, seed("eval " + position), Sampling.GREEDY);
    }

    /** Returns an environment's seed, from 0 to 2^31 - 1. Callers name their purpose, so that their tasks differ. */
    public static long seed(String name) {
        return Long.parseLong(Sha256.of(name).substring(0, 8), 16) >>> 1;
    }
}
