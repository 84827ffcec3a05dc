package org.steelworks.gpu.objective;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.AnswerDigest;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;

/** Derives a step's objective-specific metrics from the objective's sums. */
public final class StepFigures {
    private StepFigures() {}

    /** Returns the digest of a step's answers and rewards, or null if the run generates none. */
    public static Digest128 answers(ObjectiveSpec objective, List<Double> sums) {
        if (objective == null || objective.kind() != RunKind.GRPO || sums.isEmpty()) {
            return null;
        }
        int first = GrpoLoss.Figure.DIGEST.ordinal();
        return AnswerDigest.of(sums.subList(first, first + AnswerDigest.WORDS));
    }

    /**
     * Returns the metrics by name, in logging order.
     *
     * @param objective the run's objective, or null for pretraining
     * @param sums the metric sums over the step
     */
    public static Map<String, Double> of(ObjectiveSpec objective, List<Double> sums) {
        Map<String, Double> figures = new LinkedHashMap<>();
        if (objective == null || sums.isEmpty()) {
            return figures;
        }
        if (objective.kind() == RunKind.SFT) {
            figures.put("learnt_tokens", sums.get(0));
        }
        if (objective.kind() == RunKind.DPO) {
            double pairs = sums.get(DpoLoss.Figure.PAIRS.ordinal());
            double chosen = sums.get(DpoLoss.Figure.REWARD_CHOSEN.ordinal()) / pairs;
            double rejected = sums.get(DpoLoss.Figure.REWARD_REJECTED.ordinal()) / pairs;
            figures.put("reward_chosen", chosen);
            figures.put("reward_rejected", rejected);
            figures.put("reward_margin", chosen - rejected);
            figures.put("reward_accuracy", sums.get(DpoLoss.Figure.ORDERED.ordinal()) / pairs);
            figures.put("logp_chosen", sums.get(DpoLoss.Figure.LOGP_CHOSEN.ordinal()) / pairs);
            figures.put("logp_rejected", sums.get(DpoLoss.Figure.LOGP_REJECTED.ordinal()) / pairs);
        }
        if (objective.kind() == RunKind.GRPO) {
            double answers = sums.get(GrpoLoss.Figure.ANSWERS.ordinal());
            double prompts = sums.get(GrpoLoss.Figure.PROMPTS.ordinal());
            double tokens = sums.get(GrpoLoss.Figure.TOKENS.ordinal());
            figures.put("reward", sums.get(GrpoLoss.Figure.REWARD.ordinal()) / answers);
            figures.put("reward_std", sums.get(GrpoLoss.Figure.REWARD_STD.ordinal()) / prompts);
            figures.put("kl", sums.get(GrpoLoss.Figure.KL.ordinal()) / tokens);
            figures.put("entropy", sums.get(GrpoLoss.Figure.ENTROPY.ordinal()) / tokens);
            figures.put("clip_share", sums.get(GrpoLoss.Figure.CLIPPED.ordinal()) / tokens);
            figures.put("completion_tokens", tokens / answers);
            figures.put("right", sums.get(GrpoLoss.Figure.RIGHT.ordinal()) / answers);
            figures.put("wrong", sums.get(GrpoLoss.Figure.WRONG.ordinal()) / answers);
            figures.put("no_answer", sums.get(GrpoLoss.Figure.NO_ANSWER.ordinal()) / answers);
            figures.put("cut_off", sums.get(GrpoLoss.Figure.CUT_OFF.ordinal()) / answers);
            figures.put("equal_groups", sums.get(GrpoLoss.Figure.EQUAL_GROUPS.ordinal()) / prompts);
        }
        return figures;
    }
}
