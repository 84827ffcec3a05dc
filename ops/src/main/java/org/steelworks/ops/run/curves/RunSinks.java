package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Exports a run's {@code metrics.jsonl} to TensorBoard event files, plots and Prometheus meters. It only reads the
 * run's output, so it can lag or fail without affecting training. Steps that are already in the event files are
 * skipped. I/O errors are retried at the next tick.
 *
 * <p>Spawn one per run on the blocking dispatcher, as a child of the run's actor. It exports the remaining steps when
 * its parent stops.
 */
public final class RunSinks extends AbstractBehavior<RunSinks.Command> {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final long PLOT_INTERVAL_MS = 10_000;

    /** The actor receives only its own timer ticks. */
    public sealed interface Command {}

    private record Poll() implements Command {}

    private final String job;
    private final Path dir;
    private final StepListener meters;
    private final Clock clock;
    private final String host;
    private final MetricsTail tail;
    private final MetricsHistory history;
    private TensorBoardFile events;
    private long lastStep = -1;
    private long lastPlottedStep;
    private long lastPlotMs;
    private String lastError = "";

    private RunSinks(
            ActorContext<Command> context, String job, Path dir, StepListener meters, Clock clock, String host) {
        super(context);
        this.job = job;
        this.dir = dir;
        this.meters = meters;
        this.clock = clock;
        this.host = host;
        this.tail = new MetricsTail(dir.resolve("metrics.jsonl"));
        this.history = new MetricsHistory(dir.resolve("metrics.jsonl"));
    }

    /**
     * Creates the exporter of one run.
     *
     * @param dir the run folder
     * @param host the node's name, used in the event file names
     */
    public static Behavior<Command> create(String job, Path dir, StepListener meters, Clock clock, String host) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Poll(), POLL_INTERVAL);
            return new RunSinks(context, job, dir, meters, clock, host);
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Poll.class, poll -> {
                    export(false);
                    return this;
                })
                .onSignal(PostStop.class, stop -> onStop())
                .build();
    }

    private Behavior<Command> onStop() {
        export(true);
        meters.onEnded(job);
        try {
            if (events != null) {
                events.close();
            }
        } catch (IOException e) {
            getContext().getLog().warn("TensorBoard events of job {} may lack the last steps", job, e);
        }
        return this;
    }

    private void export(boolean plotNow) {
        try {
            if (lastStep < 0) {
                lastStep = TensorBoardSteps.lastStep(dir.resolve("tensorboard"));
                tail.skipTowards(lastStep);
            }
            tail.read(() -> {}, this::export);
            long now = clock.millis();
            if (lastStep > lastPlottedStep && (plotNow || Math.abs(now - lastPlotMs) >= PLOT_INTERVAL_MS)) {
                history.refresh();
                history.saveBookmark();
                RunPlots.write(dir.resolve("plots"), history.points());
                lastPlottedStep = lastStep;
                lastPlotMs = now;
            }
        } catch (IOException | UncheckedIOException e) {
            logFailure(e.toString());
            return;
        }
        lastError = "";
    }

    /** Logs an error only when it changes, because the export is retried every second. */
    private void logFailure(String error) {
        if (!error.equals(lastError)) {
            lastError = error;
            getContext()
                    .getLog()
                    .warn("Metrics of job {} cannot be updated: {}; retrying until it succeeds", job, error);
        }
    }

    private void export(StepMetrics metrics) {
        if (metrics.step() <= lastStep) {
            return;
        }
        try {
            if (events == null) {
                events = TensorBoardFile.create(dir.resolve("tensorboard"), host, clock);
            }
            events.write(metrics);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "the event file in " + dir.resolve("tensorboard") + " cannot be written: " + e.getMessage(), e);
        }
        meters.onStep(job, metrics);
        lastStep = metrics.step();
    }
}
