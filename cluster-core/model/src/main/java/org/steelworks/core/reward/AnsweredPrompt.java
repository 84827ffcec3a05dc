package org.steelworks.core.reward;

import java.util.List;
import org.steelworks.core.reason.Reason;

/**
 * A prompt, the answers that the model generated for it in one step, and their rewards.
 *
 * @param sample the prompt's index in the run
 * @param warning see {@link RewardFunction#warning}
 */
public record AnsweredPrompt(long step, long sample, String prompt, List<Scored> answers, Reason warning) {
    /**
     * A scored answer.
     *
     * @param tokens the number of tokens, including the stop token
     * @param advantage the advantage over the other answers, which is the training signal
     * @param cutOff whether the token limit ended it
     */
    public record Scored(
            String text, int tokens, RewardFunction.Verdict verdict, double reward, double advantage, boolean cutOff) {}

    public AnsweredPrompt {
        answers = List.copyOf(answers);
    }

    /**
     * Returns a copy with about {@code characters} of text at most. The middle of a long text is replaced by a count of
     * the omitted characters.
     */
    public AnsweredPrompt truncatedTo(int characters) {
        int charsPerText = characters / (answers.size() + 1);
        return new AnsweredPrompt(
                step,
                sample,
                elideMiddle(prompt, charsPerText),
                answers.stream()
                        .map(answer -> new Scored(
                                elideMiddle(answer.text, charsPerText),
                                answer.tokens,
                                answer.verdict,
                                answer.reward,
                                answer.advantage,
                                answer.cutOff))
                        .toList(),
                warning);
    }

    private static String elideMiddle(String text, int maxChars) {
        if (text.length() <= maxChars) {
            return text;
        }
        int head = codePointBoundary(text, maxChars / 2);
        int tail = codePointBoundary(text, text.length() - maxChars / 2);
        return text.substring(0, head) + " […" + (tail - head) + " characters…] " + text.substring(tail);
    }

    /** Moves an index forward if it would split a surrogate pair. */
    private static int codePointBoundary(String text, int index) {
        boolean splitsPair = index > 0 && index < text.length() && Character.isLowSurrogate(text.charAt(index));
        return splitsPair ? index + 1 : index;
    }
}
