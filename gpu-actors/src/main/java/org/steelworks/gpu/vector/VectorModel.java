package org.steelworks.gpu.vector;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.model.RotaryFrequencies;

/**
 * The CPU forward pass of a dense model. It is batch-invariant: the logits at a position depend only on the weights and
 * the tokens up to that position. Not thread-safe.
 */
public final class VectorModel implements AutoCloseable {
    /** The maximum number of logit rows materialized at a time. */
    private static final int LOGIT_ROWS = 32;

    /** The new tokens of one sequence, with its KV cache. A sequence may appear at most once in a forward pass. */
    public record SequenceChunk(PagedCache cache, int[] ids) {}

    /**
     * A linear layer and its output buffer.
     *
     * @param adapter the layer's LoRA matrices, or null
     */
    private record Linear(PackedMatrix weight, float[] bias, Activations out, PackedAdapter.LowRank adapter) {}

    /** One matmul of a parallel step. */
    private record Matmul(PackedMatrix weight, Activations in, Activations out) {}

    private record Layer(
            float[] inputNormWeight,
            List<Linear> heads,
            float[] queryNormWeight,
            float[] keyNormWeight,
            Linear output,
            float[] postAttentionNormWeight,
            List<Linear> gateUpProjections,
            Linear down) {}

    /** Consecutive token rows of one sequence. */
    private record Span(PagedCache cache, int row, int position, int tokens) {}

    private final ModelSpec spec;
    private final PackedWeights weights;
    private final ComputeThreads threads;
    private final List<PagedAttention> attention;
    private final List<Layer> layers;
    private final PackedMatrix embedding;
    private final Linear lmHead;
    private final float[] frequencies;
    private final Activations hidden;
    private final Activations normed;
    private final Activations branchOutput;
    private final Activations query;
    private final Activations key;
    private final Activations value;
    private final Activations gate;
    private final Activations up;
    private final Activations exponentials;
    /** The RoPE values of each row: cosines followed by sines. */
    private final Activations ropeCosSin;

    /** The buffers for the outputs of LoRA's A matrices, keyed by the linear layer's output buffer. */
    private final Map<Activations, Activations> loraBuffers = new IdentityHashMap<>();

    private final PackedAdapter adapter;

    public VectorModel(PackedWeights weights, int threads) {
        this(weights, PackedAdapter.NONE, threads);
    }

    public VectorModel(PackedWeights weights, PackedAdapter adapter, int threads) {
        this.adapter = adapter;
        this.spec = weights.spec();
        this.weights = weights;
        this.frequencies = RotaryFrequencies.of(spec.rope(), spec.attention().headSize());
        this.hidden = new Activations(spec.hiddenSize());
        this.normed = new Activations(spec.hiddenSize());
        this.branchOutput = new Activations(spec.hiddenSize());
        this.query = new Activations(spec.attention().queryWidth());
        this.key = new Activations(spec.attention().kvWidth());
        this.value = new Activations(spec.attention().kvWidth());
        this.gate = new Activations(spec.feedForward().innerSize());
        this.up = new Activations(gate.width);
        this.exponentials = new Activations(gate.width);
        this.ropeCosSin = new Activations(spec.attention().headSize());
        this.embedding = weights.matrix("model.embed_tokens.weight");
        this.lmHead = linear(spec.tied() ? "model.embed_tokens" : "lm_head", new Activations(spec.vocabSize()));
        this.layers = IntStream.range(0, spec.layers()).mapToObj(this::layer).toList();
        this.attention = Stream.generate(() -> new PagedAttention(spec.attention()))
                .limit(threads)
                .toList();
        this.threads = new ComputeThreads(threads);
    }

    private Layer layer(int layerIndex) {
        String layer = "model.layers." + layerIndex + ".";
        return new Layer(
                weights.vector(layer + "input_layernorm.weight"),
                List.of(
                        linear(layer + "self_attn.q_proj", query),
                        linear(layer + "self_attn.k_proj", key),
                        linear(layer + "self_attn.v_proj", value)),
                weights.vector(layer + "self_attn.q_norm.weight"),
                weights.vector(layer + "self_attn.k_norm.weight"),
                linear(layer + "self_attn.o_proj", branchOutput),
                weights.vector(layer + "post_attention_layernorm.weight"),
                List.of(linear(layer + "mlp.gate_proj", gate), linear(layer + "mlp.up_proj", up)),
                linear(layer + "mlp.down_proj", branchOutput));
    }

    private Linear linear(String name, Activations out) {
        return new Linear(weights.matrix(name + ".weight"), weights.vector(name + ".bias"), out, adapter.of(name));
    }

    public ModelSpec spec() {
        return spec;
    }

    /**
     * Runs the forward pass on new tokens and appends them to their caches. Rows are numbered consecutively across the
     * parts for {@link #logits}. Memory grows with the number of tokens, so long prompts should be chunked. A cancelled
     * pass leaves the caches unchanged.
     */
    public void forward(List<SequenceChunk> parts, BooleanSupplier cancelled) {
        int rows = parts.stream().mapToInt(part -> part.ids.length).sum();
        List.of(hidden, normed, branchOutput, query, key, value, gate, up, exponentials, ropeCosSin)
                .forEach(activations -> activations.reserve(rows));
        List<Span> spans = new ArrayList<>();
        int row = 0;
        for (SequenceChunk part : parts) {
            embed(part, row);
            for (int i = 0; i < part.ids.length; i += PagedAttention.QUERY_BLOCK_SIZE) {
                int tokens = Math.min(PagedAttention.QUERY_BLOCK_SIZE, part.ids.length - i);
                spans.add(new Span(part.cache, row + i, part.cache.length() + i, tokens));
            }
            row += part.ids.length;
        }
        for (int layerIndex = 0; layerIndex < layers.size(); layerIndex++) {
            if (cancelled.getAsBoolean()) {
                throw new ComputeCancelled("layer " + layerIndex);
            }
            attend(layerIndex, spans, rows);
            feedForward(layers.get(layerIndex), rows);
            DeviceProgress.advance();
        }
        parts.forEach(part -> part.cache.append(part.ids));
    }

    private void embed(SequenceChunk part, int firstRow) {
        if (part.cache.length() + part.ids.length > spec.maxPositions()) {
            throw new IllegalArgumentException("a sequence of " + (part.cache.length() + part.ids.length)
                    + " positions is longer than " + spec.maxPositionsKey() + " " + spec.maxPositions());
        }
        part.cache.reserve(part.ids.length);
        float factor = (float) spec.rope().attentionFactor();
        for (int i = 0; i < part.ids.length; i++) {
            int position = part.cache.length() + i;
            if (part.ids[i] < 0 || part.ids[i] >= spec.vocabSize()) {
                throw new IllegalArgumentException("token id " + part.ids[i] + " at position " + position
                        + " is outside the vocabulary of " + spec.vocabSize());
            }
            embedding.row(part.ids[i], hidden.values, (firstRow + i) * hidden.stride);
            for (int pair = 0; pair < frequencies.length; pair++) {
                float angle = position * frequencies[pair];
                int offset = (firstRow + i) * ropeCosSin.stride + pair;
                ropeCosSin.values[offset] = (float) StrictMath.cos(angle) * factor;
                ropeCosSin.values[offset + frequencies.length] = (float) StrictMath.sin(angle) * factor;
            }
        }
    }

    private void attend(int layerIndex, List<Span> spans, int rows) {
        Layer layer = layers.get(layerIndex);
        int kvHeads = spec.attention().kvHeads();
        threads.run(rows, (row, thread) -> norm(row, layer.inputNormWeight, row));
        applyLinears(normed, rows, layer.heads);
        threads.run(spans.size(), (index, thread) -> storeHeads(layerIndex, spans.get(index)));
        threads.run(spans.size() * kvHeads, (index, thread) -> {
            Span span = spans.get(index % spans.size());
            attention
                    .get(thread)
                    .attend(
                            span.cache,
                            layerIndex,
                            index / spans.size(),
                            span.position,
                            span.tokens,
                            query.values,
                            span.row * query.stride,
                            query.stride);
        });
        applyLinears(query, rows, List.of(layer.output));
    }

    /** Applies bias, QK-norm and RoPE to a span's projections, and caches its keys and values. */
    private void storeHeads(int layerIndex, Span span) {
        Layer layer = layers.get(layerIndex);
        for (int row = span.row; row < span.row + span.tokens; row++) {
            for (Linear linear : layer.heads) {
                linear.out.addBias(row, linear.bias);
            }
            applyQkNormAndRope(query, row, layer.queryNormWeight);
            applyQkNormAndRope(key, row, layer.keyNormWeight);
            for (int h = 0; h < spec.attention().kvHeads(); h++) {
                int from = row * key.stride + h * ropeCosSin.width;
                span.cache.store(layerIndex, h, span.position + row - span.row, key.values, value.values, from);
            }
        }
    }

    /** @param normWeight the QK-norm weight, or null if the model has none */
    private void applyQkNormAndRope(Activations heads, int row, float[] normWeight) {
        float[] x = heads.values;
        int half = frequencies.length;
        for (int offset = row * heads.stride; offset < row * heads.stride + heads.width; offset += 2 * half) {
            if (normWeight != null) {
                Activations.rmsNorm(x, offset, normWeight, spec.rmsNormEps(), x, offset);
            }
            for (int pair = 0; pair < half; pair++) {
                float cos = ropeCosSin.values[row * ropeCosSin.stride + pair];
                float sin = ropeCosSin.values[row * ropeCosSin.stride + pair + half];
                float first = x[offset + pair];
                x[offset + pair] = first * cos - x[offset + pair + half] * sin;
                x[offset + pair + half] = x[offset + pair + half] * cos + first * sin;
            }
        }
    }

    private void feedForward(Layer layer, int rows) {
        threads.run(rows, (row, thread) -> {
            addResidual(row, layer.output);
            norm(row, layer.postAttentionNormWeight, row);
        });
        applyLinears(normed, rows, layer.gateUpProjections);
        threads.run(rows, (row, thread) -> swiGlu(layer, row));
        applyLinears(gate, rows, List.of(layer.down));
        threads.run(rows, (row, thread) -> addResidual(row, layer.down));
    }

    private void swiGlu(Layer layer, int row) {
        layer.gateUpProjections.forEach(linear -> linear.out.addBias(row, linear.bias));
        float[] gates = gate.values;
        float[] ups = up.values;
        float[] exps = exponentials.values;
        int offset = row * gate.stride;
        KernelChoice.current(WeightFormat.FP32).exp(gates, offset, gate.stride, 0, -1, exps, offset);
        for (int i = offset; i < offset + gate.width; i++) {
            gates[i] = gates[i] / (1 + exps[i]) * ups[i];
        }
    }

    private void addResidual(int row, Linear linear) {
        branchOutput.addBias(row, linear.bias);
        hidden.add(row, branchOutput);
    }

    private void norm(int row, float[] normWeight, int toRow) {
        Activations.rmsNorm(
                hidden.values,
                row * hidden.stride,
                normWeight,
                spec.rmsNormEps(),
                normed.values,
                toRow * normed.stride);
    }

    /**
     * Applies linear layers to one input, without their biases. The output of a LoRA B matrix is added to that of the
     * base weight.
     */
    private void applyLinears(Activations x, int rows, List<Linear> linears) {
        List<Matmul> baseAndLoraA = new ArrayList<>();
        List<Matmul> loraB = new ArrayList<>();
        for (Linear linear : linears) {
            baseAndLoraA.add(new Matmul(linear.weight, x, linear.out));
            if (linear.adapter != null) {
                Activations loraHidden =
                        loraBuffers.computeIfAbsent(linear.out, out -> new Activations(linear.adapter.a().outFeatures));
                loraHidden.reserve(rows);
                baseAndLoraA.add(new Matmul(linear.adapter.a(), x, loraHidden));
                loraB.add(new Matmul(linear.adapter.b(), loraHidden, linear.out));
            }
        }
        run(baseAndLoraA, rows, false);
        if (!loraB.isEmpty()) {
            run(loraB, rows, true);
        }
    }

    private void run(List<Matmul> matmuls, int rows, boolean accumulate) {
        int count = 0;
        for (Matmul matmul : matmuls) {
            count += matmul.weight.taskCount(rows);
        }
        threads.run(count, (index, thread) -> {
            int task = index;
            for (Matmul matmul : matmuls) {
                if (task < matmul.weight.taskCount(rows)) {
                    matmul.weight.multiply(
                            task, matmul.in.values, matmul.in.stride, rows, matmul.out.values, accumulate);
                    return;
                }
                task -= matmul.weight.taskCount(rows);
            }
        });
    }

    /**
     * Passes the logits and index of rows {@code [from, to)} of the last pass to {@code consumer}, in order. Each array is
     * new.
     */
    public void logits(int from, int to, ObjIntConsumer<float[]> consumer) {
        float[] normWeight = weights.vector("model.norm.weight");
        for (int first = from; first < to; first += LOGIT_ROWS) {
            int rows = Math.min(LOGIT_ROWS, to - first);
            for (int row = 0; row < rows; row++) {
                norm(first + row, normWeight, row);
            }
            lmHead.out.reserve(rows);
            applyLinears(normed, rows, List.of(lmHead));
            for (int row = 0; row < rows; row++) {
                int offset = row * lmHead.out.stride;
                consumer.accept(Arrays.copyOfRange(lmHead.out.values, offset, offset + spec.vocabSize()), first + row);
            }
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
        threads.close();
    }
}
