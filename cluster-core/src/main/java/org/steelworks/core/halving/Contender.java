package org.steelworks.core.halving;

import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.device.Trust;

/**
 * How far a point has come in its sweep. Journals store it, so fields may only be added.
 *
 * @param round the number of rounds that have kept it
 * @param costs one for each round that it has reached. Lower is better, and {@link #WORST} stands for no finite value
 */
public record Contender(SweepPoint point, Status status, int round, List<Double> costs) {
    public static final double WORST = Double.MAX_VALUE;

    /** Only {@link #TRAINING} and {@link #WAITING} ever change. A job with another status trains to its last step. */
    public enum Status {
        /** It has yet to reach its round. */
        TRAINING,
        /** It has reached its round, and must not start before the verdict. */
        WAITING,
        DROPPED,
        /** It has failed, and ranks last in its round. */
        FAILED,
        /** It has ended or left an incomplete sweep, and takes no part in its round. */
        LEFT,
        /** Every round has kept it. */
        WON
    }

    public Contender {
        costs = List.copyOf(costs);
    }

    public static Contender of(SweepPoint point) {
        return new Contender(point, Status.TRAINING, 0, List.of());
    }

    /** Converts a validation loss or reward. */
    public static double cost(double validation, boolean higherIsBetter) {
        // Adding zero removes a negative zero, which would rank before zero.
        return Double.isFinite(validation) ? (higherIsBetter ? -validation : validation) + 0.0 : WORST;
    }

    public boolean competes() {
        return status == Status.TRAINING || status == Status.WAITING;
    }

    public boolean waits() {
        return status == Status.WAITING;
    }

    /** The step after which a run of so many steps must halt, or its last one. */
    public long haltStep(long runSteps) {
        return competes() ? point.schedule().steps(runSteps).get(round) : runSteps;
    }

    public Contender scored(double cost) {
        return status != Status.TRAINING
                ? this
                : new Contender(
                        point,
                        Status.WAITING,
                        round,
                        Stream.concat(costs.stream(), Stream.of(cost)).toList());
    }

    /** Whether a faulty device has computed steps that the point's next run repeats. A dispute may never end. */
    public static boolean voidsScore(Trust trust) {
        return trust.isRepairable() && !trust.devices().isEmpty();
    }

    /** A point that waits must reach its round again. */
    public Contender unscored() {
        return waits() ? new Contender(point, Status.TRAINING, round, costs.subList(0, round)) : this;
    }

    public Contender judged(boolean kept) {
        if (!waits()) {
            return this;
        } else if (!kept) {
            return endedAs(Status.DROPPED);
        }
        return new Contender(
                point, round + 1 == point.schedule().rounds() ? Status.WON : Status.TRAINING, round + 1, costs);
    }

    public Contender failed() {
        return endedAs(Status.FAILED);
    }

    public Contender left() {
        return endedAs(Status.LEFT);
    }

    private Contender endedAs(Status last) {
        return competes() ? new Contender(point, last, round, costs) : this;
    }

    boolean takesPartIn(int someRound) {
        return round > someRound || (round == someRound && status != Status.LEFT);
    }

    double costIn(int someRound) {
        return status == Status.FAILED && someRound == round ? WORST : costs.get(someRound);
    }
}
