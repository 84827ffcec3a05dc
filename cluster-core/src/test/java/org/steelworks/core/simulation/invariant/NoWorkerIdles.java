package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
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
            boolean holds = !world.diskFull && wantsWorkers(job) && couldUseIdle(job);
            require(
                    deprived.measure(world, job, holds, holds ? disturbedUntilNs(job) : 0) < LIMIT_NS,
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
        return slot.isInService()
                && !slot.isMember()
                && slot.job()
                        .filter(job -> hasCause(job, ReasonCode.AWAITS_HOLDERS))
                        .isEmpty();
    }

    private static boolean hasCause(SimJob job, ReasonCode cause) {
        JobView view = job.world.user.view(job);
        return view != null && view.cause().is(cause);
    }

    /** Only faults of an idle slot count, and those of the job's run or of a run that holds up an idle slot. */
    private static long disturbedUntilNs(SimJob job) {
        List<SimSlot> idle =
                job.world.slots.stream().filter(NoWorkerIdles::isIdle).toList();
        LongStream runs = job.world.jobs.stream()
                .filter(run -> run.equals(job)
                        || mustMakeRoom(run)
                        || idle.stream().anyMatch(slot -> slot.job().equals(Optional.of(run))))
                .mapToLong(SimJob::disturbedUntilNs);
        return LongStream.concat(runs, idle.stream().mapToLong(slot -> slot.disturbance.untilNs()))
                .reduce(0, Math::max);
    }

    /** Free workers are reserved for a job that waits until this run has given up the rest. */
    private static boolean mustMakeRoom(SimJob run) {
        return run.id != null
                && run.world.jobs.stream()
                        .anyMatch(waiting -> hasCause(waiting, ReasonCode.ROOM_IS_MADE)
                                && run.world.user.view(waiting).reason().contains(run.id.value()));
    }
}
