package org.steelworks.gpu.selftest;

import java.util.List;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.EditedKernels;
import org.steelworks.gpu.model.MicroBatch;

/** Runs of a small model, and kernels that compute one of their products wrongly. */
final class PlantedFaults {
    static final int LENGTH = 47;

    /** The keys and values are the only projections with 16 outputs. */
    static final ModelSpec MODEL = ModelSpec.builder()
            .vocabSize(300)
            .hiddenSize(96)
            .layers(3)
            .maxPositions(512)
            .heads(6, 1)
            .headSize(16)
            .feedForward(FeedForwardSpec.swiGlu(80))
            .build();

    /** It is the only model with an MLP of 72 elements. */
    static final DistillSpec TEACHER = new DistillSpec(
            MODEL.toBuilder().feedForward(FeedForwardSpec.swiGlu(72)).build(), 0.5, 0, 1, 0, 1, List.of());

    private static final String BF16_PRODUCT = "torch.mm(dy_NO.t(), x_NK)";

    private PlantedFaults() {}

    /** The adapter is on all projections except the values. */
    static ModelSpec withRank(int rank) {
        List<String> targets = List.of("q_proj", "k_proj", "o_proj", "gate_proj", "up_proj", "down_proj");
        return MODEL.withLora(new LoraSpec(rank, 2 * rank, targets));
    }

    /** @param distill null without a teacher */
    static RunSetup sft(ModelSpec model, DistillSpec distill, TrainSpec.Precision precision, TrainSpec.Device device) {
        TrainSpec train = TrainSpec.builder()
                .steps(1)
                .globalBatch(2)
                .microBatch(2)
                .optimizer(new TrainSpec.Optimizer(0.004, 0.9, 0.95, 1e-8, 0.1, List.of(), 1))
                .precision(precision)
                .ignoreIndex(MicroBatch.IGNORE_INDEX)
                .loss(new TrainSpec.Loss(TrainSpec.Loss.Normalize.TOKEN, 0, 0, 1, distill))
                .device(device)
                .build();
        ObjectiveSpec objective = new ObjectiveSpec(LENGTH + 1, new ObjectiveSpec.Sft());
        return new RunSetup(new RunId("planted"), model, train, LENGTH, "", "", 1, 0, objective);
    }

    /** The bf16 gradient of the keys' B of rank 3 is 40 % too large. It has a sixtieth of the layer's adapter. */
    static EditedKernels inOneSmallMatrix() {
        return new EditedKernels()
                .replace(
                        "store_weight_grad", BF16_PRODUCT, BF16_PRODUCT + " * (1.4 if grad_OK.numel() == 48 else 1.0)");
    }

    /** The same error with native and with upcast operands, as rounding would cause it in a very narrow model. */
    static EditedKernels inBothBranchesOfBf16() {
        String branch = "if dy_NO.dtype ==";
        String error = "dy_NO = dy_NO * (1.4 if grad_OK.numel() == 48 and dy_NO.element_size() == 2 else 1.0)";
        return new EditedKernels().replace("store_weight_grad", branch, error + "\n    " + branch);
    }

    /** libtorch's fault, on any CPU: a bf16 product ignores the stride of an operand that has one column. */
    static EditedKernels ignoringStrides() {
        return new EditedKernels()
                .replace(
                        "store_weight_grad",
                        BF16_PRODUCT,
                        "torch.mm(dy_NO.t(), x_NK.as_strided(x_NK.size(), [1, 1]) if x_NK.size(1) == 1 else x_NK)");
    }
}
