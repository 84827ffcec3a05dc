package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.remote.s3.S3Storage;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;
import org.steelworks.ops.transfer.mirror.MirrorStore.Version;

/** Syncs a mirror with a run folder whose lock this process holds. Blocking, and not thread-safe. */
public final class MirrorWriter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorWriter.class);
    private static final Pattern KEEP_EVERY = Pattern.compile("(?m)^  keep_every: ([0-9]{1,18})\\b");

    private final Mirror mirror;
    private final CheckpointSpec retention;
    private final MirrorOwnerMarker marker;
    private final MirrorIndex.Writer self;
    private final MirrorStore store;
    private final LocalCheckpoints checkpoints;
    private final Heartbeat heartbeat;
    private final LedgerComparison ledgers;
    /**
     * Files in the index whose S3 objects are missing. They stay in the index until they are uploaded again, so that a
     * restore detects the loss.
     */
    private final Set<String> missingFiles = new HashSet<>();

    private boolean hasClaimed;

    private Consumer<Reason> setAsideListener = reason -> {};
    private Predicate<StoredCheckpoint> isDamaged = checkpoint -> false;
    /** The newest step that this writer has uploaded and that is still valid, or 0. */
    private long verifiedStep;
    /** False while a failed update or an earlier writer may have left unreferenced objects. */
    private boolean swept;

    /** @param node the name of this node for messages, or empty */
    public MirrorWriter(Mirror mirror, CheckpointSpec retention, S3Settings settings, String node, long fence)
            throws IOException {
        this.mirror = mirror;
        this.retention = retention;
        this.marker = MirrorOwnerMarker.of(mirror.dir());
        marker.write(mirror.dir());
        this.self = new MirrorIndex.Writer(
                marker.owner(),
                UUID.randomUUID(),
                fence,
                node,
                mirror.dir().toString(),
                MirrorOwnerMarker.copyOf(mirror.dir()));
        this.checkpoints = new LocalCheckpoints(mirror.checkpoints());
        this.store = new MirrorStore(S3Storage.open(settings), mirror.url());
        this.heartbeat = new Heartbeat(store, self, mirror.heartbeat());
        this.ledgers = new LedgerComparison(store, mirror.dir());
    }

    /** Sets the receiver of the messages about checkpoints that are set aside. */
    public void onSetAside(Consumer<Reason> listener) {
        setAsideListener = listener;
    }

    /** Makes this writer set aside the checkpoints that a resume finds damaged, so that they are uploaded again. */
    public MirrorWriter informedBy(MirrorResume resume) {
        isDamaged = resume::foundDamaged;
        return this;
    }

    /**
     * Uploads everything that the mirror lacks, newest checkpoint first. May be repeated after a failure.
     *
     * @param onCheckpointUploaded receives the step of each uploaded checkpoint
     * @return the newest step in the mirror, or 0
     * @throws MirrorConflict if the mirror belongs to another run
     */
    public long sync(LongConsumer onCheckpointUploaded) throws IOException {
        try {
            while (true) {
                OptionalLong newest = update(claim(), onCheckpointUploaded);
                if (newest.isPresent()) {
                    Optional<String> fault = checkpoints.verificationErrorAfter(newest.getAsLong());
                    if (fault.isPresent()) {
                        throw new IOException(fault.get());
                    }
                    return newest.getAsLong();
                }
            }
        } catch (IOException e) {
            swept = false;
            throw e;
        } finally {
            checkpoints.release();
        }
    }

    /** Takes ownership of the mirror if necessary, and returns the index that names this writer. */
    private Version claim() throws IOException {
        while (true) {
            Version current = store.read().orElse(new Version(MirrorIndex.empty(self), null));
            MirrorIndex index = current.index();
            if (!OwnerRule.mayWrite(index, mirror.submitter(), marker)) {
                throw marker.source() != null && !hasClaimed
                        ? new MirrorConflict.RestoreOnly(mirror.url(), OwnerRule.foreignMessage(index))
                        : new MirrorConflict(mirror.url(), OwnerRule.foreignMessage(index));
            }
            long ledgerBytes = mirror.dir().resolve(MirrorNames.LEDGER).toFile().length();
            OwnerRule.Decision decision = OwnerRule.decide(index, self, marker, hasClaimed, ledgerBytes);
            if (decision == OwnerRule.Decision.REFUSE) {
                throw new MirrorConflict(mirror.url(), OwnerRule.conflictMessage(index));
            } else if (decision == OwnerRule.Decision.CLAIM_IF_IDLE) {
                Heartbeat.requireIdle(store, index.writer(), mirror.heartbeat());
            } else if (decision == OwnerRule.Decision.CLAIM) {
                new Heartbeat(store, index.writer(), mirror.heartbeat()).remove();
            } else if (current.etag() != null) {
                hasClaimed = true;
                return current;
            }
            heartbeat.start();
            hasClaimed |= commit(current, buildClaimIndex(index));
        }
    }

    private boolean commit(Version current, MirrorIndex next) throws IOException {
        if (!store.commit(current, next)) {
            return false;
        }
        String steps = next.setAside().stream()
                .skip(current.index().setAside().size())
                .map(checkpoint -> String.valueOf(checkpoint.step()))
                .collect(Collectors.joining(", "));
        if (!steps.isEmpty()) {
            setAsideListener.accept(ReasonCode.MIRROR_SET_ASIDE.of(steps, mirror.url()));
        }
        return true;
    }

    /**
     * Builds the index that claims the mirror. Missing objects, and checkpoints that the restore found damaged, will be
     * uploaded again.
     */
    private MirrorIndex buildClaimIndex(MirrorIndex index) throws IOException {
        Map<String, Long> bytes = new HashMap<>();
        store.objects().forEach((key, object) -> bytes.merge(MirrorIndex.entryOf(key), object.bytes(), Long::sum));
        long lastIntact = marker.isRestoredFrom(index) ? marker.source().step() : Long.MAX_VALUE;
        index.files().stream()
                .filter(file -> IntStream.range(0, file.blocks().size())
                        .anyMatch(i -> bytes.getOrDefault(file.key(i), -1L)
                                != file.blocks().get(i).bytes()))
                .forEach(file -> missingFiles.add(file.name()));
        long keepEvery = index.format() == 1 ? mirroredKeepEvery(index) : 0;
        List<StoredCheckpoint> inherited = index.checkpoints().stream()
                .map(checkpoint -> checkpoint.keptBy(keepEvery))
                .toList();
        return index.next(self, index.files(), index.chapters(), inherited)
                .settingAside(checkpoint -> checkpoint.step() > lastIntact
                        || bytes.getOrDefault(checkpoint.key(), -1L) < checkpoint.bytes())
                .claimedBy(mirror.submitter(), index);
    }

    /**
     * Reads {@code checkpoint.keep_every} from the mirrored recipe. Returns 1, which keeps all, if it is unreadable.
     */
    private long mirroredKeepEvery(MirrorIndex index) throws IOException {
        Optional<StoredFile> recipe =
                index.file(RunFolder.RECIPE).filter(file -> !file.blocks().isEmpty());
        Optional<byte[]> text = recipe.isEmpty() ? Optional.empty() : store.block(recipe.get(), 0);
        return text.map(bytes -> KEEP_EVERY.matcher(new String(bytes, StandardCharsets.UTF_8)))
                .filter(Matcher::find)
                .map(key -> Long.parseLong(key.group(1)))
                .orElse(1L);
    }

    /**
     * Writes one revision with at most one new checkpoint. Returns the newest step if the mirror is now up to date, or
     * empty if another update is needed.
     */
    private OptionalLong update(Version version, LongConsumer onCheckpointUploaded) throws IOException {
        NavigableMap<Long, String> local = checkpoints.list();
        if (local.isEmpty() && !version.index().holdsRun()) {
            return OptionalLong.of(0);
        }
        Map<String, Long> logLengths = LogFiles.lengths(mirror.dir());
        long ledgerBytes = logLengths.getOrDefault(MirrorNames.LEDGER, 0L);
        LedgerComparison.Result history = compareLedgers(version.index(), ledgerBytes);
        List<Long> chapters = history.chapterSteps();
        MirrorIndex index = version.index().settingAside(checkpoint -> isUnusable(checkpoint, history, local));
        NavigableMap<Long, String> missing = new TreeMap<>(local);
        index.checkpoints().forEach(checkpoint -> missing.remove(checkpoint.step(), checkpoint.manifest()));
        Path checkpointDir = missing.isEmpty() ? null : checkpoints.hold(missing.lastKey());
        if (!checkpoints.list().equals(local)) {
            // the ledger and the checkpoints must form a consistent snapshot
            return OptionalLong.empty();
        }

        FileUploads uploads = new FileUploads(store, mirror.dir(), index, missingFiles);
        List<StoredFile> files =
                MirrorRetentionRule.filesToKeep(index.files(), uploads.files(logLengths), missingFiles);
        if (!LogFiles.chapterStarts(
                        mirror.dir(),
                        ledgerBytes,
                        LogFiles.completeLinesLength(mirror.dir().resolve(MirrorNames.LEDGER)))
                .isEmpty()) {
            // A chapter began during the upload, so the other files may already belong to it. Retry.
            return OptionalLong.empty();
        }
        long verified = index.checkpoints().stream().anyMatch(checkpoint -> checkpoint.step() == verifiedStep)
                ? verifiedStep
                : 0;
        List<StoredCheckpoint> stored = new ArrayList<>(index.checkpoints());
        if (checkpointDir != null) {
            long step = missing.lastKey();
            Optional<CheckpointFolder> intact = checkpoints.verify(step, checkpointDir);
            if (intact.isEmpty()) {
                return OptionalLong.empty();
            }
            stored.removeIf(checkpoint -> checkpoint.step() == step);
            stored.add(uploads.checkpoint(step, checkpointDir, intact.get()));
            verified = Math.max(verified, step);
        }

        List<Long> pinned = Stream.of(
                        chapters,
                        ShardIntegrityTracker.rollbackSteps(mirror.dir()),
                        AuditFile.read(mirror.dir()).rollbackSteps(false))
                .flatMap(List::stream)
                .toList();
        MirrorIndex next = index.next(
                self,
                files,
                chapters,
                MirrorRetentionRule.checkpointsToKeep(
                        stored, local.keySet(), verified, pinned, retention.keep(), retention.keepEvery()));
        if (!commit(version, next)) {
            return OptionalLong.empty();
        }
        missingFiles.clear();
        ledgers.onUploaded(next);
        verifiedStep = verified;
        if (checkpointDir != null) {
            onCheckpointUploaded.accept(missing.lastKey());
        }
        sweep(index, next);
        return missing.size() > 1 ? OptionalLong.empty() : OptionalLong.of(next.newestStep());
    }

    private boolean isUnusable(StoredCheckpoint checkpoint, LedgerComparison.Result history, Map<Long, String> local) {
        // A fork's replay recomputes a quarantined checkpoint without a chapter.
        boolean recomputed = checkpoint.step() <= history.lastSharedStep()
                && checkpoint.manifest().equals(local.get(checkpoint.step()));
        return isDamaged.test(checkpoint) || (!recomputed && history.supersedes(checkpoint, mirror.checkpoints()));
    }

    private LedgerComparison.Result compareLedgers(MirrorIndex index, long ledgerBytes) throws IOException {
        if (ledgerBytes < index.ledgerBytes()) {
            throw new IOException(
                    "the mirror has more steps than " + mirror.dir()
                            + ", and stays unchanged until the run has repeated them. To continue from the mirror instead, resume in an empty folder");
        }
        return ledgers.compare(index, ledgerBytes);
    }

    private void sweep(MirrorIndex before, MirrorIndex index) throws IOException {
        if (swept) {
            store.sweepDropped(before, index);
        } else {
            store.sweepAll(index);
            swept = true;
        }
    }

    /** Deletes the heartbeat, so that the next writer need not wait for it to expire. */
    public void release() {
        try {
            heartbeat.remove();
        } catch (IOException e) {
            LOG.warn("the heartbeat in {} cannot be deleted: {}", mirror.url(), e.getMessage());
        }
    }

    @Override
    public void close() {
        heartbeat.close();
        store.storage().close();
    }
}
