package org.steelworks.core.simulation.invariant;

import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.simulation.SimJob;

/** The ledger has no gap. Nothing refers to a step before it is recorded, or to one before the chapter. */
final class StepsAreRecordedInOrder implements Invariant {
    @Override
    public void onAppending(SimJob job, long step) {
        require(step == job.ledger.size() + 1L, () -> "the ledger of " + job.id + " skips to " + step);
    }

    @Override
    public void onLateValidation(SimJob job, long step, double loss, boolean queued) {
        require(
                step >= job.ledger.size() || !SimJob.lacksValidation(job.ledger.get((int) step - 1)),
                () -> "the validation of step " + step + " is added after later steps");
        require(queued || step <= job.ledger.size(), () -> "step " + step + " is validated before it is recorded");
    }

    @Override
    public void onUpdate(SimJob job, RunUpdate update) {
        if (update instanceof RunUpdate.Stopped stopped) {
            require(
                    stopped.step() <= job.ledger.size(),
                    () -> job.id + " stops at step " + stopped.step() + " before that is recorded");
        }
    }

    @Override
    public void onBase(SimJob job, long step) {
        require(step >= job.chapter.step(), () -> job.id + " starts from step " + step + ", before its chapter");
    }
}
