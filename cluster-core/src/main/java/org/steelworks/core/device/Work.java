package org.steelworks.core.device;

import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive steps in which one device took part. Times are epoch milliseconds on the control node.
 *
 * @param device see {@link Finding#device}. Empty if it is not known, so that the worker's name must stand for it
 * @param to the last step, or null while the device trains. It is below {@code from} if the device finished no step
 * @param recordedTo 0, unless the ledger has the device's results through this later step. Other devices are computing those
 *     steps again, and have not confirmed them yet
 * @param untilMs null while the device trains
 * @param generation the last generation of which the device was a member
 * @param foundBy for doubtful work, the job that found the device faulty. Empty if results were only disputed
 */
public record Work(
        String worker,
        String device,
        long from,
        @Nullable Long to,
        long recordedTo,
        long sinceMs,
        @Nullable Long untilMs,
        long generation,
        Trust.State state,
        String foundBy) {
    public Work {
        if (Stream.of(worker, device, state, foundBy).anyMatch(Objects::isNull) || from < 1) {
            throw new IllegalArgumentException("work needs a worker, a device and a state, and starts at step 1");
        }
    }

    /** Creates work of an unknown time. Only a device that has never had a clean audit in this cluster can cast doubt on it. */
    public static Work undated(String worker, long from, @Nullable Long to, Trust.State state) {
        return new Work(worker, "", from, to, 0, 0, 0L, 0, state, "");
    }

    /** Whether the device took part in this step or an earlier one. */
    boolean affects(long step) {
        return from <= step && (to == null || from <= Math.max(to, recordedTo));
    }

    /** Whether the device's result differed from another's, in an audit whose time is known. */
    boolean isDisputed() {
        return state == Trust.State.DOUBTFUL && foundBy.isEmpty() && (untilMs == null || untilMs > 0);
    }

    Work covering(long first, @Nullable Long last, long since, @Nullable Long until) {
        return new Work(worker, device, first, last, 0, since, until, generation, state, foundBy);
    }

    /** Returns this work after the run has returned to {@code baseStep}, while its ledger ends with {@code ledgerStep}. */
    Work replayedAfter(long baseStep, long ledgerStep, long nowMs) {
        long recorded = Math.min(ledgerStep, to == null ? ledgerStep : Math.max(to, recordedTo));
        return endingAt(baseStep, nowMs)
                .withRecordedTo((recorded > baseStep || recordedTo > 0) && recorded >= from ? recorded : 0);
    }

    Work withRecordedTo(long step) {
        return new Work(worker, device, from, to, step, sinceMs, untilMs, generation, state, foundBy);
    }

    /** Returns this work without the steps after {@code step}. */
    Work endingAt(long step, long nowMs) {
        return covering(
                from, to == null ? step : Math.min(to, step), sinceMs, untilMs == null ? Long.valueOf(nowMs) : untilMs);
    }

    Work inGeneration(long number) {
        return new Work(worker, device, from, to, recordedTo, sinceMs, untilMs, number, state, foundBy);
    }

    Work in(Trust.State next, String finder) {
        return new Work(worker, device, from, to, recordedTo, sinceMs, untilMs, generation, next, finder);
    }
}
