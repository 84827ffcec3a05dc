package org.steelworks.core.spec;

import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.core.tensor.DType;

/**
 * How a model is trained.
 *
 * @param steps optimizer steps; not part of the recipe's digest
 * @param globalBatch sequences of one step
 * @param microBatch sequences of one forward pass
 * @param accumulate micro-batches summed in order inside one leaf
 * @param optimizer AdamW's settings
 * @param schedule learning rate over steps
 * @param precision arithmetic of forward and backward
 * @param seed of initial weights and sample order
 * @param ignoreIndex target id without loss
 * @param loss options of the loss
 * @param nonFinite what happens when loss or gradient is not finite twice
 * @param validateEvery steps between validations, 0 for never
 * @param validateBatches micro-batches of one validation
 * @param recomputeLayers layers whose activations are computed again in the backward pass
 * @param device what computes forward and backward
 * @param skipSamples numbers of the samples that keep their place in the order but are not learnt; sorted
 * @param reduceDtype type to which the gradients of leaves, their sums and their mean are rounded
 */
public record TrainSpec(
        long steps,
        int globalBatch,
        int microBatch,
        int accumulate,
        Optimizer optimizer,
        Schedule schedule,
        Precision precision,
        long seed,
        int ignoreIndex,
        Loss loss,
        NonFinite nonFinite,
        long validateEvery,
        int validateBatches,
        int recomputeLayers,
        Device device,
        List<Long> skipSamples,
        ReduceDtype reduceDtype) {

    /** AdamW with decoupled weight decay; {@code noDecay} holds globs of parameter names. */
    public record Optimizer(
            double lr,
            double beta1,
            double beta2,
            double eps,
            double weightDecay,
            List<String> noDecay,
            double gradClip) {
        public Optimizer {
            noDecay = List.copyOf(noDecay);
        }
    }

    /**
     * Learning rate over steps.
     *
     * @param name shape
     * @param warmupSteps steps of the linear rise
     * @param minLr floor of the decay
     * @param microSteps A of the original's indexing: the rate of step s (from 0) is f(s A + A - 1)
     * @param decaySteps steps after which the decay has reached its floor; 0 for those of the run; as little part of the
     *     recipe's digest as {@code steps}
     */
    public record Schedule(Shape name, long warmupSteps, double minLr, int microSteps, long decaySteps) {
        /** A decay that ends with the run. */
        public Schedule(Shape name, long warmupSteps, double minLr, int microSteps) {
            this(name, warmupSteps, minLr, microSteps, 0);
        }

        /** Shapes of a schedule. */
        public enum Shape implements Keyed {
            COSINE,
            LINEAR,
            CONSTANT,
            WSD
        }
    }

    /** Options of the loss. */
    public record Loss(Normalize normalize, double zLoss, double labelSmoothing, double logitScale) {
        /** Over what the loss is a mean. */
        public enum Normalize implements Keyed {
            MICRO_BATCH,
            TOKEN
        }
    }

    /** Arithmetic of forward and backward. */
    public enum Precision implements Keyed {
        FP32,
        BF16_MIXED;

        @Override
        public String key() {
            return Keyed.super.key().replace('_', '-');
        }
    }

    /** Element type of the gradient reduction. */
    public enum ReduceDtype implements Keyed {
        FP32,
        BF16;

        public DType dtype() {
            return this == BF16 ? DType.BF16 : DType.F32;
        }
    }

    /** What computes forward and backward; the state of a run and its updates are the host's in any case. */
    public enum Device implements Keyed {
        CPU,
        CUDA
    }

    /** What follows a loss or gradient that is not finite and comes out the same on another worker. */
    public enum NonFinite implements Keyed {
        STOP,
        SKIP
    }

    public TrainSpec {
        skipSamples = skipSamples.stream().distinct().sorted().collect(Collectors.toUnmodifiableList());
        if (globalBatch % (microBatch * accumulate) != 0) {
            throw new IllegalArgumentException("train.global_batch " + globalBatch
                    + " must be a multiple of train.micro_batch x train.accumulate = " + microBatch * accumulate);
        }
    }

    /** Training with the default reduction, in fp32. */
    public TrainSpec(
            long steps,
            int globalBatch,
            int microBatch,
            int accumulate,
            Optimizer optimizer,
            Schedule schedule,
            Precision precision,
            long seed,
            int ignoreIndex,
            Loss loss,
            NonFinite nonFinite,
            long validateEvery,
            int validateBatches,
            int recomputeLayers,
            Device device,
            List<Long> skipSamples) {
        this(
                steps,
                globalBatch,
                microBatch,
                accumulate,
                optimizer,
                schedule,
                precision,
                seed,
                ignoreIndex,
                loss,
                nonFinite,
                validateEvery,
                validateBatches,
                recomputeLayers,
                device,
                skipSamples,
                ReduceDtype.FP32);
    }

    /** The same training with another type of reduction. */
    public TrainSpec withReduceDtype(ReduceDtype dtype) {
        return new TrainSpec(
                steps,
                globalBatch,
                microBatch,
                accumulate,
                optimizer,
                schedule,
                precision,
                seed,
                ignoreIndex,
                loss,
                nonFinite,
                validateEvery,
                validateBatches,
                recomputeLayers,
                device,
                skipSamples,
                dtype);
    }

    /** The same training with other batches, of leaves of one micro-batch each and with all activations kept. */
    public TrainSpec withBatch(int globalBatch, int microBatch) {
        return with(steps, globalBatch, microBatch, 1, schedule, 0);
    }

    /** The same training of samples that each count as so many sequences. */
    public TrainSpec withRows(int ofSample) {
        return with(steps, globalBatch * ofSample, microBatch * ofSample, accumulate, schedule, recomputeLayers);
    }

    /** The same training with so many steps; a decay that was to end with the run ends with them. */
    public TrainSpec withSteps(long known) {
        Schedule decay = schedule.decaySteps() == 0
                ? new Schedule(schedule.name(), schedule.warmupSteps(), schedule.minLr(), schedule.microSteps(), known)
                : schedule;
        return with(known, globalBatch, microBatch, accumulate, decay, recomputeLayers);
    }

    /** The first steps of this training, with unchanged learning rates. */
    public TrainSpec cutAt(long last) {
        // the first call fixes the end of the decay
        return withSteps(steps).withSteps(last);
    }

    /** The same leaves, computed in other passes. {@code micro} must divide {@link #leafSequences}. */
    public TrainSpec withPass(Precision products, int micro, int recomputed) {
        return new TrainSpec(
                steps,
                globalBatch,
                micro,
                leafSequences() / micro,
                optimizer,
                schedule,
                products,
                seed,
                ignoreIndex,
                loss,
                nonFinite,
                validateEvery,
                validateBatches,
                recomputed,
                device,
                skipSamples,
                reduceDtype);
    }

    private TrainSpec with(long total, int batch, int micro, int accumulated, Schedule rates, int recomputed) {
        return new TrainSpec(
                total,
                batch,
                micro,
                accumulated,
                optimizer,
                rates,
                precision,
                seed,
                ignoreIndex,
                loss,
                nonFinite,
                validateEvery,
                validateBatches,
                recomputed,
                device,
                skipSamples,
                reduceDtype);
    }

    /** Whether the run leaves out a sample. */
    public boolean skips(long sample) {
        return Collections.binarySearch(skipSamples, sample) >= 0;
    }

    /** Sequences of one leaf. */
    public int leafSequences() {
        return microBatch * accumulate;
    }

    /** V: leaves of one step. */
    public int leaves() {
        return globalBatch / leafSequences();
    }
}
