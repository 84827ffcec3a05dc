package org.steelworks.core.device;

import com.fasterxml.jackson.annotation.JsonIgnore;
import org.steelworks.core.reason.Reason;

/**
 * A job's verdict that a device computes wrong results. Times are epoch milliseconds on the control node.
 *
 * @param device a GPU's UUID. A CPU, and a GPU that several workers share, have their worker's id instead
 * @param worker the worker that had the device
 * @param proven false if the job's own reward program may have caused the fault. Such a finding only raises an alert
 * @param cleanMs the time of the device's last clean audit or readmission before the finding, or 0
 * @param liftedMs when an operator readmitted the device, or 0
 */
public record Finding(
        String device,
        String worker,
        String job,
        Reason reason,
        boolean proven,
        long foundMs,
        long cleanMs,
        long liftedMs) {
    @JsonIgnore
    public boolean isOpen() {
        return liftedMs == 0;
    }

    Finding withTimes(long lastCleanMs, long readmittedMs) {
        return new Finding(device, worker, job, reason, proven, foundMs, lastCleanMs, readmittedMs);
    }

    /** Whether the device did this work after its last clean audit, and before its readmission. */
    boolean doubts(WorkSpan work) {
        Participant participant = work.participant();
        boolean sameDevice = participant.hasKnownDevice()
                ? participant.device().equals(device)
                : participant.worker().equals(worker);
        return proven
                && sameDevice
                && work.time().untilMs() >= cleanMs
                && (isOpen() || work.time().sinceMs() < liftedMs);
    }
}
