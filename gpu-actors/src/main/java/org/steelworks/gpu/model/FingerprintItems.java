package org.steelworks.gpu.model;

import java.util.Map;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.DeviceFacts;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.source.KernelResults;
import org.steelworks.gpu.reduce.GradientMean;
import org.steelworks.gpu.tensor.Placement;

/** Everything that the bits of a gradient depend on besides weights and tokens. */
public final class FingerprintItems {
    private FingerprintItems() {}

    /**
     * Items by name, in a fixed order; two workers may share a run when all are equal. Device thread only.
     *
     * @param objective null for plain text
     * @param length positions of a sequence
     */
    public static Map<String, String> of(
            KernelLibrary library,
            ModelSpec model,
            TrainSpec train,
            ObjectiveSpec objective,
            int length,
            Arithmetic arithmetic) {
        Map<String, String> items = DeviceFacts.items(library);
        Placement placement = library.memory().placement();
        // tests compare the bits of kernel texts on a CPU only
        KernelResults known = placement == Placement.CUDA ? KernelResults.NONE : KernelResults.ofResources();
        items.put("kernels", known.name(library.source(), TrainingKernels.of(model, objective, arithmetic)));
        arithmetic.nameIn(items);
        items.put("head.chunk_rows", Integer.toString(Head.chunkRows(model.vocabSize(), placement)));
        items.put("gradient.squares", GradientMean.SQUARES);
        items.put("precision", train.precision().key());
        items.put("micro_batch", train.microBatch() + "x" + length);
        return items;
    }
}
