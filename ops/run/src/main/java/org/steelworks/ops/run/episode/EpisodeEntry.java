package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.node.ArrayNode;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.reward.ScoreEntry;

/**
 * A micro-batch of episodes in the record of replies. The names of the components are a stored format.
 *
 * @param openings the distinct openings
 */
record EpisodeEntry(List<Opening> openings, List<Stored> episodes) {
    /** @param tools a JSON array. It stays text, so that a live episode and its repeat parse the same characters */
    record Opening(String observation, String tools) {
        static Opening of(Environment.Opening opening) {
            return new Opening(opening.observation(), opening.tools().toString());
        }

        Environment.Opening parsed() {
            return new Environment.Opening(observation, ScoreEntry.read(tools, ArrayNode.class));
        }
    }

    /**
     * @param opening an index into the openings
     * @param program the reward program's score, or null without one
     */
    record Stored(int opening, List<Turn> turns, ScoreEntry.@Nullable Score program) {}

    /** @param digest that of the turn's sampled IDs */
    record Turn(String digest, List<Reply> replies) {}

    /** @param fatal whether the action has cost its episode */
    record Reply(
            String text,
            @Nullable Double reward,
            boolean done,
            boolean error,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean fatal) {}
}
