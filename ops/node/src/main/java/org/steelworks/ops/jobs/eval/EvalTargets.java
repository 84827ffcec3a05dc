package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.ops.run.scores.CheckpointSeries;
import org.steelworks.ops.run.scores.NextCheckpoint;

/**
 * Iterates over the models that a job scores: a single model, or a run's checkpoints as they appear. Blocks on disk
 * I/O.
 */
final class EvalTargets {
    private final RunRequest request;
    /** Null for a single model. */
    private final CheckpointSeries series;

    private EvalFolder folder;
    private long step;
    private boolean done;

    private EvalTargets(RunRequest request, CheckpointSeries series) {
        this.request = request;
        this.series = series;
    }

    static EvalTargets of(RunRequest request, Clock clock) throws IOException {
        boolean allCheckpoints = request.recipe().evaluation().checkpoints().equals(EvaluationSpec.ALL);
        return new EvalTargets(
                request,
                allCheckpoints ? CheckpointSeries.of(EvalMain.spec(request.recipe(), request.dir()), clock) : null);
    }

    /** Whether the job scores a series of checkpoints. */
    boolean isSeries() {
        return series != null;
    }

    /** Selects the next model and opens its {@link #folder}. An unfinished evaluation comes first. */
    NextCheckpoint next() throws IOException {
        if (series == null) {
            folder = EvalFolder.open(request);
            return done ? new NextCheckpoint.End("") : new NextCheckpoint.Evaluate(0);
        }
        Optional<EvalFolder> unfinished = EvalFolder.existing(request);
        if (unfinished.isPresent()) {
            folder = unfinished.get();
            step = Long.parseLong(
                    Path.of(folder.model()).getFileName().toString().replace("step-", ""));
            return new NextCheckpoint.Evaluate(step);
        }
        NextCheckpoint next = series.next();
        if (next instanceof NextCheckpoint.Evaluate take) {
            step = take.step();
            folder = EvalFolder.open(request, series.of(step).model());
        }
        return next;
    }

    EvalFolder folder() {
        return folder;
    }

    /** The display name of the current model. */
    String name() {
        return series == null ? folder.model() : "step " + step;
    }

    /** Releases the current model after it was scored or skipped. */
    void done() throws IOException {
        done = true;
        folder.release();
        if (series != null) {
            folder.unpin();
            series.done(step);
        }
    }

    /** Returns the reason to skip the current checkpoint after a failure, or empty if skipping would not help. */
    Optional<String> skipReason() throws IOException {
        return series == null ? Optional.empty() : series.skipReason(step);
    }
}
