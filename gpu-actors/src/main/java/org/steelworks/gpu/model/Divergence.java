package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.EndTokenMove;
import org.steelworks.gpu.kernel.HostCopy;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The distillation loss of one micro-batch. It keeps the input of the teacher's LM head, so that the logits of both
 * models are computed chunk by chunk during the student's pass. See {@code kernels/distill.ts}.
 */
public final class Divergence implements AutoCloseable {
    /** The sums of both parts of the loss over the targets. */
    public record Sums(double crossEntropy, double divergence) {
        public static final Sums ZERO = new Sums(0, 0);

        public Sums plus(Sums other) {
            return new Sums(crossEntropy + other.crossEntropy, divergence + other.divergence);
        }
    }

    private final TensorScope scope = new TensorScope();
    private final KernelLibrary library;
    private final Head teacherHead;
    private final DeviceVectors teacherWeights;
    private final DistillSpec spec;
    private final Optional<EndTokenMove> move;
    private final MicroBatch batch;
    private final CausalLmLoss loss;
    private final DeviceTensor teacherRows;
    private final DeviceTensor crossEntropySum;
    private final DeviceTensor divergenceSum;

    /** Runs the teacher's layers. */
    Divergence(
            Network teacher,
            DeviceVectors weights,
            MicroBatch batch,
            int ignoreIndex,
            DistillSpec spec,
            Optional<EndTokenMove> move,
            Cancellation cancellation) {
        this.library = teacher.library;
        this.teacherHead = teacher.head;
        this.teacherWeights = weights;
        this.spec = spec;
        this.move = move;
        this.batch = batch;
        this.loss = CausalLmLoss.plain(ignoreIndex);
        try (TensorScope pass = new TensorScope()) {
            // The student may have sampled one of its padding rows, which the teacher may lack.
            MicroBatch readable = batch.withIdsBelow(teacher.spec.vocabSize());
            Network.PreparedBatch prepared =
                    teacher.prepareForLoss(readable, loss, batch.countTargets(ignoreIndex), true, pass);
            Head.Pass head = teacher.headPass(prepared, weights, loss, pass, cancellation);
            this.teacherRows = scope.own(pass.release(teacherHead.input(head, prepared.targetTokens(), pass)));
            this.crossEntropySum = scope.own(library.kernel("zero_sum").call(teacherRows));
            this.divergenceSum = scope.own(library.kernel("zero_sum").call(teacherRows));
        } catch (RuntimeException e) {
            scope.close();
            throw e;
        }
    }

    /** Lays out the batch for the student. Its LM head gets the same targets, in the same order, as the teacher's. */
    Network.PreparedBatch prepare(Network student, TensorScope owner) {
        long targets = batch.validateAndCountTargets(student.spec.vocabSize(), loss.ignoreIndex());
        return student.prepareForLoss(batch, loss, targets, true, owner);
    }

    /** The loss that says which targets are ignored. */
    CausalLmLoss loss() {
        return loss;
    }

    /**
     * Returns the student's loss of a chunk, which adds to {@link #sums}.
     *
     * @param lossScale the upstream gradient of the loss sum
     * @param owner owns the tensors that the chunks need
     */
    Head.ChunkLoss chunkLoss(Head studentHead, double lossScale, TensorScope owner) {
        boolean isCapped = studentHead.isCapped() || teacherHead.isCapped();
        DeviceTensor noCap = owner.own(library.memory().doubles(0));
        // If only one model has a cap, the kernel takes a cap of 0 for the other.
        BiFunction<Head, RowBlocks, RowBlocks> complete =
                (head, matrix) -> isCapped && !head.isCapped() ? matrix.with(noCap) : matrix;
        List<DeviceTensor> teacherBlocks = complete.apply(teacherHead, teacherHead.lmHead(teacherWeights, owner))
                .blocks();
        String kernel = (isCapped ? KernelLibrary.CAPPED : "")
                + (move.isPresent() ? TrainingKernels.MOVED_ENDS : "head_distill");
        DoubleStream ends = move.stream()
                .flatMap(tokens -> Stream.concat(Stream.of(tokens.to()), tokens.from().stream()))
                .mapToDouble(id -> id);
        DoubleStream scalars =
                DoubleStream.of(lossScale, spec.weight(), spec.beta(), 1 / spec.temperature(), teacherBlocks.size());
        DeviceTensor settings = owner.own(
                library.memory().doubles(DoubleStream.concat(scalars, ends).toArray()));
        return (student, rows) -> {
            List<DeviceTensor> matrices = new ArrayList<>(teacherBlocks);
            matrices.addAll(complete.apply(studentHead, student.lmHead())
                    .remainingBlocksWith(complete.apply(studentHead, student.lmHeadGradient())));
            library.kernel(kernel)
                    .callWithList(
                            matrices,
                            student.input(),
                            student.lmHead().first(),
                            student.targets(),
                            student.inputGradient(),
                            student.lmHeadGradient().first(),
                            teacherRows,
                            crossEntropySum,
                            divergenceSum,
                            rows,
                            settings,
                            student.isBf16())
                    .close();
        };
    }

    /** The sums of the student's pass. */
    Sums sums() {
        return new Sums(HostCopy.scalar(library, crossEntropySum), HostCopy.scalar(library, divergenceSum));
    }

    @Override
    public void close() {
        scope.close();
    }
}
