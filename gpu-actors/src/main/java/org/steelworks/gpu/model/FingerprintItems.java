package org.steelworks.gpu.model;

import java.util.List;
import java.util.Map;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.cache.StatePool;
import org.steelworks.gpu.kernel.Bfloat16Matmuls;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.source.KernelEquivalences;
import org.steelworks.gpu.kernel.source.KernelSource;
import org.steelworks.gpu.optim.Optimizer;
import org.steelworks.gpu.reduce.GradientMean;
import org.steelworks.gpu.tensor.Placement;

/** Collects everything besides weights and tokens that must match for gradients to be bitwise reproducible. */
public final class FingerprintItems {
    private FingerprintItems() {}

    /**
     * Returns the items by name, in a fixed order. Two workers may share a run if all their items are equal. Device
     * thread only.
     *
     * @param objective null for pretraining
     * @param length the sequence length
     */
    public static Map<String, String> of(
            KernelLibrary library,
            ModelSpec model,
            TrainSpec train,
            ObjectiveSpec objective,
            int length,
            Arithmetic arithmetic) {
        Map<String, String> items = DeviceFingerprint.items(library, arithmetic);
        KernelSource source = library.source(arithmetic);
        Placement placement = library.memory().placement();
        KernelEquivalences equivalences =
                placement == Placement.CUDA ? KernelEquivalences.forGpu() : KernelEquivalences.forCpu();
        items.put(
                "kernels",
                equivalences.name(
                        source,
                        TrainingKernels.of(model, objective, arithmetic, length).stream()
                                .map(library::resolve)
                                .toList()));
        if (placement == Placement.CUDA && arithmetic.choosesKernels()) {
            items.put(Fingerprint.KERNEL_SET, library.set().key());
        }
        library.fused().ifPresent(cuda -> items.put("kernels.source", cuda.digest()));
        OptimizerName optimizer = train.optimizer().name();
        List<String> optimizerKernels = Optimizer.ownKernels(optimizer);
        if (!optimizerKernels.isEmpty()) {
            items.put("kernels." + optimizer.key(), equivalences.name(source, optimizerKernels));
        }
        train.distill()
                .ifPresent(distill -> items.put(
                        "kernels.distill",
                        equivalences.name(source, TrainingKernels.ofDistillation(model, distill, length))));
        if (train.distill()
                .flatMap(distill -> distill.endTokenMove(model, RunKind.ofObjective(objective)))
                .isPresent()) {
            items.put(Fingerprint.MOVED_ENDS, equivalences.name(source, List.of(TrainingKernels.MOVED_ENDS)));
        }
        // A fork of a distillation may begin to sample, and must keep its fingerprint.
        boolean samples =
                RunKind.ofObjective(objective).hasRewards() || train.distill().isPresent();
        if (samples && placement == Placement.CUDA && arithmetic.batchesSpans() && model.needsGeneralBlock(length)) {
            items.put("kernels.decoding", equivalences.name(source, StatePool.KERNELS));
        }
        if (model.hasNf4Base()) {
            items.put("lora.base", model.lora().base().key());
            items.put("kernels.nf4", equivalences.name(source, List.of("nf4_expand", "nf4_words")));
        }
        arithmetic.recordIn(items);
        items.put(
                "head.chunk_rows",
                Integer.toString(Head.chunkRows(model.vocabSize(), library, train.precision(), arithmetic)));
        items.put("gradient.squares", GradientMean.SQUARES_ORDER);
        items.put("precision", train.precision().key());
        items.put("micro_batch", train.microBatch() + "x" + length);
        if (Bfloat16Matmuls.needCorrection(ParameterTable.of(model), items)) {
            items.put(Fingerprint.CORRECTION, "upcast");
        }
        return items;
    }
}
