package org.steelworks.ops.workflow.check;

import java.util.List;

/**
 * How the model itself judges each token of a served answer.
 *
 * @param prompt the model's own prompt
 */
record Trace(List<Integer> prompt, List<Choice> choices) {
    /** What a server did at one position. */
    enum Kind {
        TEXT,
        /** The server ended the answer. */
        STOP,
        /** The model would end the answer, and the server continued. The trace ends here. */
        NO_STOP
    }

    /**
     * One position. Its logits are the model's own.
     *
     * @param token the likeliest token that gives the server's text
     * @param isRepeated whether that token has occurred before
     * @param bestRepeated the largest logit of the tokens that have occurred before
     * @param bestNew the largest logit of the others
     * @param best the likeliest token
     * @param second the next one
     * @param margin the difference between their logits
     */
    record Choice(
            Kind kind,
            int token,
            float logit,
            boolean isRepeated,
            float bestRepeated,
            float bestNew,
            int best,
            int second,
            float margin) {
        /** The log-probability of the model's own choice, minus that of the server's. */
        double regret() {
            return regret(1);
        }

        /** The regret if repeated tokens had this penalty. */
        double regret(double penalty) {
            return Math.max(bestNew, penalized(bestRepeated, penalty))
                    - (isRepeated ? penalized(logit, penalty) : logit);
        }

        private static double penalized(double logit, double penalty) {
            return logit > 0 ? logit / penalty : logit * penalty;
        }
    }

    double regret() {
        return choices.stream().mapToDouble(Choice::regret).sum();
    }

    /** The number of positions at which the model would choose another token. */
    long changed() {
        return choices.stream().filter(choice -> choice.regret() > 0).count();
    }
}
