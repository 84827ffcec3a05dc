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

    private static final int MIN_ROWS = 256;
    private static final int MAX_ROWS = 1024;
    /**
     * Each chunk reads the whole LM head matrix and its gradient. On a GPU, that costs more than the matmuls of a small
     * chunk.
     */
    private static final int CUDA_ROWS = 4096;

    /** The number of rows per chunk. It affects the summation order, so it is part of the fingerprint. */
    static int chunkRows(int vocabSize, Placement placement) {
        if (placement == Placement.CUDA) {
            return CUDA_ROWS;
        }
        int rows = CHUNK_ELEMENTS / vocabSize / MIN_ROWS * MIN_ROWS;
        return Math.max(MIN_ROWS, Math.min(MAX_ROWS, rows));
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
    record ObjectiveResult(TokenObjective.LossGradients loss, DeviceTensor gradient) {}

    private final DeviceMemory memory;
    private final WeightCast narrowing;
    private final DeviceTensor dims;
    private final DeviceTensor eps;
    private final DeviceTensor narrow;
    private final KernelLibrary library;
    private final Kernel norm;
    private final int chunkRows;

    private record CachedLmHead(DeviceVectors weights, RowBlocks vocabulary, TensorScope scope) {}

    /** Null unless {@link #cacheLmHead} is in effect. */
    private CachedLmHead cached;

    Head(
            KernelLibrary library,
            WeightCast narrowing,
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

    /** Converts a tied LM head to bf16 once and caches it until {@link #dropCachedLmHead}. */
    void cacheLmHead(DeviceVectors weights) {
        if (isCached(weights)) {
            return;
        }
        dropCachedLmHead();
        TensorScope scope = new TensorScope();
        try {
            cached = new CachedLmHead(weights.base(), lmHead(weights, scope), scope);
        } catch (RuntimeException e) {
            scope.close();
            throw e;
        }
    }

    void dropCachedLmHead() {
        if (cached != null) {
            cached.scope.close();
            cached = null;
        }
    }

    private boolean isCached(DeviceVectors weights) {
        return cached != null && cached.weights == weights.base();
    }

    /** Returns the LM head matrix prepared for matmuls. {@code scope} owns it unless it is cached. */
    private RowBlocks lmHead(DeviceVectors weights, TensorScope scope) {
        if (isCached(weights)) {
            return cached.vocabulary;
        }
        Kernel prepare = library.kernel("head_weights");
        return new RowBlocks(weights.lmHead().blocks().stream()
                .map(block -> scope.own(prepare.call(narrowing.cast(block, scope), dims)))
                .toList());
    }

    /** The gradient buffers of the head's parameters. */
    private record Sums(RowBlocks lmHead, DeviceTensor finalGain) {}

    /** Selects the gradient buffers. Frozen parameters get an empty tensor, for which the kernels skip the gradient. */
    private Sums sums(DeviceVectors all, RowBlocks lmHead, TensorScope scope) {
        if (!all.isAdapter()) {
            return new Sums(all.lmHead(), all.finalGain());
        }
        DeviceTensor frozen = scope.own(memory.zeros(0));
        return new Sums(new RowBlocks(Collections.nCopies(lmHead.blocks().size(), frozen)), frozen);
    }

    /**
     * Computes the loss and the input gradient, and writes the gradients of the LM head and final norm.
     *
     * @param rowFactor the upstream gradient of the loss sum
     */
    Result forwardBackward(Pass pass, double rowFactor, DeviceVectors target, boolean accumulate) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor gain = pass.weights.finalGain();
            List<DeviceTensor> normed = norm.callAll(scope, pass.h, gain, eps);
            DeviceTensor x = normed.get(0);
            DeviceTensor gradient =
                    scope.own(library.kernel("head_gradient_rows").call(x));
            DeviceTensor sum = scope.own(library.kernel("zero_sum").call(x));
            DeviceTensor factors = scope.own(factors(pass.loss, rowFactor));
            RowBlocks lmHead = lmHead(pass.weights, scope);
            Sums sums = sums(target, lmHead, scope);
            Kernel chunk = library.kernel("head_chunk");
            Chunks chunks = new Chunks(pass.positions(), pass.loss.ignoreIndex(), accumulate);
            run(chunks, pass.cancellation, rows -> chunk.callWith(
                            lmHead.moreWith(sums.lmHead()),
                            x,
                            lmHead.first(),
                            pass.targets,
                            gradient,
                            sums.lmHead().first(),
                            sum,
                            rows,
                            factors,
                            narrow)
                    .close());
            DeviceTensor inputGradient = library.kernel("head_norm_backward")
                    .call(gradient, pass.h, normed.get(1), gain, sums.finalGain(), library.mode(accumulate));
            return new Result(HostCopy.scalar(library, sum), inputGradient);
        }
    }

    /**
     * Like {@link #forwardBackward}, but skips prompt and padding positions. The batch must have at least one target.
     */
    Result forwardBackwardOnTargets(
            Pass pass, MicroBatch batch, double rowFactor, DeviceVectors sums, boolean accumulate) {
        MicroBatch row = targetRow(batch);
        try (TensorScope scope = new TensorScope()) {
            Gathered gathered = gather(pass, row, scope);
            Result result = forwardBackward(gathered.pass, rowFactor, sums, accumulate);
            return new Result(result.lossSum(), scatter(scope.own(result.gradient()), gathered, pass));
        }
    }

    private static MicroBatch targetRow(MicroBatch batch) {
        return TargetTokens.of(batch, IntStream.range(0, batch.positions()).toArray())
                .row();
    }

    /** Like {@link #lossSum}, but skips prompt and padding positions. The batch must have at least one target. */
    double lossSumOnTargets(Pass pass, MicroBatch batch) {
        try (TensorScope scope = new TensorScope()) {
            return lossSum(gather(pass, targetRow(batch), scope).pass);
        }
    }

    /** Like {@link #weighted}, but computes logits only at positions with a target. */
    ObjectiveResult weightedOnTargets(
            Pass pass,
            TargetTokens targetTokens,
            TokenObjective objective,
            double factor,
            DeviceVectors sums,
            boolean accumulate) {
        MicroBatch row = targetTokens.row();
        try (TensorScope scope = new TensorScope()) {
            Gathered gathered = gather(pass, row, scope);
            ObjectiveResult result =
                    weighted(gathered.pass, row, targetTokens.onRow(objective), factor, sums, accumulate);
            return new ObjectiveResult(result.loss(), scatter(scope.own(result.gradient()), gathered, pass));
        }
    }

    /** Like {@link #tokenScores(Pass, MicroBatch, boolean)}, but computes logits only at positions with a target. */
    TokenObjective.TokenScores tokenScoresOnTargets(Pass pass, TargetTokens targetTokens, boolean entropy) {
        MicroBatch row = targetTokens.row();
        try (TensorScope scope = new TensorScope()) {
            return targetTokens.scatter(tokenScores(gather(pass, row, scope).pass, row, entropy));
        }
    }

    /** A pass over gathered positions, with their indices in the full pass. */
    private record Gathered(Pass pass, DeviceTensor index) {}

    /** @param row see {@link TargetTokens#row} */
    private Gathered gather(Pass pass, MicroBatch row, TensorScope scope) {
        DeviceTensor index = scope.own(library.input(row.ids(), DType.I64, row.length()));
        DeviceTensor h = scope.own(library.kernel("take_rows").call(pass.h, index));
        DeviceTensor targets = scope.own(library.input(row.targets(), DType.I64, 1, row.length()));
        return new Gathered(new Pass(pass.weights, h, targets, pass.loss, pass.cancellation), index);
    }

    private DeviceTensor scatter(DeviceTensor gradient, Gathered gathered, Pass fullPass) {
        return library.kernel("take_rows_backward").call(gradient, gathered.index, fullPass.h);
    }

    /**
     * Computes a {@link TokenObjective} and the input gradient, and writes the gradients of the LM head and final norm.
     *
     * @param factor scales the gradient
     */
    ObjectiveResult weighted(
            Pass pass,
            MicroBatch batch,
            TokenObjective objective,
            double factor,
            DeviceVectors target,
            boolean accumulate) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor gain = pass.weights.finalGain();
            List<DeviceTensor> normed = norm.callAll(scope, pass.h, gain, eps);
            DeviceTensor x = normed.get(0);
            RowBlocks lmHead = lmHead(pass.weights, scope);
            boolean entropy = objective.needsEntropy();
            TokenObjective.LossGradients objectiveResult =
                    objective.evaluate(tokenScores(pass, batch, x, lmHead, entropy));
            DeviceTensor gradient =
                    scope.own(library.kernel("head_gradient_rows").call(x));
            ByteBuffer weights = AlignedBuffers.allocate(DType.F32, 2L * pass.positions());
            for (int i = 0; i < pass.positions(); i++) {
                weights.putFloat((float) (factor * objectiveResult.logProbGradients()[i]));
                weights.putFloat((float) (factor * objectiveResult.entropies()[i]));
            }
            DeviceTensor tokenWeights = scope.own(library.input(weights.flip(), DType.F32, pass.positions(), 2));
            Sums sums = sums(target, lmHead, scope);
            Kernel chunk = library.kernel("head_weighted");
            run(
                    new Chunks(pass.positions(), pass.loss.ignoreIndex(), accumulate, entropy),
                    pass.cancellation,
                    rows -> chunk.callWith(
                                    lmHead.moreWith(sums.lmHead()),
                                    x,
                                    lmHead.first(),
                                    pass.targets,
                                    tokenWeights,
                                    gradient,
                                    sums.lmHead().first(),
                                    rows,
                                    narrow)
                            .close());
            DeviceTensor inputGradient = library.kernel("head_norm_backward")
                    .call(gradient, pass.h, normed.get(1), gain, sums.finalGain(), library.mode(accumulate));
            return new ObjectiveResult(objectiveResult, inputGradient);
        }
    }

    /** Computes the targets' log-probabilities, and optionally the entropies, and copies them to the host. */
    TokenObjective.TokenScores tokenScores(Pass pass, MicroBatch batch, boolean entropy) {
        try (TensorScope scope = new TensorScope()) {
            return tokenScores(pass, batch, normed(pass.h, pass.weights, scope), lmHead(pass.weights, scope), entropy);
        }
    }

    private TokenObjective.TokenScores tokenScores(
            Pass pass, MicroBatch batch, DeviceTensor x, RowBlocks lmHead, boolean entropy) {
        int positions = pass.positions();
        float[] interleaved;
        try (DeviceTensor tokenScores = memory.zeros(positions, 2)) {
            Kernel chunk = library.kernel("head_seen");
            run(
                    new Chunks(positions, pass.loss.ignoreIndex(), true, entropy),
                    pass.cancellation,
                    rows -> chunk.callWith(lmHead.more(), x, lmHead.first(), pass.targets, tokenScores, rows, narrow)
                            .close());
            interleaved = HostCopy.floats(library, tokenScores);
        }
        boolean[] lossMask = new boolean[positions];
        float[] logProbs = new float[positions];
        float[] entropies = new float[positions];
        for (int i = 0; i < positions; i++) {
            lossMask[i] = batch.target(i) != pass.loss.ignoreIndex();
            logProbs[i] = interleaved[2 * i];
            entropies[i] = interleaved[2 * i + 1];
        }
        return new TokenObjective.TokenScores(batch.batch(), batch.length(), lossMask, logProbs, entropies);
    }

    /** Loss sum over the targets without gradients. */
    double lossSum(Pass pass) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor x = normed(pass.h, pass.weights, scope);
            DeviceTensor sum = scope.own(library.kernel("zero_sum").call(x));
            DeviceTensor factors = scope.own(factors(pass.loss, 1));
            RowBlocks lmHead = lmHead(pass.weights, scope);
            Kernel chunk = library.kernel("head_loss");
            run(new Chunks(pass.positions(), pass.loss.ignoreIndex(), true), pass.cancellation, rows -> chunk.callWith(
                            lmHead.more(), x, lmHead.first(), pass.targets, sum, rows, factors, narrow)
                    .close());
            return HostCopy.scalar(library, sum);
        }
    }

    /** Writes the logits of all rows of {@code h} into {@code logits} [rows, vocabulary]. */
    void logits(DeviceVectors weights, DeviceTensor h, DeviceTensor logits, Cancellation cancellation) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor x = normed(h, weights, scope);
            RowBlocks lmHead = lmHead(weights, scope);
            Kernel chunk = library.kernel("head_logits");
            run(new Chunks((int) logits.shape()[0], 0, true), cancellation, rows -> chunk.callWith(
                            lmHead.more(), x, lmHead.first(), logits, rows, narrow)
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
            RowBlocks lmHead = lmHead(weights, scope);
            Kernel chunk = library.kernel("head_log_probs");
            run(new Chunks((int) logProbs.shape()[0], 0, true), cancellation, rows -> chunk.callWith(
                            lmHead.more(), x, lmHead.first(), targets, logProbs, rows, narrow)
                    .close());
        }
    }

    /** Returns the result of {@link SteelDecoder#alternatives}, flattened in row-major order. */
    float[] alternatives(DeviceVectors weights, DeviceTensor before, DeviceTensor h, DeviceTensor targets, int count) {
        try (TensorScope scope = new TensorScope()) {
            RowBlocks lmHead = lmHead(weights, scope);
            DeviceTensor topK = scope.own(memory.integers(count));
            DeviceTensor result = scope.own(library.kernel("head_alternatives")
                    .callWith(
                            lmHead.more(), before, h, weights.finalGain(), lmHead.first(), targets, topK, narrow, eps));
            return HostCopy.floats(library, result);
        }
    }

    private DeviceTensor normed(DeviceTensor h, DeviceVectors weights, TensorScope scope) {
        return norm.callAll(scope, h, weights.finalGain(), eps).get(0);
    }

    private DeviceTensor factors(CausalLmLoss loss, double rowFactor) {
        return memory.doubles(rowFactor, loss.labelSmoothing(), loss.zLoss(), loss.logitScale());
    }

    /**
     * The parameters of a chunked loop. The first chunk overwrites the LM head's gradient unless {@code accumulate} is set.
     */
    private record Chunks(int positions, int ignoreIndex, boolean accumulate, boolean entropy) {
        Chunks(int positions, int ignoreIndex, boolean accumulate) {
            this(positions, ignoreIndex, accumulate, false);
        }
    }

    private void run(Chunks chunks, Cancellation cancellation, Consumer<DeviceTensor> body) {
        for (int first = 0; first < chunks.positions; first += chunkRows) {
            cancellation.check("row " + first + " of the head");
            int end = Math.min(chunks.positions, first + chunkRows);
            int mode = chunks.accumulate || first > 0 ? 1 : 0;
            try (DeviceTensor rows = memory.integers(first, end, chunks.ignoreIndex, mode, chunks.entropy ? 1 : 0)) {
                body.accept(rows);
            }
        }
    }
}
