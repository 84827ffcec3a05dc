package org.steelworks.gpu.selftest;

/**
 * The time that one worker spends on one part of a step of Steel-LLM's pretraining.
 *
 * @param name the part's key in the report
 * @param work the FLOPs or bytes of that time; 0 for the unit {@link Unit#NONE}
 */
public record StepPart(String name, String description, double seconds, double work, Unit unit) {
    /** Steel-LLM's recipe has a GPU for each of these. */
    public static final int WORKERS = 8;

    /** The micro-batches that a worker computes in a step. */
    public static final int MICRO_BATCHES = 8;

    /** The sequences of a micro-batch. */
    public static final int ROWS = 8;

    public static final int SEQUENCE_LENGTH = 2048;

    public enum Unit {
        FLOPS,
        BYTES,
        /** The work is not known, because it depends on how the kernels are written. */
        NONE
    }

    /** The work per second. */
    public double rate() {
        return work / seconds;
    }

    /** The same part with more or less work at the same rate. */
    StepPart times(double factor) {
        return new StepPart(name, description, seconds * factor, work * factor, unit);
    }
}
