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
import org.steelworks.checkpoint.format.CheckpointFacts;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.policy.RecoveryRule;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.reason.Reason;

/**
 * The checkpoints of one folder, found by looking at them: no pointer file is trusted. A folder counts once it has its
 * final name; temporary ones are listed nowhere.
 *
 * @param store its root holds the step folders
 */
public record CheckpointCatalog(Store store) {
    private static final Pattern PUBLISHED = Pattern.compile("step-(\\d{8})");
    /** Ends the name of a checkpoint that is kept for whoever wants to know what was wrong. */
    public static final String DOUBTFUL = ".doubtful";

    private static final Pattern TEMPORARY = Pattern.compile("step-(\\d{8})(\\.old)?\\.tmp");

    /**
     * A published folder.
     *
     * @param step from its name
     * @param checkpoint the checkpoint, or null where it cannot be used
     * @param fault why it cannot be used, or null
     */
    public record Listing(long step, CheckpointFolder checkpoint, String fault) {
        public boolean complete() {
            return checkpoint != null;
        }
    }

    /**
     * What a run starts from.
     *
     * @param checkpoint null for step 0 as the recipe initialises it
     * @param lost whether there is nothing to start from: the run's chapter began with a checkpoint that is gone
     */
    public record Recovery(CheckpointFolder checkpoint, boolean exact, boolean lost, Reason reason) {}

    /** All published folders, oldest first, with manifests read and file sizes checked. */
    public List<Listing> list() throws IOException {
        return publishedSteps().stream().map(this::look).toList();
    }

    /** The steps of all published folders. Reads no manifest. */
    public NavigableSet<Long> publishedSteps() throws IOException {
        NavigableSet<Long> steps = new TreeSet<>();
        for (String name : store.list("")) {
            Matcher matcher = PUBLISHED.matcher(name);
            if (matcher.matches()) {
                steps.add(Long.parseLong(matcher.group(1)));
            }
        }
        return steps;
    }

    /** The facts of the newest complete checkpoint that is wanted. Older manifests are not read, because each lists all shards. */
    public Optional<CheckpointFacts> newest(Predicate<CheckpointFolder> wanted) throws IOException {
        return publishedSteps().descendingSet().stream()
                .map(this::look)
                .filter(Listing::complete)
                .map(Listing::checkpoint)
                .filter(wanted)
                .findFirst()
                .map(checkpoint -> checkpoint.manifest().facts());
    }

    /**
     * The checkpoint of a step.
     *
     * @throws NoSuchFileException where there is none
     * @throws FormatException where it is damaged
     */
    public CheckpointFolder open(long step) throws IOException {
        String folder = CheckpointFacts.folder(step);
        if (!store.exists(folder)) {
            throw new NoSuchFileException(
                    store.describe(folder) + ": does not exist; this folder holds the steps " + publishedSteps());
        }
        return CheckpointFolder.open(store, folder);
    }

    /** The newest checkpoint that a run may start from, every checksum of it verified; says which were passed over. */
    public Recovery recover(RecoveryRule.Wanted wanted) throws IOException {
        return recover(wanted, Long.MAX_VALUE);
    }

    /** The same among the checkpoints of steps up to {@code last}. */
    public Recovery recover(RecoveryRule.Wanted wanted, long last) throws IOException {
        return recover(wanted, last, new CheckpointVerdicts());
    }

    /** The same, without reading a checkpoint that already has a verdict. */
    public Recovery recover(RecoveryRule.Wanted wanted, long last, CheckpointVerdicts verdicts) throws IOException {
        List<RecoveryRule.Candidate> seen = new ArrayList<>();
        for (long step : publishedSteps().headSet(last, true).descendingSet()) {
            Listing listing = look(step);
            RecoveryRule.Candidate candidate = candidate(listing);
            if (RecoveryRule.decide(List.of(candidate), wanted) instanceof RecoveryRule.Verify) {
                candidate = candidate.checked(verdicts.fault(listing.checkpoint()));
            }
            seen.add(candidate);
            if (RecoveryRule.decide(seen, wanted) instanceof RecoveryRule.Take take) {
                return new Recovery(listing.checkpoint(), take.exact(), false, take.reason());
            }
        }
        RecoveryRule.Decision none = RecoveryRule.decide(seen, wanted);
        return new Recovery(null, true, none instanceof RecoveryRule.Lost, none.reason());
    }

    /**
     * Removes temporary folders of steps below {@code step} that a crash or a failed save left; only while none of these
     * is being saved. Returns their names.
     */
    public List<String> clearTemporary(long step) throws IOException {
        List<String> cleared = new ArrayList<>();
        for (String name : store.list("")) {
            Matcher matcher = TEMPORARY.matcher(name);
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

    /** Renames the checkpoints of later steps than {@code last}, so that nobody takes them any more. Returns their new names. */
    public List<String> setAside(long last) throws IOException {
        List<String> names = new ArrayList<>();
        for (Listing listing : list()) {
            if (listing.step() > last) {
                String folder = CheckpointFacts.folder(listing.step());
                String name = folder + DOUBTFUL;
                if (store.exists(name)) {
                    store.delete(name);
                }
                store.rename(folder, name);
                names.add(name);
            }
        }
        if (!names.isEmpty()) {
            store.syncFolder("");
        }
        return names;
    }

    /** The first fault found in reading all of a checkpoint, or null where every checksum holds. */
    public static String fault(CheckpointFolder checkpoint) {
        try {
            checkpoint.verify();
            return null;
        } catch (FormatException | IOException e) {
            return e.getMessage();
        }
    }

    private Listing look(long step) {
        try {
            CheckpointFolder checkpoint = CheckpointFolder.open(store, CheckpointFacts.folder(step));
            long said = checkpoint.manifest().facts().step();
            if (said != step) {
                return new Listing(step, null, "its manifest is for step " + said);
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
        CheckpointFacts facts = listing.checkpoint().manifest().facts();
        return RecoveryRule.Candidate.readable(listing.step(), facts.recipeDigest(), facts.fingerprint());
    }

    /** The step of the newest complete checkpoint; 0 if there is none. */
    public long newestStep() throws IOException {
        return newest(any -> true).map(CheckpointFacts::step).orElse(0L);
    }
}
