package org.steelworks.core.run.machine;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.device.Names;
import org.steelworks.core.device.Trust;
import org.steelworks.core.device.Work;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * What a run's audits have established. It is stored in the run folder.
 *
 * @param lastCleanStep the step of the last audit in which all workers agreed, or 0
 * @param unchecked for each worker, the steps since its last clean audit
 * @param unverified the steps of workers that left without an audit
 * @param disputed the steps of workers whose results differed, although none could be blamed
 * @param superseded the steps that were computed again because of a faulty worker
 * @param faulty the workers that the run refuses
 * @param rollback a rollback that has not finished, or null
 * @param supersededGeneration workers' state from generations up to this one must not be used
 * @param hadQuorum whether the run has ever had enough workers to outvote one
 * @param devices which devices computed which steps. Absent in the files of earlier releases, and then derived from the
 *     other fields
 */
@RecordBuilder
public record AuditRecord(
        long lastCleanStep,
        List<Span> unchecked,
        List<Span> unverified,
        List<Span> disputed,
        List<Span> superseded,
        List<String> faulty,
        Rollback rollback,
        long supersededGeneration,
        boolean hadQuorum,
        DeviceHistory devices)
        implements AuditRecordBuilder.With {
    public static final AuditRecord EMPTY =
            new AuditRecord(0, List.of(), List.of(), List.of(), List.of(), List.of(), null, 0, false, null);

    public AuditRecord {
        unchecked = List.copyOf(unchecked);
        unverified = List.copyOf(unverified);
        disputed = List.copyOf(disputed);
        superseded = List.copyOf(superseded);
        faulty = List.copyOf(faulty);
        devices = devices == null ? derivedHistory(lastCleanStep, unchecked, unverified) : devices;
    }

    private static DeviceHistory derivedHistory(long lastCleanStep, List<Span> unchecked, List<Span> unverified) {
        return DeviceHistory.EMPTY
                .plus(
                        lastCleanStep == 0
                                ? Stream.empty()
                                : Stream.of(Work.ofUnknownWorkers(lastCleanStep, Trust.State.AUDITED)))
                .plus(work(unverified, Trust.State.UNCHECKED))
                .plus(work(unchecked, Trust.State.UNCHECKED));
    }

    private static Stream<Work> work(List<Span> spans, Trust.State state) {
        return spans.stream().map(span -> Work.undated(span.worker(), span.from(), span.to(), state));
    }

    /**
     * Returns the state of the weights after a step. This is the only rule for it.
     *
     * @param step {@link Long#MAX_VALUE} for the newest
     */
    public Trust trustAt(long step) {
        Trust trust = devicesAndDisputes().trustAt(step);
        if (rollback == null
                || step <= rollback.lastGoodStep()
                || (trust.isDoubtful() && !trust.devices().isEmpty())
                || trust.inherited()) {
            return trust;
        }
        Reason reason = ReasonCode.TRUST_ROLLBACK_PENDING.of(rollback.lastGoodStep(), rollback.reason());
        return new Trust(Trust.State.DOUBTFUL, reason, rollback.lastGoodStep(), false, List.of());
    }

    private DeviceHistory devicesAndDisputes() {
        return devices.plus(work(disputed, Trust.State.DOUBTFUL).map(devices::dated));
    }

    /** Returns the record of a new run that starts from a step of this one, whose folder is {@code run}. */
    public AuditRecord asStartOf(String run, long step, long nowMs) {
        Stream<Work> superseded = Stream.ofNullable(rollback)
                .map(pending -> Work.undated(Names.of(faulty), pending.lastGoodStep() + 1, null, Trust.State.DOUBTFUL));
        return EMPTY.withDevices(devicesAndDisputes().plus(superseded).asStartOf(run, step, nowMs));
    }

    /**
     * Steps in which a worker took part.
     *
     * @param to the last step, or null while the worker trains
     */
    public record Span(String worker, long from, Long to) {
        public Span {
            if (worker == null || from < 1) {
                throw new IllegalArgumentException("steps need a worker, and start at 1");
            }
        }
    }

    public record Rollback(long lastGoodStep, String reason) {
        public Rollback {
            if (reason == null || lastGoodStep < 0) {
                throw new IllegalArgumentException("a rollback needs a reason, and a step of at least 0");
            }
        }

        public PendingRollback toPending() {
            return new PendingRollback(lastGoodStep, Reason.plain(reason), List.of());
        }
    }

    /**
     * Returns the steps that the run may return to. Retention keeps the newest checkpoint at or before each.
     *
     * @param finished whether the run has decided its last step, so that no audit will follow
     */
    public List<Long> rollbackSteps(boolean finished) {
        List<Long> steps = new ArrayList<>();
        stepBefore(disputed).ifPresent(steps::add);
        if (!finished) {
            stepBefore(unchecked).ifPresent(steps::add);
            steps.addAll(devices.stepsBeforeDepartures());
        }
        devices.ownDoubt().ifPresent(doubt -> steps.add(doubt.lastGoodStep()));
        if (rollback != null) {
            steps.add(rollback.lastGoodStep());
        }
        return steps;
    }

    static OptionalLong stepBefore(Collection<Span> spans) {
        return spans.stream().mapToLong(span -> span.from() - 1).min();
    }
}
