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
 * @param wanted the evaluation, with the run's folder as the model
 */
record RunEvaluations(EvalSpec wanted, PrintWriter err, One one) {
    private static final long LOOK_EVERY_NS = TimeUnit.SECONDS.toNanos(2);

    /** Evaluates one checkpoint. */
    @FunctionalInterface
    interface One {
        void evaluate(EvalSpec checkpoint, long step) throws IOException;
    }

    void follow() throws IOException {
        CheckpointSeries series = CheckpointSeries.of(wanted, Clock.systemUTC());
        boolean waits = false;
        while (true) {
            NextCheckpoint next = series.next();
            if (next instanceof NextCheckpoint.End end) {
                err.println(
                        "all checkpoints of " + wanted.model() + " are scored, and the run has ended: " + end.why());
                return;
            }
            if (next instanceof NextCheckpoint.Take take) {
                evaluate(series, take.step());
                waits = false;
                continue;
            }
            if (!waits) {
                err.println("waiting for the next checkpoint of " + wanted.model()
                        + ", which has not ended (Ctrl-C stops waiting; the same command resumes)");
            }
            waits = true;
            LockSupport.parkNanos(LOOK_EVERY_NS);
        }
    }

    private void evaluate(CheckpointSeries series, long step) throws IOException {
        err.println("scoring step " + step);
        try {
            one.evaluate(series.of(step), step);
        } catch (NoSuchFileException | FormatException e) {
            Optional<String> passedOver = series.passedOver(step);
            if (passedOver.isEmpty()) {
                throw e;
            }
            err.println(passedOver.get());
        }
        series.done(step);
    }
}
