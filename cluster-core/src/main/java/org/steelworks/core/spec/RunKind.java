package org.steelworks.core.spec;

import java.util.Arrays;
import java.util.Optional;

/**
 * What a recipe asks for ({@code kind}), and what follows from it for a job. Whoever treats kinds differently asks here, or
 * has a {@code switch} over all of them.
 */
public enum RunKind {
    PREPARE("prepare", false, "unit"),
    PRETRAIN("pretrain", true, "step"),
    SFT("sft", true, "step"),
    DPO("dpo", true, "step"),
    GRPO("grpo", true, "step"),
    EVAL("eval", false, "question"),
    /** Others, one after another: jobs of their own. */
    PIPELINE("pipeline", false, "stage"),
    VERIFY("verify", false, "step");

    private final String key;
    private final boolean trains;
    private final String progress;

    RunKind(String key, boolean trains, String progress) {
        this.key = key;
        this.trains = trains;
        this.progress = progress;
    }

    /** The kind with this key; empty if this build does not know it. */
    public static Optional<RunKind> of(String key) {
        return Arrays.stream(values()).filter(kind -> kind.key.equals(key)).findFirst();
    }

    /** The kind of a stored job, or of one on another node. A kind that only a newer build knows counts as training. */
    public static RunKind ofJob(String key) {
        return of(key).orElse(PRETRAIN);
    }

    /** The value in a recipe. */
    public String key() {
        return key;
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
