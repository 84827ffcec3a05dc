package org.steelworks.ops.node.status;

import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.Keyed;

/**
 * An alert: a current problem that needs an operator.
 *
 * @param kind the type of problem
 * @param subject the affected job, worker, node or path, or empty for the whole cluster
 * @param sinceMs when the problem began, in epoch milliseconds
 * @param arguments the arguments of the kind's message templates
 * @param detail the cause as it was reported, possibly empty
 * @param variant selects the texts that fit the subject's present state
 * @param jobs the jobs whose results this problem makes doubtful
 */
public record Alert(
        Kind kind,
        String subject,
        long sinceMs,
        List<String> arguments,
        Reason detail,
        Variant variant,
        List<String> jobs) {
    public Alert {
        arguments = List.copyOf(arguments);
        jobs = List.copyOf(jobs);
    }

    public Alert(Kind kind, String subject, long sinceMs, List<String> arguments, Reason detail) {
        this(kind, subject, sinceMs, arguments, detail, Variant.USUAL, List.of());
    }

    Alert since(long ms) {
        return new Alert(kind, subject, ms, arguments, detail, variant, jobs);
    }

    /** Whether the alert is about a job, or about a worker's effect on it. */
    public boolean concernsJob(String job) {
        return switch (kind) {
            case WORKER_FAULTY, WORKER_EXCLUDED, WORKER_SLOW, LINK_SLOW, WORKERS_REFUSED ->
                arguments.contains(job) || jobs.contains(job);
            default -> subject.equals(job);
        };
    }

    /** A state of the subject that needs other texts than the usual ones. */
    public enum Variant implements Keyed {
        USUAL,
        /** The worker is not in the cluster. */
        ABSENT,
        /** The job has ended. */
        ENDED,
        /** A finding names the device that caused the dispute. */
        EXPLAINED,
        /** The run has discarded the disputed steps. */
        SUPERSEDED,
        /** Only the starts of the jobs are doubtful. */
        INHERITED,
        /** A backup is the newest state that the cluster knows. */
        RESTORED,
        /** The database was not recovered completely. */
        INCOMPLETE,
        /** A control node was restored, and the database did not go back. */
        INTACT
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
        WORKER_FAULTY(Severity.URGENT),
        AUDIT_DISPUTED(Severity.URGENT),
        NODE_UNREACHABLE(Severity.URGENT),
        NODE_LOST(Severity.URGENT),
        WORKER_GIVEN_UP(Severity.URGENT),
        DRIVER_HANGS(Severity.URGENT),
        JOB_REPEATS(Severity.URGENT),
        JOB_STUCK(Severity.URGENT),
        JOB_WAITS(Severity.URGENT),
        JOB_FAILED(Severity.URGENT),
        JOB_TOO_LARGE(Severity.URGENT),
        STEPS_SKIPPED(Severity.URGENT),
        JOURNAL_WENT_BACK(Severity.SOON),
        WORKER_EXCLUDED(Severity.SOON),
        RESULTS_DOUBTFUL(Severity.SOON),
        GPU_ERRORS(Severity.SOON),
        WORKERS_IDLE(Severity.SOON),
        NODE_REFUSED(Severity.SOON),
        WORKER_RESTARTS(Severity.SOON),
        WORKERS_REFUSED(Severity.SOON),
        WORKER_SLOW(Severity.SOON),
        LINK_SLOW(Severity.SOON),
        DATA_SLOW(Severity.SOON),
        CONTROL_NODES_MISSING(Severity.SOON),
        DATABASE_UNREACHABLE(Severity.SOON),
        COPY_FAILS(Severity.SOON),
        COPY_BEHIND(Severity.SOON),
        CERTIFICATE_ENDS(Severity.SOON),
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
