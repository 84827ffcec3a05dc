package org.steelworks.core.simulation.invariant;

import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.simulation.SimJob;

/** A job fails only for bad data, for a wrong device that spoiled its ledger, or after repeated crashes. */
final class FailuresHaveACause implements Invariant {
    @Override
    public void onEnded(SimJob job, JobView view) {
        if (view.state() != JobState.FAILED) {
            return;
        }
        if (job.failedAtBadData(view)) {
            require(job.ledger.size() < job.reference.nonFiniteStep, () -> "a step that is not finite was recorded");
        } else {
            require(
                    job.failedInReplay(view)
                            || view.cause().is(ReasonCode.STARTS_INTERRUPTED)
                            || (view.cause().is(ReasonCode.RESTARTS_EXHAUSTED) && job.crashes > 1),
                    () -> job.id + " has failed: " + view.reason());
        }
    }
}
