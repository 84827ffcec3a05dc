package org.steelworks.gpu.model;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The tensors that one section of a pass hands to later layers. They outlive the recomputation of their producer.
 * The readers add their gradients to one fp32 sum in the order of the backward pass, and the producer then takes it.
 * See {@code kernels/carried.ts}. Device thread only.
 */
final class CarriedTensors {
    private final KernelLibrary library;
    private final TensorScope scope;
    private final DeviceTensor ids;
    private final Map<Integer, DeviceTensor> values = new HashMap<>();
    private final Map<Integer, DeviceTensor> gradients = new HashMap<>();
    private final Map<Integer, List<DeviceTensor>> pastStates = new HashMap<>();

    private @Nullable DeviceTensor rows;

    /** @param scope the scope of the pass, which owns all tensors */
    CarriedTensors(KernelLibrary library, DeviceTensor ids, TensorScope scope) {
        this.library = library;
        this.ids = ids;
        this.scope = scope;
    }

    /** The tokens of the pass. */
    DeviceTensor ids() {
        return ids;
    }

    /** Takes over the tokens' rows of all layers' own embeddings. */
    void keepRows(DeviceTensor ofAllLayers) {
        rows = scope.own(ofAllLayers);
    }

    Optional<DeviceTensor> rows() {
        return Optional.ofNullable(rows);
    }

    /** Takes over a section's tensor. A recomputed one has the values of the first, and is dropped. */
    void put(int section, DeviceTensor value) {
        if (values.putIfAbsent(section, scope.own(value)) != null) {
            value.close();
        }
    }

    DeviceTensor get(int section) {
        return Objects.requireNonNull(values.get(section), "the section has carried no tensor");
    }

    /** Returns the sum to which the readers of a section's tensor add their gradients. It starts as zeros. */
    DeviceTensor gradientSum(int section) {
        return gradients.computeIfAbsent(
                section, absent -> scope.own(library.kernel("zero_gradient").call(get(section))));
    }

    /** Frees a section's tensor and its gradient, after the section's backward pass. */
    void free(int section) {
        gradientSum(section).close();
        get(section).close();
    }

    /** Keeps the cached states from which a section starts, because the store replaces them before its readers run. */
    void keepPastStates(int section, List<DeviceTensor> states) {
        DeviceTensor whole = scope.own(library.memory().integers(0));
        pastStates.put(
                section,
                states.stream()
                        .map(state -> scope.own(library.kernel("shared_state").call(state, whole)))
                        .toList());
    }

    List<DeviceTensor> pastStates(int section) {
        return Objects.requireNonNull(pastStates.get(section), "the section has kept no states");
    }
}
