package org.steelworks.gpu.plan;

import java.util.Optional;
import org.steelworks.core.model.FlopCount;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.ThroughputPlan.ComputedFractions;

/**
 * The memory and time that a teacher adds to a run, derived from {@code kernels/distill.ts}. The teacher's layers run
 * before the student's pass, and only their result is kept. Both heads then compute each chunk of logits. Pure.
 */
public record DistillPlan(ModelSpec student, TrainSpec train, DistillSpec spec) {
    /** The divergence works on one of this many pieces of a chunk at a time. */
    private static final int DIVERGENCE_PIECES = 16;

    private static final int TEMPORARIES_PER_PIECE = 6;

    /** The assumed matmul operations in the time that the divergence takes for one logit. */
    private static final double DIVERGENCE_FLOPS_PER_LOGIT = 600;

    /** Returns empty if the run has no teacher. */
    public static Optional<DistillPlan> of(ModelSpec student, TrainSpec train) {
        return train.distill().map(spec -> new DistillPlan(student, train, spec));
    }

    /** The teacher's weights in the run's precision, or 0 without a teacher. A machine's CPU workers share them. */
    public static long weightBytes(TrainSpec train) {
        return train.distill()
                .map(spec -> PassShape.computeWeightBytes(
                        ParameterTable.of(spec.teacher()).base(), train.precision()))
                .orElse(0L);
    }

    /**
     * Returns the peak activation memory of a micro-batch with both models.
     *
     * @param studentHeadBytes the student's peak while its head runs
     * @param studentLayerBytes the student's peak while its layers run backward
     */
    long peakBytes(
            PassShape shape, int chunkRows, boolean upcastsMatmuls, long studentHeadBytes, long studentLayerBytes) {
        ModelSpec teacher = teacher();
        ActivationPlan pass = new ActivationPlan(teacher, train, shape, chunkRows, upcastsMatmuls);
        long keptRowBytes = shape.logitRows() * teacher.hiddenSize() * Float.BYTES;
        long pieceRows = ((long) chunkRows + DIVERGENCE_PIECES - 1) / DIVERGENCE_PIECES;
        long divergenceBytes = TEMPORARIES_PER_PIECE * pieceRows * sharedVocabulary() * Float.BYTES;
        long tiedHeadBytes = train.precision() == TrainSpec.Precision.BF16_MIXED && teacher.tied()
                ? (long) teacher.vocabSize() * teacher.hiddenSize() * Short.BYTES
                : 0;
        long headBytes = studentHeadBytes + pass.chunkBytes() + tiedHeadBytes + divergenceBytes;
        return Math.max(pass.forwardBytes(), keptRowBytes + Math.max(headBytes, studentLayerBytes));
    }

    /**
     * The device memory with which the student samples a micro-batch's answers.
     *
     * @param positions the maximum length of an answer with its prompt
     */
    public long rolloutBytes(int answers, int positions) {
        int together = RolloutRule.groupsPerBatch(student, train, 1, positions, answers);
        return spec.samplesAnswers() ? RolloutRule.bytes(student, train, together, together, positions) : 0;
    }

    /**
     * Returns the time of the teacher's pass, the divergence and the prefill of sampled examples, relative to the
     * student's forward and backward pass. It assumes that both models reach the same FLOP/s.
     */
    double relativeSeconds(int length, ComputedFractions computed) {
        double studentLayers = layerFlops(student, length);
        double studentFlops = computed.layers() * studentLayers + computed.head() * FlopCount.ofHead(student, length);
        double teacherFlops = computed.layers() * layerFlops(teacher(), length)
                + computed.head() * FlopCount.ofHead(teacher(), length);
        double prefillFlops =
                spec.onPolicy() * Math.max(0, computed.layers() - computed.head()) * layerFlops(student.base(), length);
        double divergenceFlops = computed.head() * length * sharedVocabulary() * DIVERGENCE_FLOPS_PER_LOGIT;
        return (FlopCount.FORWARD_FRACTION * (teacherFlops + prefillFlops) + divergenceFlops)
                / Math.max(1, studentFlops);
    }

    private static double layerFlops(ModelSpec model, int length) {
        return FlopCount.ofSequence(model, length) - FlopCount.ofHead(model, length);
    }

    private ModelSpec teacher() {
        return spec.teacher().base();
    }

    private int sharedVocabulary() {
        return Math.min(student.vocabSize(), teacher().vocabSize());
    }
}
