package org.steelworks.core.simulation.invariant;

import org.steelworks.core.device.Trust;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.simulation.SimJob;

/** A job that succeeds as {@code audited} has the right weights, unless the fault ended before the run's next audit. */
final class AuditedJobsAreRight implements Invariant {
    @Override
    public void onView(SimJob job, JobView view) {
        require(
                view.state() != JobState.SUCCEEDED
                        || view.trust().state() != Trust.State.AUDITED
                        || !job.devices.isSpoiled()
                        || job.devices.escapedOwnAudit
                        || job.world.sharedDevice.isUntraceableIn(job),
                () -> job.id + " is audited although it is wrong");
    }
}
