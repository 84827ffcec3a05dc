package org.steelworks.core.device;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.reason.Reason;

/**
 * A job's verdict that a device computes wrong results. Times are epoch milliseconds on the control node.
 *
 * @param device a GPU's UUID. A CPU, and a GPU that several workers share, have their worker's id instead
 * @param worker the worker that had the device
 * @param proven false if the job's own reward program may have caused the fault. Such a finding only raises an alert
 * @param cleanMs the time of the device's last clean audit or readmission before the finding, or 0
 * @param liftedMs when an operator readmitted the device, or 0
 * @param sharedGpu the UUID of the device, if several workers share it. Otherwise null, as before release 0.5.0
 */
public record Finding(
        String device,
        String worker,
        String job,
        Reason reason,
        boolean proven,
        long foundMs,
        long cleanMs,
        long liftedMs,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String sharedGpu) {
    /** Creates a finding about a device that its worker does not share. */
    public Finding(
            String device,
            String worker,
            String job,
            Reason reason,
            boolean proven,
            long foundMs,
            long cleanMs,
            long liftedMs) {
        this(device, worker, job, reason, proven, foundMs, cleanMs, liftedMs, null);
    }

    @JsonIgnore
    public boolean isOpen() {
        return liftedMs == 0;
    }

    Finding withTimes(long lastCleanMs, long readmittedMs) {
        return new Finding(device, worker, job, reason, proven, foundMs, lastCleanMs, readmittedMs, sharedGpu);
    }

    /** Whether both are copies of one verdict. Their records may know different audits and readmissions. */
    boolean isSameVerdict(Finding other) {
        return equals(other.withTimes(cleanMs, liftedMs));
    }

    /** Whether the device did this work after its last clean audit, and before its readmission. */
    boolean doubts(WorkSpan work) {
        return names(work.participant()) && reaches(work) && work.time().untilMs() >= cleanMs;
    }

    /**
     * Whether no audit may vouch for this work, because the device did it before its readmission. Audited work also loses
     * its label if another worker did it on the same card, or if its device is not known. Until its audit, such work is left
     * alone, so that a finding about its own worker can still doubt it.
     */
    boolean revokes(WorkSpan work) {
        Participant participant = work.participant();
        boolean mayBeSameCard =
                !participant.hasKnownDevice() || participant.card().equals(sharedGpu == null ? device : sharedGpu);
        return reaches(work) && (names(participant) || (mayBeSameCard && work.is(Trust.State.AUDITED)));
    }

    private boolean names(Participant participant) {
        return participant.hasKnownDevice()
                ? participant.device().equals(device)
                : participant.worker().equals(worker);
    }

    private boolean reaches(WorkSpan work) {
        return proven && (isOpen() || work.time().sinceMs() < liftedMs);
    }
}
