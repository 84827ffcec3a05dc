package org.steelworks.checkpoint.catalog;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.format.BucketEntry;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.ManifestCodec;
import org.steelworks.checkpoint.policy.RetentionRule;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.model.ParameterTable;

/**
 * Publishes the members' files as a checkpoint. Checks that every bucket occurs exactly once, writes the manifest,
 * renames the folder and deletes old checkpoints. Each run has one publisher. Not thread-safe.
 */
public final class CheckpointPublisher {
    /** The name of the empty file that marks a checkpoint as triggered by {@code checkpoint.every_minutes}. */
    public static final String TIMED_MARKER_FILE = "timed";

    private final Store store;
    private final CheckpointCatalog catalog;
    private final int keepCount;
    private final LongPredicate isPermanentStep;
    private volatile Chapter chapter = Chapter.first(null);
    private volatile Supplier<List<Long>> rollbackSteps = List::of;

    /**
     * @param store the store whose root holds the step folders
     * @param keepCount the number of recent checkpoints to keep
     */
    public CheckpointPublisher(Store store, int keepCount) {
        this(store, keepCount, step -> false);
    }

    /** @param isPermanentStep the steps whose checkpoints are never deleted */
    public CheckpointPublisher(Store store, int keepCount, LongPredicate isPermanentStep) {
        this.isPermanentStep = isPermanentStep;
        this.store = store;
        this.catalog = new CheckpointCatalog(store);
        this.keepCount = keepCount;
    }

    /**
     * Sets the current chapter. Checkpoints of earlier chapters that lie after its starting step are superseded: they
     * do not count towards retention and may be overwritten. May be called from any thread.
     */
    public void chapter(Chapter current) {
        chapter = current;
    }

    /** Makes retention keep the newest valid checkpoint at or before each of the supplied steps. */
    public void keepForRollback(Supplier<List<Long>> steps) {
        rollbackSteps = steps;
    }

    private boolean isSuperseded(CheckpointMetadata facts) {
        return isSuperseded(facts, chapter);
    }

    /**
     * Returns whether a checkpoint belongs to an earlier chapter and lies after the current chapter's starting step.
     */
    public static boolean isSuperseded(CheckpointMetadata facts, Chapter current) {
        return current.number() > 1
                && current.fingerprint() != null
                && facts.step() > current.step()
                && !facts.fingerprint().equals(current.fingerprint());
    }

    /**
     * The result of publishing.
     *
     * @param deleted the steps whose checkpoints the retention policy deleted
     * @param notes messages that explain which checkpoints were replaced or kept
     */
    public record Publication(CheckpointFolder checkpoint, List<Long> deleted, List<String> notes) {
        public Publication {
            deleted = List.copyOf(deleted);
            notes = List.copyOf(notes);
        }
    }

    /**
     * Publishes a checkpoint. An existing checkpoint with the same content counts as published, and a damaged one is
     * replaced.
     *
     * @throws FormatException if the groups do not cover the model's state, or a different checkpoint has the same name
     * @throws IOException if disk I/O fails
     */
    public Publication publish(CheckpointMetadata facts, List<BucketGroup> groups) throws IOException {
        return publish(facts, groups, false);
    }

    /**
     * @param timed whether {@code checkpoint.every_minutes} triggered the save; timed checkpoints never evict other
     *     kinds
     */
    public Publication publish(CheckpointMetadata facts, List<BucketGroup> groups, boolean timed) throws IOException {
        Manifest manifest = assemble(facts, groups);
        List<String> notes = new ArrayList<>();
        if (!isAlreadyPublished(manifest, notes)) {
            String temporary = CheckpointMetadata.temporaryFolder(facts.step());
            removeUnexpectedFiles(temporary, manifest.files().keySet());
            AtomicPublish publish = new AtomicPublish(store);
            if (timed) {
                publish.file(temporary, TIMED_MARKER_FILE, new byte[0]);
            }
            publish.file(temporary, Manifest.FILE, ManifestCodec.write(manifest));
            CheckpointFolder.open(store, temporary);
            publish.folder("", temporary, facts.folder());
        }
        CheckpointFolder published = CheckpointFolder.open(store, facts.folder());
        return new Publication(published, applyRetention(published, notes), notes);
    }

    /** Removes what members wrote for a step that will not be published. */
    public void discard(long step) throws IOException {
        store.delete(CheckpointMetadata.temporaryFolder(step));
    }

    /** Deletes the published checkpoints of all other steps. The run must not be training. */
    public void deleteAllExcept(Set<Long> steps) throws IOException {
        for (long step : catalog.publishedSteps()) {
            if (!steps.contains(step)) {
                delete(CheckpointMetadata.folder(step));
            }
        }
        store.syncFolder("");
    }

    public CheckpointCatalog catalog() {
        return catalog;
    }

    private static Manifest assemble(CheckpointMetadata facts, List<BucketGroup> groups) {
        List<Bucket> plan = BucketPlan.of(ParameterTable.of(facts.model()), facts.optimizer())
                .buckets();
        BucketEntry[] entries = new BucketEntry[plan.size()];
        for (BucketGroup group : groups) {
            if (group.step() != facts.step()) {
                throw new FormatException("member " + group.member() + " wrote step " + group.step() + ", step "
                        + facts.step() + " is being published");
            }
            for (BucketEntry entry : group.entries()) {
                addEntry(entry, group, plan, entries);
            }
        }
        List<Integer> missing = new ArrayList<>();
        for (int ordinal = 0; ordinal < entries.length; ordinal++) {
            if (entries[ordinal] == null) {
                missing.add(ordinal);
            }
        }
        if (!missing.isEmpty()) {
            throw new FormatException("step " + facts.step() + ": no member wrote the buckets " + missing + " of "
                    + entries.length + "; members: "
                    + groups.stream().map(BucketGroup::member).toList());
        }
        return Manifest.of(facts, Arrays.asList(entries));
    }

    private static void addEntry(BucketEntry entry, BucketGroup group, List<Bucket> plan, BucketEntry[] entries) {
        int ordinal = entry.bucket().ordinal();
        String context = "member " + group.member() + ", bucket " + ordinal;
        if (ordinal < 0 || ordinal >= entries.length || !plan.get(ordinal).equals(entry.bucket())) {
            throw new FormatException(context + ": " + entry.bucket() + " is not in this model's bucket plan");
        }
        if (entries[ordinal] != null) {
            throw new FormatException(
                    context + ": also written to " + entries[ordinal].file() + ": one primary per bucket");
        }
        entries[ordinal] = entry;
    }

    private boolean isAlreadyPublished(Manifest manifest, List<String> notes) throws IOException {
        String folder = manifest.facts().folder();
        if (!store.exists(folder)) {
            return false;
        }
        CheckpointFolder old;
        try {
            old = CheckpointFolder.open(store, folder);
            old.verify();
        } catch (FormatException e) {
            delete(folder);
            notes.add(folder + " was damaged and is replaced: " + e.getMessage());
            return false;
        }
        if (isSuperseded(old.manifest().facts())) {
            delete(folder);
            notes.add(folder + " belonged to an earlier chapter and is replaced");
            return false;
        }
        requireSame(old, manifest);
        discard(manifest.facts().step());
        notes.add(folder + " already existed with the same content");
        return true;
    }

    private static void requireSame(CheckpointFolder old, Manifest manifest) {
        CheckpointMetadata existingFacts = old.manifest().facts();
        boolean same = existingFacts.equals(manifest.facts())
                && checksums(old.manifest()).equals(checksums(manifest));
        if (!same) {
            throw new FormatException(old.name() + " holds another valid checkpoint (recipe "
                    + existingFacts.recipeDigest() + ", this run is "
                    + manifest.facts().recipeDigest() + "): move it away or set another checkpoint.dir");
        }
    }

    private static List<List<Digest128>> checksums(Manifest manifest) {
        return manifest.buckets().stream().map(BucketEntry::checksums).toList();
    }

    private void removeUnexpectedFiles(String temporary, Set<String> expected) throws IOException {
        Set<String> expectedFiles = new HashSet<>(expected);
        for (String name : store.list(temporary)) {
            if (!expectedFiles.contains(name)) {
                store.delete(AtomicPublish.join(temporary, name));
            }
        }
    }

    private List<Long> applyRetention(CheckpointFolder published, List<String> notes) throws IOException {
        long newest = published.manifest().facts().step();
        // Checkpoints after this step were skipped when the run resumed. They must not evict valid ones.
        List<RetentionRule.Published> checkpoints = new ArrayList<>();
        for (CheckpointCatalog.Listing listing : catalog.list()) {
            boolean valid = listing.complete()
                    && listing.step() <= newest
                    && !isSuperseded(listing.checkpoint().manifest().facts());
            boolean timed =
                    store.exists(AtomicPublish.join(CheckpointMetadata.folder(listing.step()), TIMED_MARKER_FILE));
            checkpoints.add(new RetentionRule.Published(listing.step(), valid, timed));
        }
        Set<Long> needed = RetentionRule.newestAtOrBefore(checkpoints, rollbackSteps.get());
        RetentionRule.Decision decision =
                RetentionRule.decide(checkpoints, keepCount, isPermanentStep.or(needed::contains));
        if (decision.stepsToDelete().isEmpty()) {
            return List.of();
        }
        // File sizes and a manifest do not prove that a checkpoint is intact. Verify the new one in full before
        // deleting any.
        String verificationError = CheckpointCatalog.fault(published);
        if (verificationError != null) {
            notes.add("nothing was deleted because the new checkpoint does not verify: " + verificationError);
            return List.of();
        }
        for (long step : decision.stepsToDelete()) {
            delete(CheckpointMetadata.folder(step));
        }
        store.syncFolder("");
        notes.add(decision.reason());
        return decision.stepsToDelete();
    }

    /**
     * Renames the folder before deleting it, so that a crash leaves a temporary folder instead of a broken checkpoint.
     */
    private void delete(String folder) throws IOException {
        String renamed = folder + ".old.tmp";
        store.delete(renamed);
        store.rename(folder, renamed);
        store.delete(renamed);
    }
}
