package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.HostCopy;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.tensor.TensorScope;

/** The final norm, LM head and loss, computed in chunks of rows. */
final class Head {
    /** Limits a chunk's logits to 64 MiB, unless a large vocabulary would leave too few rows per matmul. */
    private static final int CHUNK_ELEMENTS = 1 << 24;

    private static final int LEAST_ROWS = 256;
    private static final int MOST_ROWS = 1024;
    /**
     * Each chunk reads the whole LM head matrix and its gradient. On a GPU, that costs more than the matmuls of a small
     * chunk.
     */
    private static final int CUDA_ROWS = 4096;

    /** The number of rows per chunk. It affects the summation order, so it is part of the fingerprint. */
    static int chunkRows(int vocabulary, Placement placement) {
        if (placement == Placement.CUDA) {
            return CUDA_ROWS;
        }
        int rows = CHUNK_ELEMENTS / vocabulary / LEAST_ROWS * LEAST_ROWS;
        return Math.max(LEAST_ROWS, Math.min(MOST_ROWS, rows));
    }

    /** The inputs of a loss computation. */
    record Pass(
            DeviceVectors weights, DeviceTensor h, DeviceTensor targets, CausalLmLoss loss, Cancellation cancellation) {
        int positions() {
            return (int) (h.shape()[0] * h.shape()[1]);
        }
    }

    /** Loss sum over the targets and the gradient of the head's input, which the caller owns. */
    record Result(double lossSum, DeviceTensor gradient) {}

    /** An objective's result and the gradient of the head's input, which the caller owns. */
    record Weighed(TokenObjective.Weighed loss, DeviceTensor gradient) {}

    private final DeviceMemory memory;
    private final Narrowing narrowing;
    private final DeviceTensor dims;
    private final DeviceTensor eps;
    private final DeviceTensor narrow;
    private final KernelLibrary library;
    private final Kernel norm;
    private final int chunkRows;

    private record Kept(DeviceVectors weights, RowBlocks vocabulary, TensorScope scope) {}

    /** Null unless {@link #keepVocabulary} is in effect. */
    private Kept kept;

    Head(
            KernelLibrary library,
            Narrowing narrowing,
            ModelSpec spec,
            DeviceTensor dims,
            DeviceTensor eps,
            DeviceTensor narrow) {
        this.library = library;
        this.narrowing = narrowing;
        this.memory = library.memory();
        this.dims = dims;
        this.eps = eps;
        this.narrow = narrow;
        this.norm = library.kernel("head_norm");
        this.chunkRows = chunkRows(spec.vocabSize(), memory.placement());
    }

    /** Converts a tied LM head to bf16 once and caches it until {@link #dropVocabulary}. */
    void keepVocabulary(DeviceVectors weights) {
        if (keeps(weights)) {
            return;
        }
        dropVocabulary();
        TensorScope scope = new TensorScope();
        try {
            kept = new Kept(weights.base(), vocabulary(weights, scope), scope);
        } catch (RuntimeException e) {
            scope.close();
            throw e;
        }
    }

    void dropVocabulary() {
        if (kept != null) {
            kept.scope.close();
            kept = null;
        }
    }

    private boolean keeps(DeviceVectors weights) {
        return kept != null && kept.weights == weights.base();
    }

    /** Returns the LM head matrix prepared for matmuls. {@code scope} owns it unless it is cached. */
    private RowBlocks vocabulary(DeviceVectors weights, TensorScope scope) {
        if (keeps(weights)) {
            return kept.vocabulary;
        }
        Kernel read = library.kernel("head_weights");
        return new RowBlocks(weights.vocabulary().blocks().stream()
                .map(block -> scope.own(read.call(narrowing.plain(block, scope), dims)))
                .toList());
    }

    /** The gradient buffers of the head's parameters. */
    private record Sums(RowBlocks vocabulary, DeviceTensor finalGain) {}

    /** Selects the gradient buffers. Frozen parameters get an empty tensor, for which the kernels skip the gradient. */
    private Sums sums(DeviceVectors all, RowBlocks vocabulary, TensorScope scope) {
        if (!all.isAdapter()) {
            return new Sums(all.vocabulary(), all.finalGain());
        }
        DeviceTensor frozen = scope.own(memory.zeros(0));
        return new Sums(new RowBlocks(Collections.nCopies(vocabulary.blocks().size(), frozen)), frozen);
    }

    /**
     * Computes the loss and the input gradient, and writes the gradients of the LM head and final norm.
     *
     * @param rowFactor the upstream gradient of the loss sum
     */
    Result forwardBackward(Pass pass, double rowFactor, DeviceVectors target, boolean adding) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor gain = pass.weights.finalGain();
            List<DeviceTensor> normed = norm.callAll(scope, pass.h, gain, eps);
            DeviceTensor x = normed.get(0);
            DeviceTensor gradient =
                    scope.own(library.kernel("head_gradient_rows").call(x));
            DeviceTensor sum = scope.own(library.kernel("zero_sum").call(x));
            DeviceTensor factors = scope.own(factors(pass.loss, rowFactor));
            RowBlocks vocabulary = vocabulary(pass.weights, scope);
            Sums sums = sums(target, vocabulary, scope);
            Kernel chunk = library.kernel("head_chunk");
            Chunks chunks = new Chunks(pass.positions(), pass.loss.ignoreIndex(), adding);
            run(chunks, pass.cancellation, rows -> chunk.callWith(
                            vocabulary.moreWith(sums.vocabulary()),
                            x,
                            vocabulary.first(),
                            pass.targets,
                            gradient,
                            sums.vocabulary().first(),
                            sum,
                            rows,
                            factors,
                            narrow)
                    .close());
            DeviceTensor back = library.kernel("head_norm_backward")
                    .call(gradient, pass.h, normed.get(1), gain, sums.finalGain(), library.mode(adding));
            return new Result(HostCopy.scalar(library, sum), back);
        }
    }

    /** As {@link #forwardBackward}, without the work for prompts and padding. The batch has at least one target. */
    Result forwardBackwardOfLearnt(Pass pass, MicroBatch batch, double rowFactor, DeviceVectors sums, boolean adding) {
        MicroBatch row = learntRow(batch);
        try (TensorScope scope = new TensorScope()) {
            Taken taken = take(pass, row, scope);
            Result result = forwardBackward(taken.pass, rowFactor, sums, adding);
            return new Result(result.lossSum(), putBack(scope.own(result.gradient()), taken, pass));
        }
    }

    private static MicroBatch learntRow(MicroBatch batch) {
        return LearntTokens.of(batch, IntStream.range(0, batch.positions()).toArray())
                .row();
    }

    /** As {@link #lossSum}, without the work for prompts and padding. The batch has at least one target. */
    double lossSumOfLearnt(Pass pass, MicroBatch batch) {
        try (TensorScope scope = new TensorScope()) {
            return lossSum(take(pass, learntRow(batch), scope).pass);
        }
    }

    /** Like {@link #weighted}, but computes logits only at positions with a target. */
    Weighed weightedOfLearnt(
            Pass pass,
            LearntTokens learnt,
            TokenObjective objective,
            double factor,
            DeviceVectors sums,
            boolean adding) {
        MicroBatch row = learnt.row();
        try (TensorScope scope = new TensorScope()) {
            Taken taken = take(pass, row, scope);
            Weighed result = weighted(taken.pass, row, learnt.onRow(objective), factor, sums, adding);
            return new Weighed(result.loss(), putBack(scope.own(result.gradient()), taken, pass));
        }
    }

    /** Like {@link #seen(Pass, MicroBatch, boolean)}, but computes logits only at positions with a target. */
    TokenObjective.Seen seenOfLearnt(Pass pass, LearntTokens learnt, boolean entropy) {
        MicroBatch row = learnt.row();
        try (TensorScope scope = new TensorScope()) {
            return learnt.spread(seen(take(pass, row, scope).pass, row, entropy));
        }
    }

    /** A pass over gathered positions, with their indices in the full pass. */
    private record Taken(Pass pass, DeviceTensor index) {}

    /** @param row see {@link LearntTokens#row} */
    private Taken take(Pass pass, MicroBatch row, TensorScope scope) {
        DeviceTensor index = scope.own(library.input(row.ids(), DType.I64, row.length()));
        DeviceTensor h = scope.own(library.kernel("take_rows").call(pass.h, index));
        DeviceTensor targets = scope.own(library.input(row.targets(), DType.I64, 1, row.length()));
        return new Taken(new Pass(pass.weights, h, targets, pass.loss, pass.cancellation), index);
    }

    private DeviceTensor putBack(DeviceTensor gradient, Taken taken, Pass whole) {
        return library.kernel("take_rows_backward").call(gradient, taken.index, whole.h);
    }

    /**
     * Computes a {@link TokenObjective} and the input gradient, and writes the gradients of the LM head and final norm.
     *
     * @param factor scales the gradient
     */
    Weighed weighted(
            Pass pass,
            MicroBatch batch,
            TokenObjective objective,
            double factor,
            DeviceVectors target,
            boolean adding) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor gain = pass.weights.finalGain();
            List<DeviceTensor> normed = norm.callAll(scope, pass.h, gain, eps);
            DeviceTensor x = normed.get(0);
            RowBlocks vocabulary = vocabulary(pass.weights, scope);
            boolean entropy = objective.wantsEntropy();
            TokenObjective.Weighed weighed = objective.weigh(seen(pass, batch, x, vocabulary, entropy));
            DeviceTensor gradient =
                    scope.own(library.kernel("head_gradient_rows").call(x));
            ByteBuffer weights = AlignedBuffers.allocate(DType.F32, 2L * pass.positions());
            for (int i = 0; i < pass.positions(); i++) {
                weights.putFloat((float) (factor * weighed.tokens()[i]));
                weights.putFloat((float) (factor * weighed.entropies()[i]));
            }
            DeviceTensor given = scope.own(library.input(weights.flip(), DType.F32, pass.positions(), 2));
            Sums sums = sums(target, vocabulary, scope);
            Kernel chunk = library.kernel("head_weighted");
            run(
                    new Chunks(pass.positions(), pass.loss.ignoreIndex(), adding, entropy),
                    pass.cancellation,
                    rows -> chunk.callWith(
                                    vocabulary.moreWith(sums.vocabulary()),
                                    x,
                                    vocabulary.first(),
                                    pass.targets,
                                    given,
                                    gradient,
                                    sums.vocabulary().first(),
                                    rows,
                                    narrow)
                            .close());
            DeviceTensor back = library.kernel("head_norm_backward")
                    .call(gradient, pass.h, normed.get(1), gain, sums.finalGain(), library.mode(adding));
            return new Weighed(weighed, back);
        }
    }

    /** Computes the targets' log-probabilities, and optionally the entropies, and copies them to the host. */
    TokenObjective.Seen seen(Pass pass, MicroBatch batch, boolean entropy) {
        try (TensorScope scope = new TensorScope()) {
            return seen(pass, batch, normed(pass.h, pass.weights, scope), vocabulary(pass.weights, scope), entropy);
        }
    }

    private TokenObjective.Seen seen(
            Pass pass, MicroBatch batch, DeviceTensor x, RowBlocks vocabulary, boolean entropy) {
        int positions = pass.positions();
        float[] both;
        try (DeviceTensor seen = memory.zeros(positions, 2)) {
            Kernel chunk = library.kernel("head_seen");
            run(
                    new Chunks(positions, pass.loss.ignoreIndex(), true, entropy),
                    pass.cancellation,
                    rows -> chunk.callWith(vocabulary.more(), x, vocabulary.first(), pass.targets, seen, rows, narrow)
                            .close());
            both = HostCopy.floats(library, seen);
        }
        boolean[] learnt = new boolean[positions];
        float[] logProbs = new float[positions];
        float[] entropies = new float[positions];
        for (int i = 0; i < positions; i++) {
            learnt[i] = batch.target(i) != pass.loss.ignoreIndex();
            logProbs[i] = both[2 * i];
            entropies[i] = both[2 * i + 1];
        }
        return new TokenObjective.Seen(batch.batch(), batch.length(), learnt, logProbs, entropies);
    }

    /** Loss sum over the targets without gradients. */
    double lossSum(Pass pass) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor x = normed(pass.h, pass.weights, scope);
            DeviceTensor sum = scope.own(library.kernel("zero_sum").call(x));
            DeviceTensor factors = scope.own(factors(pass.loss, 1));
            RowBlocks vocabulary = vocabulary(pass.weights, scope);
            Kernel chunk = library.kernel("head_loss");
            run(new Chunks(pass.positions(), pass.loss.ignoreIndex(), true), pass.cancellation, rows -> chunk.callWith(
                            vocabulary.more(), x, vocabulary.first(), pass.targets, sum, rows, factors, narrow)
                    .close());
            return HostCopy.scalar(library, sum);
        }
    }

    /** Writes the logits of all rows of {@code h} into {@code logits} [rows, vocabulary]. */
    void logits(DeviceVectors weights, DeviceTensor h, DeviceTensor logits, Cancellation cancellation) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor x = normed(h, weights, scope);
            RowBlocks vocabulary = vocabulary(weights, scope);
            Kernel chunk = library.kernel("head_logits");
            run(new Chunks((int) logits.shape()[0], 0, true), cancellation, rows -> chunk.callWith(
                            vocabulary.more(), x, vocabulary.first(), logits, rows, narrow)
                    .close());
        }
    }

    /** Writes the log-probability of each row's target into {@code logProbs} [rows]. */
    void logProbs(
            DeviceVectors weights,
            DeviceTensor h,
            DeviceTensor targets,
            DeviceTensor logProbs,
            Cancellation cancellation) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor x = normed(h, weights, scope);
            RowBlocks vocabulary = vocabulary(weights, scope);
            Kernel chunk = library.kernel("head_log_probs");
            run(new Chunks((int) logProbs.shape()[0], 0, true), cancellation, rows -> chunk.callWith(
                            vocabulary.more(), x, vocabulary.first(), targets, logProbs, rows, narrow)
                    .close());
        }
    }

    /** Returns the result of {@link SteelDecoder#alternatives}, flattened in row-major order. */
    float[] alternatives(DeviceVectors weights, DeviceTensor before, DeviceTensor h, DeviceTensor targets, int count) {
        try (TensorScope scope = new TensorScope()) {
            RowBlocks vocabulary = vocabulary(weights, scope);
            DeviceTensor most = scope.own(memory.integers(count));
            DeviceTensor found = scope.own(library.kernel("head_alternatives")
                    .callWith(
                            vocabulary.more(),
                            before,
                            h,
                            weights.finalGain(),
                            vocabulary.first(),
                            targets,
                            most,
                            narrow,
                            eps));
            return HostCopy.floats(library, found);
        }
    }

    private DeviceTensor normed(DeviceTensor h, DeviceVectors weights, TensorScope scope) {
        return norm.callAll(scope, h, weights.finalGain(), eps).get(0);
    }

    private DeviceTensor factors(CausalLmLoss loss, double rowFactor) {
        return memory.doubles(rowFactor, loss.labelSmoothing(), loss.zLoss(), loss.logitScale());
    }

    /**
     * The parameters of a chunked loop. The first chunk overwrites the LM head's gradient unless {@code adding} is set.
     */
    private record Chunks(int positions, int ignored, boolean adding, boolean entropy) {
        Chunks(int positions, int ignored, boolean adding) {
            this(positions, ignored, adding, false);
        }
    }

    private void run(Chunks chunks, Cancellation cancellation, Consumer<DeviceTensor> body) {
        for (int first = 0; first < chunks.positions; first += chunkRows) {
            cancellation.check("row " + first + " of the head");
            int end = Math.min(chunks.positions, first + chunkRows);
            int mode = chunks.adding || first > 0 ? 1 : 0;
            try (DeviceTensor rows = memory.integers(first, end, chunks.ignored, mode, chunks.entropy ? 1 : 0)) {
                body.accept(rows);
            }
        }
    }
}
