package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.gpu.kernel.KernelLibrary;

/** Lists the kernels that a run's training and validation steps depend on. */
public final class TrainingKernels {
    /** The loss of a student whose teacher has other end tokens. */
    static final String MOVED_ENDS = "head_distill_ends";

    private static final List<String> COMMON_KERNELS = List.of(
            "adamw",
            "add_into",
            "added",
            "attention_backward",
            "attention_forward",
            "copy_into",
            "copy_like",
            "embedding_backward",
            "embedding_forward",
            "head_chunk",
            "head_gradient_rows",
            "head_loss",
            "head_norm",
            "head_norm_backward",
            "head_weights",
            "leaf",
            "narrow",
            "words_as_bf16",
            "zero_sum");

    private TrainingKernels() {}

    /**
     * Returns the names of the top-level kernels. Functions that they call are not listed.
     *
     * @param objective null for pretraining
     * @param positions the length of the run's longest sequence
     */
    public static List<String> of(ModelSpec model, ObjectiveSpec objective, Arithmetic arithmetic, int positions) {
        List<String> kernels = new ArrayList<>(COMMON_KERNELS);
        if (model.needsGeneralBlock(positions)) {
            kernels.addAll(EvaluationKernels.BLOCK_KERNELS);
            kernels.addAll(List.of("block_backward", "mask_padding_row"));
            kernels.addAll(EvaluationKernels.ofCarriedTensors(model));
            if (model.blocks().layerInputs() != null) {
                kernels.addAll(List.of("context_backward", "layer_input_backward"));
            }
        }
        kernels.addAll(
                DecoderLayer.dense(model)
                        ? List.of("dense_forward", "dense_backward")
                        : List.of("mixture_matrices", "mixture_forward", "mixture_backward"));
        if (model.blocks().logitCap() != 0) {
            kernels.add(KernelLibrary.CAPPED + "head_chunk");
        }
        RunKind kind = RunKind.ofObjective(objective);
        kernels.addAll(
                switch (kind) {
                    case PRETRAIN -> List.of();
                    case SFT -> List.of("apart_forward", "apart_backward");
                    case DPO -> List.of("apart_forward", "apart_backward", "head_seen", "head_weighted");
                    // GRPO also uses the generation kernels for its rollouts
                    case GRPO ->
                        List.of(
                                "head_seen",
                                "head_weighted",
                                "copy_positions",
                                "head_logits",
                                "last_rows",
                                "layer_cached");
                    case PREPARE, EVAL, PIPELINE, VERIFY ->
                        throw new IllegalArgumentException("kind " + kind.key() + " does not train");
                });
        if (kind.imitatesAnswers() && arithmetic.skipsMaskedLogits(model)) {
            kernels.addAll(List.of("take_rows", "take_rows_backward"));
        }
        if (arithmetic.sharesPrompts()) {
            kernels.addAll(List.of("apart_forward", "apart_backward", "take_rows", "take_rows_backward"));
        }
        if (arithmetic.tempersLogProbs()) {
            kernels.add("scale_in_place");
        }
        if (model.hasLora()) {
            kernels.addAll(List.of("lora_forward", "lora_backward", "take_rows", "take_rows_backward"));
            if (kernels.contains("layer_cached")) {
                kernels.add("lora_cached");
            }
        }
        return kernels;
    }

    /** Returns the kernels that a teacher adds: its forward pass, the loss, and those with which the student samples. */
    static List<String> ofDistillation(ModelSpec student, DistillSpec distill, int positions) {
        List<String> kernels = new ArrayList<>(EvaluationKernels.of(distill.teacher()));
        kernels.addAll(List.of("apart_forward", "head_distill", "take_rows", "take_rows_backward"));
        if (distill.teacher().needsGeneralBlock(positions)) {
            kernels.addAll(EvaluationKernels.BLOCK_KERNELS);
        }
        // A fork may begin to sample, and must keep its fingerprint.
        if (student.hasLora()) {
            kernels.add("lora_cached");
        }
        return kernels;
    }
}
