package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import org.steelworks.core.job.JobView;
import org.steelworks.core.simulation.SimJob;

/**
 * After a verdict, every job that the device spoiled is repaired or marked, also in its folder. The mark is a doubt, unless
 * the fault ended before a clean audit of the device. It then names the steps as revoked.
 */
final class SpoiledJobsAreMarked implements Invariant {
    /** A review that meets a folder in use is repeated after 30 s. */
    static final long REVIEW_NS = 45_000 * MS;

    private final Delays<SimJob> unmarked = new Delays<>();

    @Override
    public void onView(SimJob job, JobView view) {
        boolean due = view.state().ended() && !job.world.diskFull && job.world.sharedDevice.awaitsMark(job, view);
        require(
                unmarked.measure(job.world, job, due) < REVIEW_NS,
                () -> job.id + " is spoiled, but neither repaired nor marked: " + view.trust() + " "
                        + job.audits.devices());
    }
}
