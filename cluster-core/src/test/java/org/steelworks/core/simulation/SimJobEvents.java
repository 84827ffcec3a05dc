package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;

/** What the runs of one job have announced. */
final class SimJobEvents {
    /** How long a run waits for its own fingerprint before it begins a chapter on other machines. */
    private static final long CHAPTER_WAIT_NS = 60_000 * MS;

    /** The workers that were reported as slow, each with the step at which that first happened. */
    final Map<String, Long> reportedSlow = new TreeMap<>();

    final Set<Integer> expelledSlots = new HashSet<>();
    /** The time of the first expulsion, or -1. */
    long firstExpelledNs = -1;

    private final SimWorld world;
    private final SimJob job;
    private final List<RunNotice> notices = new ArrayList<>();
    private boolean completed;

    SimJobEvents(SimWorld world, SimJob job) {
        this.job = job;
        this.world = world;
    }

    /** Whether the last step is done, and no rollback has followed. */
    boolean hasCompleted() {
        return completed;
    }

    List<RunNotice> ofType(RunNotice.Type type) {
        return notices.stream().filter(notice -> notice.type() == type).toList();
    }

    List<Reason> causes() {
        return notices.stream().map(RunNotice::cause).toList();
    }

    void onRollback() {
        completed = false;
    }

    void onNotice(RunNotice notice) {
        notices.add(notice);
        switch (notice.type()) {
            case OVERDUE -> world.count(Situation.OVERDUE_STEP);
            case SLOW -> reportedSlow.putIfAbsent(notice.worker(), notice.step());
            case EXPELLED -> {
                expelledSlots.add(WorkerId.parse(notice.worker()).slot());
                firstExpelledNs = firstExpelledNs < 0 ? world.now() : firstExpelledNs;
                if (notice.cause().is(ReasonCode.REFUSED)
                        && (world.hardwareVersion > 0 || world.kinds.isRefusalForKind(job, notice))) {
                    // The wait begins again if the refused workers go away and return. They stay granted to the job
                    // meanwhile.
                    job.disturbance.extend(CHAPTER_WAIT_NS);
                    world.slots
                            .get(WorkerId.parse(notice.worker()).slot())
                            .disturbance
                            .extend(CHAPTER_WAIT_NS);
                }
            }
            case ENDED -> {
                completed |= notice.cause().is(ReasonCode.COMPLETED);
                world.countIf(notice.cause().is(ReasonCode.PAUSED), Situation.PAUSE);
                world.countIf(notice.cause().is(ReasonCode.SUSPENDED), Situation.SHUTDOWN);
                world.countIf(notice.cause().is(ReasonCode.STOP_REQUESTED), Situation.STOP);
            }
            default -> {}
        }
    }
}
