package org.steelworks.core.simulation.invariant;

import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWorker;

/** A run that computes a step of its ledger again takes all replies from the record. */
final class RecordedStepsContactNothing implements Invariant {
    @Override
    public void onLivePlay(SimWorker worker, long generation, long step) {
        SimJob job = worker.job;
        requireUnlessCorrupted(
                job,
                step > job.ledger.size() || generation < job.plan.generation().number(),
                () -> worker.id + " contacts the environment for step " + step + ", which is in the ledger");
    }
}
