package org.steelworks.ops.workflow.finetune;

import io.soabase.recordbuilder.core.RecordBuilder;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.workflow.finetune.FinetuneRule.Method;

/**
 * The settings that determine a step's time and memory. They are also called the step's shape.
 *
 * @param method never {@link Method#AUTO}
 * @param rows sequences per step
 */
@RecordBuilder
record StepConfig(
        Method method, int length, int rows, int microBatch, Packing packing, Activations activations, Layers layers)
        implements StepConfigBuilder.With {
    enum Packing {
        ONE_EXAMPLE_PER_ROW,
        PACKED
    }

    enum Activations {
        KEPT,
        CHECKPOINTED
    }

    /** The layers that get an adapter. */
    enum Layers {
        ALL,
        UPPER_HALF
    }

    /** Returns a shape that has one example per row, keeps its activations, and trains all layers. */
    static StepConfig of(Method method, int length, int rows, int microBatch) {
        return new StepConfig(
                method, length, rows, microBatch, Packing.ONE_EXAMPLE_PER_ROW, Activations.KEPT, Layers.ALL);
    }

    boolean lora() {
        return method != Method.FULL;
    }

    /** Whether the adapter's base is stored in 4 bits. */
    boolean nf4() {
        return method == Method.QLORA;
    }

    boolean packed() {
        return packing == Packing.PACKED;
    }

    boolean activationCheckpointing() {
        return activations == Activations.CHECKPOINTED;
    }

    boolean upperLayersOnly() {
        return layers == Layers.UPPER_HALF;
    }

    StepConfig inUpperLayers() {
        return withLayers(Layers.UPPER_HALF);
    }

    StepConfig withBatch(int newRows, int newMicroBatch) {
        return with().rows(newRows).microBatch(newMicroBatch).build();
    }

    /** Returns this shape with the batch of a recipe, which includes the user's overrides. */
    StepConfig withBatchOf(RunSpec.Training run) {
        return withLength(run.data().sequenceLength())
                .withBatch(run.train().globalBatch(), run.train().microBatch());
    }
}
