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
final class DataStallMonitor {
    /** A window has at least this much step time and this many steps, so that one slow read raises no alert. */
    private static final long WINDOW_NS = 30_000_000_000L;

    private static final int WINDOW_STEPS = 5;
    private static final long SLOW_PERCENT = 10;
    private static final long STEADY_PERCENT = 5;
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final Consumer<RunNotice> events;

    /** The longest wait for each unrecorded step. Bounded, because members pause when too many steps are unrecorded. */
    private final TreeMap<Long, Long> maxWaitNsByStep = new TreeMap<>();

    private long generation;

    /** Steps up to this one count for no window. It is unknown until the generation first reports its steps. */
    private long startedThroughStep = UNKNOWN;

    private boolean slow;
    private int windowSteps;
    private long windowDurationNs;
    private long windowWaitNs;

    DataStallMonitor(Consumer<RunNotice> events) {
        this.events = events;
    }

    /** Resets the statistics for a new generation, which may use another data loader. */
    void generation(long number) {
        generation = number;
        startedThroughStep = UNKNOWN;
        slow = false;
        maxWaitNsByStep.clear();
        startWindow();
    }

    /**
     * Notes the last step that the members have decided. Only the first report of a generation matters. The step after it
     * may have begun before this coordinator started the feed, so its wait may be the outage of a takeover.
     */
    void onDecided(long inGeneration, long step) {
        if (inGeneration == generation && startedThroughStep == UNKNOWN) {
            startedThroughStep = step + 1;
        }
    }

    void recordWait(long inGeneration, long step, long waitNs) {
        if (inGeneration == generation) {
            maxWaitNsByStep.merge(step, waitNs, Math::max);
        }
    }

    /** Returns a copy of the step whose data wait is the longest of any member. */
    StableStep record(StableStep step) {
        long maxWaitNs = Math.max(step.blocksWaitNs(), maxWaitNsByStep.getOrDefault(step.step(), 0L));
        maxWaitNsByStep.headMap(step.step(), true).clear();
        if (step.durationNs() > 0 && step.step() > startedThroughStep) {
            windowSteps++;
            windowDurationNs += step.durationNs();
            windowWaitNs += Math.min(maxWaitNs, step.durationNs());
        }
        if (windowSteps >= WINDOW_STEPS && windowDurationNs >= WINDOW_NS) {
            evaluateWindow(step.step());
        }
        return new StableStep(step.decision(), step.durationNs(), maxWaitNs);
    }

    private void evaluateWindow(long step) {
        long percent = 100 * windowWaitNs / windowDurationNs;
        if (slow ? percent < STEADY_PERCENT : percent >= SLOW_PERCENT) {
            slow = !slow;
            RunNotice.Type type = slow ? RunNotice.Type.DATA_SLOW : RunNotice.Type.DATA_STEADY;
            events.accept(RunNotice.of(type, generation, "", step, ReasonCode.DATA_WAIT.of(percent, windowSteps)));
        }
        startWindow();
    }

    private void startWindow() {
        windowSteps = 0;
        windowDurationNs = 0;
        windowWaitNs = 0;
    }
}
