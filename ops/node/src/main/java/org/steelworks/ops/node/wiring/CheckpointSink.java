package org.steelworks.ops.node.wiring;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.bucket.BucketGroupWriter;
import org.steelworks.checkpoint.format.BucketEntry;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.io.Disk;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.gpu.state.SnapshotSink;

/** Writes a worker's snapshots as its part of the run's checkpoints. */
final class CheckpointSink implements SnapshotSink {
    private final BucketGroupWriter writer;
    private final String member;
    private final Path checkpoints;
    /** Whether this worker writes into the run's own folder, which it must not create again if it vanishes. */
    private final boolean isInRunFolder;

    CheckpointSink(RunSetup setup, String member) {
        this.checkpoints = Path.of(setup.checkpoints());
        this.isInRunFolder = Files.exists(checkpoints.resolveSibling(StepLedgerFile.FILE));
        this.writer = new BucketGroupWriter(new DirectoryStore(checkpoints));
        this.member = member;
    }

    @Override
    public Part write(long step, List<Bucket> buckets, BucketProvider lender) throws IOException {
        if (isInRunFolder) {
            Disk.createInExisting(checkpoints);
        }
        BucketGroup group =
                writer.write(step, member, buckets, (bucket, use) -> lender.withBucket(bucket, use::accept));
        List<SavedBucket> saved = new ArrayList<>();
        for (BucketEntry entry : group.entries()) {
            saved.add(new SavedBucket(entry.bucket().ordinal(), entry.positions(), entry.checksums()));
        }
        return new Part(group.file(), group.fileBytes(), saved);
    }
}
