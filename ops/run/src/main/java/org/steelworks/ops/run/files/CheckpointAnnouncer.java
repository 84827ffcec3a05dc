package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.actor.CheckpointKeeper;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.RunStorage.Host;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Passes the results of a run's {@link CheckpointKeeper} to the coordinator. A checkpoint is reported as stored at once,
 * and as published only when the standbys have it too. The actor leaves all file work to the {@link RunIoThread}.
 *
 * @param lastStep the step at which the run ends
 */
record CheckpointAnnouncer(
        RunFolder folder,
        long lastStep,
        RecordFiles files,
        ShardIntegrityTracker shardIntegrity,
        ReplicationBarrier gate,
        RunEvents events,
        RunIoThread io,
        Host host) {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointAnnouncer.class);

    Behavior<CheckpointKeeper.SaveResult> behavior() {
        return Behaviors.receiveMessage(answer -> {
            if (answer instanceof CheckpointKeeper.Published published) {
                LOG.info(
                        "checkpoint {} published, {} bytes; deleted: {}; {}",
                        published.folder(),
                        published.bytes(),
                        published.deleted(),
                        String.join("; ", published.notes()));
                io.run(() -> shardIntegrity.onCheckpointStored(published.step()));
                host.onCheckpointStored(published.step());
                io.run(() -> gate.whenReplicated(true, () -> announce(published)));
            } else if (answer instanceof CheckpointKeeper.Failed failed) {
                host.publishFailed(failed.step(), failed.reason());
            }
            return Behaviors.same();
        });
    }

    /** A rollback may have set the checkpoint aside while it was being replicated. */
    private void announce(CheckpointKeeper.Published published) {
        if (published.step() <= files.lastLedgerStep()) {
            reportRepair(published);
            host.published(published.step());
        }
    }

    /** Compares the last checkpoint with the one that a rollback has set aside, if the run had already finished. */
    private void reportRepair(CheckpointKeeper.Published published) {
        String superseded = published.folder() + CheckpointCatalog.QUARANTINE_SUFFIX;
        if (published.step() != lastStep
                || !Files.isDirectory(folder.checkpoints().resolve(superseded))) {
            return;
        }
        try {
            ReasonCode result = weightChecksums(published.folder()).equals(weightChecksums(superseded))
                    ? ReasonCode.WEIGHTS_UNCHANGED
                    : ReasonCode.WEIGHTS_CHANGED;
            events.add(RunNotice.Type.REPAIRED, lastStep, result.of(lastStep));
        } catch (IOException | FormatException e) {
            LOG.warn("run {} cannot compare its weights with {}: {}", folder.run(), superseded, e.getMessage());
        }
    }

    private List<Digest128> weightChecksums(String checkpoint) throws IOException {
        return CheckpointFolder.open(new DirectoryStore(folder.checkpoints()), checkpoint).manifest().buckets().stream()
                .map(bucket -> bucket.checksum(StatePart.WEIGHTS))
                .toList();
    }
}
