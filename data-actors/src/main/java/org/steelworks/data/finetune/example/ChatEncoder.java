package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.Talk;

/** Encodes conversations as token IDs in a model's chat format. Thread-safe. */
interface ChatEncoder {
    /**
     * The result of encoding.
     *
     * @param samples one, unless the conversation had to be split
     * @param writes tests whether a part of the conversation, given by its use and its text, is in a sample
     * @param omitsText whether some text of a message is in no sample
     */
    record Encoded(List<List<EncodedTurn>> samples, BiPredicate<Use, String> writes, boolean omitsText) {
        /** The tokens of the longest sample. */
        int length() {
            return samples.stream().mapToInt(EncodedTurn::length).max().orElse(0);
        }
    }

    /**
     * Encodes a conversation that ends with an answer.
     *
     * @param trained for each answer that follows a question, whether it has a loss; further flags are ignored
     * @param singleSample whether the result must be one sample, even if the template rewrites earlier turns
     * @param limit after a sample with more tokens, only the last sample is encoded
     */
    Encoded conversation(Talk talk, List<Boolean> trained, boolean singleSample, int limit);

    /** Encodes a conversation up to where the assistant starts to answer, as one sample without a target. */
    Encoded prompt(Talk talk);

    /** The indexes of the answers that follow a question. */
    static List<Integer> answers(List<ChatMessage> messages) {
        List<Integer> answers = new ArrayList<>();
        boolean seenQuestion = false;
        for (int index = 0; index < messages.size(); index++) {
            seenQuestion |= ExampleReader.isQuestion(messages.get(index));
            if (seenQuestion && ExampleReader.isAnswer(messages.get(index))) {
                answers.add(index);
            }
        }
        return answers;
    }
}
