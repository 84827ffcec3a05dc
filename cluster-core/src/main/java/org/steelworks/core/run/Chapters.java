package org.steelworks.core.run;

import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Tracks a run's current chapter (a span of bit-reproducible steps) and its fingerprint. A chapter begins after
 * replicas diverge, after a shard is found corrupt, or when only workers with another fingerprint are left. Confined to
 * the coordinator's thread.
 */
final class Chapters {
    private final RunAssignment assignment;

    private final Consumer<RunDriver.JournalWrite> journal;
    private final MismatchedWorkers mismatchedWorkers;
    /** Whether the run had a worker before this coordinator started. */
    private final boolean resumed;

    private final boolean mayLackCorrection;

    private Chapter chapter;
    private boolean hasCorrectedWorker;
    /** Whether the fingerprint is that of a worker which has yet to repeat a recorded step. */
    private boolean isAssumed;

    Chapters(
            RunAssignment assignment,
            Chapter journalled,
            RunStorage.History onDisk,
            Consumer<RunDriver.JournalWrite> journal) {
        this.assignment = assignment;
        this.journal = journal;
        this.mismatchedWorkers = new MismatchedWorkers(assignment);
        this.mayLackCorrection = onDisk.mayLackCorrection();
        this.chapter = reconcile(journalled, onDisk.chapter());
        this.resumed = chapter.fingerprint() != null || onDisk.lastRecordedStep() > 0;
    }

    /** Sets the fingerprint without journalling it. The chapter of a rollback inherits it. */
    void assumeFingerprint(Fingerprint fingerprint) {
        chapter = new Chapter(chapter.number(), chapter.step(), fingerprint, chapter.differs());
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

    /** The kind of device in the fingerprint. Any kind while there is none. */
    DeviceKind kind() {
        return chapter.fingerprint() == null
                ? DeviceKind.ANY
                : DeviceKind.of(chapter.fingerprint().items());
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

    MismatchedWorkers mismatchedWorkers() {
        return mismatchedWorkers;
    }

    /**
     * Notes a worker's fingerprint, and returns whether the worker needs a new chapter only because it corrects the
     * arithmetic of the recorded steps. A fork's replay stays in its chapter, and fails if a step differs.
     */
    boolean beginsCorrectedChapter(Fingerprint workerFingerprint) {
        hasCorrectedWorker |= workerFingerprint.hasCorrection();
        boolean begins = workerFingerprint.hasCorrection()
                && mayDifferByCorrection()
                && assignment.purpose() != RunAssignment.Purpose.REPLAY
                && (chapter.fingerprint() == null
                        || chapter.fingerprint().mismatch(workerFingerprint).isEmpty());
        if (begins) {
            mismatchedWorkers.corrects(workerFingerprint);
        }
        return begins;
    }

    private boolean mayDifferByCorrection() {
        return mayLackCorrection
                && (chapter.fingerprint() == null || !chapter.fingerprint().hasCorrection());
    }

    /** Adds the likely cause to the report of a step that does not repeat the ledger. */
    Reason explain(Reason mismatch) {
        return hasCorrectedWorker && mayDifferByCorrection()
                ? mismatch.withDetail(ReasonCode.STEP_UNCORRECTED.of())
                : isAssumed ? mismatch.withDetail(ReasonCode.STEP_OF_UNKNOWN_WORKERS.of()) : mismatch;
    }

    /** Ends a request for a new chapter, and journals a fingerprint that the recorded steps have now confirmed. */
    void onRecorded() {
        mismatchedWorkers.clearRequest();
        if (isAssumed) {
            isAssumed = false;
            journal.accept(new RunDriver.JournalWrite(beginEvent(chapter), () -> {}));
        }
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
        assumeFingerprint(workerFingerprint);
        // A wrong guess in the journal would keep a later resume from beginning the chapter that the run needs.
        isAssumed = hasRecordedSteps;
        if (!isAssumed) {
            journal.accept(new RunDriver.JournalWrite(beginEvent(chapter), () -> {}));
        }
        return Optional.empty();
    }

    /** Journals a chapter that storage has begun, and runs {@code onDurable} once the event is durable. */
    void onBegun(Chapter next, Runnable onDurable) {
        chapter = next;
        isAssumed = false;
        journal.accept(new RunDriver.JournalWrite(beginEvent(next), () -> {
            mismatchedWorkers.clearRequest();
            mismatchedWorkers.clear();
            onDurable.run();
        }));
    }
}
