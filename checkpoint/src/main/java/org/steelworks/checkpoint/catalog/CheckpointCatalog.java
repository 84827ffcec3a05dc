package org.steelworks.checkpoint.catalog;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.policy.RecoveryRule;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.reason.Reason;

/**
 * Finds checkpoints by listing a folder, without relying on a pointer file. Only folders with their final name count,
 * so temporary folders are never listed.
 *
 * @param store the store whose root holds the step folders
 */
public record CheckpointCatalog(Store store) {
    private static final Pattern PUBLISHED_NAME = Pattern.compile("step-(\\d{8})");
    /** The name suffix of a suspect checkpoint that is kept for diagnosis. */
    public static final String QUARANTINE_SUFFIX = ".doubtful";

    private static final Pattern TEMPORARY_NAME = Pattern.compile("step-(\\d{8})(\\.old)?\\.tmp");

    /**
     * A published folder.
     *
     * @param step the step in the folder's name
     * @param checkpoint the checkpoint, or null if it is unusable
     * @param fault why it is unusable, or null
     */
    public record Listing(long step, CheckpointFolder checkpoint, String fault) {
        public boolean complete() {
            return checkpoint != null;
        }
    }

    /**
     * The starting point of a run.
     *
     * @param checkpoint the checkpoint to resume from, or null to initialise step 0 from the recipe
     * @param lost whether the run cannot start because the checkpoint that began its chapter is gone
     */
    public record Recovery(CheckpointFolder checkpoint, boolean exact, boolean lost, Reason reason) {}

    /** All published folders, oldest first, with manifests read and file sizes checked. */
    public List<Listing> list() throws IOException {
        return publishedSteps().stream().map(this::inspect).toList();
    }

    /** The steps of all published folders. Reads no manifest. */
    public NavigableSet<Long> publishedSteps() throws IOException {
        NavigableSet<Long> steps = new TreeSet<>();
        for (String name : store.list("")) {
            Matcher matcher = PUBLISHED_NAME.matcher(name);
            if (matcher.matches()) {
                steps.add(Long.parseLong(matcher.group(1)));
            }
        }
        return steps;
    }

    /**
     * Returns the metadata of the newest complete checkpoint that matches the filter. Older manifests are not read,
     * because a manifest lists all data shards and can be large.
     */
    public Optional<CheckpointMetadata> newest(Predicate<CheckpointFolder> filter) throws IOException {
        return publishedSteps().descendingSet().stream()
                .map(this::inspect)
                .filter(Listing::complete)
                .map(Listing::checkpoint)
                .filter(filter)
                .findFirst()
                .map(checkpoint -> checkpoint.manifest().facts());
    }

    /**
     * Opens the checkpoint of a step.
     *
     * @throws NoSuchFileException if it does not exist
     * @throws FormatException if it is damaged
     */
    public CheckpointFolder open(long step) throws IOException {
        String folder = CheckpointMetadata.folder(step);
        if (!store.exists(folder)) {
            throw new NoSuchFileException(
                    store.describe(folder) + ": does not exist; this folder holds the steps " + publishedSteps());
        }
        return CheckpointFolder.open(store, folder);
    }

    /**
     * Finds the newest checkpoint up to {@code maxStep}, inclusive, that the run can resume from, and verifies all its
     * checksums. The result's reason lists the skipped checkpoints.
     */
    public Recovery recover(RecoveryRule.Requirements requirements, long maxStep) throws IOException {
        return recover(requirements, maxStep, new VerificationCache());
    }

    /**
     * Finds the checkpoint to resume from among steps up to {@code maxStep}, reusing the verification results in
     * {@code verdicts}.
     */
    public Recovery recover(RecoveryRule.Requirements requirements, long maxStep, VerificationCache verdicts)
            throws IOException {
        List<RecoveryRule.Candidate> candidates = new ArrayList<>();
        for (long step : publishedSteps().headSet(maxStep, true).descendingSet()) {
            Listing listing = inspect(step);
            RecoveryRule.Candidate candidate = candidate(listing);
            if (RecoveryRule.decide(List.of(candidate), requirements) instanceof RecoveryRule.Verify) {
                candidate = candidate.withVerificationResult(verdicts.verificationError(listing.checkpoint()));
            }
            candidates.add(candidate);
            if (RecoveryRule.decide(candidates, requirements) instanceof RecoveryRule.Resume take) {
                return new Recovery(listing.checkpoint(), take.exact(), false, take.reason());
            }
        }
        RecoveryRule.Decision decision = RecoveryRule.decide(candidates, requirements);
        return new Recovery(null, true, decision instanceof RecoveryRule.Lost, decision.reason());
    }

    /**
     * Removes temporary folders that a crash or a failed save left for steps below {@code step}, and returns their
     * names. None of those steps may have a save in flight.
     */
    public List<String> clearTemporary(long step) throws IOException {
        List<String> cleared = new ArrayList<>();
        for (String name : store.list("")) {
            Matcher matcher = TEMPORARY_NAME.matcher(name);
            if (matcher.matches() && Long.parseLong(matcher.group(1)) < step) {
                store.delete(name);
                cleared.add(name);
            }
        }
        if (!cleared.isEmpty()) {
            store.syncFolder("");
        }
        return cleared;
    }

    /** Renames the checkpoints after step {@code maxStep} so that they are no longer listed. Returns their new names. */
    public List<String> quarantineAfter(long maxStep) throws IOException {
        List<String> names = new ArrayList<>();
        for (Listing listing : list()) {
            if (listing.step() > maxStep) {
                names.add(quarantine(listing.step()));
            }
        }
        return names;
    }

    /**
     * Renames one checkpoint so that it is no longer listed. Returns its new name. An earlier checkpoint with that name
     * gets the first free number, because it may be the only copy of another chapter's state.
     */
    public String quarantine(long step) throws IOException {
        String folder = CheckpointMetadata.folder(step);
        String name = folder + QUARANTINE_SUFFIX;
        if (store.exists(name)) {
            int number = 1;
            while (store.exists(name + "-" + number)) {
                number++;
            }
            store.rename(name, name + "-" + number);
        }
        store.rename(folder, name);
        store.syncFolder("");
        return name;
    }

    /** Verifies a whole checkpoint. Returns the first error message, or null if it is intact. */
    public static String fault(CheckpointFolder checkpoint) {
        try {
            checkpoint.verify();
            return null;
        } catch (FormatException | IOException e) {
            return e.getMessage();
        }
    }

    private Listing inspect(long step) {
        try {
            CheckpointFolder checkpoint = CheckpointFolder.open(store, CheckpointMetadata.folder(step));
            long manifestStep = checkpoint.manifest().facts().step();
            if (manifestStep != step) {
                return new Listing(step, null, "its manifest is for step " + manifestStep);
            }
            return new Listing(step, checkpoint, null);
        } catch (FormatException | IOException e) {
            return new Listing(step, null, e.getMessage());
        }
    }

    private static RecoveryRule.Candidate candidate(Listing listing) {
        if (!listing.complete()) {
            return RecoveryRule.Candidate.incomplete(listing.step(), listing.fault());
        }
        CheckpointMetadata facts = listing.checkpoint().manifest().facts();
        return RecoveryRule.Candidate.readable(listing.step(), facts.recipeDigest(), facts.fingerprint());
    }

    /** The step of the newest complete checkpoint; 0 if there is none. */
    public long newestStep() throws IOException {
        return newest(any -> true).map(CheckpointMetadata::step).orElse(0L);
    }
}
