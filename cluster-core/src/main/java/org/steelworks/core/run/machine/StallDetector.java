package org.steelworks.core.run.machine;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.steelworks.core.generation.Member;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.progress.StallLimit;

/**
 * Detects a stalled generation: all members are alive but waiting, so a network link or the data feed is broken. The
 * generation is not stalled while any member is working, however long the work takes.
 *
 * <p>Received bytes count as progress while a generation forms, and until the gradient exchange between its machines
 * has been timed. After that, a link that becomes many times slower than measured is treated as broken, which may cost a
 * worker its state. That happens once in a run, and not while a machine has the only copy of some state. Otherwise the
 * step continues, and {@link WorkBalance} handles the slow link.
 */
final class StallDetector {
    /** The minimum idle timeout during a step. */
    static final long MIN_STEP_TIMEOUT_NS = 3_500_000_000L;
    /**
     * Replaces {@link #MIN_STEP_TIMEOUT_NS} until {@link #WARMUP_STEPS} steps are decided, because links are slow to open on a busy
     * machine.
     */
    static final long WARMUP_TIMEOUT_NS = 20_000_000_000L;
    /** The minimum idle timeout while a generation forms. */
    static final long MIN_FORMING_TIMEOUT_NS = 10_000_000_000L;

    static final int WARMUP_STEPS = 5;
    /** The timeout multiplier while a member waits for data. The feed reads from disk and reports no progress. */
    private static final int DATA_WAIT_MULTIPLIER = 4;
    /** A member that is not ready in this many consecutive generations is expelled. */
    private static final int MAX_FORMING_ATTEMPTS = 3;

    private final StallLimit stepTimeout = new StallLimit();
    private final StallLimit formingTimeout = new StallLimit();
    private Set<String> machines = Set.of();
    private long decidedSteps;
    private long stepsOnTheseMachines;
    private boolean firstStep;
    private boolean isForming;

    /** Whether a step has timed out although bytes were still arriving. */
    private boolean gaveUpSlowStep;

    /** The time since any member last received bytes. */
    private long quietNs;

    private int formingAttempts;
    private long idleNs;
    /** The time since any member's device was last busy. Unlike {@link #idleNs}, it is not reset by received bytes. */
    private long deviceIdleNs;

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
        resetIdleTimers();
    }

    /** Called when all members are ready. */
    void onFormed() {
        isForming = false;
        formingAttempts = 0;
        formingTimeout.recordCompletion();
        resetIdleTimers();
    }

    /**
     * Checks two consecutive heartbeats of a member for progress.
     *
     * @param hasOnlyCopy whether some state exists on only one of several machines
     */
    void onHeartbeat(Progress before, Progress now, BooleanSupplier hasOnlyCopy) {
        if (now.activity().isWork() || now.done() != before.done()) {
            onProgress();
        } else if (now.received() != before.received()) {
            quietNs = 0;
            if (isForming
                    || stepsOnTheseMachines < WARMUP_STEPS
                    || gaveUpSlowStep
                    || (idleNs >= MIN_STEP_TIMEOUT_NS / 2 && hasOnlyCopy.getAsBoolean())) {
                idleNs = 0;
            }
        }
    }

    void onStepsDecided(long count) {
        onProgress();
        stepTimeout.recordCompletion();
        decidedSteps += count;
        stepsOnTheseMachines += count;
        firstStep = false;
    }

    private void onProgress() {
        if (!isForming) {
            stepTimeout.recordInterval(deviceIdleNs);
        }
        resetIdleTimers();
    }

    void resetIdleTimers() {
        idleNs = 0;
        deviceIdleNs = 0;
    }

    /** Advances the idle timers by time during which the coordinator was able to receive messages. */
    void advance(long ns) {
        idleNs += ns;
        deviceIdleNs += ns;
        quietNs += ns;
    }

    /** Returns the time since any member last worked. */
    long idleNs() {
        return idleNs;
    }

    /** Whether the step has stalled. If so, the timeout doubles for the next attempt. */
    boolean checkStepStalled(List<Activity> activities) {
        long floorNs = (decidedSteps < WARMUP_STEPS ? WARMUP_TIMEOUT_NS : MIN_STEP_TIMEOUT_NS) * (firstStep ? 2 : 1);
        int factor = activities.contains(Activity.WAITING_FOR_DATA) ? DATA_WAIT_MULTIPLIER : 1;
        boolean stalled = idleNs >= stepTimeout.limitNs(floorNs) * factor;
        if (stalled) {
            gaveUpSlowStep |= quietNs < idleNs / 2;
            stepTimeout.recordTimeout();
        }
        return stalled;
    }

    boolean isFormingStalled() {
        return idleNs >= formingTimeout.limitNs(MIN_FORMING_TIMEOUT_NS);
    }

    /**
     * Records that the generation failed to form.
     *
     * @param noneReady whether no member became ready. The machines are then assumed to be slow, and the timeout doubles
     * @return whether to expel the members that were not ready
     */
    boolean onFormingFailed(boolean noneReady) {
        if (noneReady) {
            formingTimeout.recordTimeout();
        }
        formingAttempts = (formingAttempts + 1) % MAX_FORMING_ATTEMPTS;
        return formingAttempts == 0;
    }
}
