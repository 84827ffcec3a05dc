package org.steelworks.gpu.model;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The general block's adapters in the form in which a GPU generates. Each projection has one block-diagonal B instead
 * of one for each module, in the dtype of the products. That saves launches, which bound a decoding step. The copies
 * are valid while the weights do not change. Device thread only.
 */
final class JoinedAdapters implements AutoCloseable {
    /** The kernels' {@code flat_adapter} and {@code block_plan} for one block. They are compared by identity. */
    record Layout(DeviceTensor adapter, DeviceTensor plan) {}

    private final KernelLibrary library;
    private final WeightCast weightCast;
    private final TensorScope copies = new TensorScope();
    private final Map<Layout, Layout> joined = new HashMap<>();

    JoinedAdapters(KernelLibrary library, WeightCast weightCast) {
        this.library = library;
        this.weightCast = weightCast;
    }

    /** Returns the joined form, whose tensors this object owns. */
    Layout of(Layout original) {
        return joined.computeIfAbsent(original, source -> {
            try (TensorScope scope = new TensorScope()) {
                List<DeviceTensor> results = library.kernel("joined_adapter")
                        .callAll(scope, weightCast.cast(source.adapter, scope), source.plan);
                results.forEach(result -> copies.own(scope.release(result)));
                return new Layout(results.get(0), results.get(1));
            }
        });
    }

    /** Frees the copies. They are built again when they are needed. */
    @Override
    public void close() {
        joined.clear();
        copies.close();
    }
}
