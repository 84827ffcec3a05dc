package org.steelworks.ops.node.metrics;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;

/**
 * Records the metrics that jobs do not report themselves: queue time, and the operator counts of preprocessing jobs on
 * this node. Reads files, so spawn it on the blocking dispatcher.
 */
public final class JobMeters extends AbstractBehavior<JobMeters.Command> {
    public sealed interface Command {}

    /** A preprocessing job on this node made progress. */
    public record PreprocessingProgressed(String job) implements Command {}

    private record Changed(JobView job) implements Command {}

    /** The count reader of a preprocessing job, and the counts that are already recorded. */
    private static final class CountTracker {
        private final OperatorCounts counts;
        private List<OperatorCounts.Count> recorded = List.of();

        CountTracker(Path dir) {
            this.counts = new OperatorCounts(dir);
        }
    }

    private final Meters meters;
    private final long startedMs;
    private final Map<String, Long> queuedSinceMs = new HashMap<>();
    private final Map<String, JobState> states = new HashMap<>();
    private final Map<String, Path> dirs = new HashMap<>();
    private final Map<String, CountTracker> trackers = new HashMap<>();

    private JobMeters(ActorContext<Command> context, Meters meters, Clock clock) {
        super(context);
        this.meters = meters;
        this.startedMs = clock.millis();
        ActorRef<JobView> views = context.messageAdapter(JobView.class, Changed::new);
        context.getSystem().receptionist().tell(Receptionist.register(JobScheduler.WATCHERS, views));
    }

    /** Creates the actor. Each control node runs one. */
    public static Behavior<Command> create(Meters meters, Clock clock) {
        return Behaviors.setup(context -> new JobMeters(context, meters, clock));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Changed.class, this::onChanged)
                .onMessage(PreprocessingProgressed.class, this::onProgress)
                .build();
    }

    private Behavior<Command> onChanged(Changed changed) {
        JobView job = changed.job();
        String id = job.id().value();
        JobState previousState = job.deleted() ? states.remove(id) : states.put(id, job.state());
        if (job.state() == JobState.QUEUED) {
            queuedSinceMs.putIfAbsent(id, job.changedMs());
        } else {
            Long since = queuedSinceMs.remove(id);
            boolean unseen = previousState == null && job.submittedMs() >= startedMs;
            if (job.state().active() && (since != null || unseen)) {
                meters.recordQueueTime(
                        Math.max(0, job.changedMs() - (since == null ? job.submittedMs() : since)) / 1000.0);
            }
        }
        if (job.state().active()) {
            dirs.put(id, Path.of(job.dir()));
        } else if (dirs.remove(id) != null && trackers.containsKey(id)) {
            recordCounts(id);
            trackers.remove(id);
        }
        return this;
    }

    private Behavior<Command> onProgress(PreprocessingProgressed progress) {
        Path dir = dirs.get(progress.job());
        if (dir != null) {
            trackers.computeIfAbsent(progress.job(), job -> new CountTracker(dir));
            recordCounts(progress.job());
        }
        return this;
    }

    private void recordCounts(String job) {
        CountTracker tracker = trackers.get(job);
        try {
            List<OperatorCounts.Count> current = tracker.counts.current();
            for (OperatorCounts.Count delta : OperatorCounts.deltas(tracker.recorded, current)) {
                meters.documents(delta.name(), "kept", delta.out());
                meters.documents(
                        delta.name(),
                        delta.name().equals(OperatorCounts.READ) ? "quarantined" : "dropped",
                        delta.in() - delta.out());
            }
            tracker.recorded = current;
        } catch (JsonProcessingException e) {
            getContext().getLog().warn("The operator statistics of job {} cannot be read: {}", job, e.getMessage());
        } catch (IOException e) {
            // The units folder is deleted when the job finishes, possibly during this read. The report has the same
            // counts.
            getContext().getLog().debug("The operator statistics of job {} will be read again", job, e);
        }
    }
}
