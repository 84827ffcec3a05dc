package org.steelworks.ops.cli.model;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.NoSuchFileException;
import java.time.Clock;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.ops.run.scores.CheckpointSeries;
import org.steelworks.ops.run.scores.NextCheckpoint;

/**
 * Evaluates the checkpoints of a run as they appear, until the run has ended.
 *
 * @param spec the evaluation, with the run's folder as the model
 */
record RunEvaluations(EvalSpec spec, PrintWriter err, CheckpointEvaluator evaluator) {
    private static final long POLL_INTERVAL_NS = TimeUnit.SECONDS.toNanos(2);

    /** Evaluates one checkpoint. */
    @FunctionalInterface
    interface CheckpointEvaluator {
        void evaluate(EvalSpec checkpoint, long step) throws IOException;
    }

    void follow() throws IOException {
        CheckpointSeries series = CheckpointSeries.of(spec, Clock.systemUTC());
        boolean waiting = false;
        while (true) {
            NextCheckpoint next = series.next();
            if (next instanceof NextCheckpoint.End end) {
                err.println(
                        "all checkpoints of " + spec.model() + " are scored, and the run has ended: " + end.reason());
                return;
            }
            if (next instanceof NextCheckpoint.Evaluate take) {
                evaluate(series, take.step());
                waiting = false;
                continue;
            }
            if (!waiting) {
                err.println("waiting for the next checkpoint of " + spec.model()
                        + ", which has not ended (Ctrl-C stops waiting; the same command resumes)");
            }
            waiting = true;
            LockSupport.parkNanos(POLL_INTERVAL_NS);
        }
    }

    private void evaluate(CheckpointSeries series, long step) throws IOException {
        err.println("scoring step " + step);
        try {
            evaluator.evaluate(series.of(step), step);
        } catch (NoSuchFileException | FormatException e) {
            Optional<String> skipReason = series.skipReason(step);
            if (skipReason.isEmpty()) {
                throw e;
            }
            err.println(skipReason.get());
        }
        series.done(step);
    }
}
