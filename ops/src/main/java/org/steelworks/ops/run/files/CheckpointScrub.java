package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;

/** Re-reads a run's checkpoints in turn, to detect damage before a checkpoint is needed. Blocks on disk I/O. */
public final class CheckpointScrub {
    private final CheckpointCatalog catalog;
    /** The steps checked in the current round. */
    private final Set<Long> seen = new HashSet<>();

    /**
     * A damaged checkpoint.
     *
     * @param reason a sentence for the user
     */
    public record Fault(long step, String reason) {}

    /** @param checkpoints the checkpoint folder */
    public CheckpointScrub(Path checkpoints) throws IOException {
        this.catalog = new CheckpointCatalog(new DirectoryStore(checkpoints));
    }

    /** Checks the newest checkpoint not yet checked in this round, and returns its fault, if any. */
    public Optional<Fault> next() throws IOException {
        List<CheckpointCatalog.Listing> all = catalog.list();
        if (all.stream().allMatch(one -> seen.contains(one.step()))) {
            seen.clear();
        }
        for (int i = all.size() - 1; i >= 0; i--) {
            CheckpointCatalog.Listing one = all.get(i);
            if (seen.add(one.step())) {
                return look(one);
            }
        }
        return Optional.empty();
    }

    private Optional<Fault> look(CheckpointCatalog.Listing one) throws IOException {
        String fault = one.complete() ? CheckpointCatalog.fault(one.checkpoint()) : one.fault();
        // a checkpoint that retention deleted during the check is not damaged
        boolean there = catalog.list().stream().anyMatch(listing -> listing.step() == one.step());
        return fault == null || !there
                ? Optional.empty()
                : Optional.of(new Fault(
                        one.step(),
                        "the checkpoint of step " + one.step() + " is damaged and will be skipped: " + fault));
    }
}
