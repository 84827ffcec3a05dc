package org.steelworks.core.simulation.invariant;

import org.steelworks.core.generation.Decision;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.simulation.SimJob;

/** A job that succeeds has the ledger and the weights of a run without faults, unless a wrong device explains a difference. */
final class SucceededJobIsComplete implements Invariant {
    @Override
    public void onEnded(SimJob job, JobView view) {
        if (view.state() != JobState.SUCCEEDED) {
            return;
        }
        long steps = job.reference.steps;
        require(job.ledger.size() == steps, () -> "the ledger has " + job.ledger.size() + " of " + steps + " steps");
        require(job.checkpoints.containsKey(steps), () -> "the last step has no checkpoint");
        if (job.devices.admitsDoubt() || job.devices.hasMiscalculated() || job.lostFlippedCopy) {
            return;
        }
        for (Decision recorded : job.ledger) {
            require(
                    job.reference.hasGradient(recorded),
                    () -> "step " + recorded.step() + " of " + job.id + " stays wrong");
            boolean maySkipValidation = job.maxStepAtFileLoss > 0 || job.chapterEnds.contains(recorded.step());
            require(
                    !SimJob.lacksValidation(recorded) || maySkipValidation,
                    () -> "step " + recorded.step() + " was never validated");
        }
        require(job.reference.hasState(steps, job.checkpoints.get(steps)), () -> "the last checkpoint differs");
    }
}
