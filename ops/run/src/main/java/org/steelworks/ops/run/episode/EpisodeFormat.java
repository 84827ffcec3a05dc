package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.node.ArrayNode;
import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.text.chat.ParsedAnswer;

/** Translates between an episode's messages and a model's token IDs. Not thread-safe. */
public interface EpisodeFormat {
    /** One episode's conversation, which grows turn by turn. */
    interface Conversation {
        /** The IDs before the model's first turn. */
        int[] prompt();

        /** Adds the model's turn to the messages, and parses it as the model server would. */
        ParsedAnswer addTurn(Answer turn);

        /**
         * Adds the replies to the last turn, which must be complete. They are the results of its calls in order, or one
         * user message if it has no calls. Special tokens in them stay text.
         *
         * @return the IDs between that turn's last sampled token and the first token of the next turn
         */
        int[] addReplies(List<String> replies);

        /** A copy of all messages so far, in the format of OpenAI's API. */
        ArrayNode messages();
    }

    /**
     * Starts a conversation from the row's messages, the first observation and the tools.
     *
     * @param row the dataset row as JSON
     * @throws RewardFailed if there is nothing to show, or if the chat template cannot show it
     */
    Conversation open(String row, Environment.Opening opening);

    /** Returns what the user must know about the chat template, or an empty reason. */
    Reason warning();
}
