package org.steelworks.core.protocol;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.id.RunId;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunTraits;
import org.steelworks.core.spec.TrainSpec;

/**
 * The configuration that a worker needs to join a run.
 *
 * @param model the architecture
 * @param train the training hyperparameters
 * @param sequenceLength the input tokens per sequence. Blocks are one token longer
 * @param init the Hugging Face folder of the initial weights, or empty to initialize from the seed
 * @param checkpoints the run's checkpoint folder
 * @param checkpointEvery the steps between checkpoints
 * @param validationSamples the samples per validation, or 0 for no validation
 * @param objective the fine-tuning objective, or null for pretraining on plain text
 * @param threads the recipe's threads per worker; see {@link #threadsOn}
 * @param arithmetic the arithmetic of the run's chapter, normalized by {@link Arithmetic#forRun}
 * @param roundSteps the steps of its sweep's rounds, which are validated and saved like the last step
 */
@RecordBuilder
public record RunSetup(
        RunId run,
        ModelSpec model,
        TrainSpec train,
        int sequenceLength,
        String init,
        String checkpoints,
        long checkpointEvery,
        long validationSamples,
        ObjectiveSpec objective,
        int threads,
        Arithmetic arithmetic,
        List<Long> roundSteps)
        implements WireMessage, RunSetupBuilder.With {

    public RunSetup {
        arithmetic = arithmetic.forRun(model, objective);
        roundSteps = List.copyOf(roundSteps);
    }

    /** Creates a setup without rounds. */
    public RunSetup(
            RunId run,
            ModelSpec model,
            TrainSpec train,
            int sequenceLength,
            String init,
            String checkpoints,
            long checkpointEvery,
            long validationSamples,
            ObjectiveSpec objective,
            int threads,
            Arithmetic arithmetic) {
        this(
                run,
                model,
                train,
                sequenceLength,
                init,
                checkpoints,
                checkpointEvery,
                validationSamples,
                objective,
                threads,
                arithmetic,
                List.of());
    }

    /** Creates a setup with one thread per worker. */
    public RunSetup(
            RunId run,
            ModelSpec model,
            TrainSpec train,
            int sequenceLength,
            String init,
            String checkpoints,
            long checkpointEvery,
            long validationSamples,
            ObjectiveSpec objective) {
        this(
                run,
                model,
                train,
                sequenceLength,
                init,
                checkpoints,
                checkpointEvery,
                validationSamples,
                objective,
                1,
                Arithmetic.NEWEST);
    }

    /** Creates a setup for pretraining on plain text. */
    public RunSetup(
            RunId run,
            ModelSpec model,
            TrainSpec train,
            int sequenceLength,
            String init,
            String checkpoints,
            long checkpointEvery,
            long validationSamples) {
        this(run, model, train, sequenceLength, init, checkpoints, checkpointEvery, validationSamples, null);
    }

    /**
     * Returns a worker's thread count, which is normally its node's. A GPU run uses the recipe's count if the node has
     * the default of one, because a single thread would keep the GPU waiting for the optimizer.
     */
    public int threadsOn(int nodeThreads) {
        return train.device() == TrainSpec.Device.CUDA && nodeThreads == 1 ? threads : nodeThreads;
    }

    /** Whether the run's steps depend on its record of replies. */
    public boolean recordsReplies() {
        return RunKind.ofObjective(objective).hasRewards()
                && objective.grpo().feedback().recorded();
    }

    /** The kernels that a worker must use, or AUTO if it chooses them. */
    public TrainSpec.Kernels kernels() {
        return choosesKernels() ? train.kernels() : TrainSpec.Kernels.STOCK;
    }

    public RunSetup withKernels(TrainSpec.Kernels kernels) {
        return choosesKernels() ? withTrain(train.withKernels(kernels)) : this;
    }

    /** Whether a run without a choice of kernels may still expand NF4 with the fused kernel, which changes no bit. */
    public boolean triesNf4KernelBesideStock() {
        return model.hasNf4Base() && !choosesKernels() && train.kernels() == TrainSpec.Kernels.AUTO;
    }

    /** Returns a copy for a worker that must use only libtorch's operators, for NF4 too. */
    public RunSetup withoutFusedKernels() {
        return withTrain(train.withKernels(TrainSpec.Kernels.STOCK));
    }

    /** Distillation has only stock kernels, and so has the general block in earlier runs. */
    private boolean choosesKernels() {
        return train.device() == TrainSpec.Device.CUDA
                && arithmetic.choosesKernels()
                && train.distill().isEmpty()
                && (arithmetic.batchesSpans() || !model.needsGeneralBlock(sequenceLength));
    }

    /** Returns a copy without the model's LoRA adapter. */
    public RunSetup withoutLora() {
        return withModel(model.base());
    }

    /** Returns a copy whose model and initial weights are those of the run's teacher, which it must have. */
    public RunSetup withTeacherAsModel() {
        DistillSpec distill = train.distill().orElseThrow();
        return with().model(distill.teacher()).init(distill.source()).build();
    }

    /**
     * Returns a copy with the {@link Arithmetic} version and the kernels that the fingerprint records, or this setup if
     * the fingerprint is null.
     */
    public RunSetup withArithmeticOf(Fingerprint fingerprint) {
        return fingerprint == null
                ? this
                : withArithmetic(Arithmetic.of(fingerprint)).withKernels(fingerprint.kernelSet());
    }

    public RunTraits traits() {
        return RunTraits.of(objective, train);
    }

    /** Whether every worker needs the initial weights at each step, as a reference model or as LoRA's frozen base. */
    public boolean needsInitialWeights() {
        return traits().needsReferenceModel() || model.hasLora();
    }

    /** Returns the number of elements in one sample. */
    public int sampleLength() {
        return RunKind.ofObjective(objective).isFineTuning() ? objective.sampleLength() : sequenceLength + 1;
    }

    /** Returns the micro-batches per validation. The last one is filled with repeated samples. */
    public int validationBatches() {
        return (int) ((validationSamples + train.microBatch() - 1) / train.microBatch());
    }
}
