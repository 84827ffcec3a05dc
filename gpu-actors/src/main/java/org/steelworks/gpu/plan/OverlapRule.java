package org.steelworks.gpu.plan;

import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;

/** Decides whether a run's update overlaps the first forward pass of the next step, and estimates the time saved. */
public final class OverlapRule {
    private OverlapRule() {}

    /**
     * On a CPU, the forward pass already uses the worker's cores. Muon's iteration needs the GPU, and therefore the
     * device thread.
     */
    public static boolean overlapsUpdates(TrainSpec train) {
        return train.device() != TrainSpec.Device.CPU
                && !train.optimizer().name().usesDevice();
    }

    /**
     * Whether a machine's workers load their devices from one shared copy of the weights, so that the next step waits
     * for only one replica's update. A CPU computes in its own copy.
     */
    public static boolean sharesWeights(TrainSpec train, int workersOnMachine) {
        return train.device() != TrainSpec.Device.CPU && workersOnMachine > 1;
    }

    /** The forward pass starts once the embedding is updated, and can hide the update of the other sections. */
    static double savedSeconds(ParameterTable table, TrainSpec train, double updateSeconds, double forwardSeconds) {
        long laterElements = table.vectors().stream()
                .filter(vector -> vector.section() > 0)
                .mapToLong(FlatVector::length)
                .sum();
        return overlapsUpdates(train) ? Math.min(forwardSeconds, updateSeconds * laterElements / table.elements()) : 0;
    }
}
