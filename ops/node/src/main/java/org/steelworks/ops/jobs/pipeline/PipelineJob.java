package org.steelworks.ops.jobs.pipeline;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.steelworks.core.id.JobId;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.run.files.JobEventWriter;
import org.steelworks.ops.run.files.RunLog;
import org.steelworks.ops.run.files.RunObservation;

/**
 * A job of kind {@code pipeline}. Submits each stage as a separate job after the previous one succeeds, and ends with
 * the outcome of the last stage that ran. Stage jobs are identified by their folders, so a relaunched pipeline needs no
 * saved state. Writes files, so spawn it on the blocking dispatcher.
 */
public final class PipelineJob extends AbstractBehavior<PipelineJob.Message> {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(10);
    private static final int PAGE_SIZE = 200;

    sealed interface Message {}

    private record Request(RunCommand command) implements Message {}

    private record Poll() implements Message {}

    private record Resolved(String recipe, Throwable failure) implements Message {}

    /** @param failure why the stage's folder cannot be used, or null */
    private record StartChecked(Throwable failure) implements Message {}

    /** @param answer null after a timeout */
    private record Answered(JobAnswer answer) implements Message {}

    private final RunRequest request;
    private final Clock clock;

    private final JobEventWriter events;
    private final Consumer<RunObservation> eventSink;
    private final PipelineStages stages;
    private int stage;
    /** The latest view of the current stage's job; null until it is found or submitted. */
    private JobView stageJob;
    /** The view of the pipeline job itself. */
    private JobView pipelineJob;

    private boolean stageJobLookedUp;
    private boolean startChecked;
    private boolean seenActive;
    private boolean requestPending;
    private boolean stopping;
    private Reason stopCause = ReasonCode.STOPPED.of();
    private boolean ended;
    private Reason reportedProgress = Reason.NONE;
    private String waitReason = "";

    /**
     * Starts the job.
     *
     * @param watcher receives the job's events
     */
    public static Behavior<RunCommand> launch(RunRequest request, Consumer<RunObservation> watcher, Clock clock) {
        Behavior<Message> behavior = Behaviors.setup(context -> {
            try {
                JobEventWriter events = JobEventWriter.open(request.dir(), request.fence());
                return Behaviors.withTimers(
                        timers -> new PipelineJob(context, timers, request, events, watcher, clock));
            } catch (IOException e) {
                request.replyTo().tell(new RunUpdate.Failed(0, Futures.message(e)));
                return Behaviors.empty();
            }
        });
        return Behaviors.transformMessages(
                RunCommand.class, behavior, commands -> commands.match(RunCommand.class, Request::new));
    }

    private PipelineJob(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            RunRequest request,
            JobEventWriter events,
            Consumer<RunObservation> watcher,
            Clock clock) {
        super(context);
        this.request = request;
        this.clock = clock;

        this.events = events;
        this.eventSink = new RunLog(request.dir(), clock).andThen(events).andThen(watcher);
        this.stages = new PipelineStages(request.recipe(), request.dir());
        emit("started", request.resume() ? "resumed: finished stages are kept" : stages.count() + " stages");
        timers.startTimerWithFixedDelay(new Poll(), POLL_INTERVAL);
        context.getSelf().tell(new Poll());
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(Request.class, this::onRequest)
                .onMessage(Poll.class, this::onPoll)
                .onMessage(Resolved.class, this::onResolved)
                .onMessage(StartChecked.class, this::onStartChecked)
                .onMessage(Answered.class, this::onAnswered)
                .onSignal(PostStop.class, this::onPostStop)
                .build();
    }

    private Behavior<Message> onRequest(Request message) {
        if ((message.command() instanceof RunCommand.Suspend || message.command() instanceof RunCommand.Abandon)
                && !ended) {
            // the scheduler suspends and resumes the stage's job separately
            end(new RunUpdate.Stopped(stage));
        } else if (message.command() instanceof RunCommand.Stop) {
            stopping = true;
            stopCause = RunCommand.causeOf(message.command(), stopCause);
        }
        return this;
    }

    private Behavior<Message> onPoll(Poll poll) {
        if (requestPending || ended) {
            return this;
        }
        if (!stageJobLookedUp) {
            pipelineJob = null;
            list(null);
        } else if (stageJob == null) {
            applyStageRule();
        } else {
            JobId id = stageJob.id();
            ask(replyTo -> new JobScheduler.Get(id, replyTo));
        }
        return this;
    }

    private void list(JobId after) {
        ask(replyTo -> new JobScheduler.ListJobs(after, PAGE_SIZE, replyTo));
    }

    private void ask(Function<ActorRef<JobAnswer>, JobScheduler.Command> requestFactory) {
        requestPending = true;
        getContext()
                .ask(
                        JobAnswer.class,
                        request.scheduler(),
                        ASK_TIMEOUT,
                        requestFactory::apply,
                        (answer, failure) -> new Answered(answer));
    }

    private Behavior<Message> onAnswered(Answered answered) {
        requestPending = false;
        if (ended || answered.answer() == null) {
            return this;
        }
        if (answered.answer() instanceof JobAnswer.Refused refused) {
            onRefused(refused);
            return this;
        }
        reportWaiting("");
        if (answered.answer() instanceof JobAnswer.Listed listed) {
            onListed(listed);
        } else if (answered.answer() instanceof JobAnswer.Found found) {
            stageJob = found.job();
            applyStageRule();
        } else if (answered.answer() instanceof JobAnswer.Accepted accepted) {
            if (accepted.created()) {
                emit(
                        "stage",
                        "stage " + stageLabel() + " begins as job "
                                + accepted.job().id());
            }
            stageJob = accepted.job();
            seenActive = true;
            reportProgress();
        }
        return this;
    }

    private void onListed(JobAnswer.Listed listed) {
        String folder = stages.folder(stage).toString();
        for (JobView candidate : listed.jobs()) {
            if (candidate.id().equals(request.job())) {
                pipelineJob = candidate;
            } else if (candidate.dir().equals(folder) && StageRule.isStageJob(candidate, pipelineJob != null)) {
                stageJob = candidate;
            }
        }
        if (listed.next() != null) {
            list(new JobId(listed.next()));
            return;
        }
        stageJobLookedUp = true;
        applyStageRule();
    }

    /** Retries after a transient refusal, and fails after any other. */
    private void onRefused(JobAnswer.Refused refused) {
        switch (refused.cause()) {
            case QUEUE_FULL -> reportWaiting("stage " + stageLabel() + " cannot be submitted yet: " + refused.reason());
            case NOT_FOUND, WRONG_STATE -> {
                stageJob = null;
                stageJobLookedUp = false;
            }
            default -> fail("stage " + stageLabel() + " is refused: " + refused.reason() + ". " + refused.hint());
        }
    }

    private void checkStart() {
        requestPending = true;
        getContext()
                .pipeToSelf(
                        ChildTasks.of(getContext().getSystem()).start(new CheckStageStart(stages, stage)),
                        (checked, failure) -> new StartChecked(failure));
    }

    private Behavior<Message> onStartChecked(StartChecked checked) {
        requestPending = false;
        startChecked = true;
        if (checked.failure() != null && !ended) {
            fail(Futures.message(Futures.cause(checked.failure())));
        }
        return this;
    }

    private void applyStageRule() {
        // An active job has passed the check already, and a request to stop it must not wait.
        boolean isActive = stageJob != null && !stageJob.state().ended();
        if (!startChecked && !isActive && !seenActive && !stopping && stages.hasStartedFromEarlierStage(stage)) {
            checkStart();
            return;
        }
        switch (StageRule.decide(stageJob, seenActive, stopping)) {
            case SUBMIT -> submit();
            case RESUME -> {
                JobId id = stageJob.id();
                ask(replyTo -> new JobScheduler.Resume(id, replyTo));
            }
            case WATCH -> {
                seenActive = true;
                reportProgress();
            }
            case STOP -> {
                JobId id = stageJob.id();
                ask(replyTo -> new JobScheduler.Stop(id, replyTo));
            }
            case NEXT -> advanceStage();
            case STOPPED -> {
                emit(
                        "stopped",
                        stageJob == null ? stopCause.english() : "stopped with its stage, job " + stageJob.id());
                end(new RunUpdate.Stopped(stage));
            }
            case FAILED ->
                fail("stage " + stageLabel() + ", job " + stageJob.id() + ", failed: " + stageJob.reason()
                        + "; fix the cause, then resume this job");
        }
    }

    private void submit() {
        requestPending = true;
        getContext()
                .pipeToSelf(
                        ChildTasks.of(getContext().getSystem()).start(new ResolveStageRecipe(stages, stage)),
                        Resolved::new);
    }

    private Behavior<Message> onResolved(Resolved resolved) {
        requestPending = false;
        if (ended || stopping) {
            return this;
        }
        if (resolved.failure() == null) {
            submit(resolved.recipe());
        } else {
            fail("stage " + stageLabel() + " cannot begin: " + Futures.message(Futures.cause(resolved.failure())));
        }
        return this;
    }

    private void submit(String text) {
        String name = (pipelineJob == null ? request.job().value() : pipelineJob.name()) + " " + stages.name(stage);
        int priority = pipelineJob == null ? 0 : pipelineJob.priority();
        ask(replyTo -> new JobScheduler.Submit(
                request.job() + "/" + stages.name(stage),
                text,
                "recipe",
                request.dir().toString(),
                stages.folder(stage).toString(),
                name,
                priority,
                pipelineJob == null || pipelineJob.owner() == null
                        ? null
                        : pipelineJob.owner().forPipelineStages(),
                request.inputs() == null ? null : request.inputs().with(request.dir()),
                null,
                0,
                replyTo));
    }

    private void advanceStage() {
        emit("stage_ended", "stage " + stageLabel() + ", job " + stageJob.id() + ", is done");
        stage++;
        stageJob = null;
        stageJobLookedUp = false;
        startChecked = false;
        seenActive = false;
        if (stage == stages.count()) {
            emit("ended", "all " + stages.count() + " stages are done");
            end(new RunUpdate.Finished(stage));
            return;
        }
        getContext().getSelf().tell(new Poll());
    }

    /** The stage's display label, such as {@code 2 of 3 (sft)}. */
    private String stageLabel() {
        return stage + 1 + " of " + stages.count() + " (" + stages.kind(stage).key() + ")";
    }

    private void reportProgress() {
        String progressSuffix = stageJob.state() == JobState.RUNNING
                ? ", " + RunKind.ofJob(stageJob.kind()).progressUnit() + " " + stageJob.step()
                        + (stageJob.steps() == 0 ? "" : " of " + stageJob.steps())
                : stageJob.reason().isEmpty() ? "" : ": " + stageJob.reason();
        Reason message = ReasonCode.STAGE_PROGRESS.of(
                stageLabel(), stageJob.id(), stageJob.state().name().toLowerCase(Locale.ROOT) + progressSuffix);
        if (!message.equals(reportedProgress)) {
            reportedProgress = message;
            request.replyTo().tell(new RunUpdate.UnitProgress(stage, stages.count(), null, message));
        }
    }

    private void reportWaiting(String reason) {
        if (!reason.equals(waitReason)) {
            waitReason = reason;
            request.replyTo().tell(new RunUpdate.Waiting(reason));
        }
    }

    private void fail(String reason) {
        emit("failed", reason);
        end(new RunUpdate.Failed(stage, reason));
    }

    private void end(RunUpdate result) {
        ended = true;
        request.replyTo().tell(result);
    }

    private Behavior<Message> onPostStop(PostStop signal) {
        try {
            events.close();
        } catch (IOException e) {
            getContext().getLog().error("the files of job {} cannot be closed: {}", request.job(), e.toString(), e);
        }
        return this;
    }

    private void emit(String type, String message) {
        eventSink.accept(new RunObservation.JobNotice(
                new RunId(request.job().value()), clock.instant(), type, "", Reason.plain(message)));
    }
}
