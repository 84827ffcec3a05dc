package org.steelworks.ops.node.status;

import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.Keyed;

/**
 * An alert: a current problem that needs an operator.
 *
 * @param kind the type of problem
 * @param subject the affected job, worker, node or path, or empty for the whole cluster
 * @param sinceMs when the problem began, in epoch milliseconds
 * @param arguments the arguments of the kind's message templates
 * @param detail the cause as it was reported, possibly empty
 */
public record Alert(Kind kind, String subject, long sinceMs, List<String> arguments, Reason detail) {
    public Alert {
        arguments = List.copyOf(arguments);
    }

    /** Whether the alert is about a job, or about a worker's effect on it. */
    public boolean concernsJob(String job) {
        return switch (kind) {
            case WORKER_FAULTY, WORKER_SLOW, WORKERS_REFUSED -> arguments.contains(job);
            case WORKER_EXCLUDED ->
                detail.is(ReasonCode.NAMED)
                        && detail.arguments().get(0).english().equals(job);
            default -> subject.equals(job);
        };
    }

    /** How quickly an operator should respond. */
    public enum Severity {
        /** Work is blocked, or is about to be lost. */
        URGENT,
        /** Work continues, but is degraded or will stop eventually. */
        SOON
    }

    /** The types of alerts, most severe first. */
    public enum Kind implements Keyed {
        NO_SCHEDULER(Severity.URGENT),
        SCHEDULER_REFUSES(Severity.URGENT),
        DISK_FULL(Severity.URGENT),
        CHECKPOINTS_FAIL(Severity.URGENT),
        JOB_FAILED(Severity.URGENT),
        JOB_REPEATS(Severity.URGENT),
        JOB_STUCK(Severity.URGENT),
        JOB_TOO_LARGE(Severity.URGENT),
        JOB_WAITS(Severity.URGENT),
        NODE_UNREACHABLE(Severity.URGENT),
        NODE_LOST(Severity.URGENT),
        WORKER_GIVEN_UP(Severity.URGENT),
        WORKER_FAULTY(Severity.URGENT),
        AUDIT_DISPUTED(Severity.URGENT),
        STEPS_SKIPPED(Severity.URGENT),
        WORKER_EXCLUDED(Severity.SOON),
        GPU_ERRORS(Severity.SOON),
        NODE_REFUSED(Severity.SOON),
        WORKER_RESTARTS(Severity.SOON),
        WORKERS_REFUSED(Severity.SOON),
        WORKER_SLOW(Severity.SOON),
        DATA_SLOW(Severity.SOON),
        CONTROL_NODES_MISSING(Severity.SOON),
        CHECKPOINT_OLD(Severity.SOON),
        MIRROR_BEHIND(Severity.SOON),
        DISK_LOW(Severity.SOON),
        SHARED_MEMORY_FULL(Severity.SOON),
        CLOCK_WRONG(Severity.SOON);

        private final Severity severity;

        Kind(Severity severity) {
            this.severity = severity;
        }

        public Severity severity() {
            return severity;
        }
    }
}
