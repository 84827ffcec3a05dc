package org.steelworks.core.spec;

import java.util.Optional;

/**
 * The {@code kind} of a recipe and its job. Code that depends on the kind must use these methods or an exhaustive
 * {@code switch}.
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
        return this == SFT || this == DPO || this == GRPO;
    }

    /** Returns the unit of the job's progress, as a singular noun. */
    public String progressUnit() {
        return progressUnit;
    }
}
