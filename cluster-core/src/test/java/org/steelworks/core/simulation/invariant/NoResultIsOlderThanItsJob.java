package org.steelworks.core.simulation.invariant;

import org.steelworks.core.job.JobRecord;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWitnesses;

/** The leader's copy of a succeeded job has its last step, or a note that keeps the copy from being handed out. */
final class NoResultIsOlderThanItsJob implements Invariant {
    @Override
    public void onView(SimJob job, JobView view) {
        SimWitnesses witnesses = job.world.witnesses;
        if (witnesses.enabled && view.state() == JobState.SUCCEEDED) {
            long copied = witnesses.leadersDisk().copiedSteps.getOrDefault(job.id.value(), 0L);
            JobRecord.Result note = witnesses.leadersDisk().notes.get(job.id.value());
            require(
                    copied == view.step() || (note != null && note.step() == view.step()),
                    () -> job.id + " would hand out step " + copied + " of " + view.step());
        }
    }
}
