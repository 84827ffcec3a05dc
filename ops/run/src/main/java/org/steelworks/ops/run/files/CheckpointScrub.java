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
    private final Set<Long> checkedSteps = new HashSet<>();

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
    public Optional<Fault> checkNext() throws IOException {
        List<CheckpointCatalog.Listing> all = catalog.list();
        if (all.stream().allMatch(candidate -> checkedSteps.contains(candidate.step()))) {
            checkedSteps.clear();
        }
        for (int i = all.size() - 1; i >= 0; i--) {
            CheckpointCatalog.Listing candidate = all.get(i);
            if (checkedSteps.add(candidate.step())) {
                return check(candidate);
            }
        }
        return Optional.empty();
    }

    private Optional<Fault> check(CheckpointCatalog.Listing candidate) throws IOException {
        String fault = candidate.complete() ? CheckpointCatalog.fault(candidate.checkpoint()) : candidate.fault();
        // a checkpoint that retention deleted during the check is not damaged
        boolean stillExists = catalog.list().stream().anyMatch(listing -> listing.step() == candidate.step());
        return fault == null || !stillExists
                ? Optional.empty()
                : Optional.of(new Fault(
                        candidate.step(),
                        "the checkpoint of step " + candidate.step() + " is damaged and will be skipped: " + fault));
    }
}
