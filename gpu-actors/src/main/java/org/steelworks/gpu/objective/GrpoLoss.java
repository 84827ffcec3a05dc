package org.steelworks.gpu.objective;

import org.steelworks.core.reward.AnswerDigest;
import org.steelworks.core.spec.ObjectiveSpec;

/**
 * GRPO's clipped objective with a KL penalty and an entropy bonus. Each row is one answer.
 *
 * @param advantages the advantage of each row
 * @param before the old policy's log-probability at each position, or null for on-policy updates, in which every ratio
 *     is 1
 * @param reference the reference model's log-probability at each position, or null if the KL weight is 0
 */
public record GrpoLoss(ObjectiveSpec.Grpo settings, double[] advantages, float[] before, float[] reference)
        implements TokenObjective {
    /** A token's KL estimate is clamped to this value and has no gradient above it. */
    private static final double MOST_KL = 10;

    /**
     * The indices into {@link Weighed#figures}. The first four are sums over target tokens. The caller fills in the
     * rest from the rewards.
     */
    public enum Figure {
        TOKENS,
        KL,
        ENTROPY,
        CLIPPED,
        PROMPTS,
        ANSWERS,
        REWARD,
        REWARD_STD,
        EQUAL_GROUPS,
        RIGHT,
        WRONG,
        NO_ANSWER,
        CUT_OFF,
        /** The first of {@link AnswerDigest#WORDS}. */
        DIGEST,
        DIGEST_2,
        DIGEST_3,
        DIGEST_4
    }

    @Override
    public boolean wantsEntropy() {
        return settings.entropy() != 0;
    }

    @Override
    public Weighed weigh(Seen seen) {
        float[] tokens = new float[seen.logProbs().length];
        float[] entropies = new float[tokens.length];
        double[] figures = new double[Figure.values().length];
        double loss = 0;
        long learnt = 0;
        for (int row = 0; row < seen.rows(); row++) {
            int count = seen.learnt(row);
            learnt += count;
            double share =
                    switch (settings.mean()) {
                        case TOKEN -> 1;
                        case SEQUENCE -> 1.0 / Math.max(1, count);
                        case CONSTANT -> 1.0 / settings.newTokens();
                    };
            for (int i = row * seen.length(); i < (row + 1) * seen.length(); i++) {
                if (seen.learnt()[i]) {
                    loss += share * token(seen, i, advantages[row], share, tokens, figures);
                    entropies[i] = (float) (-share * settings.entropy());
                }
            }
        }
        long counted = settings.mean() == ObjectiveSpec.Mean.TOKEN ? learnt : seen.rows();
        return new Weighed(loss, counted, tokens, entropies, figures);
    }

    private double token(Seen seen, int i, double advantage, double share, float[] weights, double[] figures) {
        double now = seen.logProbs()[i];
        double ratio = before == null ? 1 : StrictMath.exp(now - before[i]);
        double kept = Math.min(Math.max(ratio, 1 - settings.clip()), 1 + settings.clip());
        boolean clipped = -advantage * kept > -advantage * ratio;
        double loss = -advantage * (clipped ? kept : ratio);
        double slope = clipped ? 0 : -advantage * ratio;
        if (reference != null) {
            double away = reference[i] - now;
            double likelier = StrictMath.exp(away);
            double distance = likelier - away - 1;
            loss += settings.kl() * Math.min(distance, MOST_KL);
            slope += distance > MOST_KL ? 0 : settings.kl() * (1 - likelier);
            figures[Figure.KL.ordinal()] += Math.min(distance, MOST_KL);
        }
        weights[i] = (float) (share * slope);
        figures[Figure.TOKENS.ordinal()]++;
        figures[Figure.ENTROPY.ordinal()] += seen.entropies()[i];
        figures[Figure.CLIPPED.ordinal()] += clipped ? 1 : 0;
        return loss - settings.entropy() * seen.entropies()[i];
    }
}
