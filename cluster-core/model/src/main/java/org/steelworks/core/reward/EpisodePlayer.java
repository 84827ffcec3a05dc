package org.steelworks.core.reward;

import java.util.List;
import java.util.Optional;

/** Plays batches of episodes between a {@link Policy} and an environment. Not thread-safe. */
public interface EpisodePlayer {
    /**
     * A group of episodes with the same start.
     *
     * @param seed the environment's seed, from 0 to 2^31 - 1
     * @param row the dataset row as JSON
     */
    record Task(long seed, String row, int episodes) {}

    /**
     * Plays against the environment, and returns the episodes of each task.
     *
     * @param onProgress called periodically. It throws to cancel the episodes
     * @throws RewardFailed if the environment or the reward program keeps failing. That never becomes a reward of 0
     */
    ReplyRecord.Played<List<List<Episode>>> playLive(List<Task> tasks, Policy policy, Runnable onProgress);

    /** Plays with the replies of an entry, and contacts nothing. Returns empty if the entry does not fit. */
    Optional<List<List<Episode>>> repeat(String entry, List<Task> tasks, Policy policy, Runnable onProgress);
}
