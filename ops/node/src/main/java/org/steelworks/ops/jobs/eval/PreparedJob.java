package org.steelworks.ops.jobs.eval;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.JobTasks;

/**
 * Runs a setup task in a child process, creates the job actor from its result, and then forwards all commands to that
 * actor.
 */
final class PreparedJob extends AbstractBehavior<PreparedJob.Message> {

    sealed interface Message {}

    private record Request(RunCommand command) implements Message {}

    private record Prepared(Behavior<RunCommand> job, Throwable failure) implements Message {}

    private final RunRequest request;
    private final JobTasks tasks;
    /** Null until the task has ended. */
    private ActorRef<RunCommand> job;

    /** A stop or suspension that arrived during the task; else null. */
    private RunCommand pendingStop;

    /** The latest settings that arrived during the task. */
    private final Map<Class<?>, RunCommand> settings = new LinkedHashMap<>();

    static <R> Behavior<RunCommand> launch(
            RunRequest request, ChildTask<R> task, Function<R, Behavior<RunCommand>> jobFactory) {
        Behavior<Message> behavior = Behaviors.setup(context -> new PreparedJob(context, request, task, jobFactory));
        return Behaviors.transformMessages(
                RunCommand.class, behavior, commands -> commands.match(RunCommand.class, Request::new));
    }

    private <R> PreparedJob(
            ActorContext<Message> context,
            RunRequest request,
            ChildTask<R> task,
            Function<R, Behavior<RunCommand>> jobFactory) {
        super(context);
        this.request = request;
        this.tasks = new JobTasks(context.getSystem(), request);
        context.pipeToSelf(tasks.start(task).thenApply(jobFactory), Prepared::new);
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(Request.class, this::onRequest)
                .onMessage(Prepared.class, this::onPrepared)
                .onSignal(PostStop.class, stopped -> {
                    tasks.cancel();
                    return this;
                })
                .build();
    }

    private Behavior<Message> onRequest(Request message) {
        if (job != null) {
            job.tell(message.command());
        } else if (message.command() instanceof RunCommand.Setting setting) {
            settings.put(setting.getClass(), setting);
        } else if (RunCommand.isStopOrSuspend(message.command())) {
            pendingStop = message.command();
            tasks.cancel();
        }
        return this;
    }

    private Behavior<Message> onPrepared(Prepared prepared) {
        if (tasks.isCancellation(prepared.failure())) {
            request.replyTo().tell(new RunUpdate.Stopped(0));
        } else if (prepared.failure() != null) {
            request.replyTo().tell(new RunUpdate.Failed(0, Futures.message(Futures.cause(prepared.failure()))));
        } else {
            job = getContext().spawn(prepared.job(), "job", DispatcherSelector.blocking());
            // Terminated is deliberately unhandled: this actor then fails too, so the scheduler sees the job crash
            getContext().watch(job);
            settings.values().forEach(job::tell);
            if (pendingStop != null) {
                job.tell(pendingStop);
            }
        }
        return this;
    }
}
