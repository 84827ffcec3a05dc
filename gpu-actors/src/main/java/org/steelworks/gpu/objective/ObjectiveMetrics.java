package org.steelworks.gpu.objective;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.AnswerDigest;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunTraits;

/** Derives a step's objective-specific metrics from the objective's sums. */
public final class ObjectiveMetrics {
    private ObjectiveMetrics() {}

    /** Returns the digest of a step's answers and rewards, or null if the run has no rewards. */
    public static Digest128 answerDigest(RunTraits run, List<Double> sums) {
        if (!run.kind().hasRewards() || sums.isEmpty()) {
            return null;
        }
        int first = GrpoLoss.Metric.DIGEST.ordinal();
        return AnswerDigest.of(sums.subList(first, first + AnswerDigest.WORDS));
    }

    /** Returns the number of a GRPO leaf's sums. Unused ones are left out, because all leaves share one frame. */
    public static int grpoSums(RunTraits run) {
        return run.hasEnvironment() || !run.rewardNames().isEmpty()
                ? GrpoLoss.Metric.values().length + run.rewardNames().size()
                : GrpoLoss.Metric.TURNS.ordinal();
    }

    /**
     * Returns the metrics by name, in logging order.
     *
     * @param sums the metric sums over the step
     */
    public static Map<String, Double> of(RunTraits run, List<Double> sums) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        if (sums.isEmpty()) {
            return metrics;
        }
        RunKind kind = run.kind();
        if (kind.imitatesAnswers()) {
            metrics.put("learnt_tokens", sums.get(0));
        }
        if (run.hasTeacher()) {
            addDistillation(metrics, sums);
        }
        metrics.putAll(
                switch (kind) {
                    case DPO -> ofDpo(sums);
                    case GRPO -> ofGrpo(run, sums);
                    case PRETRAIN, SFT, PREPARE, EVAL, PIPELINE, VERIFY -> Map.of();
                });
        return metrics;
    }

    private static Map<String, Double> ofDpo(List<Double> sums) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        double pairs = sums.get(DpoLoss.Metric.PAIRS.ordinal());
        double chosen = sums.get(DpoLoss.Metric.REWARD_CHOSEN.ordinal()) / pairs;
        double rejected = sums.get(DpoLoss.Metric.REWARD_REJECTED.ordinal()) / pairs;
        metrics.put("reward_chosen", chosen);
        metrics.put("reward_rejected", rejected);
        metrics.put("reward_margin", chosen - rejected);
        metrics.put("reward_accuracy", sums.get(DpoLoss.Metric.ORDERED.ordinal()) / pairs);
        metrics.put("logp_chosen", sums.get(DpoLoss.Metric.LOGP_CHOSEN.ordinal()) / pairs);
        metrics.put("logp_rejected", sums.get(DpoLoss.Metric.LOGP_REJECTED.ordinal()) / pairs);
        return metrics;
    }

    private static Map<String, Double> ofGrpo(RunTraits run, List<Double> sums) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        double completionCount = sums.get(GrpoLoss.Metric.ANSWERS.ordinal());
        double prompts = sums.get(GrpoLoss.Metric.PROMPTS.ordinal());
        double tokens = sums.get(GrpoLoss.Metric.TOKENS.ordinal());
        metrics.put("reward", sums.get(GrpoLoss.Metric.REWARD.ordinal()) / completionCount);
        metrics.put("reward_std", sums.get(GrpoLoss.Metric.REWARD_STD.ordinal()) / prompts);
        metrics.put("kl", sums.get(GrpoLoss.Metric.KL.ordinal()) / tokens);
        metrics.put("entropy", sums.get(GrpoLoss.Metric.ENTROPY.ordinal()) / tokens);
        metrics.put("clip_share", sums.get(GrpoLoss.Metric.CLIPPED.ordinal()) / tokens);
        metrics.put("completion_tokens", tokens / completionCount);
        metrics.put("right", sums.get(GrpoLoss.Metric.RIGHT.ordinal()) / completionCount);
        metrics.put("wrong", sums.get(GrpoLoss.Metric.WRONG.ordinal()) / completionCount);
        metrics.put("no_answer", sums.get(GrpoLoss.Metric.NO_ANSWER.ordinal()) / completionCount);
        metrics.put("cut_off", sums.get(GrpoLoss.Metric.CUT_OFF.ordinal()) / completionCount);
        metrics.put("equal_groups", sums.get(GrpoLoss.Metric.EQUAL_GROUPS.ordinal()) / prompts);
        addFeedback(metrics, run, sums, completionCount);
        return metrics;
    }

    private static void addFeedback(Map<String, Double> metrics, RunTraits run, List<Double> sums, double episodes) {
        if (run.hasEnvironment()) {
            metrics.put("turns", sums.get(GrpoLoss.Metric.TURNS.ordinal()) / episodes);
            metrics.put("tool_calls", sums.get(GrpoLoss.Metric.TOOL_CALLS.ordinal()) / episodes);
            metrics.put("tool_errors", sums.get(GrpoLoss.Metric.TOOL_ERRORS.ordinal()) / episodes);
        }
        int index = GrpoLoss.Metric.values().length;
        for (String name : run.rewardNames()) {
            metrics.put(RunTraits.NAMED_REWARD_PREFIX + name, sums.get(index++) / episodes);
        }
    }

    private static void addDistillation(Map<String, Double> metrics, List<Double> sums) {
        double divisor = sums.get(DistillMetric.DIVISOR.ordinal());
        metrics.put("cross_entropy", sums.get(DistillMetric.CROSS_ENTROPY.ordinal()) / divisor);
        metrics.put("divergence", sums.get(DistillMetric.DIVERGENCE.ordinal()) / divisor);
        double answers = sums.get(DistillMetric.SAMPLED_ANSWERS.ordinal());
        if (answers > 0) {
            metrics.put("sampled_answers", answers);
            metrics.put("completion_tokens", sums.get(DistillMetric.SAMPLED_TOKENS.ordinal()) / answers);
            metrics.put("cut_off", sums.get(DistillMetric.CUT_OFF.ordinal()) / answers);
        }
    }
}
