package org.steelworks.core.spec;

import java.util.Optional;

/**
 * What a recipe asks for ({@code kind}), and what follows from it for a job. Whoever treats kinds differently asks here, or
 * has a {@code switch} over all of them.
 */
public enum RunKind implements Keyed {
    PREPARE(false, "unit"),
    PRETRAIN(true, "step"),
    SFT(true, "step"),
    DPO(true, "step"),
    GRPO(true, "step"),
    EVAL(false, "question"),
    /** Others, one after another: jobs of their own. */
    PIPELINE(false, "stage"),
    VERIFY(false, "step");

    private final boolean trains;
    private final String progress;

    RunKind(boolean trains, String progress) {
        this.trains = trains;
        this.progress = progress;
    }

    /** The kind with this key; empty if this build does not know it. */
    public static Optional<RunKind> of(String key) {
        return Keyed.find(RunKind.class, key);
    }

    /** The kind of a stored job, or of one on another node. A kind that only a newer build knows counts as training. */
    public static RunKind ofJob(String key) {
        return of(key).orElse(PRETRAIN);
    }

    /** Whether it takes workers, and has weights to save and data that can grow. Others are shared out in units that stay done. */
    public boolean trains() {
        return trains;
    }

    /** Whether it begins with a model and learns from examples, pairs or prompts instead of plain text. */
    public boolean tunes() {
        return this == SFT || this == DPO || this == GRPO;
    }

    /** What a job's progress counts, in the singular. */
    public String progress() {
        return progress;
    }
}
