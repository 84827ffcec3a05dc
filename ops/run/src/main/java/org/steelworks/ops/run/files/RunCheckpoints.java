package org.steelworks.ops.run.files;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.catalog.VerificationCache;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.policy.RecoveryRule;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.run.RunStorage;
import org.steelworks.core.run.RunStorage.FoundBase;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Knows which of a run's checkpoints it may continue from, and which ones retention must keep. A checkpoint is valid if
 * it belongs to this recipe, no chapter has superseded it, and its checksums match. Confined to the {@link RunIoThread}.
 */
final class RunCheckpoints {
    private static final Logger LOG = LoggerFactory.getLogger(RunCheckpoints.class);

    private final RunFolder folder;
    private final RecordFiles files;
    private final ShardIntegrityTracker shardIntegrity;
    private final RunEvents events;
    private final Supplier<CheckpointBackup> backup;
    private final CheckpointPublisher publisher;
    private final CheckpointCatalog catalog;
    private final VerificationCache verified = new VerificationCache();

    /** The opening steps of the chapters, whose checkpoints a replay needs. The publisher's thread reads them. */
    private volatile List<Long> chapterStarts = List.of();

    RunCheckpoints(
            RunFolder folder,
            RecordFiles files,
            ShardIntegrityTracker shardIntegrity,
            AuditFile audits,
            RunEvents events,
            Supplier<CheckpointBackup> backup) {
        this.folder = folder;
        this.files = files;
        this.shardIntegrity = shardIntegrity;
        this.events = events;
        this.backup = backup;
        this.publisher = new CheckpointPublisher(
                new DirectoryStore(folder.checkpoints()),
                folder.retention().keepNewest(),
                step -> folder.retention().isPermanent(step)
                        || chapterStarts.contains(step)
                        || shardIntegrity.protects(step));
        publisher.keepForRollback(audits::rollbackSteps);
        this.catalog = publisher.catalog();
    }

    /** Thread-safe. */
    CheckpointPublisher publisher() {
        return publisher;
    }

    /** Tells the publisher the current chapter, which the ledger has already. */
    void enter(Chapter chapter) {
        chapterStarts = files.chapterStarts();
        publisher.chapter(chapter);
    }

    /** Makes the next search read the checkpoints again. */
    void forgetVerifications() {
        verified.clear();
    }

    /** Returns the newest valid checkpoint on the disk, and fails if it was trained on other data than the run lists. */
    Optional<CheckpointMetadata> newestWithSameData() throws IOException {
        Optional<CheckpointMetadata> newest = newestValid();
        if (newest.isPresent()) {
            requireSameData(newest.get());
        }
        return newest;
    }

    /** Reads candidates in full, so that a damaged one is not counted. */
    private Optional<CheckpointMetadata> newestValid() throws IOException {
        return catalog.newest(
                checkpoint -> checkpoint.manifest().facts().recipeDigest().equals(folder.recipeDigest())
                        && !CheckpointPublisher.isSuperseded(
                                checkpoint.manifest().facts(), files.chapter())
                        && verified.verificationError(checkpoint) == null);
    }

    /** Returns the step of the newest valid checkpoint, or 0, after {@link CheckpointBackup#fetchNewer}. */
    long newestValidStep(long maxStep, boolean backupRequired) throws IOException {
        long step = newestValid().map(CheckpointMetadata::step).orElse(0L);
        if (step < Math.min(maxStep, files.lastLedgerStep())
                && backup.get().fetchNewer(step, maxStep, backupRequired, events::add)) {
            verified.clear();
            return newestWithSameData().map(CheckpointMetadata::step).orElse(step);
        }
        return step;
    }

    /**
     * Checks a checkpoint against {@code data.json}. A lost or altered list of additions would give later steps the
     * wrong samples.
     */
    private void requireSameData(CheckpointMetadata metadata) throws IOException {
        String listed = folder.data().ledger().usedBefore(metadata.nextSample()).toCanonicalJson();
        if (!metadata.dataLedger().equals(listed)) {
            throw new IOException("checkpoint " + metadata.folder() + " in " + folder.checkpoints()
                    + " was trained on other data than " + folder.dir().resolve(RunDataFile.FILE)
                    + " lists for its steps: restore that file as the run left it");
        }
    }

    /** See {@link RunStorage#findBase}. */
    FoundBase findBase(Chapter chapter) throws IOException {
        newestValidStep(Long.MAX_VALUE, false);
        CheckpointCatalog.Recovery recovery =
                catalog.recover(RecoveryRule.Requirements.of(folder.recipeDigest(), chapter), Long.MAX_VALUE, verified);
        verified.clear();
        CheckpointFolder checkpoint = recovery.checkpoint();
        if (checkpoint == null) {
            return new FoundBase(recovery.lost() ? null : Base.initial(), recovery.reason());
        }
        CheckpointMetadata metadata = checkpoint.manifest().facts();
        return new FoundBase(
                Base.checkpoint(metadata.step(), metadata.appliedSteps(), metadata.folder()), recovery.reason());
    }

    /** Quarantines the checkpoints after a step, and returns their names. */
    List<String> setAsideAfter(long step) throws IOException {
        return catalog.quarantineAfter(step);
    }

    /**
     * Quarantines checkpoints that may have been trained on a corrupt shard, so that resumes, forks and exports cannot
     * use them.
     */
    void setAsideSuspects() throws IOException {
        PendingRollback rollback = shardIntegrity.pendingRollback();
        if (rollback != null) {
            files.requireOwner();
            List<String> quarantined = catalog.quarantineAfter(
                    Math.max(rollback.lastGoodStep(), folder.retention().forkStep()));
            LOG.info("run {}: {}; checkpoints set aside: {}", folder.run(), rollback.reason(), quarantined);
        }
    }
}
