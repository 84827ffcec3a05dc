package org.steelworks.eval.episode;

import java.util.List;
import org.steelworks.core.reward.Episode;
import org.steelworks.eval.inference.GenerationQueue;

/** Plays episodes between a loaded model and an environment. Not thread-safe. */
public interface EpisodeRunner extends AutoCloseable {
    /** The number of episodes to pass to {@link #play} at once. It asks the environment for its capacity. */
    int batchSize(GenerationQueue queue);

    /**
     * Returns an episode for each start.
     *
     * @throws RewardFailed if the environment or the reward program keeps failing
     */
    List<Episode> play(List<EpisodeStart> starts, GenerationQueue queue);

    /** Called after the last episode, and before the results count. */
    void finish();

    @Override
    void close();
}
