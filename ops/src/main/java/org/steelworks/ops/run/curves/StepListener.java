package org.steelworks.ops.run.curves;

/** Receives the metrics of each step of the runs that this node coordinates. */
public interface StepListener {
    void step(String job, StepMetrics metrics);

    /** No more steps of the job follow on this node. */
    void ended(String job);
}
