package org.steelworks.gpu.vector;

import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.model.ComputeCancelled;

/**
 * The CPU forward pass of a dense model. It is batch-invariant: the logits at a position depend only on the weights and
 * the tokens up to that position. Not thread-safe.
 */
public final class VectorModel implements AutoCloseable {
    /** The maximum number of logit rows materialized at a time. */
    private static final int LOGIT_ROWS = 32;

    /**
     * The new tokens of one sequence, with its KV cache. A sequence may appear at most once in a forward pass.
     *
     * @param firstLogits the index in {@code ids} from which {@link #logits} are needed. It may be outside the array.
     *     Earlier tokens skip the last layers if these store nothing
     */
    public record SequenceChunk(PagedCache cache, int[] ids, int firstLogits) {
        public SequenceChunk(PagedCache cache, int[] ids) {
            this(cache, ids, 0);
        }
    }

    /** @param scalar has the factor of the layer's output, or is null */
    private record Layer(List<BlockFrame> blocks, float[] scalar) {}

    private final ModelSpec spec;
    private final Workspace workspace;
    private final PackedMatrix embedding;
    /** Null if the model has none. */
    private final LayerInputCores layerInputs;

    private final List<Layer> layers;
    /** The layers from this index on store nothing in a cache. */
    private final int firstReader;

    private final float[] finalNorm;
    private final Projection lmHead;
    private final Activations hidden;
    private final Activations normed;
    /** For each row of {@link #hidden} after a pass, the index of its token among the new ones. */
    private int[] logitTokens = {};

    public VectorModel(PackedWeights weights, int threads) {
        this(weights, PackedAdapter.NONE, threads);
    }

    public VectorModel(PackedWeights weights, PackedAdapter adapter, int threads) {
        this.spec = weights.spec();
        this.workspace = new Workspace(weights, adapter, threads);
        this.embedding = weights.matrix("model.embed_tokens.weight");
        this.layerInputs = spec.blocks().layerInputs() == null ? null : new LayerInputCores(workspace);
        this.layers = IntStream.range(0, spec.layers()).mapToObj(this::layer).toList();
        this.firstReader = 1
                + IntStream.range(0, spec.layers())
                        .filter(layer -> !spec.readsKeys(layer))
                        .max()
                        .orElse(-1);
        this.finalNorm = weights.vector(spec.finalNormWeight());
        this.lmHead = new Projection(workspace, List.of(spec.tied() ? "model.embed_tokens" : "lm_head"), "logits");
        this.hidden = new Activations(spec.hiddenSize());
        this.normed = new Activations(spec.hiddenSize());
    }

    private Layer layer(int layer) {
        return new Layer(
                Block.of(spec, layer).stream()
                        .map(block -> new BlockFrame(workspace, layer, block, layerInputs))
                        .toList(),
                workspace.weights.vector(LoraSpec.module(layer, spec.blocks().name(ModuleRole.LAYER_SCALAR))));
    }

    public ModelSpec spec() {
        return spec;
    }

    /**
     * Runs the forward pass on new tokens and appends them to their caches. Rows are numbered consecutively across the
     * parts for {@link #logits}. Memory grows with the number of tokens, so long prompts should be chunked. A cancelled
     * pass leaves the caches unchanged, unless the model has layers with a state. Its caches then refuse further passes,
     * and only their snapshots remain reusable.
     */
    public void forward(List<SequenceChunk> parts, BooleanSupplier cancelled) {
        Pass pass = Pass.of(parts);
        hidden.reserve(pass.rows());
        for (int i = 0; i < parts.size(); i++) {
            embed(parts.get(i), pass.sequences().get(i).row());
        }
        parts.forEach(part -> part.cache.reserve(part.ids.length));
        if (layerInputs != null) {
            layerInputs.begin(hidden, pass.rows());
        }
        runLayers(0, firstReader, pass, cancelled);
        Pass needed = Pass.ofLogitRows(parts);
        logitTokens = needed.tokenIndices();
        for (int row = 0; needed.rows() < pass.rows() && row < needed.rows(); row++) {
            System.arraycopy(
                    hidden.values, hidden.offset(logitTokens[row]), hidden.values, hidden.offset(row), hidden.width);
        }
        if (firstReader < layers.size() && needed.rows() > 0) {
            runLayers(firstReader, layers.size(), needed, cancelled);
        }
        parts.forEach(part -> part.cache.append(part.ids));
    }

    private void runLayers(int from, int to, Pass pass, BooleanSupplier cancelled) {
        workspace.setPositions(pass);
        for (int layer = from; layer < to; layer++) {
            if (cancelled.getAsBoolean()) {
                throw new ComputeCancelled("layer " + layer);
            }
            for (BlockFrame block : layers.get(layer).blocks) {
                block.forward(pass, hidden);
            }
            float[] scalar = layers.get(layer).scalar;
            for (int row = 0; scalar != null && row < pass.rows(); row++) {
                Activations.scale(hidden.values, hidden.offset(row), hidden.width, scalar[0]);
            }
            DeviceProgress.advance();
        }
    }

    private void embed(SequenceChunk part, int firstRow) {
        part.cache.requireUsable();
        if (part.cache.length() + part.ids.length > spec.maxPositions()) {
            throw new IllegalArgumentException("a sequence of " + (part.cache.length() + part.ids.length)
                    + " positions is longer than " + spec.maxPositionsKey() + " " + spec.maxPositions());
        }
        float multiplier = (float) spec.blocks().multipliers().embedding();
        for (int i = 0; i < part.ids.length; i++) {
            if (part.ids[i] < 0 || part.ids[i] >= spec.vocabSize()) {
                throw new IllegalArgumentException("token id " + part.ids[i] + " at position "
                        + (part.cache.length() + i) + " is outside the vocabulary of " + spec.vocabSize());
            }
            embedding.row(part.ids[i], hidden.values, hidden.offset(firstRow + i));
            Activations.scale(hidden.values, hidden.offset(firstRow + i), hidden.width, multiplier);
        }
    }

    /**
     * Passes the logits and index of rows {@code [from, to)} of the last pass to {@code consumer}, in order. Each array is
     * new.
     */
    public void logits(int from, int to, ObjIntConsumer<float[]> consumer) {
        float multiplier = (float) (1 / spec.blocks().multipliers().logitDivisor());
        for (int first = from; first < to; first += LOGIT_ROWS) {
            int rows = Math.min(LOGIT_ROWS, to - first);
            normed.reserve(rows);
            for (int row = 0; row < rows; row++) {
                workspace.norm(
                        hidden.values,
                        hidden.offset(hiddenRow(first + row)),
                        finalNorm,
                        normed.values,
                        normed.offset(row));
                // the head is linear, so this scales the logits
                Activations.scale(normed.values, normed.offset(row), normed.width, multiplier);
            }
            lmHead.apply(normed, rows);
            if (spec.blocks().logitCap() != 0) {
                workspace.threads.run(
                        rows,
                        (row, thread) ->
                                cap(lmHead.out, row, (float) spec.blocks().logitCap()));
            }
            for (int row = 0; row < rows; row++) {
                int offset = lmHead.out.offset(row);
                consumer.accept(Arrays.copyOfRange(lmHead.out.values, offset, offset + spec.vocabSize()), first + row);
            }
        }
    }

    private int hiddenRow(int token) {
        int row = Arrays.binarySearch(logitTokens, token);
        if (row < 0) {
            throw new IllegalArgumentException("the last pass was not asked for the logits of row " + token);
        }
        return row;
    }

    /** Replaces each z of a row with {@code cap * tanh(z / cap)}. The error is below 2e-7 of the cap. */
    private static void cap(Activations logits, int row, float cap) {
        float[] x = logits.values;
        int from = logits.offset(row);
        int to = from + logits.stride;
        KernelChoice.current(WeightFormat.FP32).exp(x, from, logits.stride, 0, -2 / cap, x, from);
        for (int i = from; i < to; i++) {
            x[i] = cap * ((1 - x[i]) / (1 + x[i]));
        }
    }

    /** Computes log-sum-exp. Subtracting it from the logits gives log-probabilities. */
    public static double logSumExp(float[] logits) {
        float maxLogit = Float.NEGATIVE_INFINITY;
        for (float logit : logits) {
            if (logit > maxLogit) {
                maxLogit = logit;
            }
        }
        float[] exps = Arrays.copyOf(logits, PackedMatrix.padded(logits.length));
        KernelChoice.current(WeightFormat.FP32).exp(exps, 0, exps.length, maxLogit, 1, exps, 0);
        double sum = 0;
        for (int i = 0; i < logits.length; i++) {
            sum += exps[i];
        }
        return maxLogit + StrictMath.log(sum);
    }

    @Override
    public void close() {
        workspace.threads.close();
    }
}
