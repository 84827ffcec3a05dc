package org.steelworks.core.device;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a {@link WorkSpan}, as {@code audits.json} and the run journal have it. Fields may only be added.
 * Decisions read the span, so only this class knows which case a null, a 0 or an empty string stands for.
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
        String foundBy,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String sharedGpu) {
    public Work {
        if (Stream.of(worker, device, state, foundBy).anyMatch(Objects::isNull) || from < 1) {
            throw new IllegalArgumentException("work needs a worker, a device and a state, and starts at step 1");
        }
    }

    /**
     * Creates work whose device and time are not known.
     *
     * @param to null if the last step is not known either
     */
    public static Work undated(String worker, long from, @Nullable Long to, Trust.State state) {
        return new Work(worker, "", from, to, 0, 0, 0L, 0, state, "", null);
    }

    /** Creates the work of a run's first steps, if no file says which workers computed them. */
    public static Work ofUnknownWorkers(long lastStep, Trust.State state) {
        return undated("", 1, lastStep, state);
    }

    static Work of(WorkSpan span) {
        Participant participant = span.participant();
        StepRange steps = span.steps();
        return new Work(
                participant.worker(),
                participant.hasKnownDevice() ? participant.device() : "",
                steps.from(),
                steps instanceof StepRange.Open ? null : steps.to(),
                steps instanceof StepRange.Unconfirmed unconfirmed ? unconfirmed.recordedTo() : 0,
                span.time().sinceMs(),
                span.isOngoing() ? null : span.time().untilMs(),
                span.generation(),
                span.standing().state(),
                span.standing().job(),
                participant instanceof Participant.SharedGpu shared ? shared.card() : null);
    }

    WorkSpan toSpan() {
        return new WorkSpan(participant(), steps(), time(), generation, standing());
    }

    private Participant participant() {
        if (device.isEmpty()) {
            return worker.isEmpty() ? new Participant.UnknownWorkers() : new Participant.UnknownDevice(worker);
        }
        if (sharedGpu != null) {
            return new Participant.SharedGpu(worker, sharedGpu);
        }
        return device.equals(worker) ? new Participant.NamedDevice(worker) : new Participant.OwnGpu(worker, device);
    }

    private StepRange steps() {
        if (to == null) {
            return new StepRange.Open(from);
        }
        return recordedTo == 0 ? new StepRange.Closed(from, to) : new StepRange.Unconfirmed(from, to, recordedTo);
    }

    private TimeRange time() {
        if (untilMs == null) {
            return new TimeRange.Ongoing(sinceMs);
        }
        return sinceMs == 0 && untilMs == 0 ? new TimeRange.Undated() : new TimeRange.Ended(sinceMs, untilMs);
    }

    private Standing standing() {
        return switch (state) {
            case UNCHECKED -> foundBy.isEmpty() ? new Standing.Unchecked() : new Standing.Revoked(foundBy);
            case AUDITED -> new Standing.Audited();
            case DOUBTFUL -> foundBy.isEmpty() ? new Standing.Suspect() : new Standing.Faulty(foundBy);
        };
    }
}
