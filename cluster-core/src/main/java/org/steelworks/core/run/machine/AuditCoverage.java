package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.run.machine.AuditRecord.Span;

/** Tracks which steps of which workers audits have checked. It is the changeable form of {@link AuditRecord}, without the devices. */
final class AuditCoverage {
    /** Bounds the lists of past steps. Older entries remain in the run's events. */
    private static final int MAX_SPANS = 1000;

    private final Map<String, Span> unchecked = new TreeMap<>();
    private final Map<String, Span> disputed = new TreeMap<>();
    private final List<Span> unverified;
    private final List<Span> superseded;
    private final Set<String> faulty;
    private long lastCleanStep;
    private AuditRecord.Rollback rollback;
    private long supersededGeneration;
    private boolean hadQuorum;

    /** @param generation the newest generation. A folder from another cluster may name a later one */
    AuditCoverage(AuditRecord stored, long generation) {
        stored.unchecked().forEach(span -> unchecked.put(span.worker(), span));
        stored.disputed().forEach(span -> disputed.put(span.worker(), span));
        unverified = new ArrayList<>(stored.unverified());
        superseded = new ArrayList<>(stored.superseded());
        faulty = new TreeSet<>(stored.faulty());
        lastCleanStep = stored.lastCleanStep();
        rollback = stored.rollback();
        supersededGeneration = Math.min(stored.supersededGeneration(), generation);
        hadQuorum = stored.hadQuorum();
    }

    AuditRecord toRecord() {
        return new AuditRecord(
                lastCleanStep,
                List.copyOf(unchecked.values()),
                unverified,
                List.copyOf(disputed.values()),
                superseded,
                List.copyOf(faulty),
                rollback,
                supersededGeneration,
                hadQuorum,
                DeviceHistory.EMPTY);
    }

    /**
     * Notes that only these workers compute the steps after {@code step}. A worker whose steps are all computed again keeps
     * an empty span, because its state may still return.
     */
    void onMembers(List<WorkerId> workers, long step) {
        unchecked.replaceAll((name, span) -> endingAt(step, span));
        addMembers(workers, step);
    }

    /**
     * Notes that the run continues from the state of a generation that it had given up. That generation may have trained on
     * without a coordinator, so any known worker may have computed the unchecked steps through {@code step}.
     */
    void onStateReturned(List<WorkerId> workers, long step) {
        long from = AuditRecord.stepBefore(unchecked.values()).orElse(step) + 1;
        if (from <= step) {
            addMembers(workers, step);
            unchecked.replaceAll(
                    (name, span) -> new Span(name, from, span.to() == null ? null : Math.max(step, span.to())));
        }
    }

    private static Span endingAt(long step, Span span) {
        return new Span(span.worker(), span.from(), span.to() == null ? step : Math.min(step, span.to()));
    }

    private static boolean hasSteps(Span span) {
        return span != null && (span.to() == null || span.from() <= span.to());
    }

    void addMembers(List<WorkerId> workers, long step) {
        hadQuorum |= workers.size() >= AuditRule.QUORUM;
        for (WorkerId worker : workers) {
            unchecked.compute(
                    worker.toString(), (name, span) -> new Span(name, hasSteps(span) ? span.from() : step + 1, null));
        }
    }

    private static List<Span> through(long step, Collection<Span> spans) {
        return spans.stream()
                .map(span -> endingAt(step, span))
                .filter(AuditCoverage::hasSteps)
                .toList();
    }

    /** Records a clean audit, and returns the steps of the workers that missed it. */
    List<Span> onClean(List<WorkerId> workers, long auditStep, long vouchedStep) {
        lastCleanStep = auditStep;
        workers.forEach(worker -> unchecked.remove(worker.toString()));
        List<Span> missed = closeUnchecked(vouchedStep);
        addMembers(workers, vouchedStep);
        return missed;
    }

    /** Gives up the unchecked steps through {@code step}, and returns them. A run that had one worker has none. */
    List<Span> closeUnchecked(long step) {
        boolean alwaysAlone = lastCleanStep == 0
                && unchecked.values().stream().filter(AuditCoverage::hasSteps).count() < 2
                && !hadQuorum;
        List<Span> missed = alwaysAlone ? List.of() : through(step, unchecked.values());
        missed.forEach(span -> append(unverified, span));
        unchecked.clear();
        return missed;
    }

    private static void append(List<Span> spans, Span span) {
        if (spans.size() >= MAX_SPANS) {
            spans.remove(0);
        }
        spans.add(span);
    }

    void dispute(WorkerId worker, long step) {
        disputed.put(worker.toString(), new Span(worker.toString(), lastGoodStep(worker, step) + 1, step));
    }

    /** Returns the last step that is right even if this worker has been faulty since its last clean audit. */
    long lastGoodStep(WorkerId worker, long auditStep) {
        return Stream.of(unchecked, disputed)
                        .map(spans -> spans.get(worker.toString()))
                        .filter(Objects::nonNull)
                        .mapToLong(Span::from)
                        .reduce(auditStep, Math::min)
                - 1;
    }

    /** Records the device that caused the disagreements since {@code lastGoodStep}. */
    void blame(WorkerId worker, long lastGoodStep, long lastWrongStep) {
        refuse(worker);
        // A dispute stays if a clean audit separates its start from this fault.
        disputed.values()
                .removeIf(span -> span.to() != null
                        && span.to() > lastGoodStep
                        && unchecked.containsKey(span.worker())
                        && span.from() >= unchecked.get(span.worker()).from());
        supersede(worker.toString(), lastGoodStep, lastWrongStep);
    }

    void supersede(String worker, long lastGoodStep, long lastWrongStep) {
        if (lastWrongStep > lastGoodStep) {
            append(superseded, new Span(worker, lastGoodStep + 1, lastWrongStep));
        }
    }

    void refuse(WorkerId worker) {
        faulty.add(worker.toString());
    }

    void admit(WorkerId worker) {
        faulty.remove(worker.toString());
    }

    boolean isFaulty(WorkerId worker) {
        return faulty.contains(worker.toString());
    }

    void beginRollback(PendingRollback pending) {
        rollback = new AuditRecord.Rollback(
                pending.lastGoodStep(), pending.reason().english());
    }

    /** Forgets the steps after {@code step}, which a new chapter has superseded. */
    void onChapter(long step, long lastGeneration) {
        supersededGeneration = lastGeneration;
        rollback = null;
        onMembers(List.of(), step);
        unchecked.values().removeIf(span -> !hasSteps(span));
        disputed.values().removeIf(span -> span.from() > step);
        List<Span> remaining = through(step, unverified);
        unverified.clear();
        unverified.addAll(remaining);
    }
}
