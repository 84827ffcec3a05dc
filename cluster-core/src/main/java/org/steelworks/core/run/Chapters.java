package org.steelworks.core.run;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.PendingRollback;

/**
 * Tracks a run's current chapter (a span of bit-reproducible steps) and starts the next one. That happens after
 * replicas diverge, after a shard is found corrupt, or when only workers with another fingerprint are left. Confined to
 * the coordinator's thread.
 */
final class Chapters {
    private final RunAssignment assignment;
    private final RunStorage ports;
    private final ActorContext<RunCoordinator.Command> context;
    private final Consumer<RunDriver.JournalWrite> journal;
    private final MismatchedWorkers mismatchedWorkers;
    /** Whether the run had a worker before this coordinator started. */
    private final boolean resumed;

    private Chapter chapter;
    private boolean switching;

    /** A rollback that is recorded in the run folder but has not started, or null. */
    private PendingRollback pendingRollback;

    Chapters(
            RunAssignment assignment,
            Chapter journalled,
            RunStorage.History onDisk,
            RunStorage ports,
            ActorContext<RunCoordinator.Command> context,
            Consumer<RunDriver.JournalWrite> journal) {
        this.assignment = assignment;
        this.ports = ports;
        this.context = context;
        this.journal = journal;
        this.mismatchedWorkers = new MismatchedWorkers(assignment);
        this.chapter = reconcile(journalled, onDisk.chapter());
        this.resumed = chapter.fingerprint() != null || onDisk.lastRecordedStep() > 0;
        this.pendingRollback = onDisk.requiredRollback();
        if (chapter.fingerprint() != null) {
            startPendingRollback(chapter.fingerprint());
        }
    }

    /**
     * Starts the rollback recorded in the run folder, if any. Called before any worker is admitted.
     *
     * @param fingerprint the chapter's fingerprint, or the first worker's if no remaining checkpoint records it
     */
    void startPendingRollback(Fingerprint fingerprint) {
        if (pendingRollback == null) {
            return;
        }
        chapter = new Chapter(chapter.number(), chapter.step(), fingerprint, chapter.differs());
        rollBack(pendingRollback);
        pendingRollback = null;
    }

    /**
     * Reconciles the chapter in the journal with the one in the run folder. The folder takes precedence because it may
     * have been copied from elsewhere. The journal supplies the fingerprint until there is a checkpoint.
     */
    private Chapter reconcile(Chapter journalled, Chapter onDisk) {
        boolean same = journalled.number() == onDisk.number() && journalled.step() == onDisk.step();
        Chapter resolved = onDisk.fingerprint() == null && same ? journalled : onDisk;
        if (resolved.fingerprint() != null && !resolved.equals(journalled)) {
            journal.accept(new RunDriver.JournalWrite(beginEvent(resolved), () -> {}));
        }
        return resolved;
    }

    private RunEvent beginEvent(Chapter resolved) {
        return resolved.number() == 1
                ? new RunEvent.FingerprintTaken(assignment.fence(), resolved.fingerprint())
                : new RunEvent.ChapterBegun(assignment.fence(), resolved);
    }

    Chapter current() {
        return chapter;
    }

    /**
     * Returns the setup to send to workers. A request for a new chapter may select a newer {@code Arithmetic}, and
     * lets the workers choose their kernels again. If their fingerprints then differ from the run's, the chapter starts.
     */
    RunSetup setup() {
        RunSetup current = assignment.setup().withArithmeticOf(chapter.fingerprint());
        return resumed && mismatchedWorkers.chapterRequested()
                ? current.withArithmetic(current.arithmetic().inRequestedChapter())
                        .withKernels(assignment.setup().train().kernels())
                : current;
    }

    /** Whether storage is switching to a new chapter. No worker joins until it has finished. */
    boolean isSwitching() {
        return switching;
    }

    MismatchedWorkers mismatchedWorkers() {
        return mismatchedWorkers;
    }

    /**
     * Returns how a worker's fingerprint differs from the chapter's, or empty if the worker is acceptable. The first
     * worker of a run sets the chapter's fingerprint.
     */
    Optional<Reason> checkFingerprint(Fingerprint workerFingerprint, boolean hasRecordedSteps) {
        if (chapter.fingerprint() != null) {
            return chapter.fingerprint().mismatch(workerFingerprint);
        }
        if (mismatchedWorkers.chapterRequested() && hasRecordedSteps) {
            return Optional.of(ReasonCode.FINGERPRINT_UNKNOWN.of());
        }
        chapter = new Chapter(chapter.number(), chapter.step(), workerFingerprint, chapter.differs());
        journal.accept(new RunDriver.JournalWrite(beginEvent(chapter), () -> {}));
        return Optional.empty();
    }

    /** Rolls back to the last known-good state and starts a new chapter there. */
    void rollBack(PendingRollback rollback) {
        switchChapter(
                ports.rollBack(
                        chapter, rollback.lastGoodStep(), rollback.reason().english()),
                ReasonCode.STEPS_RECOMPUTED.of(),
                "rolling back to a trusted checkpoint");
    }

    /**
     * Starts a chapter with the refused workers if {@link ChapterRule} allows it.
     *
     * @param matchingWorkers workers that have the current fingerprint
     */
    void switchFingerprintIfAllowed(int matchingWorkers, long nowNs) {
        if (mismatchedWorkers.decide(matchingWorkers, nowNs) instanceof ChapterRule.Begin begin) {
            switchChapter(ports.beginChapter(chapter, begin.fingerprint()), begin.reason(), "beginning a new chapter");
        }
    }

    private void switchChapter(CompletionStage<Chapter> future, Reason reason, String operation) {
        switching = true;
        context.pipeToSelf(
                future,
                (next, failure) -> failure == null
                        ? new RunCoordinator.ChapterBegun(next, reason)
                        : new RunCoordinator.StorageFailed(operation, failure));
    }

    /** Journals a chapter that storage has begun, and runs {@code onDurable} once the event is durable. */
    void onBegun(Chapter next, Runnable onDurable) {
        chapter = next;
        journal.accept(new RunDriver.JournalWrite(beginEvent(next), () -> {
            switching = false;
            mismatchedWorkers.clearRequest();
            mismatchedWorkers.clear();
            onDurable.run();
        }));
    }
}
