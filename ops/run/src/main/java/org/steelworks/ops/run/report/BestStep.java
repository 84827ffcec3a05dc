package org.steelworks.ops.run.report;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * The step of a finished run that is exported.
 *
 * @param scoreBefore the starting model's held-out loss, or its reward for GRPO; NaN if the run has no validation
 * @param score the same figure after the step
 */
public record BestStep(long step, long lastStep, double scoreBefore, double score) {
    public static BestStep of(Path dir, RunSpec.Training run) throws IOException {
        List<Long> saved = new CheckpointCatalog(checkpoints(dir, run))
                .list().stream()
                        .filter(CheckpointCatalog.Listing::complete)
                        .map(CheckpointCatalog.Listing::step)
                        .toList();
        return among(saved, RunRecord.read(dir), run.kind());
    }

    /** Chooses one of the given steps by the score that this kind of run validates with. */
    public static BestStep among(Collection<Long> saved, RunRecord history, RunKind kind) {
        return choose(scores(history, kind), kind.hasRewards(), saved, history.steps());
    }

    /** The best of all validated steps, whether or not it is saved. Empty if no step has a finite score. */
    public static Optional<Long> overall(RunRecord history, RunKind kind) {
        BestStep best = among(scores(history, kind).keySet(), history, kind);
        return Double.isFinite(best.score()) ? Optional.of(best.step()) : Optional.empty();
    }

    private static NavigableMap<Long, Double> scores(RunRecord history, RunKind kind) {
        return kind.hasRewards() ? history.validationRewards() : history.validationLosses();
    }

    /** Chooses the saved step with the best score, and the latest of equals. Without scores, it is the last step. */
    public static BestStep choose(
            NavigableMap<Long, Double> scores, boolean higherIsBetter, Collection<Long> saved, long lastStep) {
        long step = scores.tailMap(0L, false).entrySet().stream()
                .filter(entry -> saved.contains(entry.getKey()) && Double.isFinite(entry.getValue()))
                .max(Comparator.<Map.Entry<Long, Double>>comparingDouble(
                                entry -> higherIsBetter ? entry.getValue() : -entry.getValue())
                        .thenComparing(Map.Entry::getKey))
                .map(Map.Entry::getKey)
                .orElse(lastStep);
        return new BestStep(step, lastStep, scores.getOrDefault(0L, Double.NaN), scores.getOrDefault(step, Double.NaN));
    }

    /** Returns the run's folder for its last step, and otherwise {@code RUN@STEP}. */
    public Path model(Path dir) {
        return step == lastStep ? dir : Path.of(dir + "@" + step);
    }

    /** Deletes all checkpoints except the best one, the last one, those of {@code checkpoint.keep_every}, and those from which a chapter is replayed. */
    public static void deleteOtherCheckpoints(Path dir, RunSpec.Training run, long step, long lastStep)
            throws IOException {
        Set<Long> kept = new HashSet<>(List.of(step, lastStep));
        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(dir), "")) {
            ledger.chapters().forEach(chapter -> kept.add(chapter.step()));
        }
        long every = run.checkpoint().keepEvery();
        for (long permanent = every; every > 0 && permanent < lastStep; permanent += every) {
            kept.add(permanent);
        }
        new CheckpointPublisher(checkpoints(dir, run), 1).deleteAllExcept(kept);
    }

    private static DirectoryStore checkpoints(Path dir, RunSpec.Training run) {
        return new DirectoryStore(RunFolder.checkpoints(dir, run.checkpoint()));
    }
}
