package org.steelworks.core.reward;

import java.util.List;
import java.util.Set;

/**
 * Rewards answers that a model wrote. A function of its arguments, or the runs that ask it cannot be computed again. One thread
 * at a time.
 */
public interface RewardFunction extends AutoCloseable {
    /** What became of an answer. */
    enum Verdict {
        RIGHT("right"),
        WRONG("wrong"),
        /** The rule found none in it. */
        NO_ANSWER("no_answer"),
        /** It had no end when its tokens were used up, and no answer. */
        CUT_OFF("cut_off");

        private final String key;

        Verdict(String key) {
            this.key = key;
        }

        /** The word in files and metrics. */
        public String key() {
            return key;
        }
    }

    /**
     * An answer.
     *
     * @param ids its tokens, with the one that ended it
     * @param ended whether the model ended it
     */
    record Answer(int[] ids, boolean ended) {}

    /**
     * What an answer is worth.
     *
     * @param text of the answer, as people read it
     */
    record Judged(String text, double reward, Verdict verdict) {}

    /**
     * Judges all answers to one prompt.
     *
     * @param row of the prompt's file, as JSON
     * @param working called now and then while it goes on
     * @return one for each answer, in their order
     * @throws RewardFailed where the rule itself fails; nothing is rewarded 0 for it
     */
    List<Judged> judge(int[] prompt, String row, List<Answer> answers, Runnable working);

    /** Text of a prompt, as people read it. */
    String prompt(int[] prompt, String row);

    /** Tokens that end an answer. */
    Set<Integer> ends();

    @Override
    void close();
}
