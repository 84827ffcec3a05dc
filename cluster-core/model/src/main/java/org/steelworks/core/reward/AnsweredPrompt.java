package org.steelworks.core.reward;

import java.util.List;

/**
 * A prompt with all answers that the model wrote to it in a step, and what they were worth.
 *
 * @param sample its number in the run
 */
public record AnsweredPrompt(long step, long sample, String prompt, List<Scored> answers) {
    /**
     * An answer.
     *
     * @param tokens with the one that ended it
     * @param advantage over the others, which is what the model learns from
     */
    public record Scored(String text, int tokens, RewardFunction.Verdict verdict, double reward, double advantage) {}

    public AnsweredPrompt {
        answers = List.copyOf(answers);
    }

    /** With so many characters at most: of longer texts the middle is left out, and how much that was is said there. */
    public AnsweredPrompt within(int characters) {
        int each = characters / (answers.size() + 1);
        return new AnsweredPrompt(
                step,
                sample,
                shortened(prompt, each),
                answers.stream()
                        .map(answer -> new Scored(
                                shortened(answer.text, each),
                                answer.tokens,
                                answer.verdict,
                                answer.reward,
                                answer.advantage))
                        .toList());
    }

    private static String shortened(String text, int most) {
        if (text.length() <= most) {
            return text;
        }
        int head = whole(text, most / 2);
        int tail = whole(text, text.length() - most / 2);
        return text.substring(0, head) + " […" + (tail - head) + " characters…] " + text.substring(tail);
    }

    /** Not between the halves of a character. */
    private static int whole(String text, int index) {
        boolean inside = index > 0 && index < text.length() && Character.isLowSurrogate(text.charAt(index));
        return inside ? index + 1 : index;
    }
}
