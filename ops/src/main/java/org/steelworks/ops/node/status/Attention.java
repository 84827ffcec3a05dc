package org.steelworks.ops.node.status;

import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.Keyed;

/**
 * One way in which the cluster needs a person, now.
 *
 * @param kind what is wrong
 * @param subject job, worker, node or path that it is about; empty for the cluster
 * @param sinceMs wall-clock time, milliseconds since 1970
 * @param words what fills the places of the kind's sentences, in their order
 * @param detail why, in the words of whoever noticed it; may be empty
 */
public record Attention(Kind kind, String subject, long sinceMs, List<String> words, Reason detail) {
    public Attention {
        words = List.copyOf(words);
    }

    /** How soon somebody should come. */
    public enum Severity {
        /** Work stands still, or is about to be lost. */
        URGENT,
        /** It goes on, but not for ever, or not as well as it could. */
        SOON
    }

    /** What can be wrong, worst first. */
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
