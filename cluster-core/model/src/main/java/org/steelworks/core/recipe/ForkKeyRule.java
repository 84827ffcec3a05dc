package org.steelworks.core.recipe;

import java.util.List;
import java.util.Set;

/**
 * Decides which recipe keys a fork may change. The other keys determine the model, the sample order or a step's
 * numerics.
 */
public final class ForkKeyRule {

    /** Describes the changeable settings, for error messages. */
    public static final String ALLOWED =
            "the learning rate and its schedule, the number of steps, the optimizer's settings, the weights"
                    + " of data.train, the loss, the section distill, validation, train.recompute_layers,"
                    + " grpo.environment.url, grpo.reward.copies, checkpoints and workers";

    private static final List<String> RECORDED_SECTIONS = List.of("train.optimizer", "train.schedule", "train.loss");

    private static final Set<String> RECORDED_KEYS = Set.of(
            "train.steps",
            "train.epochs",
            "train.skip_samples",
            "train.non_finite",
            "train.validate_every",
            "train.validate_batches",
            "train.validation_rule",
            "dpo.beta",
            "dpo.label_smoothing",
            "dpo.length_normalized",
            "dpo.sft_weight",
            "grpo.temperature",
            "grpo.top_p",
            "grpo.clip",
            "grpo.kl",
            "grpo.entropy",
            "grpo.scale_rewards",
            "grpo.mean");

    private static final List<String> OPERATIONAL_SECTIONS = List.of(
            "train.recompute_layers",
            "data.max_bad",
            FixedRecipeKeys.ENVIRONMENT_URL,
            ObjectiveKeys.COPIES,
            "checkpoint",
            "track",
            "report",
            "cluster.workers",
            "cluster.replicas",
            "cluster.device_model",
            "cluster.other_machines",
            "cluster.audit_every");

    private ForkKeyRule() {}

    /**
     * Returns whether a fork may change this key and must record the change, because replaying earlier steps needs the
     * old value.
     */
    public static boolean isRecorded(String key) {
        return RECORDED_KEYS.contains(key)
                || key.equals(FixedRecipeKeys.TEACHER)
                || DistillKeys.SETTINGS.contains(key)
                || isIn(RECORDED_SECTIONS, key);
    }

    /** Whether a key may change. */
    public static boolean mayChange(String key) {
        return isRecorded(key) || isIn(OPERATIONAL_SECTIONS, key);
    }

    /** Whether a fork accepts another value of a key. It continues with its parent's optimizer state. */
    static boolean accepts(String key) {
        return mayChange(key) && !key.equals("train.optimizer.name");
    }

    /** Returns the error message for a key that a fork may not change, with a suggested alternative. */
    public static String refusal(String key) {
        return key + " cannot change in a fork, which may change " + ALLOWED + ". "
                + (key.equals("cluster.threads_per_worker")
                        ? "Give --threads N with --new-chapter instead"
                        : "To change anything else, start a new run with model.init: RUN@STEP");
    }

    private static boolean isIn(List<String> sections, String key) {
        return sections.stream().anyMatch(section -> key.equals(section) || key.startsWith(section + "."));
    }
}
