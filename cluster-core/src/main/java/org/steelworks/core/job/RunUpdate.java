package org.steelworks.core.job;

import java.util.List;
import org.steelworks.core.reason.Reason;

/**
 * What a run tells the job scheduler. Local messages, in order. After {@link Finished}, {@link Failed} or {@link Stopped}
 * the run has nothing left to do: the scheduler stops its actor.
 */
public sealed interface RunUpdate {
    /** A stable step. */
    record Progress(long step, long steps, double loss, double tokensPerSecond, long generation, int workers)
            implements RunUpdate {}

    /**
     * A cleaning, or other work that is shared out in units, is so far.
     *
     * @param cleaning null for other work
     * @param sentence how far, for people; empty where the numbers say it
     */
    record Cleaned(long unitsDone, long unitsTotal, JobView.Cleaning cleaning, Reason sentence) implements RunUpdate {}

    /**
     * The newest generation of a training run, whenever it or its members change.
     *
     * @param members the workers of that generation that are still in the run
     * @param device {@code cpu} or {@code cuda}
     */
    record Regrouped(long generation, List<String> members, String device) implements RunUpdate {}

    /** The run continues from {@code step}: from its ledger when a coordinator starts, or from a checkpoint, which loses steps. */
    record Continues(long step, long lostSteps) implements RunUpdate {}

    /** Why no step comes at present, a sentence; empty once it goes on. */
    record Waiting(Reason cause) implements RunUpdate {
        public Waiting(String text) {
            this(Reason.plain(text));
        }

        /** The cause in English. */
        public String reason() {
            return cause.english();
        }
    }

    /** Everything is done; {@code step} is the last one. */
    record Finished(long step) implements RunUpdate {}

    /** The run gave up; {@code cause} says what, where and why. */
    record Failed(long step, Reason cause) implements RunUpdate {
        public Failed(long step, String text) {
            this(step, Reason.plain(text));
        }

        /** The cause in English. */
        public String reason() {
            return cause.english();
        }
    }

    /** Stopped on request, after a checkpoint of {@code step}. */
    record Stopped(long step) implements RunUpdate {}
}
