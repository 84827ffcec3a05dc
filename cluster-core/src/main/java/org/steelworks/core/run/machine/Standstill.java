package org.steelworks.core.run.machine;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.generation.Member;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.progress.StallLimit;

/**
 * Detects a stalled generation: all members are alive but waiting, so a network link or the data feed is broken. The
 * generation is not stalled while any member is working, however long the work takes.
 *
 * <p>Received bytes count as progress while a generation forms, and until the gradient exchange between its machines
 * has been timed. After that, a link that becomes many times slower than measured is treated as broken.
 */
final class Standstill {
    /** The minimum idle timeout during a step. */
    static final long STEP_NS = 3_500_000_000L;
    /**
     * Replaces {@link #STEP_NS} until {@link #WARMUP_STEPS} steps are decided, because links are slow to open on a busy
     * machine.
     */
    static final long FIRST_STEPS_NS = 20_000_000_000L;
    /** The minimum idle timeout while a generation forms. */
    static final long FORMING_NS = 10_000_000_000L;

    static final int WARMUP_STEPS = 5;
    /** The timeout multiplier while a member waits for data. The feed reads from disk and reports no progress. */
    private static final int DATA_FACTOR = 4;
    /** A member that is not ready in this many consecutive generations is expelled. */
    private static final int MAX_FORMING_ATTEMPTS = 3;

    private final StallLimit steps = new StallLimit();
    private final StallLimit forming = new StallLimit();
    private Set<String> machines = Set.of();
    private long decidedSteps;
    private long stepsOnTheseMachines;
    private boolean firstStep;
    private boolean isForming;
    private int formingTries;
    private long idleNs;
    /** The time since any member's device was last busy. Unlike {@link #idleNs}, it is not reset by received bytes. */
    private long withoutDeviceNs;

    /** Called when a generation starts to form. */
    void onGeneration(List<Member> members) {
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

    /** Called when all members are ready. */
    void formed() {
        isForming = false;
        formingTries = 0;
        forming.completed();
        restart();
    }

    /** Checks two consecutive heartbeats of a member for progress. */
    void onHeartbeat(Progress before, Progress now) {
        if (now.activity().isWork() || now.done() != before.done()) {
            worked();
        } else if (now.received() != before.received() && (isForming || stepsOnTheseMachines < WARMUP_STEPS)) {
            idleNs = 0;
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
        idleNs = 0;
        withoutDeviceNs = 0;
    }

    /** Advances the idle timers by time during which the coordinator was able to receive messages. */
    void elapsed(long ns) {
        idleNs += ns;
        withoutDeviceNs += ns;
    }

    /** Returns the time since any member last worked. */
    long idleNs() {
        return idleNs;
    }

    /** Whether the step has stalled. If so, the timeout doubles for the next attempt. */
    boolean stepStalls(List<Activity> activities) {
        long floorNs = (decidedSteps < WARMUP_STEPS ? FIRST_STEPS_NS : STEP_NS) * (firstStep ? 2 : 1);
        int factor = activities.contains(Activity.WAITING_FOR_DATA) ? DATA_FACTOR : 1;
        boolean stalls = idleNs >= steps.limitNs(floorNs) * factor;
        if (stalls) {
            steps.exceeded();
        }
        return stalls;
    }

    boolean formingStalls() {
        return idleNs >= forming.limitNs(FORMING_NS);
    }

    /**
     * Records that the generation failed to form.
     *
     * @param allLate whether no member became ready. The machines are then assumed to be slow, and the timeout doubles
     * @return whether to expel the members that were not ready
     */
    boolean formingFailed(boolean allLate) {
        if (allLate) {
            forming.exceeded();
        }
        formingTries = (formingTries + 1) % MAX_FORMING_ATTEMPTS;
        return formingTries == 0;
    }
}
