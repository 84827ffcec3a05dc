package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.id.WorkerId;

/** Decides whether the audits of one step prove a device faulty. */
final class AuditRule {
    /** Two workers have no majority. */
    static final int QUORUM = 3;

    /**
     * A lasting fault is outvoted three times in a vote. If three devices all have random results at the same rate, six
     * dissents in a row come from one of them in 0.4 % of the cases.
     */
    private static final int OUTVOTED_TO_BLAME = 6;

    /** An intermittent fault can pass one vote. */
    private static final int MAX_CLEAN_ATTEMPTS = 2;

    record Attempt(List<WorkerId> workers, AuditResult result) {
        List<WorkerId> suspects() {
            return result.suspects().stream().map(workers::get).toList();
        }
    }

    sealed interface Verdict {}

    record Clean() implements Verdict {}

    record Repeat() implements Verdict {}

    record FaultyDevice(WorkerId worker) implements Verdict {}

    /** Results differ, but no single device can be blamed. */
    record Unexplained() implements Verdict {}

    private AuditRule() {}

    /** @param attempts oldest first */
    static Verdict decide(List<Attempt> attempts) {
        List<Attempt> failed = attempts.stream()
                .filter(attempt -> !attempt.result().involved().isEmpty())
                .toList();
        if (failed.isEmpty()) {
            return new Clean();
        }
        List<WorkerId> present = attempts.get(attempts.size() - 1).workers();
        List<WorkerId> suspects = new ArrayList<>(present);
        failed.forEach(attempt -> suspects.retainAll(attempt.suspects()));
        if (suspects.isEmpty() || present.size() < QUORUM || attempts.size() - failed.size() >= MAX_CLEAN_ATTEMPTS) {
            return new Unexplained();
        }
        int outvoted =
                failed.stream().mapToInt(attempt -> attempt.result().outvoted()).sum();
        return outvoted >= OUTVOTED_TO_BLAME ? new FaultyDevice(suspects.get(0)) : new Repeat();
    }
}
