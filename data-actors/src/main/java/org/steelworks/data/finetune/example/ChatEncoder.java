package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ParsedConversation;

/** Encodes conversations as token IDs in a model's chat format. Thread-safe. */
interface ChatEncoder {
    /**
     * An encoded conversation.
     *
     * @param samples the training samples. There is one unless the conversation had to be split
     * @param isRendered tests whether a field of the conversation, given by its use and text, was rendered into a sample
     * @param omitsText whether the template dropped some message text from all samples
     */
    record Encoded(List<List<EncodedTurn>> samples, BiPredicate<Use, String> isRendered, boolean omitsText) {
        /** Returns the token count of the longest sample. */
        int length() {
            return samples.stream().mapToInt(EncodedTurn::length).max().orElse(0);
        }
    }

    /**
     * Encodes a conversation that ends with an assistant turn.
     *
     * @param lossFlags one flag per turn in {@link #answerIndexes}, true if that turn is included in the loss. Extra flags are
     *     ignored
     * @param singleSample whether the result must be one sample, even if the template rewrites earlier turns
     * @param maxTokens a token limit. Once a sample exceeds it, the remaining samples are skipped except the last
     */
    Encoded encodeConversation(ParsedConversation dialog, List<Boolean> lossFlags, boolean singleSample, int maxTokens);

    /** Encodes a conversation followed by the generation prompt, as one sample without a target. */
    Encoded encodePrompt(ParsedConversation dialog);

    /** Returns the indexes of the assistant messages that come after the first user turn. */
    static List<Integer> answerIndexes(List<ChatMessage> messages) {
        List<Integer> answerIndexes = new ArrayList<>();
        boolean seenQuestion = false;
        for (int index = 0; index < messages.size(); index++) {
            seenQuestion |= ExampleReader.isQuestion(messages.get(index));
            if (seenQuestion && ExampleReader.isAnswer(messages.get(index))) {
                answerIndexes.add(index);
            }
        }
        return answerIndexes;
    }
}
