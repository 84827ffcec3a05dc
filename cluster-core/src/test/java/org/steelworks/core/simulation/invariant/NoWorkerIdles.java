package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;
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

    private static final long HOLDER_WAIT_NS = 120_000 * MS;

    private final Delays<SimJob> deprived = new Delays<>();
    private final Map<SimJob, Long> awaitsHoldersUntilNs = new HashMap<>();
    private final Map<String, Integer> grants = new HashMap<>();

    /** Why each run last ended a generation. */
    private final Map<SimJob, Reason> stopCauses = new HashMap<>();

    @Override
    public void onJobEvents(SimWorld world, List<JobEvent> events) {
        for (JobEvent event : events) {
            if (event instanceof JobEvent.Launched launched) {
                grants.put(event.job(), launched.workers());
            } else if (event instanceof JobEvent.Widened widened) {
                grants.put(event.job(), widened.workers());
            } else if (event instanceof JobEvent.Narrowed narrowed) {
                grants.put(event.job(), narrowed.workers());
            }
        }
    }

    /** The job's view does not always show the wait, because a reason of the scheduler takes precedence. */
    @Override
    public void onNotice(SimJob job, RunNotice notice) {
        if (notice.type() == RunNotice.Type.STOPPING) {
            stopCauses.put(job, notice.cause());
        }
        if (notice.cause().is(ReasonCode.AWAITS_HOLDERS)) {
            awaitsHoldersUntilNs.put(job, job.world.now() + HOLDER_WAIT_NS);
        } else if (notice.type() == RunNotice.Type.GENERATION || notice.type() == RunNotice.Type.ENDED) {
            awaitsHoldersUntilNs.remove(job);
        }
    }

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

    private boolean wantsWorkers(SimJob job) {
        JobView view = job.world.user.view(job);
        return view != null
                && !view.state().ended()
                && !awaitsHolders(job)
                && !view.cause().is(ReasonCode.HALVING_ROUND)
                && !(view.state().active() && job.files != null && !job.files.isOpen() && !job.files.isAbandoned());
    }

    private boolean couldUseIdle(SimJob job) {
        long members = job.countMembers();
        if (members >= Math.min(job.reference.leaves, job.world.user.maxWorkers(job))) {
            return false;
        }
        long idle = job.world.kinds.mostUsable(job, this::isIdle);
        return idle > 0 && members + idle >= job.minWorkers;
    }

    private boolean isIdle(SimSlot slot) {
        return slot.isInService()
                && !slot.isMember()
                && slot.job().filter(this::awaitsHolders).isEmpty();
    }

    private boolean awaitsHolders(SimJob job) {
        return job.world.now() < awaitsHoldersUntilNs.getOrDefault(job, 0L);
    }

    /** Only faults of an idle slot count, and those of the job's run or of a run that holds up an idle slot. */
    private long disturbedUntilNs(SimJob job) {
        List<SimSlot> idle = job.world.slots.stream().filter(this::isIdle).toList();
        LongStream runs = job.world.jobs.stream()
                .filter(run -> run.equals(job)
                        || mustMakeRoom(run)
                        || exceedsItsGrant(run)
                        || leavesItsSlot(run)
                        || idle.stream().anyMatch(slot -> slot.job().equals(Optional.of(run))))
                .mapToLong(SimJob::disturbedUntilNs);
        return LongStream.concat(runs, idle.stream().mapToLong(slot -> slot.disturbance.untilNs()))
                .reduce(0, Math::max);
    }

    /** A job that has started below its minimum holds its idle workers until this run gives up its surplus. */
    private boolean exceedsItsGrant(SimJob run) {
        return run.id != null && run.countMembers() > grants.getOrDefault(run.id.value(), Integer.MAX_VALUE);
    }

    /** A run that moves to another kind of device first saves. Its new slot idles until then. */
    private boolean leavesItsSlot(SimJob run) {
        return run.countMembers() > 0
                && stopCauses.getOrDefault(run, Reason.NONE).is(ReasonCode.DRAIN_SAVE);
    }

    /** Free workers are reserved for a job that waits until this run has given up the rest. */
    private static boolean mustMakeRoom(SimJob run) {
        return run.id != null
                && run.world.jobs.stream()
                        .map(run.world.user::view)
                        .anyMatch(view -> view != null
                                && view.cause().is(ReasonCode.ROOM_IS_MADE)
                                && view.reason().contains(run.id.value()));
    }
}
