package org.steelworks.core.progress;

import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** What a worker is doing, as its heartbeats report it. */
public enum Activity {
    /** Nothing runs on the device. The worker may be waiting for other workers. */
    IDLE(ReasonCode.ACTIVITY_IDLE),
    /** Nothing runs on the device because the tokens of the step have not arrived. */
    WAITING_FOR_DATA(ReasonCode.ACTIVITY_WAITING_FOR_DATA),
    /**
     * The worker is blocked until its part of a checkpoint is written. The worker itself monitors that write for
     * stalls.
     */
    SAVING(ReasonCode.ACTIVITY_SAVING),
    LOADING(ReasonCode.ACTIVITY_LOADING),
    /** Forward and backward passes, including rollouts and the reference model's pass. */
    COMPUTING(ReasonCode.ACTIVITY_COMPUTING),
    VALIDATING(ReasonCode.ACTIVITY_VALIDATING),
    /** Gradient reduction, the optimizer update, or a digest of the weights. */
    UPDATING(ReasonCode.ACTIVITY_UPDATING);

    private final ReasonCode code;

    Activity(ReasonCode code) {
        this.code = code;
    }

    /** Whether an operation runs on the device thread and has to advance the progress counter. */
    public boolean onDevice() {
        return this != IDLE && this != WAITING_FOR_DATA && this != SAVING;
    }

    /** Returns whether the worker is busy computing or saving, so that other workers should keep waiting for it. */
    public boolean isWork() {
        return onDevice() || this == SAVING;
    }

    /** Returns a user-facing description, such as {@code computing gradients}. */
    public Reason reason() {
        return code.of();
    }
}
