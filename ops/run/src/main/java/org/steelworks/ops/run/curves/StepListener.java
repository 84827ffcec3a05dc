package org.steelworks.ops.run.curves;

/** Receives the metrics of each step of the runs that this node coordinates. */
public interface StepListener {
    void onStep(String job, StepMetrics metrics);

    /** Called when this node will report no more steps for the job. */
    void onEnded(String job);
}
