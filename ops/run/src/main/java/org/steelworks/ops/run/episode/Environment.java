package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.reason.Reason;

/** The outside world of episodes, in text. Not thread-safe. */
public interface Environment extends AutoCloseable {
    /** @param reset the row's arguments for the environment's reset */
    record Start(long seed, ObjectNode reset) {}

    /**
     * What the model is shown before its first turn.
     *
     * @param observation empty if there is none
     * @param tools the tools in the format of OpenAI's API; empty in a plain text game
     * @param possibleTasks hidden texts that may state the task, by the paths of their fields
     */
    record Opening(String observation, ArrayNode tools, Map<String, String> possibleTasks) {
        public Opening(String observation, ArrayNode tools) {
            this(observation, tools, Map.of());
        }
    }

    /**
     * A tool call, or a move in a plain text game.
     *
     * @param tool null for a move
     * @param text the call's arguments as a JSON object, or the move
     */
    record Action(@Nullable String tool, String text) {}

    /**
     * @param text what the model is shown
     * @param reward a finite number, or null if the environment gave none
     * @param isError whether the text describes a failed call or a refused action
     */
    record Reply(String text, @Nullable Double reward, boolean isDone, boolean isError) {
        /** Whether the action has cost its episode. */
        boolean isFatal() {
            return isDone && isError && reward == null;
        }
    }

    /** The running episodes of one attempt. */
    interface Sessions {
        /** One for each start. */
        List<Opening> openings();

        /**
         * Sends the actions of all episodes concurrently, and those of one episode in order.
         *
         * @param actions one list for each start, which may be empty
         * @return one list for each start. It ends with the first reply that is done
         */
        List<List<Reply>> step(List<List<Action>> actions);
    }

    /**
     * Opens a session for each start, applies {@code attempt} and closes the sessions. If the environment fails, it
     * waits and begins again, so {@code attempt} must let exceptions pass and keep no state.
     *
     * @param onProgress called periodically while waiting. It throws to cancel the episodes
     * @throws RewardFailed if the environment keeps failing, or if its reply is unusable
     */
    <T> T play(List<Start> starts, Function<Sessions, T> attempt, Runnable onProgress);

    /**
     * Returns how many episodes the environment can hold at once, from 1 to {@code wanted}. It waits and fails like
     * {@link #play}.
     */
    default int capacity(int wanted, Runnable onProgress) {
        return wanted;
    }

    /** Throws {@link RewardFailed} if the environment has failed in every episode so far. */
    default void requireWorking() {}

    /** Returns what the user must know about the environment so far, or an empty reason. */
    Reason warning();

    @Override
    void close();
}
