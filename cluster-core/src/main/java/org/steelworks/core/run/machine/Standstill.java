package org.steelworks.core.run.machine;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.generation.Member;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.progress.StallLimit;

/**
 * Detects a generation whose members are all alive and all waiting, which means that a link or the feed is broken. While any
 * member works there is no standstill, however long the work takes.
 *
 * <p>Arriving bytes count as work while a generation forms, and until the exchange between its machines has been measured. After
 * that, a link that becomes many times slower than measured is treated as broken.
 */
final class Standstill {
    /** Least time without work during a step. */
    static final long STEP_NS = 3_500_000_000L;
    /** The same until {@link #ENOUGH_STEPS} were decided. Links take long to open on a busy machine. */
    static final long FIRST_STEPS_NS = 20_000_000_000L;
    /** Least time without work while a generation forms. */
    static final long FORMING_NS = 10_000_000_000L;

    static final int ENOUGH_STEPS = 5;
    /** The feed reads from a disk and reports no progress, so members that wait for it get this many times the limit. */
    private static final int DATA_FACTOR = 4;
    /** A member that is not ready in this many generations in a row is left out. */
    private static final int FORMING_TRIES = 3;

    private final StallLimit steps = new StallLimit();
    private final StallLimit forming = new StallLimit();
    private Set<String> machines = Set.of();
    private long decidedSteps;
    private long stepsOnTheseMachines;
    private boolean firstStep;
    private boolean isForming;
    private int formingTries;
    private long quietNs;
    /** Time since a device worked. Unlike {@link #quietNs}, arriving bytes never reset it. */
    private long withoutDeviceNs;

    /** A generation starts to form. */
    void generation(List<Member> members) {
        Set<String> next = new HashSet<>();
        members.forEach(member -> next.add(member.worker().node()));
        if (!machines.containsAll(next)) {
            stepsOnTheseMachines = 0;
        }
        machines = next;
        isForming = true;
        firstStep = true;
        restart();
    }

    /** All members are ready. */
    void formed() {
        isForming = false;
        formingTries = 0;
        forming.completed();
        restart();
    }

    /** Two consecutive heartbeats of a member. */
    void beat(Progress before, Progress now) {
        if (now.activity().isWork() || now.done() != before.done()) {
            worked();
        } else if (now.received() != before.received() && (isForming || stepsOnTheseMachines < ENOUGH_STEPS)) {
            quietNs = 0;
        }
    }

    void stepsDecided(long count) {
        worked();
        steps.completed();
        decidedSteps += count;
        stepsOnTheseMachines += count;
        firstStep = false;
    }

    private void worked() {
        if (!isForming) {
            steps.measured(withoutDeviceNs);
        }
        restart();
    }

    private void restart() {
        quietNs = 0;
        withoutDeviceNs = 0;
    }

    /** Time has passed in which the coordinator could have heard its workers. */
    void elapsed(long ns) {
        quietNs += ns;
        withoutDeviceNs += ns;
    }

    /** How long no member has worked. */
    long quietNs() {
        return quietNs;
    }

    /** Whether the step stands still. If so, the next attempt gets twice the time. */
    boolean stepStalls(List<Activity> activities) {
        long floorNs = (decidedSteps < ENOUGH_STEPS ? FIRST_STEPS_NS : STEP_NS) * (firstStep ? 2 : 1);
        int factor = activities.contains(Activity.WAITING_FOR_DATA) ? DATA_FACTOR : 1;
        boolean stalls = quietNs >= steps.limitNs(floorNs) * factor;
        if (stalls) {
            steps.exceeded();
        }
        return stalls;
    }

    boolean formingStalls() {
        return quietNs >= forming.limitNs(FORMING_NS);
    }

    /**
     * The generation did not form.
     *
     * @param allLate whether no member became ready; then the machines are slow, and the next attempt gets twice the time
     * @return whether the members that were not ready have to be left out
     */
    boolean formingFailed(boolean allLate) {
        if (allLate) {
            forming.exceeded();
        }
        formingTries = (formingTries + 1) % FORMING_TRIES;
        return formingTries == 0;
    }
}
