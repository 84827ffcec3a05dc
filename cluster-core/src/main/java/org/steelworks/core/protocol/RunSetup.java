package org.steelworks.core.protocol;

import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.id.RunId;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * What a worker must know of a run before it can take part.
 *
 * @param run the run
 * @param model architecture
 * @param train how it trains
 * @param sequenceLength tokens a sequence feeds to the model; blocks are one longer
 * @param init Hugging Face folder of the initial weights, or empty for the seed's initialisation
 * @param checkpoints folder of the run's checkpoints
 * @param checkpointEvery steps between checkpoints
 * @param validationBatches micro-batches of a validation; 0 where the run validates nothing
 * @param objective what it makes of its samples; null where they are plain text
 * @param threads the recipe's threads per worker; see {@link #threadsOn}
 * @param arithmetic of the run's chapter, reduced by {@link Arithmetic#forRun}
 */
public record RunSetup(
        RunId run,
        ModelSpec model,
        TrainSpec train,
        int sequenceLength,
        String init,
        String checkpoints,
        long checkpointEvery,
        int validationBatches,
        ObjectiveSpec objective,
        int threads,
        Arithmetic arithmetic)
        implements WireMessage {

    public RunSetup {
        arithmetic = arithmetic.forRun(model, objective);
    }
    /** A run whose recipe has one thread per worker. */
    public RunSetup(
            RunId run,
            ModelSpec model,
            TrainSpec train,
            int sequenceLength,
            String init,
            String checkpoints,
            long checkpointEvery,
            int validationBatches,
            ObjectiveSpec objective) {
        this(
                run,
                model,
                train,
                sequenceLength,
                init,
                checkpoints,
                checkpointEvery,
                validationBatches,
                objective,
                1,
                Arithmetic.NEWEST);
    }

    /** A run that learns plain text. */
    public RunSetup(
            RunId run,
            ModelSpec model,
            TrainSpec train,
            int sequenceLength,
            String init,
            String checkpoints,
            long checkpointEvery,
            int validationBatches) {
        this(run, model, train, sequenceLength, init, checkpoints, checkpointEvery, validationBatches, null);
    }

    /**
     * A worker's threads in this run. They are its node's, except that a GPU run uses the recipe's on a node that has the
     * default of one: a single thread would keep the GPU waiting for the optimizer.
     */
    public int threadsOn(int nodeThreads) {
        return train.device() == TrainSpec.Device.CUDA && nodeThreads == 1 ? threads : nodeThreads;
    }

    public RunSetup with(Arithmetic other) {
        return new RunSetup(
                run,
                model,
                train,
                sequenceLength,
                init,
                checkpoints,
                checkpointEvery,
                validationBatches,
                objective,
                threads,
                other);
    }

    /** The same run without its model's adapter. */
    public RunSetup withoutLora() {
        return new RunSetup(
                run,
                model.base(),
                train,
                sequenceLength,
                init,
                checkpoints,
                checkpointEvery,
                validationBatches,
                objective,
                threads,
                arithmetic);
    }

    /** The setup for a chapter's fingerprint; unchanged if that is null. */
    public RunSetup matching(Fingerprint fingerprint) {
        return fingerprint == null ? this : with(Arithmetic.of(fingerprint));
    }

    /** Whether every worker needs the weights that the run began with at each step: as a reference, or as LoRA's frozen base. */
    public boolean needsStart() {
        return (objective != null && objective.needsStart()) || model.hasLora();
    }

    /** Numbers of a sample. */
    public int sampleLength() {
        return objective == null ? sequenceLength + 1 : objective.sampleLength();
    }
}
