package org.steelworks.gpu.vector;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.model.LoraAdapter;

/** A LoRA adapter packed for the CPU decoder, with its scale folded into B. Any number of decoders may share it. */
public final class PackedAdapter {
    /** For a model without an adapter. */
    public static final PackedAdapter NONE = new PackedAdapter();

    /** The two matrices of one linear layer. */
    record LowRank(PackedMatrix a, PackedMatrix b) {}

    private final Map<String, LowRank> modules = new HashMap<>();

    private PackedAdapter() {}

    public static PackedAdapter of(LoraAdapter adapter) throws IOException {
        PackedAdapter packed = new PackedAdapter();
        int rank = adapter.rank();
        for (Map.Entry<String, LoraAdapter.LowRank> module : adapter.modules().entrySet()) {
            float[] a = module.getValue().a();
            packed.modules.put(
                    module.getKey(),
                    new LowRank(
                            pack(a, a.length / rank, 1), pack(module.getValue().b(), rank, adapter.scale())));
        }
        return packed;
    }

    /** Returns an upper bound on the heap size of the packed adapter, in bytes. */
    public static long bytes(LoraAdapter adapter) {
        long rank = adapter.rank();
        return Float.BYTES
                * adapter.modules().values().stream()
                        .mapToLong(module -> module.a().length / rank * PackedMatrix.padded(adapter.rank())
                                + rank * PackedMatrix.padded(module.b().length / adapter.rank()))
                        .sum();
    }

    private static PackedMatrix pack(float[] values, int inputs, float factor) throws IOException {
        PackedMatrix matrix = new PackedMatrix(values.length / inputs, inputs, false);
        matrix.fill(
                (first, count, into) -> {
                    for (int i = 0; i < count * inputs; i++) {
                        into[i] = factor * values[first * inputs + i];
                    }
                },
                new float[Kernels.PANEL * inputs]);
        return matrix;
    }

    /** Returns a linear layer's LoRA matrices, or null if the adapter does not target that layer. */
    LowRank of(String module) {
        return modules.get(module);
    }
}
