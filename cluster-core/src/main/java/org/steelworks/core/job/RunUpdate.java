package org.steelworks.core.job;

import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.Dispute;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Trust;
import org.steelworks.core.reason.Reason;

/**
 * A local, ordered message from a run to the job scheduler. {@link Finished}, {@link Failed} and {@link Stopped} are
 * final, and the scheduler then stops the run's actor.
 */
public sealed interface RunUpdate {
    /** Training progress as of a stable step. {@code leading} is null if the run leads with its loss. */
    record Progress(
            long step,
            long steps,
            double loss,
            double tokensPerSecond,
            long generation,
            int workers,
            LeadingMetric leading)
            implements RunUpdate {}

    /**
     * The progress of preprocessing or of other work that is divided into units.
     *
     * @param preprocessingStats the preprocessing statistics, or null for other work
     * @param message a user-facing progress message, or empty if the numbers suffice
     */
    record UnitProgress(long unitsDone, long unitsTotal, JobView.Cleaning preprocessingStats, Reason message)
            implements RunUpdate {}

    /**
     * Reports a training run's current generation. Sent whenever the generation or its members change.
     *
     * @param members the workers of that generation that are still in the run
     * @param device {@code cpu} or {@code cuda}
     */
    record Regrouped(long generation, List<String> members, String device) implements RunUpdate {}

    /**
     * Reports that the run resumes from {@code step}. The step comes from the ledger when a coordinator starts, or from
     * a checkpoint after a rollback. {@code lostSteps} is the number of steps rolled back.
     */
    record ResumedFrom(long step, long lostSteps) implements RunUpdate {}

    /**
     * What the scheduler must respect when it moves workers. Sent on each change.
     *
     * @param usableWorkers the most workers that the run can use at present
     * @param canSave false while its checkpoints or its ledger cannot be written
     */
    record Limits(int usableWorkers, boolean canSave) implements RunUpdate {
        public static final Limits NONE = new Limits(Integer.MAX_VALUE, true);
    }

    /** The run has released its workers for good, but its result has to wait for its files or their mirror. */
    record Released() implements RunUpdate {}

    /** The kind of device in the run's fingerprint. Sent when the run has read or taken one, and on each change. */
    record KindFound(DeviceKind kind) implements RunUpdate {}

    /**
     * Every worker of this kind has refused the job. A run may repeat it until it gets other slots or ends, so the job may
     * have another kind by now. See {@link RunCommand.Slots#replaceableKind}.
     */
    record Unfit(DeviceKind kind) implements RunUpdate {}

    /** The lock of the run's folder has this fencing number, which is above the scheduler's. The run has done nothing. */
    record Fenced(long fence) implements RunUpdate {
        /** A folder's owner can write any number into its lock. A larger one than this must not be reported. */
        public static final long MAX = 1L << 50;
    }

    /** An observation for the cluster's record of devices. */
    sealed interface AboutDevices extends RunUpdate {}

    /** @param cleanMs the time of each device's clean audit */
    record Audited(Map<String, Long> cleanMs) implements AboutDevices {}

    record Disputed(Dispute dispute) implements AboutDevices {}

    /** @param mayExclude whether the settings allow an automatic exclusion */
    record Found(Finding finding, boolean mayExclude) implements AboutDevices {}

    /** The state of the run's newest step. Sent on each change. */
    record Assessed(Trust trust) implements RunUpdate {}

    /** The run's latest figures. */
    record Measured(JobView.Results results) implements RunUpdate {}

    /** Why the run is not advancing. An empty cause means that it has resumed. */
    record Waiting(Reason cause) implements RunUpdate {
        public Waiting(String text) {
            this(Reason.plain(text));
        }

        /** The cause in English. */
        public String reason() {
            return cause.english();
        }
    }

    /**
     * The run completed, and {@code step} was its last step.
     *
     * @param caveat what a user of the result must know, such as skipped steps. Usually empty
     */
    record Finished(long step, Reason caveat) implements RunUpdate {
        public Finished(long step) {
            this(step, Reason.NONE);
        }
    }

    /** The run failed. */
    record Failed(long step, Reason cause) implements RunUpdate {
        public Failed(long step, String text) {
            this(step, Reason.plain(text));
        }

        /** The cause in English. */
        public String reason() {
            return cause.english();
        }
    }

    /**
     * Stopped on request or for a round of its sweep, after a checkpoint of {@code step}.
     *
     * @param haltValidation the validation loss or reward at that round, which may be NaN. Empty for any other stop
     */
    record Stopped(long step, OptionalDouble haltValidation) implements RunUpdate {
        public Stopped(long step) {
            this(step, OptionalDouble.empty());
        }
    }
}
