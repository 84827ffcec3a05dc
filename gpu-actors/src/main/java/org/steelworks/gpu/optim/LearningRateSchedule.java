package org.steelworks.gpu.optim;

import org.steelworks.core.spec.TrainSpec;

/**
 * The learning rate schedule, defined over micro-steps. With A micro-steps per step, step s uses the rate of its last
 * micro-step, s * A + A - 1.
 *
 * <p>The rate rises linearly from 0 to lr until W = warmup_steps * A, decays to min_lr until M = decay_steps * A, and
 * then stays there. The decay has one of these shapes:
 *
 * <ul>
 *   <li>cosine: half a period
 *   <li>linear
 *   <li>constant: stays at lr, even after M
 *   <li>wsd: stays at lr, and falls linearly during the last decay_fraction of the way from W to M
 * </ul>
 */
public final class LearningRateSchedule {

    private final TrainSpec.Schedule schedule;
    private final double peakLr;
    private final long warmupMicroSteps;
    private final long decayEndMicroStep;

    /**
     * @param peakLr {@code optimizer.lr}
     * @param runSteps the total number of steps, used if the schedule sets no decay steps
     */
    public LearningRateSchedule(TrainSpec.Schedule schedule, double peakLr, long runSteps) {
        long steps = schedule.decaySteps() == 0 ? runSteps : schedule.decaySteps();
        if (schedule.microSteps() < 1 || schedule.warmupSteps() < 0 || steps < 1) {
            throw new IllegalArgumentException(
                    "train.schedule needs micro_steps >= 1, warmup_steps >= 0 and at least one"
                            + " step, not micro_steps " + schedule.microSteps() + ", warmup_steps "
                            + schedule.warmupSteps()
                            + ", steps " + steps);
        }
        this.schedule = schedule;
        this.peakLr = peakLr;
        this.warmupMicroSteps = Math.multiplyExact(schedule.warmupSteps(), (long) schedule.microSteps());
        this.decayEndMicroStep = Math.multiplyExact(steps, (long) schedule.microSteps());
    }

    public static LearningRateSchedule of(TrainSpec train) {
        return new LearningRateSchedule(train.schedule(), train.optimizer().lr(), train.steps());
    }

    /** The rate of optimizer step {@code step}, counted from 0. */
    public double rate(long step) {
        return at(step * schedule.microSteps() + schedule.microSteps() - 1);
    }

    /** The rate at a micro-step. */
    double at(long microStep) {
        if (microStep < warmupMicroSteps) {
            return peakLr * microStep / warmupMicroSteps;
        }
        if (schedule.name() == TrainSpec.Schedule.Shape.CONSTANT) {
            return peakLr;
        }
        if (microStep > decayEndMicroStep) {
            return schedule.minLr();
        }
        double progress = decayEndMicroStep == warmupMicroSteps
                ? 1
                : (double) (microStep - warmupMicroSteps) / (decayEndMicroStep - warmupMicroSteps);
        return schedule.minLr() + decayFactor(progress) * (peakLr - schedule.minLr());
    }

    private double decayFactor(double progress) {
        double stableFraction = 1 - schedule.decayFraction();
        return switch (schedule.name()) {
            case COSINE -> 0.5 * (1 + StrictMath.cos(Math.PI * progress));
            case LINEAR -> 1 - progress;
            case CONSTANT -> 1;
            case WSD -> progress <= stableFraction ? 1 : (1 - progress) / (1 - stableFraction);
        };
    }
}
