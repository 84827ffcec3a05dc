package org.steelworks.core.spec;

/** The optimizer of a run. It determines the run's buckets and the meaning of their state, so it never changes. */
public enum OptimizerName implements Keyed {
    ADAMW,
    MUON;

    /** Returns whether the update of a layer's matrix needs all of its elements, so that one worker must hold them. */
    public boolean updatesWholeMatrices() {
        return switch (this) {
            case ADAMW -> false;
            case MUON -> true;
        };
    }

    /** Returns whether a part of the update runs on the run's device, and therefore on the device thread. */
    public boolean usesDevice() {
        return switch (this) {
            case ADAMW -> false;
            case MUON -> true;
        };
    }
}
