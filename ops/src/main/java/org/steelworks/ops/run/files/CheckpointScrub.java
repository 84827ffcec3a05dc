package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;

/** Reads the checkpoints of a run again, one after another, so that damage is known before somebody needs them. Blocks on the disk. */
public final class CheckpointScrub {
    private final CheckpointCatalog catalog;
    /** Steps that were looked at since all of them were. */
    private final Set<Long> seen = new HashSet<>();

    /**
     * Something is wrong with a checkpoint.
     *
     * @param reason a sentence
     */
    public record Fault(long step, String reason) {}

    /** @param checkpoints their folder */
    public CheckpointScrub(Path checkpoints) throws IOException {
        this.catalog = new CheckpointCatalog(new DirectoryStore(checkpoints));
    }

    /** Reads the newest one that was not read this time round; says what is wrong with it. */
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
        // one that went meanwhile to make room for a newer one is not damaged
        boolean there = catalog.list().stream().anyMatch(listing -> listing.step() == one.step());
        return fault == null || !there
                ? Optional.empty()
                : Optional.of(new Fault(
                        one.step(),
                        "the checkpoint of step " + one.step() + " is damaged and will be skipped: " + fault));
    }
}
