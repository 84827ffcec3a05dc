package org.steelworks.core.run.machine;

import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.Keyed;

/**
 * An event of a run: one line of {@code events.jsonl}.
 *
 * @param generation the number of the affected generation
 * @param worker the affected worker, or empty
 * @param step the affected step, or -1 if there is none
 * @param recoverySeconds for RECOVERED, the seconds from the fault to the next decided step, otherwise NaN
 */
public record RunNotice(Type type, long generation, String worker, long step, Reason cause, double recoverySeconds) {
    /** Kinds of notices. */
    public enum Type implements Keyed {
        WAITING,
        EXAMPLES,
        /** An input or the reward program has other content than the run began with. */
        INPUT_CHANGED,
        JOINED,
        LOST,
        EXPELLED,
        STOPPING,
        GENERATION,
        READY,
        RECOVERED,
        ROLLBACK,
        OVERDUE,
        NON_FINITE,
        DIFFERS,
        SLOW,
        STEADY,
        CHECKPOINT,
        CHECKPOINT_FAILED,
        MIRRORED,
        MIRROR_FAILED,
        MIRROR_RECOVERED,
        RESTORED,
        DATA_ADDED,
        DATA_MIXED,
        CHAPTER,
        FEED,
        WORKING,
        REPEATING,
        VALIDATED,
        ENDED,
        FAILED,
        NETWORK,
        DATA_SLOW,
        DATA_STEADY,
        FAULTY,
        SKIPPED,
        AUDITED,
        DISPUTED,
        UNVERIFIED,
        /** A new run uses the stock kernels or upcast matmuls, because the faster ones failed. */
        KERNELS,
        /** A finished run has computed its doubtful steps again. */
        REPAIRED,
        /** The notice's worker is the name of a machine. */
        LINK_SLOW,
        LINK_STEADY,
        /** The run continues, but probably does not learn what its user meant. */
        WARNING;
    }

    public static RunNotice of(Type type, long generation, String worker, long step, Reason reason) {
        return new RunNotice(type, generation, worker, step, reason, Double.NaN);
    }

    /** Creates a notice from free text that has no reason code. */
    public static RunNotice of(Type type, long generation, String worker, long step, String text) {
        return of(type, generation, worker, step, Reason.plain(text));
    }

    /** The cause in English. */
    public String reason() {
        return cause.english();
    }
}
