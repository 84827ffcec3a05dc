package org.steelworks.core.simulation.invariant;

import org.steelworks.core.device.Trust;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.simulation.SimJob;

/**
 * A job that succeeds as {@code audited} has the right weights, unless the fault ended before the run's next audit. Once the
 * device is found faulty, no wrong job keeps the label, in any state, and neither does its folder.
 */
final class AuditedJobsAreRight implements Invariant {
    private final Delays<SimJob> labelled = new Delays<>();

    @Override
    public void onView(SimJob job, JobView view) {
        require(
                view.state() != JobState.SUCCEEDED
                        || view.trust().state() != Trust.State.AUDITED
                        || !job.devices.isSpoiled()
                        || job.devices.escapedOwnAudit
                        || job.world.sharedDevice.isUntraceableIn(job),
                () -> job.id + " is audited although it is wrong");
        boolean due =
                !job.world.diskFull && job.world.sharedDevice.keepsLabel(job, view) && !job.files.awaitsItsMirror();
        require(
                labelled.measure(job.world, job, due) < SpoiledJobsAreMarked.REVIEW_NS,
                () -> job.id + " stays audited although its device was found faulty: " + job.audits.devices());
    }
}
