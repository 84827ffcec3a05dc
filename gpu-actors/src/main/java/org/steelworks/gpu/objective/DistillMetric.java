package org.steelworks.gpu.objective;

/** The metric sums of a run with a teacher. */
public enum DistillMetric {
    TARGETS,
    /** What the next two are divided by: the targets or the micro-batches, as the run's loss is averaged. */
    DIVISOR,
    CROSS_ENTROPY,
    DIVERGENCE,
    SAMPLED_ANSWERS,
    SAMPLED_TOKENS,
    CUT_OFF
}
