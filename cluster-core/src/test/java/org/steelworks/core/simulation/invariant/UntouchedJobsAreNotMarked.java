package org.steelworks.core.simulation.invariant;

import org.steelworks.core.job.JobView;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimSharedDevice;

/**
 * No job is marked in which the wrong device took no part. A fork may inherit a dispute in which the device is a party, until
 * the verdict reaches it.
 */
final class UntouchedJobsAreNotMarked implements Invariant {
    private final Delays<SimJob> marked = new Delays<>();

    @Override
    public void onView(SimJob job, JobView view) {
        SimSharedDevice device = job.world.sharedDevice;
        require(
                !device.isMarkedUntouched(job, view)
                        || (view.trust().inherited() && view.trust().devices().isEmpty()),
                () -> job.id + " is marked although the device never touched it: " + view.trust());
        boolean due = view.state().ended() && !job.world.diskFull && device.awaitsClearance(job, view);
        require(
                marked.measure(job.world, job, due) < SpoiledJobsAreMarked.REVIEW_NS,
                () -> job.id + " stays marked: " + view.trust() + " " + job.audits.devices());
    }
}
