package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskListener;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.remote.s3.S3Storage;
import org.steelworks.ops.run.files.CheckpointBackup;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;

/**
 * Gives a started run what its disk has lost and its mirror still has: checkpoints, files of replies, and the later
 * records if the folder was put back from an old backup. It never writes to the mirror. Blocking.
 */
public final class MirrorResume implements CheckpointBackup {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorResume.class);
    /** A run whose disk shows no loss waits only this long for a silent server, twice. */
    private static final Duration QUICK_TIMEOUT = Duration.ofSeconds(5);

    private static final long EVENT_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);
    private static final String STAGING = "resume.tmp";

    private final Mirror mirror;
    private final Supplier<S3Settings> settings;
    private final Set<String> damagedKeys = ConcurrentHashMap.newKeySet();
    private volatile boolean cancelled;
    private volatile ChildTasks tasks = ChildTasks.IN_PROCESS;

    public MirrorResume(Mirror mirror, Supplier<S3Settings> settings) {
        this.mirror = mirror;
        this.settings = settings;
    }

    /** Leaves the downloads of {@link #fetchNewer} to these processes. */
    public MirrorResume downloadingIn(ChildTasks children) {
        tasks = children;
        return this;
    }

    /** Ends a download of {@link #fetchNewer}. Thread-safe. */
    public void cancel() {
        cancelled = true;
    }

    /** Thread-safe. */
    boolean foundDamaged(StoredCheckpoint checkpoint) {
        return damagedKeys.contains(checkpoint.key());
    }

    /**
     * Whether a job needs {@link #repair} before it opens its folder. Lesser losses wait for {@link #fetchNewer},
     * because workers that survived a failover need no checkpoint.
     */
    public boolean needsRepair() throws IOException {
        Optional<MirrorIndex> index = indexIfReadable();
        return index.isPresent()
                && index.get().newestStep() > 0
                && (catalog().newestStep() == 0
                        || !lostReplies(index.get()).isEmpty()
                        || index.get().newestStep() > LogFiles.stepAt(ledger(), ledgerBytes())
                        || (index.get().ledgerBytes() > ledgerBytes()
                                && index.get().chapters().size() >= chapter().number()));
    }

    /**
     * Brings a folder that no coordinator has opened up to the mirror's newest usable checkpoint. An unreadable mirror
     * is left for the run to report.
     *
     * @param steps the run's last step, or 0 if it is not known. A mirror beyond it does not replace the folder's
     *     records
     * @return what was restored and skipped, or an empty reason
     */
    public Reason repair(long steps, MirrorRestore.Listener listener) throws IOException {
        MirrorIndex index = indexIfReadable().orElse(null);
        if (index == null || FolderLock.isLocked(mirror.dir())) {
            return Reason.NONE;
        }
        try (FolderLock lock = FolderLock.acquireUnfenced(mirror.dir());
                S3Storage storage = S3Storage.open(settings.get())) {
            MirrorStore store = new MirrorStore(storage, mirror.url());
            List<Reason> notes = new ArrayList<>();
            if (steps == 0 || index.newestStep() <= steps) {
                try {
                    catchUp(store, index, listener);
                    restoreReplies(store, index, listener).ifPresent(notes::add);
                } catch (FormatException e) {
                    notes.add(ReasonCode.MIRROR_NOT_CONSULTED.of(mirror.url(), e.getMessage()));
                }
            }
            Chapter chapter = chapter();
            long validStep = catalog()
                    .newest(checkpoint -> isUsable(checkpoint, chapter))
                    .map(CheckpointMetadata::step)
                    .orElse(0L);
            fetch(store, index, step -> step > validStep, listener::progress, notes::add);
            return Reason.combine(notes);
        }
    }

    @Override
    public boolean fetchNewer(long validStep, long maxStep, boolean required, Consumer<RunNotice> events)
            throws IOException {
        boolean hasDamaged = catalog().publishedSteps().higher(validStep) != null;
        boolean hasLost = validStep == 0 || hasDamaged;
        // A rollback gives up its later checkpoints, so an empty disk shows no loss.
        boolean patient = hasDamaged || (hasLost && (required || maxStep == Long.MAX_VALUE));
        try {
            MirrorIndex index =
                    index(patient ? settings.get() : quickSettings()).orElse(null);
            if (index == null || index.newestStep() <= validStep) {
                return false;
            }
            hasLost = true;
            FetchCheckpoint task = new FetchCheckpoint(mirror, settings.get(), validStep, maxStep);
            if (index.checkpoints().stream().mapToLong(StoredCheckpoint::step).noneMatch(task::wants)) {
                return false;
            }
            FetchCheckpoint.Result result = tasks.run(task, new DownloadEvents(events));
            damagedKeys.addAll(result.damagedKeys());
            return result.restored();
        } catch (IOException | IllegalArgumentException e) {
            if (required && hasLost) {
                throw new IOException(
                        "a chapter after step " + validStep + " would supersede any later checkpoint in " + mirror.url()
                                + ", which cannot be restored: " + e.getMessage()
                                + ". Resume when the mirror works, or without checkpoint.mirror",
                        e);
            }
            events.accept(RunNotice.of(
                    RunNotice.Type.MIRROR_FAILED,
                    0,
                    "",
                    -1,
                    ReasonCode.MIRROR_NOT_CONSULTED.of(mirror.url(), e.getMessage())));
            return false;
        }
    }

    /** The part of {@link #fetchNewer} that runs in a child. It reads the index again, because it may have been queued. */
    FetchCheckpoint.Result download(LongPredicate wanted, TaskProgress progress) throws IOException {
        MirrorIndex index = index(settings.get()).orElse(null);
        try (S3Storage storage = S3Storage.open(settings.get())) {
            boolean restored = index != null
                    && fetch(
                            new MirrorStore(storage, mirror.url()),
                            index,
                            wanted,
                            progress::report,
                            progress::sendPartialResult);
            return new FetchCheckpoint.Result(restored, Set.copyOf(damagedKeys));
        }
    }

    /** Reports a download's notes, and its progress now and then, so that the run is not considered stuck. */
    private final class DownloadEvents implements TaskListener {
        private final Consumer<RunNotice> events;
        private long dueNs = System.nanoTime();

        DownloadEvents(Consumer<RunNotice> events) {
            this.events = events;
        }

        @Override
        public void queued(int running) {
            progress(ReasonCode.PREPARATION_QUEUED.of(running));
        }

        @Override
        public void progress(Reason progress) {
            if (System.nanoTime() - dueNs >= 0) {
                dueNs = System.nanoTime() + EVENT_INTERVAL_NS;
                events.accept(RunNotice.of(RunNotice.Type.WORKING, 0, "", -1, progress));
            }
        }

        @Override
        public void onPartialResult(Object note) {
            events.accept(RunNotice.of(RunNotice.Type.RESTORED, 0, "", -1, (Reason) note));
        }

        @Override
        public boolean cancelled() {
            return cancelled;
        }
    }

    /** Replaces the run's records if the mirror's ledger continues the local one. The ledger is replaced last. */
    private void catchUp(MirrorStore store, MirrorIndex index, MirrorRestore.Listener listener) throws IOException {
        long localBytes = ledgerBytes();
        // Another folder is a copy of the run, which OwnerRule refuses.
        if (index.ledgerBytes() <= localBytes
                || !index.writer().dir().equals(mirror.dir().toString())
                || !index.writer()
                        .owner()
                        .equals(MirrorOwnerMarker.of(mirror.dir()).owner())) {
            return;
        }
        LedgerComparison.Result history = new LedgerComparison(store, mirror.dir()).compare(index, localBytes);
        DataRecord data = RunDataFile.read(mirror.dir());
        if (history.commonBytes() < localBytes || (data != null && data.hasPending())) {
            return;
        }
        Path staged = mirror.dir().resolve(STAGING);
        Disk.delete(staged);
        List<StoredFile> records = Stream.concat(
                        MirroredReplies.differingIn(mirror.dir(), index).stream(),
                        MirrorNames.RECORDS.stream().flatMap(name -> index.file(name).stream()))
                .toList();
        MirrorDownload download = new MirrorDownload(store, listener::progress);
        for (StoredFile file : records) {
            download.file(file, staged);
        }
        listener.checkRun(staged);
        long lastKept =
                index.chapters().stream().skip(history.chapters().size()).reduce(Long.MAX_VALUE, Math::min);
        for (long step : catalog().publishedSteps().tailSet(lastKept, false)) {
            if (index.checkpoints().stream()
                    .noneMatch(listed -> listed.step() == step && LocalCheckpoints.isCopyOf(folder(step), listed))) {
                catalog().quarantine(step);
            }
        }
        install(records, staged);
    }

    private List<StoredFile> lostReplies(MirrorIndex index) throws IOException {
        return index.writer().owner().equals(MirrorOwnerMarker.of(mirror.dir()).owner())
                ? MirroredReplies.missingIn(mirror.dir(), index)
                : List.of();
    }

    /** Restores the files of replies that the folder lacks, and says so. */
    private Optional<Reason> restoreReplies(MirrorStore store, MirrorIndex index, MirrorRestore.Listener listener)
            throws IOException {
        List<StoredFile> lost = lostReplies(index);
        if (lost.isEmpty()) {
            return Optional.empty();
        }
        Path staged = mirror.dir().resolve(STAGING);
        Disk.delete(staged);
        MirrorDownload download = new MirrorDownload(store, listener::progress);
        for (StoredFile file : lost) {
            download.file(file, staged);
        }
        install(lost, staged);
        return Optional.of(Reason.plain(
                "restored the missing files of " + mirror.dir().resolve(ReplyFiles.FOLDER) + " from " + mirror.url()));
    }

    private void install(List<StoredFile> files, Path staged) throws IOException {
        for (StoredFile file : files) {
            Path target = mirror.dir().resolve(file.name());
            Disk.createFolders(target.getParent());
            Disk.publish(staged.resolve(file.name()), target);
        }
        Disk.delete(staged);
    }

    /** Restores the newest intact checkpoint of the wanted steps, and the chapters' checkpoints before it. */
    private boolean fetch(
            MirrorStore store,
            MirrorIndex index,
            LongPredicate wanted,
            Consumer<Reason> progress,
            Consumer<Reason> notes)
            throws IOException {
        if (index.checkpoints().stream().mapToLong(StoredCheckpoint::step).noneMatch(wanted)) {
            return false;
        }
        LedgerComparison.Result history = new LedgerComparison(store, mirror.dir()).compare(index, ledgerBytes());
        MirrorDownload download = new MirrorDownload(store, progress);
        Path staging = mirror.checkpoints().resolve(STAGING);
        Chapter chapter = chapter();
        NavigableMap<Long, Path> staged = new TreeMap<>();
        for (int i = index.checkpoints().size() - 1; i >= 0; i--) {
            StoredCheckpoint checkpoint = index.checkpoints().get(i);
            long step = checkpoint.step();
            boolean needed = staged.isEmpty()
                    ? wanted.test(step)
                    : history.chapterSteps().contains(step);
            if (needed
                    && !history.supersedes(checkpoint, mirror.checkpoints())
                    && ShardIntegrityTracker.damageWarning(mirror.dir(), step).isEmpty()
                    && !hasUsable(step, chapter)) {
                Path revision = staging.resolve(MirrorIndex.folder(checkpoint.revision()));
                try {
                    download.checkpoint(checkpoint, revision, chapter);
                    staged.put(step, revision.resolve(CheckpointMetadata.folder(step)));
                } catch (FormatException e) {
                    damagedKeys.add(checkpoint.key());
                    notes.accept(ReasonCode.CHECKPOINT_SKIPPED.of(
                            step, "its copy in " + mirror.url() + " is unusable: " + e.getMessage()));
                }
            }
        }
        // The newest goes last, so that the next resume completes an interrupted one.
        for (Map.Entry<Long, Path> checkpoint : staged.entrySet()) {
            Disk.delete(folder(checkpoint.getKey()));
            Disk.publish(checkpoint.getValue(), folder(checkpoint.getKey()));
        }
        Disk.delete(staging);
        if (!staged.isEmpty()) {
            notes.accept(ReasonCode.MIRROR_RESTORED.of(staged.lastKey(), mirror.url()));
        }
        return !staged.isEmpty();
    }

    private boolean hasUsable(long step, Chapter chapter) {
        try {
            return isUsable(catalog().open(step), chapter);
        } catch (IOException | FormatException missingOrDamaged) {
            return false;
        }
    }

    private static boolean isUsable(CheckpointFolder checkpoint, Chapter chapter) {
        return !CheckpointPublisher.isSuperseded(checkpoint.manifest().facts(), chapter)
                && CheckpointCatalog.fault(checkpoint) == null;
    }

    private Optional<MirrorIndex> indexIfReadable() {
        try {
            return index(quickSettings());
        } catch (IOException | IllegalArgumentException e) {
            LOG.debug("{} cannot be read before the run starts", mirror.url(), e);
            return Optional.empty();
        }
    }

    private S3Settings quickSettings() {
        return settings.get().withAttempts(2).withIdleTimeout(QUICK_TIMEOUT);
    }

    /** Reads the index. Returns empty unless this folder has written it, or was restored from a mirror. */
    private Optional<MirrorIndex> index(S3Settings connection) throws IOException {
        MirrorOwnerMarker marker = MirrorOwnerMarker.of(mirror.dir());
        try (S3Storage storage = S3Storage.open(connection)) {
            return new MirrorStore(storage, mirror.url())
                    .read()
                    .map(MirrorStore.Version::index)
                    .filter(index ->
                            marker.source() != null || index.writer().owner().equals(marker.owner()));
        }
    }

    private CheckpointCatalog catalog() throws IOException {
        return new CheckpointCatalog(new DirectoryStore(Disk.createFolders(mirror.checkpoints())));
    }

    private Path folder(long step) {
        return mirror.checkpoints().resolve(CheckpointMetadata.folder(step));
    }

    private Chapter chapter() throws IOException {
        return StepLedgerReader.chapter(new DirectoryStore(mirror.dir()), "");
    }

    private Path ledger() {
        return mirror.dir().resolve(MirrorNames.LEDGER);
    }

    private long ledgerBytes() throws IOException {
        return LogFiles.completeLinesLength(ledger());
    }
}
