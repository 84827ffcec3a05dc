package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import org.steelworks.core.reason.Reason;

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
 */
public record AuditRecord(
        long lastCleanStep,
        List<Span> unchecked,
        List<Span> unverified,
        List<Span> disputed,
        List<Span> superseded,
        List<String> faulty,
        Rollback rollback,
        long supersededGeneration,
        boolean hadQuorum) {
    public static final AuditRecord EMPTY =
            new AuditRecord(0, List.of(), List.of(), List.of(), List.of(), List.of(), null, 0, false);

    public AuditRecord {
        unchecked = List.copyOf(unchecked);
        unverified = List.copyOf(unverified);
        disputed = List.copyOf(disputed);
        superseded = List.copyOf(superseded);
        faulty = List.copyOf(faulty);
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
        }
        if (rollback != null) {
            steps.add(rollback.lastGoodStep());
        }
        return steps;
    }

    static OptionalLong stepBefore(Collection<Span> spans) {
        return spans.stream().mapToLong(span -> span.from() - 1).min();
    }
}
