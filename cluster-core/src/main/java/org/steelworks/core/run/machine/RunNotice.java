package org.steelworks.core.run.machine;

import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.Keyed;

/**
 * Something worth telling of a run: one line of {@code events.jsonl}.
 *
 * @param type what happened
 * @param generation number of the generation concerned
 * @param worker worker concerned, or empty
 * @param step step concerned, or -1 where it concerns none
 * @param cause why
 * @param recoverySeconds seconds from the loss to the next decided step for RECOVERED, else NaN
 */
public record RunNotice(Type type, long generation, String worker, long step, Reason cause, double recoverySeconds) {
    /** Kinds of notices. */
    public enum Type implements Keyed {
        WAITING,
        EXAMPLES,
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
        DATA_STEADY;
    }

    public static RunNotice of(Type type, long generation, String worker, long step, Reason reason) {
        return new RunNotice(type, generation, worker, step, reason, Double.NaN);
    }

    /** A notice with a text that has no code. */
    public static RunNotice of(Type type, long generation, String worker, long step, String text) {
        return of(type, generation, worker, step, Reason.plain(text));
    }

    /** The cause in English. */
    public String reason() {
        return cause.english();
    }
}
