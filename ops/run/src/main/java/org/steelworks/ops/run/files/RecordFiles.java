package org.steelworks.ops.run.files;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.ledger.JsonLinesFile;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.policy.FlushSchedule;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.RunStorage;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.ops.platform.machine.GpuReadings;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Writes a run's ledger, metrics and events. After a write error, such as a full disk, records stay in a bounded queue
 * and are retried with the next group commit. Not thread-safe.
 */
final class RecordFiles implements Closeable {
    static final String METRICS = "metrics.jsonl";
    /** The maximum number of steps queued while writes fail. */
    static final int MAX_QUEUED = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(RecordFiles.class);

    /** A queued step, with the additional values for its metrics line. */
    record PendingStep(StableStep step, int workers, long generation, double peakFlops, GpuReadings.Load gpus) {
        Decision decision() {
            return step.decision();
        }

        double seconds() {
            return step.seconds();
        }

        PendingStep withValidation(double result) {
            return new PendingStep(step.withValidationLoss(result), workers, generation, peakFlops, gpus);
        }
    }

    private final StepLines lines;
    private final Path metricsPath;
    private final FolderLock lock;
    private final Clock clock;
    private final LongSupplier nanoTime;
    private final StepLedgerFile ledger;
    private final JsonLinesFile metrics;
    private final EventFile events;
    private final Deque<PendingStep> pending = new ArrayDeque<>();
    private int unsynced;
    private long oldestUnsyncedNs;
    private Reason writeError = Reason.NONE;
    private RunProgress latestProgress;
    private long lastDurableStep;
    private long durableStep;
    /** The last metrics step that the current chapter supersedes, until a metrics line has recorded it; otherwise 0. */
    private long supersededTo;

    /** Whether a step has been written or compared since the files were opened. */
    private boolean hasWritten;
    /** The number of queued steps that precede the current replay. They say nothing about the workers' state. */
    private int queuedBeforeReplay;

    private String mismatch;
    private long mismatchedStep;

    private RecordFiles(
            RunFolder folder,
            FolderLock lock,
            Clock clock,
            LongSupplier nanoTime,
            StepLedgerFile ledger,
            JsonLinesFile metrics,
            EventFile events) {
        this.lines = new StepLines(folder);
        this.metricsPath = folder.dir().resolve(METRICS);
        this.lock = lock;
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.ledger = ledger;
        this.metrics = metrics;
        this.events = events;
    }

    static RecordFiles open(RunFolder folder, FolderLock lock, Clock clock, LongSupplier nanoTime) throws IOException {
        DirectoryStore store = new DirectoryStore(folder.dir());
        StepLedgerFile ledger = StepLedgerFile.open(store, "");
        JsonLinesFile metrics = JsonLinesFile.openAtBookmark(store, "", METRICS);
        EventFile events = EventFile.openAtBookmark(folder.dir());
        RecordFiles files = new RecordFiles(folder, lock, clock, nanoTime, ledger, metrics, events);
        files.syncMetricsChapter();
        files.rewindTo(files.lastRecordedStep());
        return files;
    }

    /** The current chapter. The ledger stores no fingerprint for the first chapter. */
    Chapter chapter() {
        return ledger.chapter();
    }

    List<Long> chapterStarts() {
        return ledger.chapters().stream().map(Chapter::step).toList();
    }

    /**
     * Durably begins the next chapter, which supersedes the steps recorded after its opening step. Queued steps belong
     * to the old chapter and are dropped.
     *
     * @throws IOException if the write failed; the files must be reopened, and are then in either the old or the new
     *     chapter
     */
    void beginChapter(Chapter chapter) throws IOException {
        flush();
        pending.clear();
        queuedBeforeReplay = 0;
        ledger.begin(chapter);
        syncMetricsChapter();
        latestProgress = null;
        mismatch = null;
        rewindTo(chapter.step());
    }

    /**
     * Moves the metrics to the ledger's chapter. The ledger is authoritative, and the metrics record the change in
     * their next line.
     */
    private void syncMetricsChapter() {
        Chapter chapter = ledger.chapter();
        if (metrics.chapter() < chapter.number()) {
            supersededTo = Math.max(supersededTo, metrics.lastStep());
            metrics.beginChapter(chapter.number(), chapter.step());
        }
    }

    /**
     * Returns the last step present in both the ledger and the metrics. A crash between the two writes leaves the
     * ledger one group commit ahead. Those steps are then recorded again, compared with the ledger and added to the
     * metrics.
     */
    long lastRecordedStep() {
        return Math.min(ledger.lastStep(), metrics.lastStep());
    }

    /** Whether the last recorded step lacks its validation, because the run was stopped during it. */
    boolean validationMissing() throws IOException {
        return metrics.lastStep() == lastRecordedStep()
                && supersededTo == 0
                && ValidationPlaceholder.isPresentIn(metricsPath);
    }

    /** Adds a late validation result to its step, which is either the last one written or still queued. */
    void addValidation(long step, double result) throws IOException {
        List<PendingStep> queued = List.copyOf(pending);
        pending.clear();
        queued.forEach(each -> pending.add(each.step().step() == step ? each.withValidation(result) : each));
        fillPlaceholder(step, result);
    }

    /** Fills in the validation result of the last metrics line, if that line is for this step and lacks one. */
    private void fillPlaceholder(long step, double result) throws IOException {
        if (step == metrics.lastStep() && supersededTo == 0) {
            lock.checkNotFenced();
            ValidationPlaceholder.fill(metricsPath, result);
        }
    }

    /** Throws if a newer coordinator owns the folder. */
    void requireOwner() throws IOException {
        lock.checkNotFenced();
    }

    /** Last step that the ledger has. */
    long lastLedgerStep() {
        return ledger.lastStep();
    }

    /** The last durable step of the current execution. It is lower than {@link #lastRecordedStep} during a replay. */
    long lastDurableStep() {
        return unsynced == 0 ? lastDurableStep : Math.min(lastDurableStep, durableStep);
    }

    /**
     * Whether the workers' state after {@code step} matches a durable part of the ledger. That is unknown until they report
     * a step, because they may have been replaying when the files were opened.
     */
    boolean vouchesFor(long step) {
        return hasWritten && lastDurableStep() >= step;
    }

    /** See {@link RunStorage#confirm}. */
    void confirm(long step) {
        hasWritten = true;
        rewindTo(Math.min(step, lastRecordedStep()));
    }

    /** Notes that the workers start again after {@code step}. Later steps are replayed, including those that are still queued. */
    void replayAfter(long step) {
        rewindTo(step);
        queuedBeforeReplay = pending.size();
        hasWritten &= pending.isEmpty();
    }

    private void rewindTo(long step) {
        lastDurableStep = step;
        durableStep = step;
    }

    /**
     * Describes a replayed step that does not match the ledger, or returns null. The run must stop after a mismatch.
     */
    String mismatch() {
        return mismatch;
    }

    /** The step of the {@link #mismatch}. */
    long mismatchedStep() {
        return mismatchedStep;
    }

    /** The write error that keeps steps and events queued, or an empty reason if writes succeed. */
    Reason writeError() {
        return writeError;
    }

    /** Writes a step, or queues it if the write fails. */
    void add(PendingStep step) throws IOException {
        if (pending.size() >= MAX_QUEUED) {
            throw new IOException(
                    "writing to disk failed for " + MAX_QUEUED + " steps in a row: free space, then resume the run");
        }
        pending.add(step);
        write();
    }

    void add(RunNotice notice) {
        events.add(StepLines.event(clock.instant(), notice));
        write();
    }

    /** Whether a group commit is due. */
    FlushSchedule.Decision due(FlushSchedule schedule) {
        int count = unsynced + pending.size() + events.queued();
        return schedule.decide(count, count == 0 ? 0 : nanoTime.getAsLong() - oldestUnsyncedNs);
    }

    /**
     * Writes the queued records and syncs all files.
     *
     * @throws IOException if the sync failed; the files must then be reopened
     */
    void flush() throws IOException {
        write();
        lock.checkNotFenced();
        oldestUnsyncedNs = nanoTime.getAsLong();
        if (unsynced > 0) {
            ledger.sync();
            metrics.sync();
            events.sync();
            unsynced = 0;
            durableStep = lastDurableStep;
        }
    }

    private void write() {
        if (unsynced == 0 && pending.size() + events.queued() == 1) {
            oldestUnsyncedNs = nanoTime.getAsLong();
        }
        try {
            while (mismatch == null && !pending.isEmpty()) {
                writeStep(pending.peekFirst());
                pending.removeFirst();
                unsynced++;
            }
            while (events.queued() > 0) {
                events.writeNext();
                unsynced++;
            }
            writeError = Reason.NONE;
        } catch (IOException e) {
            if (writeError.isEmpty()) {
                LOG.error("steps and events cannot be written to disk and stay queued: {}", e.getMessage());
            }
            writeError = ReasonCode.FILES_REFUSED.of(e.getMessage());
        }
    }

    private void writeStep(PendingStep step) throws IOException {
        Decision decision = step.decision();
        if (ledger.record(lines.record(decision)) instanceof StepLedgerFile.Differs difference) {
            mismatch = difference.reason();
            mismatchedStep = decision.step();
            return;
        }
        ObjectNode line = lines.metrics(step, chapter(), supersededTo);
        if (metrics.appendStep(line, ValidationPlaceholder.reserveSpace(line))) {
            supersededTo = 0;
        } else if (decision.validationLoss() != null
                && !decision.validationLoss().isNaN()) {
            fillPlaceholder(decision.step(), decision.validationLoss());
        }
        lastDurableStep = decision.step();
        hasWritten |= queuedBeforeReplay == 0;
        queuedBeforeReplay = Math.max(0, queuedBeforeReplay - 1);
        latestProgress = new RunProgress(
                decision.step(),
                decision.loss(),
                decision.learningRate(),
                decision.gradNorm(),
                lines.tokensPerSecond(step.seconds()),
                step.workers(),
                step.generation(),
                leadingMetric(line));
    }

    private static LeadingMetric leadingMetric(ObjectNode line) {
        String name = MetricNames.leading(line::hasNonNull);
        return name.equals(MetricNames.LOSS)
                ? null
                : new LeadingMetric(name, line.get(name).doubleValue());
    }

    /** The outcome for a caller that waits for {@code step}, or null if the step is not durable yet. */
    RunStorage.Outcome outcome(long step) {
        if (mismatch != null) {
            return new RunStorage.ReplayMismatch(mismatch);
        }
        boolean durable = latestProgress != null && latestProgress.step() >= step && lastDurableStep() >= step;
        return durable ? new RunStorage.Durable(latestProgress) : null;
    }

    @Override
    public void close() throws IOException {
        try (lock;
                events;
                metrics;
                ledger) {
            flush();
        }
    }
}
