package org.steelworks.core.reward;

import java.util.List;
import org.steelworks.core.reward.RewardFunction.Answer;

/** The model's side of episodes, in token IDs. */
public interface Policy {
    /**
     * Asks for the next turn of an episode.
     *
     * @param task the index of the episode's task in the batch
     * @param episode its index in the task's group
     * @param appended the prompt in the first turn. Later, the IDs that follow the episode's last sampled token
     * @param maxNewTokens the maximum length of the turn, at least 1
     * @param episodeTokens the maximum number of all tokens after the prompt, with the replies
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Request(int task, int episode, int[] appended, int maxNewTokens, int episodeTokens) {
        /** Creates a request for a turn that may use up the episode's tokens, if it is the first. */
        public Request(int task, int episode, int[] appended, int maxNewTokens) {
            this(task, episode, appended, maxNewTokens, maxNewTokens);
        }
    }

    /** One attempt at a batch of episodes, with their caches. */
    interface Attempt extends AutoCloseable {
        /**
         * Generates one turn for each request. An episode that has no request in a round has ended. The random numbers
         * of an episode continue from turn to turn.
         *
         * @param requests in the order of task and episode
         */
        List<Answer> generate(List<Request> requests);

        @Override
        void close();
    }

    /** The largest number of tasks in one attempt. It must not depend on the machine, because it affects the tokens. */
    default int maxTasks() {
        return Integer.MAX_VALUE;
    }

    /** Starts episodes from their beginning. Equal requests give equal turns in every attempt. */
    Attempt begin();
}
