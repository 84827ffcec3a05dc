package org.steelworks.core.simulation;

import org.steelworks.core.generation.Decision;

/** Simulated training state, with one weight and one moment per bucket. */
public final class SimState {
    private final long[] weights;
    private final long[] moments;

    SimState(int buckets) {
        this(new long[buckets], new long[buckets]);
    }

    private SimState(long[] weights, long[] moments) {
        this.weights = weights;
        this.moments = moments;
    }

    SimState copy() {
        return new SimState(weights.clone(), moments.clone());
    }

    /** Returns the backing array without copying it. */
    public long[] weights() {
        return weights;
    }

    long weight(int bucket) {
        return weights[bucket];
    }

    long moment(int bucket) {
        return moments[bucket];
    }

    void set(int bucket, long weight, long moment) {
        weights[bucket] = weight;
        moments[bucket] = moment;
    }

    void setWeight(int bucket, long weight) {
        weights[bucket] = weight;
    }

    /** Simulates an optimizer step. The weight depends on the moment, so a stale moment produces a wrong weight. */
    void update(int bucket, long reducedGradient, Decision decision) {
        if (decision.apply()) {
            moments[bucket] = SimValues.mix(moments[bucket] * 7 + reducedGradient);
            weights[bucket] = SimValues.mix(weights[bucket] * 5
                    + moments[bucket]
                    + Double.doubleToLongBits(decision.gradientScale() * decision.learningRate())
                    + decision.appliedSteps());
        }
    }

    public boolean equals(SimState other, int bucket) {
        return weights[bucket] == other.weights[bucket] && moments[bucket] == other.moments[bucket];
    }
}
