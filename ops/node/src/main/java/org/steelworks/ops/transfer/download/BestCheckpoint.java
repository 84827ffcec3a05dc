package org.steelworks.ops.transfer.download;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.catalog.CheckpointLocation.SearchResult;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.run.report.BestStep;
import org.steelworks.ops.run.report.RunRecord;

/** Finds the usable checkpoint of a job's {@link BestStep}. Blocks on disk I/O. */
final class BestCheckpoint {
    private BestCheckpoint() {}

    /**
     * Falls back on the newest checkpoint if none has a validation. The result's messages name each better step that
     * was skipped.
     *
     * @param searchRoot the run's folder, or its folder of checkpoints
     * @param check as in {@link CheckpointLocation#newest}
     */
    static SearchResult find(JobFolder run, RunKind kind, Path searchRoot, Function<CheckpointFolder, String> check)
            throws IOException {
        run.resolve("metrics.jsonl");
        run.resolve("events.jsonl");
        RunRecord history = RunRecord.read(run.root());
        Set<Long> saved = CheckpointLocation.catalog(searchRoot).list().stream()
                .map(CheckpointCatalog.Listing::step)
                .collect(Collectors.toCollection(HashSet::new));
        List<String> notes = new ArrayList<>();
        BestStep.overall(history, kind)
                .filter(step -> !saved.contains(step))
                .ifPresent(step -> notes.add("step " + step + " has the best validation, but no checkpoint: steel fork"
                        + " computes its weights again"));
        while (true) {
            BestStep best = BestStep.among(saved, history, kind);
            if (!Double.isFinite(best.score()) || !saved.remove(best.step())) {
                notes.add("no usable checkpoint has a validation, so the newest one is taken");
                SearchResult newest = CheckpointLocation.newest(searchRoot, check);
                notes.addAll(newest.skipMessages());
                return new SearchResult(newest.checkpoint(), notes);
            }
            try {
                return new SearchResult(
                        CheckpointLocation.newest(searchRoot, step -> step == best.step(), check)
                                .checkpoint(),
                        notes);
            } catch (FormatException e) {
                notes.add("step " + best.step() + " has a better validation, but cannot be used: " + e.getMessage());
            }
        }
    }
}
