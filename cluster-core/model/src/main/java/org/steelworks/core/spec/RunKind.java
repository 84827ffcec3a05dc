package org.steelworks.core.spec;

import java.util.Optional;

/**
 * The {@code kind} of a recipe and its job. Code that depends on the kind must use these methods or an exhaustive
 * {@code switch} expression, so that the compiler reports it when a kind is added. {@link RunTraits} answers the
 * questions that also depend on a run's settings.
 */
public enum RunKind implements Keyed {
    PREPARE(false, "unit"),
    PRETRAIN(true, "step"),
    SFT(true, "step"),
    DPO(true, "step"),
    GRPO(true, "step"),
    EVAL(false, "question"),
    /** A sequence of stages, each run as a separate job. */
    PIPELINE(false, "stage"),
    VERIFY(false, "step");

    private final boolean trains;
    private final String progressUnit;

    RunKind(boolean trains, String progressUnit) {
        this.trains = trains;
        this.progressUnit = progressUnit;
    }

    /** The kind with this key; empty if this build does not know it. */
    public static Optional<RunKind> of(String key) {
        return Keyed.find(RunKind.class, key);
    }

    /** @param objective null for pretraining */
    public static RunKind ofObjective(ObjectiveSpec objective) {
        return objective == null ? PRETRAIN : objective.kind();
    }

    /**
     * Parses the kind of a stored or remote job. An unknown kind, written by a newer build, is treated as
     * {@link #PRETRAIN}.
     */
    public static RunKind ofJob(String key) {
        return of(key).orElse(PRETRAIN);
    }

    /**
     * Returns whether the job uses workers, saves weights and accepts added data. Other jobs are split into work units
     * whose results persist.
     */
    public boolean trains() {
        return trains;
    }

    /** Returns whether the job fine-tunes an existing model on examples, pairs or prompts. */
    public boolean isFineTuning() {
        return switch (this) {
            case SFT, DPO, GRPO -> true;
            case PREPARE, PRETRAIN, EVAL, PIPELINE, VERIFY -> false;
        };
    }

    /** Returns whether the loss is a mean over given target tokens, so that each row counts on its own. */
    public boolean hasCrossEntropyLoss() {
        return switch (this) {
            case PRETRAIN, SFT -> true;
            case PREPARE, DPO, GRPO, EVAL, PIPELINE, VERIFY -> false;
        };
    }

    /** Returns whether the job fine-tunes a model to repeat the answers of its examples. */
    public boolean imitatesAnswers() {
        return isFineTuning() && hasCrossEntropyLoss();
    }

    /** Returns whether the loss compares several answers to one prompt. */
    public boolean comparesAnswers() {
        return hasPairs() || hasRewards();
    }

    /** Returns whether a sample is a chosen and a rejected answer to one prompt. */
    public boolean hasPairs() {
        return switch (this) {
            case DPO -> true;
            case PREPARE, PRETRAIN, SFT, GRPO, EVAL, PIPELINE, VERIFY -> false;
        };
    }

    /**
     * Returns whether a reward scores the model's answers, in the loss and in validation. To learn whether a run
     * generates tokens, ask {@link RunTraits#hasRollouts}.
     */
    public boolean hasRewards() {
        return switch (this) {
            case GRPO -> true;
            case PREPARE, PRETRAIN, SFT, DPO, EVAL, PIPELINE, VERIFY -> false;
        };
    }

    /** Returns whether a sample is a prompt without an answer. Prompts and answers then have separate length limits. */
    public boolean readsPromptsOnly() {
        return switch (this) {
            case GRPO -> true;
            case PREPARE, PRETRAIN, SFT, DPO, EVAL, PIPELINE, VERIFY -> false;
        };
    }

    /** Returns whether a sample holds rows with answers, whose tokens are marked as targets. */
    public boolean readsAnswers() {
        return isFineTuning() && !readsPromptsOnly();
    }

    /** Returns the unit of the job's progress, as a singular noun. */
    public String progressUnit() {
        return progressUnit;
    }
}
