package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;
import org.steelworks.gpu.cache.StatePool;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.source.KernelEquivalences;
import org.steelworks.gpu.kernel.source.KernelSource;
import org.steelworks.gpu.tensor.Placement;

/**
 * The kernels that an evaluation uses for losses, likelihoods and generation. LoRA kernels are not needed, because
 * adapters are merged first.
 */
public final class EvaluationKernels {
    private static final List<String> COMMON_KERNELS = List.of(
            "attention_forward",
            "copy_into",
            "copy_like",
            "copy_positions",
            "embedding_forward",
            "head_alternatives",
            "head_logits",
            "head_loss",
            "head_norm",
            "head_weights",
            "last_rows",
            "layer_cached",
            "narrow",
            "words_as_bf16",
            "zero_sum");

    /** What the forward pass of a model with the general block adds. */
    static final List<String> BLOCK_KERNELS = List.of("block_forward", "final_gain", "scale_in_place", "shared_state");

    /** Digests of the kernels that commit c1eb0f9b used for dense and MoE models. */
    private static final Set<String> RELEASED_DIGESTS = Set.of(
            "cbd9e41f29b3ca5e78d06e5736673cb16ef24ce047d7d85f78d21cc466a9722f",
            "cab37903ca78250f3d18da59440174c628ae81caaf8b9cd8eb71d9dba08af772");

    private EvaluationKernels() {}

    /** The kernels that Java calls, by name. */
    static List<String> of(ModelSpec model) {
        List<String> kernels = new ArrayList<>(COMMON_KERNELS);
        kernels.addAll(
                DecoderLayer.dense(model)
                        ? List.of("dense_forward")
                        : List.of("mixture_matrices", "mixture_forward", "added"));
        // A window alone does not count, so that an earlier release's evaluation of Mistral keeps its fingerprint.
        if (model.needsGeneralBlock(1)) {
            kernels.addAll(BLOCK_KERNELS);
            kernels.addAll(ofCarriedTensors(model));
        }
        if (model.blocks().logitCap() != 0) {
            kernels.add(KernelLibrary.CAPPED + "head_logits");
        }
        return kernels;
    }

    /** What the forward pass adds for a layer's own input and its scalar. */
    static List<String> ofCarriedTensors(ModelSpec model) {
        return model.blocks().layerInputs() != null || model.blocks().has(ModuleRole.LAYER_SCALAR)
                ? List.of("context_forward", "layer_input", "rows_from_host", "times_layer_scalar")
                : List.of();
    }

    /** The items of an evaluation's fingerprint. Device thread only. */
    public static Map<String, String> fingerprint(KernelLibrary library, ModelSpec model) {
        Map<String, String> items = DeviceFingerprint.items(library);
        items.put("kernels", name(library.source(), model, library.memory().placement()));
        if (library.memory().placement() == Placement.CUDA && model.needsGeneralBlock(1)) {
            items.put("kernels.decoding", KernelEquivalences.forGpu().name(library.source(), StatePool.KERNELS));
        }
        return items;
    }

    /**
     * Returns the kernel identifier for the fingerprint. Bitwise equivalence of kernel sources is tested only on CPUs.
     * On a GPU, a source therefore keeps a released name only if it has that release's operators.
     */
    static String name(KernelSource source, ModelSpec model, Placement placement) {
        String digest = KernelEquivalences.forGpu().name(source, of(model));
        return placement == Placement.CUDA && !RELEASED_DIGESTS.contains(digest)
                ? digest
                : KernelEquivalences.forCpu().name(source, of(model));
    }
}
