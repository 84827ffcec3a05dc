package org.steelworks.ops.node.status;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.TreeSet;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.digest.Sha256;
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
 * @param acknowledgement null while the alert is open
 */
public record Alert(
        Kind kind,
        String subject,
        long sinceMs,
        List<String> arguments,
        Reason detail,
        Variant variant,
        List<String> jobs,
        Acknowledgement acknowledgement) {
    private static final int ID_LENGTH = 12;

    public Alert {
        arguments = List.copyOf(arguments);
        jobs = List.copyOf(jobs);
    }

    public Alert(
            Kind kind,
            String subject,
            long sinceMs,
            List<String> arguments,
            Reason detail,
            Variant variant,
            List<String> jobs) {
        this(kind, subject, sinceMs, arguments, detail, variant, jobs, null);
    }

    public Alert(Kind kind, String subject, long sinceMs, List<String> arguments, Reason detail) {
        this(kind, subject, sinceMs, arguments, detail, Variant.USUAL, List.of());
    }

    Alert since(long ms) {
        return new Alert(kind, subject, ms, arguments, detail, variant, jobs, acknowledgement);
    }

    public Alert with(Acknowledgement seen) {
        return new Alert(kind, subject, sinceMs, arguments, detail, variant, jobs, seen);
    }

    /** Whether nobody has acknowledged it. */
    public boolean isOpen() {
        return acknowledgement == null;
    }

    /**
     * Identifies the problem alike on every control node, and after a restart. A condition that ends and returns has the same
     * id, so {@link Acknowledgements} watches for its end.
     */
    public String id() {
        MessageDigest digest = Sha256.digest();
        digest.update(String.join("\n", kind.key(), subject, occurrence()).getBytes(StandardCharsets.UTF_8));
        return Sha256.hex(digest).substring(0, ID_LENGTH);
    }

    /** What tells two problems of one kind and subject apart. It leaves out figures that drift, such as free space. */
    private String occurrence() {
        return switch (kind) {
            case JOURNAL_WENT_BACK,
                    GPU_ERRORS,
                    CONTROL_NODES_MISSING,
                    CERTIFICATE_ENDS,
                    WORKERS_REFUSED,
                    WORKER_SLOW,
                    LINK_SLOW -> String.join("\n", arguments);
            case DISK_FULL, DISK_LOW, SHARED_MEMORY_FULL -> arguments.get(1);
            case JOB_WAITS, JOB_REPEATS -> detail.code();
            case RESULTS_DOUBTFUL -> String.join("\n", new TreeSet<>(jobs));
            default -> kind.isDated() ? Long.toString(sinceMs) : "";
        };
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

        /** Whether it reports something that is over, so that an acknowledgement settles it. */
        public boolean isPast() {
            return this == JOURNAL_WENT_BACK || this == JOB_FAILED || this == STEPS_SKIPPED;
        }

        /** Whether its start is a recorded time, instead of the time at which a control node noticed it. */
        boolean isDated() {
            return isPast() || this == WORKER_FAULTY || this == WORKER_EXCLUDED || this == AUDIT_DISPUTED;
        }

        /** The journal stores acknowledgements, so it must be writable. */
        public boolean canBeAcknowledged() {
            return this != NO_SCHEDULER && this != SCHEDULER_REFUSES;
        }
    }
}
