package org.steelworks.gpu.vector;

import java.util.List;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;

/**
 * Full or sliding attention, with its norms, RoPE and the gates of its output. A reader has only queries, and attends to
 * the cache of an earlier layer.
 */
final class AttentionCore implements Core {
    private final Workspace workspace;
    private final int layer;
    private final int keySource;
    private final List<PagedAttention> attention;
    private final int window;
    private final int heads;
    private final int kvHeads;
    private final int headSize;
    private final boolean gatedQuery;
    private final boolean headGate;
    private final boolean valueNorm;
    private final int keyColumn;
    private final int valueColumn;
    private final int headGateColumn;
    /** Null if the layer lacks it, like the next three. */
    private final float[] queryNorm;

    private final float[] keyNorm;
    private final RotaryRows rotary;
    private final BlockSpec.QueryScale queryScale;

    /** @param own the weights of QK-norm, if the model has it */
    AttentionCore(Workspace workspace, int layer, Projection in, List<float[]> own) {
        ModelSpec spec = workspace.spec;
        AttentionSpec sizes = spec.attentionOf(layer);
        this.workspace = workspace;
        this.layer = layer;
        this.keySource = spec.keySource(layer);
        this.attention = workspace.attention(sizes);
        this.window = spec.windowOf(layer);
        this.heads = sizes.heads();
        this.kvHeads = sizes.kvHeads();
        this.headSize = sizes.headSize();
        this.gatedQuery = spec.blocks().has(BlockSpec.Option.GATED_QUERY);
        this.headGate = spec.blocks().has(ModuleRole.HEAD_GATE);
        this.valueNorm = spec.blocks().has(BlockSpec.Option.VALUE_NORM);
        long queries = (gatedQuery ? 2 : 1) * sizes.queryWidth();
        long keys = keySource == layer ? sizes.kvWidth() : 0;
        this.keyColumn = in.column(queries);
        this.valueColumn = in.column(queries + keys);
        this.headGateColumn = in.column(queries + 2 * keys);
        this.queryNorm = own.isEmpty() ? null : own.get(0);
        this.keyNorm = own.size() < 2 ? null : own.get(1);
        this.rotary =
                spec.ropeOf(layer).map(rope -> workspace.rotary(rope, headSize)).orElse(null);
        this.queryScale = spec.blocks().queryScale();
    }

    @Override
    public void forward(Pass pass, Activations z, Activations u) {
        List<Pass.Span> spans = pass.queryBlocks();
        workspace.threads.run(spans.size(), (index, thread) -> storeHeads(spans.get(index), z, u));
        workspace.threads.run(spans.size() * kvHeads, (index, thread) -> {
            Pass.Span span = spans.get(index % spans.size());
            int kvHead = index / spans.size();
            attention.get(thread).attend(span, keySource, window, kvHead, u);
            if (gatedQuery || headGate) {
                applyGates(span, kvHead, z, u, workspace.gating(thread));
            }
        });
    }

    /** Puts a span's final queries into {@code u}, and its keys and values into its cache. */
    private void storeHeads(Pass.Span span, Activations z, Activations u) {
        for (int i = 0; i < span.tokens(); i++) {
            int row = span.row() + i;
            int position = span.position() + i;
            for (int head = 0; head < heads; head++) {
                System.arraycopy(
                        z.values,
                        z.offset(row) + queryColumn(head),
                        u.values,
                        u.offset(row) + head * headSize,
                        headSize);
            }
            normAndRotate(row, u.values, u.offset(row), heads, queryNorm);
            if (queryScale != null) {
                Activations.scale(u.values, u.offset(row), u.width, queryScale.at(position));
            }
            if (keySource == layer) {
                storeKeysAndValues(span.cache(), position, z, row);
            }
        }
    }

    private void storeKeysAndValues(PagedCache cache, int position, Activations z, int row) {
        normAndRotate(row, z.values, z.offset(row) + keyColumn, kvHeads, keyNorm);
        for (int head = 0; head < kvHeads; head++) {
            int key = z.offset(row) + keyColumn + head * headSize;
            int value = z.offset(row) + valueColumn + head * headSize;
            if (valueNorm) {
                float factor = Activations.inverseRms(z.values, value, headSize, workspace.spec.rmsNormEps());
                Activations.scale(z.values, value, headSize, factor);
            }
            cache.store(layer, head, position, z.values, key, value);
        }
    }

    private int queryColumn(int head) {
        return head * headSize * (gatedQuery ? 2 : 1);
    }

    /** @param norm as long as one head or as all of them, or null */
    private void normAndRotate(int row, float[] x, int from, int count, float[] norm) {
        int end = from + count * headSize;
        for (int offset = from; norm != null && offset < end; offset += norm.length) {
            workspace.norm(x, offset, norm, x, offset);
        }
        for (int offset = from; rotary != null && offset < end; offset += headSize) {
            rotary.rotate(row, x, offset);
        }
    }

    private void applyGates(Pass.Span span, int kvHead, Activations z, Activations u, Gating gating) {
        int group = heads / kvHeads;
        for (int row = span.row(); row < span.row() + span.tokens(); row++) {
            for (int head = kvHead * group; head < (kvHead + 1) * group; head++) {
                int result = u.offset(row) + head * headSize;
                if (gatedQuery) {
                    int gate = z.offset(row) + queryColumn(head) + headSize;
                    gating.multiply(Gating.Curve.SIGMOID, z.values, gate, u.values, result, u.values, result, headSize);
                } else {
                    float gate = z.values[z.offset(row) + headGateColumn + head];
                    Activations.scale(u.values, result, headSize, Gating.sigmoid(gate));
                }
            }
        }
    }
}
