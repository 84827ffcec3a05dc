package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.run.data.DataChangeReplies;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.recipe.ReportSettings;

/**
 * Follows a training run with its {@link ReportJob}. The job keeps one worker for that, and succeeds only afterwards. A
 * job that is launched again finds its steps complete, and so repeats only the report. The trained model is worth more
 * than its report, so a failed report does not fail the job: it becomes a caveat, with which the job can be resumed.
 */
public final class ReportedRun extends AbstractBehavior<Object> {
    private static final RunUpdate ONE_WORKER = new RunUpdate.Limits(1, true);

    private record FromReport(RunUpdate update) {}

    private final RunRequest request;
    private final Consumer<RunObservation> watcher;
    private final Clock clock;
    /** The latest settings, for the report. */
    private final Map<Class<?>, RunCommand> settings = new LinkedHashMap<>();

    private ActorRef<RunCommand> child;
    private boolean stopping;
    /** Null until the run has finished. */
    private RunUpdate.Finished finished;
    /** What the job shows while its report waits for nothing. */
    private Reason activity = ReasonCode.REPORTING.of();

    /** @param training launches the run itself, which is all that happens if the recipe asks for no report */
    public static Behavior<RunCommand> launch(
            RunRequest request,
            Function<RunRequest, Behavior<RunCommand>> training,
            Consumer<RunObservation> watcher,
            Clock clock) {
        return ReportSettings.of(request.recipe()).isWanted()
                ? Behaviors.<Object>setup(context -> new ReportedRun(context, request, training, watcher, clock))
                        .narrow()
                : training.apply(request);
    }

    private ReportedRun(
            ActorContext<Object> context,
            RunRequest request,
            Function<RunRequest, Behavior<RunCommand>> training,
            Consumer<RunObservation> watcher,
            Clock clock) {
        super(context);
        this.request = request;
        this.watcher = watcher;
        this.clock = clock;
        spawn(training.apply(request.withReplyTo(context.getSelf().narrow())), "training");
    }

    private void spawn(Behavior<RunCommand> part, String name) {
        child = getContext().spawn(part, name, DispatcherSelector.blocking());
        // Terminated is deliberately unhandled: this actor then fails too, so the scheduler sees the job crash
        getContext().watch(child);
    }

    @Override
    public Receive<Object> createReceive() {
        return newReceiveBuilder()
                .onMessage(RunCommand.class, this::onCommand)
                .onMessage(RunUpdate.class, this::onTraining)
                .onMessage(FromReport.class, message -> onReport(message.update()))
                .build();
    }

    private Behavior<Object> onCommand(RunCommand command) {
        stopping |= RunCommand.isStopOrSuspend(command);
        if (command instanceof RunCommand.Setting) {
            settings.put(command.getClass(), command);
        }
        if (finished == null) {
            child.tell(command);
        } else if (command instanceof RunCommand.ChangeData change) {
            change.replyTo()
                    .tell(DataChangeReplies.refused(new IOException(
                            "job " + request.job() + " has trained its last step: fork it to train on other data")));
        } else if (command instanceof RunCommand.Slots slots) {
            // The report must not move the job to another kind of device.
            child.tell(new RunCommand.Slots(slots.pools(), false, Optional.empty()));
        } else if (command instanceof RunCommand.Scale scale) {
            child.tell(new RunCommand.Scale(Math.min(1, scale.workers())));
        } else {
            child.tell(command);
        }
        return this;
    }

    private Behavior<Object> onTraining(RunUpdate update) {
        if (finished != null) {
            return this;
        }
        if (update instanceof RunUpdate.Finished result) {
            startReport(result);
        } else {
            request.replyTo().tell(update instanceof RunUpdate.Released ? ONE_WORKER : update);
        }
        return this;
    }

    private void startReport(RunUpdate.Finished result) {
        if (stopping) {
            request.replyTo().tell(new RunUpdate.Stopped(result.step()));
            return;
        }
        finished = result;
        getContext().unwatch(child);
        getContext().stop(child);
        request.replyTo().tell(ONE_WORKER);
        request.replyTo().tell(new RunUpdate.Waiting(activity));
        ActorRef<RunUpdate> updates = getContext().messageAdapter(RunUpdate.class, FromReport::new);
        spawn(ReportJob.launch(request.withReplyTo(updates), result.step(), watcher, clock), "report");
        List.copyOf(settings.values()).forEach(this::onCommand);
    }

    private Behavior<Object> onReport(RunUpdate update) {
        if (update instanceof RunUpdate.Waiting waiting) {
            request.replyTo().tell(waiting.cause().isEmpty() ? new RunUpdate.Waiting(activity) : waiting);
        } else if (update instanceof RunUpdate.Released) {
            activity = ReasonCode.REPORT_ON_CONTROL.of();
            request.replyTo().tell(update);
            request.replyTo().tell(new RunUpdate.Waiting(activity));
        } else if (update instanceof RunUpdate.Stopped) {
            request.replyTo().tell(new RunUpdate.Stopped(finished.step()));
        } else if (update instanceof RunUpdate.Finished || update instanceof RunUpdate.Failed) {
            Reason caveat = finished.caveat();
            if (update instanceof RunUpdate.Failed failed) {
                caveat = caveat.and(ReasonCode.REPORT_MISSING.of());
                getContext().getLog().warn("job {} has no report: {}", request.job(), failed.reason());
            }
            request.replyTo().tell(new RunUpdate.Waiting(Reason.NONE));
            request.replyTo().tell(new RunUpdate.Finished(finished.step(), caveat));
        }
        return this;
    }
}
