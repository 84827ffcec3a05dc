package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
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
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.remote.s3.S3Storage;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;
import org.steelworks.ops.transfer.mirror.MirrorStore.Version;

/** Syncs a mirror with a run folder whose lock this process holds. Blocking, and not thread-safe. */
public final class MirrorWriter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorWriter.class);

    private final Mirror mirror;
    private final CheckpointSpec retention;
    private final MirrorOwnerMarker marker;
    private final MirrorIndex.Writer self;
    private final MirrorStore store;
    private final LocalCheckpoints checkpoints;
    private final Heartbeat heartbeat;
    /**
     * Files in the index whose S3 objects are missing. They stay in the index until they are uploaded again, so that a
     * restore detects the loss.
     */
    private final Set<String> missingFiles = new HashSet<>();

    private boolean hasClaimed;

    /** True once the mirrored ledger is known to be a prefix of the local one. */
    private boolean ledgerMirrored;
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
                marker.owner(), UUID.randomUUID(), fence, node, mirror.dir().toString());
        this.checkpoints = new LocalCheckpoints(mirror.checkpoints());
        this.store = new MirrorStore(S3Storage.open(settings), mirror.url());
        this.heartbeat = new Heartbeat(store, self, mirror.heartbeat());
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
            hasClaimed |= store.commit(current, buildClaimIndex(index));
        }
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
        List<StoredCheckpoint> intact = index.checkpoints().stream()
                .filter(checkpoint -> checkpoint.step() <= lastIntact
                        && bytes.getOrDefault(checkpoint.key(), -1L) >= checkpoint.bytes())
                .toList();
        return index.next(self, index.files(), index.chapters(), intact);
    }

    /**
     * Writes one revision with at most one new checkpoint. Returns the newest step if the mirror is now up to date, or
     * empty if another update is needed.
     */
    private OptionalLong update(Version version, LongConsumer onCheckpointUploaded) throws IOException {
        MirrorIndex index = version.index();
        NavigableMap<Long, String> local = checkpoints.list();
        if (local.isEmpty() && index.checkpoints().isEmpty()) {
            return OptionalLong.of(0);
        }
        NavigableMap<Long, String> missing = new TreeMap<>(local);
        index.checkpoints().forEach(checkpoint -> missing.remove(checkpoint.step(), checkpoint.manifest()));
        Path checkpointDir = missing.isEmpty() ? null : checkpoints.hold(missing.lastKey());
        Map<String, Long> logLengths = LogFiles.lengths(mirror.dir());
        if (!checkpoints.list().equals(local)) {
            // the ledger and the checkpoints must form a consistent snapshot
            return OptionalLong.empty();
        }
        long ledgerBytes = logLengths.getOrDefault(MirrorNames.LEDGER, 0L);
        List<Long> chapters = chapters(index, ledgerBytes);
        long lastSharedStep = MirrorRetentionRule.lastSharedStep(index.chapters(), chapters);

        FileUploads uploads = new FileUploads(store, mirror.dir(), index, missingFiles);
        List<StoredFile> files =
                MirrorRetentionRule.filesToKeep(index.files(), uploads.files(logLengths), missingFiles);
        if (!LogFiles.chapterStartSteps(
                        mirror.dir(),
                        ledgerBytes,
                        LogFiles.completeLinesLength(mirror.dir().resolve(MirrorNames.LEDGER)))
                .isEmpty()) {
            // A chapter began during the upload, so the other files may already belong to it. Retry.
            return OptionalLong.empty();
        }
        List<StoredCheckpoint> stored = new ArrayList<>(index.checkpoints());
        if (checkpointDir != null) {
            long step = missing.lastKey();
            Optional<CheckpointFolder> intact = checkpoints.verify(step, checkpointDir);
            if (intact.isEmpty()) {
                return OptionalLong.empty();
            }
            stored.removeIf(checkpoint -> checkpoint.step() == step);
            stored.add(uploads.checkpoint(step, checkpointDir, intact.get()));
        }
        LongPredicate isInvalidated = step -> checkpoints.isQuarantined(step) || step > lastSharedStep;
        List<Long> pinned = Stream.concat(chapters.stream(), ShardIntegrityTracker.rollbackSteps(mirror.dir()).stream())
                .toList();
        MirrorIndex next = index.next(
                self,
                files,
                chapters,
                MirrorRetentionRule.checkpointsToKeep(
                        stored, local, isInvalidated, pinned, retention.keep(), retention.keepEvery()));
        if (!store.commit(version, next)) {
            return OptionalLong.empty();
        }
        missingFiles.clear();
        ledgerMirrored = true;
        if (checkpointDir != null) {
            onCheckpointUploaded.accept(missing.lastKey());
        }
        sweep(index, next);
        return missing.size() > 1 ? OptionalLong.empty() : OptionalLong.of(next.newestStep());
    }

    /** Returns the step after which each chapter of the local ledger begins. */
    private List<Long> chapters(MirrorIndex index, long ledgerBytes) throws IOException {
        if (ledgerBytes < index.ledgerBytes()) {
            throw new IOException(
                    "the mirror has more steps than " + mirror.dir()
                            + ", and stays unchanged until the run has repeated them. To continue from the mirror instead, resume in an empty folder");
        }
        if (!ledgerMirrored) {
            // A folder that had fewer steps than its mirror may have begun a chapter within the mirrored range.
            return LogFiles.chapterStartSteps(mirror.dir(), 0, ledgerBytes);
        }
        List<Long> added = LogFiles.chapterStartSteps(mirror.dir(), index.ledgerBytes(), ledgerBytes);
        return Stream.concat(index.chapters().stream(), added.stream()).toList();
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
