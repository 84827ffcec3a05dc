package org.steelworks.ops.jobs.eval;

import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.ops.jobs.history.JobReplay;

/** An evaluation of {@code RUN@STEP}: replays the step, and then hands all commands to the ordinary job. */
final class StepEvaluation extends AbstractBehavior<StepEvaluation.Message> {

    sealed interface Message {}

    private record Asked(RunCommand command) implements Message {}

    private record Replayed(Throwable failure) implements Message {}

    private final RunRequest request;
    private final Behavior<RunCommand> evaluation;
    private final JobReplay replay;
    /** Null until the replay has ended. */
    private ActorRef<RunCommand> job;

    private boolean endAsked;

    static Behavior<RunCommand> launch(RunRequest request, StepName step, Behavior<RunCommand> evaluation) {
        Behavior<Message> behavior = Behaviors.setup(context -> new StepEvaluation(context, request, step, evaluation));
        return Behaviors.transformMessages(
                RunCommand.class, behavior, commands -> commands.match(RunCommand.class, Asked::new));
    }

    private StepEvaluation(
            ActorContext<Message> context, RunRequest request, StepName step, Behavior<RunCommand> evaluation) {
        super(context);
        this.request = request;
        this.evaluation = evaluation;
        this.replay = new JobReplay(request);
        Executor blocking = context.getSystem().dispatchers().lookup(DispatcherSelector.blocking());
        context.pipeToSelf(
                Futures.supply(blocking, () -> EvalFolder.open(request, step, replay)),
                (folder, failure) -> new Replayed(failure));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(Asked.class, this::onAsked)
                .onMessage(Replayed.class, this::onReplayed)
                .onSignal(PostStop.class, stopped -> {
                    replay.cancel();
                    return this;
                })
                .build();
    }

    private Behavior<Message> onAsked(Asked asked) {
        if (job != null) {
            job.tell(asked.command());
        } else if (RunCommand.isEnd(asked.command())) {
            endAsked = true;
            replay.cancel();
        }
        return this;
    }

    private Behavior<Message> onReplayed(Replayed replayed) {
        if (replayed.failure() != null && !replay.wasCancelled()) {
            request.replyTo().tell(new RunUpdate.Failed(0, Futures.message(Futures.cause(replayed.failure()))));
        } else if (endAsked) {
            request.replyTo().tell(new RunUpdate.Stopped(0));
        } else {
            job = getContext().spawn(evaluation, "evaluation", DispatcherSelector.blocking());
            // without a handler for its end, this actor fails too, so the scheduler sees a crash of the job
            getContext().watch(job);
        }
        return this;
    }
}
