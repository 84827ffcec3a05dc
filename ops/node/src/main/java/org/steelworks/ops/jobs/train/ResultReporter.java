package org.steelworks.ops.jobs.train;

import java.io.IOException;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.MetricsIndex;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.curves.StepMetricsJson;

/** Forwards a run's updates to the scheduler, and adds the latest figures of its metrics file. Blocks on disk I/O. */
final class ResultReporter {
    private static final long INTERVAL_NS = 2_000_000_000L;

    private final RunRequest request;
    private final MetricsIndex index;
    private JobView.Results reported = JobView.Results.NONE;
    private boolean ownsFolder;
    private long readNs = System.nanoTime() - INTERVAL_NS;

    private ResultReporter(RunRequest request) {
        this.request = request;
        this.index = new MetricsIndex(request.dir().resolve("metrics.jsonl"));
    }

    static Behavior<RunUpdate> create(RunRequest request) {
        return Behaviors.receive(new ResultReporter(request)::forward);
    }

    private Behavior<RunUpdate> forward(ActorContext<RunUpdate> context, RunUpdate update) {
        boolean isFinal = update instanceof RunUpdate.Finished
                || update instanceof RunUpdate.Stopped
                || update instanceof RunUpdate.Failed;
        ownsFolder |= update instanceof RunUpdate.Regrouped || update instanceof RunUpdate.Finished;
        if (ownsFolder && (isFinal || System.nanoTime() - readNs >= INTERVAL_NS)) {
            try {
                report();
            } catch (IOException e) {
                context.getLog().warn("The job list lacks the results of job {}: {}", request.job(), e.toString());
            }
            readNs = System.nanoTime();
        }
        request.replyTo().tell(update);
        return Behaviors.same();
    }

    private void report() throws IOException {
        index.refresh();
        List<StepMetrics> steps = index.lastSteps();
        String leading = MetricNames.ofAll(List.of(steps)).get(0);
        LeadingMetric loss = last(steps, MetricNames.LOSS);
        JobView.Results results = new JobView.Results(
                loss == null ? null : loss.value(),
                leading.equals(MetricNames.LOSS) ? null : last(steps, leading),
                last(
                        steps,
                        leading.equals(MetricNames.REWARD)
                                ? StepMetricsJson.VALIDATION_REWARD
                                : StepMetricsJson.VALIDATION_LOSS));
        if (!results.equals(reported)) {
            reported = results;
            request.replyTo().tell(new RunUpdate.Measured(results));
        }
    }

    private static LeadingMetric last(List<StepMetrics> steps, String name) {
        return StepMetrics.last(steps, name)
                .map(point -> new LeadingMetric(name, point.value()))
                .orElse(null);
    }
}
