package org.steelworks.core.spec;

/** The optimizer of a run. It determines the run's buckets and the meaning of their state, so it never changes. */
public enum OptimizerName implements Keyed {
    ADAMW,
    MUON
}
