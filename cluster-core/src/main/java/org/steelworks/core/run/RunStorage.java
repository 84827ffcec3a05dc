package org.steelworks.core.run;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.WorkerTime;

/**
 * The coordinator's interface to a run's storage. Methods are called in order on the coordinator's thread and never
 * block. If a returned future fails, writes are no longer reliable, so the coordinator is restarted and reopens the
 * files.
 */
public interface RunStorage {
    /**
     * The state found when the run's files are opened.
     *
     * @param lastRecordedStep the last step in both the ledger and the metrics
     * @param published the step of this recipe's newest checkpoint with valid checksums, or 0 if there is none
     * @param data where the newest data changes take effect
     * @param hasPendingDataChanges whether further data changes have not been assigned a step yet
     * @param chapter the current chapter according to the folder. Its fingerprint is null if the folder does not record
     *     it
     * @param validationMissing whether the last recorded step still lacks its validation
     * @param requiredRollback why the run must roll back before it uses any state, or null
     * @param mayLackCorrection whether a release without the {@linkplain Fingerprint#CORRECTION correction} may have
     *     computed recorded steps
     */
    @RecordBuilder
    record History(
            long lastRecordedStep,
            long published,
            DataPlace data,
            boolean hasPendingDataChanges,
            Chapter chapter,
            boolean validationMissing,
            PendingRollback requiredRollback,
            AuditRecord audits,
            boolean mayLackCorrection)
            implements RunStorageHistoryBuilder.With {
        /** Creates the history of a run that only corrected releases have computed. */
        public History(
                long lastRecordedStep,
                long published,
                DataPlace data,
                boolean hasPendingDataChanges,
                Chapter chapter,
                boolean validationMissing,
                PendingRollback requiredRollback,
                AuditRecord audits) {
            this(
                    lastRecordedStep,
                    published,
                    data,
                    hasPendingDataChanges,
                    chapter,
                    validationMissing,
                    requiredRollback,
                    audits,
                    false);
        }
    }

    /**
     * Describes applied data changes for the event log. A field is empty if there was no change of its kind.
     *
     * @param added describes the added shards
     * @param mixed describes the new data mixture weights
     */
    record DataChangeSummary(String added, String mixed) {}

    /**
     * The starting state (a checkpoint or the initial weights) for a generation that has no state in memory, and why it
     * was chosen. {@code base} is null if the run cannot resume.
     */
    record FoundBase(Base base, Reason reason) {}

    /** The result of recording steps. */
    sealed interface Outcome {}

    /** The steps are on disk in the ledger and the metrics. */
    record Durable(RunProgress progress) implements Outcome {}

    /** A replayed step differs from its ledger entry, so the run must not continue. */
    record ReplayMismatch(String reason) implements Outcome {}

    /** The result of reading or appending recorded replies. */
    sealed interface Replies {}

    /** A micro-batch's entries, oldest first. */
    record ReplyEntries(List<ReplyEntry> entries) implements Replies {}

    /** The record cannot be used, so the run must fail. The message names the file and a remedy. */
    record UnusableReplies(String message) implements Replies {}

    /** Callbacks from storage to the coordinator. */
    interface Host {
        /**
         * Starts a child of the coordinator on the blocking dispatcher. If the child terminates, so does the
         * coordinator.
         */
        <T> ActorRef<T> spawn(Behavior<T> behavior, String name);

        /**
         * Reports that a checkpoint is on this node's disk, and that storage can accept parts of the next one.
         * Thread-safe.
         */
        void onCheckpointStored(long step);

        /** Reports that a checkpoint is valid and on disk. Thread-safe. */
        void published(long step);

        /** Reports why steps cannot be written to disk, or an empty reason once they can. Thread-safe. */
        void onStorageBlocked(Reason reason);

        /** Reports that the checkpoint of this step failed. Thread-safe. */
        void publishFailed(long step, Reason reason);
    }

    /** Opens or creates the files. Must be called first. */
    CompletionStage<History> open();

    /** Connects storage to the coordinator. Must be the next call after {@link #open} completes. */
    void start(Host host);

    /**
     * Announces a new generation. A save in flight is abandoned unless the plan continues it.
     *
     * @param peakFlops the peak FLOP/s of one member's device, or NaN if unknown
     */
    void onNewGeneration(GenerationPlan plan, Fingerprint fingerprint, double peakFlops);

    /** Writes steps, in order; completes once they are durable. */
    CompletionStage<Outcome> record(List<StableStep> steps);

    /** Notes that an earlier coordinator has recorded or compared the members' step, so that its checkpoint need not wait. */
    void confirm(long step);

    /** Adds the validation loss to the last recorded step, before any later step is written. */
    void recordValidation(long step, double loss);

    /** Makes all recorded steps durable now instead of with the next group commit. */
    void flush();

    /**
     * Completes once the folder accepts writes. The coordinator waits for it before a data change or a chapter, because
     * either would fail on a full disk.
     */
    CompletionStage<Done> awaitSpace();

    /**
     * Schedules the pending data changes after {@code changePoint.step()}, or after the ledger's last step if that is later.
     * The feed serves the changed data from the next generation on.
     *
     * @return a description of the changes, once they are durable
     */
    CompletionStage<DataChangeSummary> scheduleDataChanges(DataPlace changePoint);

    /**
     * Finds the newest valid checkpoint of a chapter, whose fingerprint must be known. The first chapter falls back to
     * the initial weights.
     */
    CompletionStage<FoundBase> findBase(Chapter chapter);

    /**
     * Begins the chapter after {@code current}, for workers with another fingerprint. It starts from the newest valid
     * checkpoint or the initial weights, and supersedes later records.
     *
     * @return the new chapter, once it is durable
     */
    CompletionStage<Chapter> beginChapter(Chapter current, Fingerprint fingerprint);

    /**
     * Rolls back suspect state by beginning the chapter after {@code current} with the same fingerprint. It starts from
     * the newest valid checkpoint at or before step {@code trustedStep}, or from the initial weights. Later checkpoints are
     * set aside.
     *
     * @param reason the explanation to write to the ledger
     * @return the new chapter, once it is durable
     */
    CompletionStage<Chapter> rollBack(Chapter current, long trustedStep, String reason);

    void event(RunNotice notice);

    /** Passes the members' times to the run's observers. They are not stored. */
    void showTimes(List<WorkerTime> times);

    /** Stores the record before later steps and rollbacks, and keeps the checkpoints that it needs. */
    void storeAudits(AuditRecord record);

    /**
     * Reports that a member has written its part of a checkpoint, or has failed to. Parts of another step follow only
     * after this checkpoint was published, has failed or was abandoned.
     *
     * @param timed whether this is a time-triggered checkpoint, which must not evict the step-scheduled ones
     */
    void part(WorkerProtocol.PartReport part, boolean timed);

    /** Abandons the checkpoint of a step and removes its parts. */
    void abandonSave(long step);

    /** Records answers that the model generated. They may arrive in any order and more than once. */
    void recordAnswers(AnsweredPrompt prompt);

    /**
     * Reads a micro-batch's recorded replies. A worker may train on any entry of the result, so it completes only once
     * they are all as durable as a ledger line: synced, and on the standbys. That includes entries whose append is still
     * in progress, and those that an earlier coordinator wrote. An empty result waits for nothing.
     */
    CompletionStage<Replies> readReplies(ReplyKey key);

    /**
     * Appends an entry unless the key has an equal one, and then does the same as {@link #readReplies}. It waits for no
     * group commit. It fails if another coordinator owns the folder, before or after the write. While the disk refuses
     * the write, it reports {@link Host#onStorageBlocked} and tries again.
     */
    CompletionStage<Replies> appendReply(ReplyKey key, ReplyEntry entry);

    /**
     * Whether control nodes keep their own copies of the folder. A coordinator does not wait for a silent standby, so this
     * copy may lack recorded replies that an earlier coordinator has acknowledged.
     */
    default boolean isReplicated() {
        return false;
    }

    /** Makes everything durable and closes the files. Must be the last call, and is idempotent. */
    CompletionStage<Done> close();
}
