package org.steelworks.gpu.vector;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

/** What the blocks of one {@link VectorModel} share: the weights, the threads and the buffers. Not thread-safe. */
final class Workspace {
    private record BufferKey(String purpose, long width) {}

    private record RotaryKey(RopeSpec rope, int headSize) {}

    final ModelSpec spec;
    final PackedWeights weights;
    final PackedAdapter adapter;
    final ComputeThreads threads;

    private final float gainOffset;
    private final List<Gating> gating;
    private final Map<AttentionSpec, List<PagedAttention>> attention = new HashMap<>();
    private final Map<BufferKey, Activations> buffers = new HashMap<>();
    private final Map<RotaryKey, RotaryRows> rotaries = new HashMap<>();

    Workspace(PackedWeights weights, PackedAdapter adapter, int threads) {
        this.spec = weights.spec();
        this.weights = weights;
        this.adapter = adapter;
        this.threads = new ComputeThreads(threads);
        this.gainOffset = spec.blocks().gainOffset();
        this.gating = perThread(Gating::new);
    }

    /** Creates an object for each thread. */
    <T> List<T> perThread(Supplier<T> create) {
        return Stream.generate(create).limit(threads.count()).toList();
    }

    Gating gating(int thread) {
        return gating.get(thread);
    }

    /** Returns each thread's instance for these heads. */
    List<PagedAttention> attention(AttentionSpec heads) {
        return attention.computeIfAbsent(
                heads, key -> perThread(() -> new PagedAttention(heads, (float) spec.attentionScale())));
    }

    /** Returns the buffer that all blocks use for this purpose and width. */
    Activations buffer(String purpose, long width) {
        return buffers.computeIfAbsent(new BufferKey(purpose, width), key -> new Activations(width));
    }

    RotaryRows rotary(RopeSpec rope, int headSize) {
        return rotaries.computeIfAbsent(new RotaryKey(rope, headSize), key -> new RotaryRows(rope, headSize));
    }

    /** Computes the angles of every RoPE for the rows of a pass. */
    void setPositions(Pass pass) {
        rotaries.values().forEach(rotary -> rotary.setPositions(pass));
    }

    /** The values of a layer's parameter. {@link PackedWeights#fill} changes them in place. */
    float[] vector(int layer, Block.Tensor tensor) {
        return weights.vector(LoraSpec.module(layer, tensor.name()));
    }

    /** Applies one of the model's norms to {@code weight.length} elements. May be used in place. */
    void norm(float[] from, int fromOffset, float[] weight, float[] into, int intoOffset) {
        Activations.rmsNorm(from, fromOffset, weight, gainOffset, spec.rmsNormEps(), into, intoOffset);
    }
}
