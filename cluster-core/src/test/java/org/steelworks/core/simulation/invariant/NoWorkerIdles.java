package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimSlot;
import org.steelworks.core.simulation.SimWorld;

/**
 * Under the policy {@code share}, no worker idles for long while a job could use it. A mirror that hangs is no excuse, but
 * the limited wait for missing state is.
 */
final class NoWorkerIdles implements Invariant {
    /** Covers the 30 s for which a slot waits for its lost coordinator, and the start of a run. */
    private static final long LIMIT_NS = 60_000 * MS;

    private final Delays<SimJob> deprived = new Delays<>();

    @Override
    public void onTime(SimWorld world) {
        if (!world.failOnIdleWorkers) {
            return;
        }
        for (SimJob job : world.jobs) {
            require(
                    deprived.measure(
                                    world,
                                    job,
                                    !world.diskFull && wantsWorkers(job) && couldUseIdle(job),
                                    disturbedUntilNs(job))
                            < LIMIT_NS,
                    () -> "workers idle although " + job.id + " could use them");
        }
    }

    private static boolean wantsWorkers(SimJob job) {
        JobView view = job.world.user.view(job);
        return view != null
                && !view.state().ended()
                && !view.cause().is(ReasonCode.AWAITS_HOLDERS)
                && !(view.state().active() && job.files != null && !job.files.isOpen() && !job.files.isAbandoned());
    }

    private static boolean couldUseIdle(SimJob job) {
        long members = job.countMembers();
        if (members >= Math.min(job.reference.leaves, job.world.user.maxWorkers(job))) {
            return false;
        }
        long idle = job.world.kinds.mostUsable(job, NoWorkerIdles::isIdle);
        return idle > 0 && members + idle >= job.minWorkers;
    }

    private static boolean isIdle(SimSlot slot) {
        return slot.isInService() && !slot.isMember();
    }

    /** Only faults of the job's run, of an idle slot or of a run that has claimed such a slot count. */
    private static long disturbedUntilNs(SimJob job) {
        return job.world.slots.stream()
                .filter(NoWorkerIdles::isIdle)
                .mapToLong(slot -> Math.max(
                        slot.disturbance.untilNs(),
                        slot.job().map(SimJob::disturbedUntilNs).orElse(0L)))
                .reduce(job.disturbedUntilNs(), Math::max);
    }
}
