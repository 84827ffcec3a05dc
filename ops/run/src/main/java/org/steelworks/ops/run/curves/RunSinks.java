package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Exports a run's {@code metrics.jsonl} to TensorBoard event files, plots and Prometheus meters. It only reads the
 * run's output, so it can lag or fail without affecting training. A sink that fails is retried at the next tick,
 * and does not stop the others.
 *
 * <p>Spawn one per run on the blocking dispatcher, as a child of the run's actor. It exports the remaining steps when
 * its parent stops.
 */
public final class RunSinks extends AbstractBehavior<RunSinks.Command> {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** The actor receives only its own timer ticks. */
    public sealed interface Command {}

    private record Poll() implements Command {}

    private final String job;
    private final List<MetricSink> sinks;
    private final Map<MetricSink, String> lastErrors = new HashMap<>();

    private RunSinks(ActorContext<Command> context, String job, List<MetricSink> sinks) {
        super(context);
        this.job = job;
        this.sinks = sinks;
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
            context.getSelf().tell(new Poll());
            Path metrics = dir.resolve("metrics.jsonl");
            return new RunSinks(
                    context,
                    job,
                    List.of(
                            new MeterSink(metrics, job, meters),
                            new TensorBoardSink(metrics, dir.resolve("tensorboard"), host, clock),
                            new PlotSink(metrics, dir.resolve("plots"), clock)));
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Poll.class, poll -> {
                    sinks.forEach(this::update);
                    return this;
                })
                .onSignal(PostStop.class, stop -> onStop())
                .build();
    }

    private Behavior<Command> onStop() {
        for (MetricSink sink : sinks) {
            try {
                sink.finish();
            } catch (IOException | RuntimeException e) {
                getContext()
                        .getLog()
                        .warn("An export of the metrics of job {} lacks the last steps: {}", job, e.toString());
            }
        }
        return this;
    }

    /** Logs an error only when it changes, because the sink is retried every second. */
    private void update(MetricSink sink) {
        try {
            sink.update();
        } catch (IOException | RuntimeException e) {
            String error = e.toString();
            if (!error.equals(lastErrors.put(sink, error))) {
                getContext()
                        .getLog()
                        .warn("Metrics of job {} cannot be updated: {}; retrying until it succeeds", job, error);
            }
        }
    }
}
