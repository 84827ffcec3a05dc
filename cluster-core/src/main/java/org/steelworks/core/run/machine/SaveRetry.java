package org.steelworks.core.run.machine;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Tracks checkpoints in flight, schedules retries of failed ones and provides the failure message. A save interrupted
 * by a new generation is not a failure, because that generation starts with its own save. During training each retry
 * competes with the steps, so the backoff limit is higher than at the last step, when the run is otherwise idle.
 */
final class SaveRetry {
    /** The backoff after the first failure. It doubles with each consecutive failure. */
    static final long INITIAL_BACKOFF_NS = 2_000_000_000L;
    /** The maximum backoff at the run's last step. */
    static final long MAX_BACKOFF_AT_END_NS = 30_000_000_000L;
    /** The maximum backoff during training. */
    static final long MAX_BACKOFF_NS = 300_000_000_000L;

    private final TreeSet<Long> inFlight = new TreeSet<>();
    private int consecutiveFailures;
    private long failedStep = -1;
    private Reason lastFailure = Reason.NONE;
    private boolean failedAtLastStep;
    private long retryAtNs = -1;

    /**
     * Records that members are saving the state after {@code saveStep}. The failure of that save may already have been
     * reported.
     */
    void onStarted(long saveStep) {
        if (consecutiveFailures == 0 || saveStep > failedStep) {
            inFlight.add(saveStep);
        }
    }

    /**
     * Abandons all saves in flight for a new generation.
     *
     * @param baseStep the step that the generation saves first, or -1 for none
     */
    void onGeneration(long baseStep) {
        inFlight.clear();
        if (baseStep >= 0) {
            retryAtNs = -1;
            inFlight.add(baseStep);
        }
    }

    /**
     * Records a failed save. No retry is due while another save is still in flight.
     *
     * @param isLastStep whether this is the run's last step
     */
    void onFailed(long saveStep, Reason reason, boolean isLastStep, long nowNs) {
        if (inFlight.remove(saveStep) && failedAtLastStep && saveStep < failedStep && retryAtNs >= 0) {
            // The retry of the last step is already planned. An older save must not postpone it.
            return;
        }
        consecutiveFailures++;
        failedStep = saveStep;
        lastFailure = reason;
        failedAtLastStep = isLastStep;
        long maxBackoffNs = isLastStep ? MAX_BACKOFF_AT_END_NS : MAX_BACKOFF_NS;
        retryAtNs = nowNs + Math.min(maxBackoffNs, INITIAL_BACKOFF_NS << Math.min(consecutiveFailures - 1, 20));
    }

    /**
     * Records a published checkpoint. If saving the last step failed and an older save succeeds, storage works again,
     * so the retry is due at once.
     */
    void onPublished(long saveStep, long nowNs) {
        inFlight.headSet(saveStep, true).clear();
        consecutiveFailures = 0;
        retryAtNs = failedAtLastStep && saveStep < failedStep ? nowNs : -1;
    }

    /** Records that an optional save was abandoned. */
    void onAbandoned(long saveStep) {
        inFlight.remove(saveStep);
    }

    Set<Long> inFlight() {
        return Collections.unmodifiableSet(inFlight);
    }

    /** Whether a failed save has yet to be replaced by a successful one. */
    boolean hasFailed() {
        return consecutiveFailures > 0 || retryAtNs >= 0;
    }

    /** Returns whether the next generation must save the state that it starts from. */
    boolean needsSave() {
        return hasFailed() || !inFlight.isEmpty();
    }

    boolean isDue(long nowNs) {
        return inFlight.isEmpty() && retryAtNs >= 0 && nowNs >= retryAtNs;
    }

    /** Returns a user-facing reason why the latest save failed, or an empty reason if it did not. */
    Reason failureReason() {
        if (consecutiveFailures == 0) {
            return Reason.NONE;
        }
        return (failedAtLastStep ? ReasonCode.LAST_SAVE_FAILED : ReasonCode.SAVE_FAILED).of(failedStep, lastFailure);
    }
}
