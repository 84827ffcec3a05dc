package org.steelworks.gpu.train;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.id.RunId;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.TestVectors;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Reproduces a PyTorch training run with {@link TrainStep}. Each micro-batch of a step is one leaf.
 *
 * @param variant the folder with the model and its initial weights
 * @param tokens the concatenated blocks of all steps
 */
record ReferenceRun(RunSetup setup, String variant, int[] tokens) {
    /** Called after each step. */
    interface StepListener {
        void step(int step, Decision decision, RunMemory memory);
    }

    /** Builds the setup from a recipe in the reference files' format. */
    static RunSetup setup(JsonNode recipe, double clip, TrainSpec.Precision precision, String variant) {
        int accumulate = recipe.get("accumulate").asInt();
        int microBatch = recipe.get("micro_batch").asInt();
        TrainSpec train = TrainSpec.builder()
                .steps(recipe.get("max_steps").asInt())
                .globalBatch(accumulate * microBatch)
                .microBatch(microBatch)
                .optimizer(new TrainSpec.Optimizer(
                        recipe.get("learning_rate").asDouble(),
                        recipe.get("betas").get(0).asDouble(),
                        recipe.get("betas").get(1).asDouble(),
                        recipe.get("eps").asDouble(),
                        recipe.get("weight_decay").asDouble(),
                        List.of(),
                        clip))
                .schedule(new TrainSpec.Schedule(
                        TrainSpec.Schedule.Shape.COSINE,
                        recipe.get("warmup_steps").asInt(),
                        0,
                        accumulate))
                .precision(precision)
                .seed(1)
                .ignoreIndex(recipe.get("ignore_index").asInt())
                .build();
        return new RunSetup(
                new RunId("reference"),
                GoldenFiles.spec(variant),
                train,
                recipe.get("seq").asInt(),
                null,
                "",
                1000,
                0);
    }

    /** Trains all steps. Device thread only. */
    void train(KernelLibrary library, StepListener listener) throws InterruptedException, IOException {
        try (RunDevice device = RunDevice.open(library, setup, initialWeights(), BufferSource.PRIVATE, null)) {
            TrainStep trainer =
                    new TrainStep(device, StepSpecs.of(setup, device.memory().buckets()));
            trainer.load(Base.initial());
            int tokensPerLeaf = setup.train().leafSequences() * (setup.sequenceLength() + 1);
            int leaves = setup.train().leaves();
            for (int step = 0; step < setup.train().steps(); step++) {
                int firstLeaf = step * leaves;
                Decision decision = trainer.run(
                        step + 1,
                        step,
                        i -> Arrays.copyOfRange(
                                tokens, (firstLeaf + i) * tokensPerLeaf, (firstLeaf + i + 1) * tokensPerLeaf));
                listener.step(step, decision, device.memory());
            }
        }
    }

    private StateSource initialWeights() {
        FlatVectors weights = TestVectors.of(
                ParameterTable.of(GoldenFiles.spec(variant)), GoldenFiles.tensors(variant + "/model.safetensors"));
        return (Base base, Bucket bucket, ByteBuffer weightsOut, ByteBuffer firstMoment, ByteBuffer secondMoment) ->
                weightsOut.duplicate().put(weights.bytes(bucket));
    }
}
