package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;

/** Checks that no worker idles for long while a job could use it. A mirror that hangs is no excuse, but the limited wait for missing state is. */
final class SimIdleCheck {
    private static final long INTERVAL_NS = 2_000 * MS;
    /** Covers the 30 s for which a slot waits for its lost coordinator, and the start of a run. */
    private static final long LIMIT_NS = 60_000 * MS;

    private final SimWorld world;
    private final Map<SimJob, Long> deprivedSinceNs = new HashMap<>();

    SimIdleCheck(SimWorld world) {
        this.world = world;
    }

    void run() {
        for (SimJob job : world.jobs) {
            long idle = world.kinds.mostUsable(job, slot -> slot.isInService() && !isMember(slot));
            if (idle > 0 && !world.diskFull && couldUse(job, idle)) {
                long sinceNs =
                        Math.max(world.disturbedUntilNs(), deprivedSinceNs.computeIfAbsent(job, key -> world.now()));
                world.check(
                        world.now() - sinceNs < LIMIT_NS,
                        idle + " workers idle although " + job.id + " could use them");
            } else {
                deprivedSinceNs.remove(job);
            }
        }
        world.schedule(INTERVAL_NS, this::run);
    }

    private static boolean isMember(SimSlot slot) {
        SimWorker worker = slot.worker();
        return worker != null
                && worker.job.files.isOpen()
                && worker.job.plan != null
                && worker.job.plan.generation().indexOf(worker.member) >= 0;
    }

    private boolean couldUse(SimJob job, long idle) {
        JobView view = world.user.view(job);
        if (view == null
                || view.state().ended()
                || view.cause().is(ReasonCode.AWAITS_HOLDERS)
                || (view.state().active() && job.files != null && !job.files.isOpen() && !job.files.isAbandoned())) {
            return false;
        }
        long members = world.slots.stream()
                .filter(slot -> isMember(slot) && slot.worker().job.equals(job))
                .count();
        return members + idle >= job.minWorkers && members < Math.min(job.reference.leaves, world.user.maxWorkers(job));
    }
}
