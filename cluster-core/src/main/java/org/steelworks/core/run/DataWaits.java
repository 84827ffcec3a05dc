package org.steelworks.core.run;

import java.util.TreeMap;
import java.util.function.Consumer;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;

/**
 * Tracks the longest data loading stall of any member in each step, and reports when data loading slows the run. Does
 * no I/O.
 */
final class DataWaits {
    /** A window has at least this much step time and this many steps, so that one slow read raises no alert. */
    private static final long WINDOW_NS = 30_000_000_000L;

    private static final int WINDOW_STEPS = 5;
    private static final long SLOW_PERCENT = 10;
    private static final long STEADY_PERCENT = 5;

    private final Consumer<RunNotice> events;

    /** The longest wait for each unrecorded step. Bounded, because members pause when too many steps are unrecorded. */
    private final TreeMap<Long, Long> waitsNs = new TreeMap<>();

    private long generation;
    private boolean slow;
    private int steps;
    private long stepsNs;
    private long waitedNs;

    DataWaits(Consumer<RunNotice> events) {
        this.events = events;
    }

    /** Resets the statistics for a new generation, which may use another data loader. */
    void generation(long number) {
        generation = number;
        slow = false;
        waitsNs.clear();
        startWindow();
    }

    void waited(long inGeneration, long step, long waitNs) {
        if (inGeneration == generation) {
            waitsNs.merge(step, waitNs, Math::max);
        }
    }

    /** Returns a copy of the step whose data wait is the longest of any member. */
    StableStep record(StableStep step) {
        long maxWaitNs = Math.max(step.blocksWaitNs(), waitsNs.getOrDefault(step.step(), 0L));
        waitsNs.headMap(step.step(), true).clear();
        if (step.durationNs() > 0) {
            steps++;
            stepsNs += step.durationNs();
            waitedNs += Math.min(maxWaitNs, step.durationNs());
        }
        if (steps >= WINDOW_STEPS && stepsNs >= WINDOW_NS) {
            evaluateWindow(step.step());
        }
        return new StableStep(step.decision(), step.durationNs(), maxWaitNs);
    }

    private void evaluateWindow(long step) {
        long percent = 100 * waitedNs / stepsNs;
        if (slow ? percent < STEADY_PERCENT : percent >= SLOW_PERCENT) {
            slow = !slow;
            RunNotice.Type type = slow ? RunNotice.Type.DATA_SLOW : RunNotice.Type.DATA_STEADY;
            events.accept(RunNotice.of(type, generation, "", step, ReasonCode.DATA_WAIT.of(percent, steps)));
        }
        startWindow();
    }

    private void startWindow() {
        steps = 0;
        stepsNs = 0;
        waitedNs = 0;
    }
}
