package org.steelworks.ops.node.wiring;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.slf4j.LoggerFactory;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.RunStart;
import org.steelworks.ops.jobs.train.SavedSteps;
import org.steelworks.ops.run.folder.FolderLock;

/**
 * Starts a job's run once its folder is free, and fails it if that takes too long. A frozen control node keeps its locks, and a file
 * server keeps those of a dead one for a while. For requests to stop, {@link RunStart} treats the wait like one for a data
 * node. Reading the lock blocks, so this runs on the blocking dispatcher.
 */
final class FolderGate extends AbstractBehavior<Object> implements RunStart.Port {
    /** Several times the lease after which a file server drops the locks of a lost machine. */
    static final Duration LIMIT = Duration.ofMinutes(10);

    private static final Duration INTERVAL = Duration.ofMillis(100);
    /** A run's previous actor holds the lock for a moment. That is not worth a message. */
    private static final int SILENT_CHECKS = 10;

    private record Check() {}

    private record GraceOver() {}

    private record WaitOver() {}

    private final RunRequest request;
    private final Supplier<Behavior<RunCommand>> run;
    private final RunStart start = new RunStart(this);
    private ActorRef<RunCommand> child;
    private Reason reason = Reason.NONE;
    private int checks;

    private FolderGate(
            ActorContext<Object> context, RunRequest request, Duration limit, Supplier<Behavior<RunCommand>> run) {
        super(context);
        this.request = request;
        this.run = run;
        context.scheduleOnce(INTERVAL, context.getSelf(), new Check());
        context.scheduleOnce(RunStart.FEED_GRACE, context.getSelf(), new GraceOver());
        context.scheduleOnce(limit, context.getSelf(), new WaitOver());
    }

    /** @param limit zero if the run is to start anyway, and to fail if the folder stays in use */
    static Behavior<RunCommand> before(RunRequest request, Duration limit, Supplier<Behavior<RunCommand>> run) {
        return Behaviors.setup(context -> {
            FolderLock.State lock = inspect(request);
            if (!limit.isZero() && !lock.holder().isEmpty()) {
                return Behaviors.<Object>setup(own -> new FolderGate(own, request, limit, run))
                        .narrow();
            }
            return launch(request, lock, run);
        });
    }

    private static FolderLock.State inspect(RunRequest request) {
        try {
            return Files.isDirectory(request.dir()) ? FolderLock.inspect(request.dir()) : new FolderLock.State("", 0);
        } catch (IOException e) {
            LoggerFactory.getLogger(FolderGate.class).debug("the run will report the failure", e);
            return new FolderLock.State("", 0);
        }
    }

    private static Behavior<RunCommand> launch(
            RunRequest request, FolderLock.State lock, Supplier<Behavior<RunCommand>> run) {
        if (lock.fence() <= request.fence() || lock.fence() > RunUpdate.Fenced.MAX) {
            return run.get();
        }
        request.replyTo().tell(new RunUpdate.Fenced(lock.fence()));
        return Behaviors.receiveMessage(command -> {
            refuseDataChange(command, "the job is about to start");
            return Behaviors.same();
        });
    }

    private static boolean refuseDataChange(RunCommand command, String cause) {
        if (command instanceof RunCommand.ChangeData change) {
            change.replyTo().tell(new JobAnswer.Refused(JobAnswer.Cause.UNAVAILABLE, cause, "Try again later"));
        }
        return command instanceof RunCommand.ChangeData;
    }

    @Override
    public Receive<Object> createReceive() {
        return newReceiveBuilder()
                .onMessage(Check.class, check -> onCheck())
                .onMessage(GraceOver.class, over -> {
                    start.onFeedGraceOver();
                    return this;
                })
                .onMessage(WaitOver.class, over -> onWaitOver())
                .onMessage(RunCommand.class, this::onCommand)
                .build();
    }

    private Behavior<Object> onCommand(RunCommand command) {
        if (child != null || !refuseDataChange(command, "another process holds the lock of the job's folder")) {
            start.onCommand(command);
        }
        return this;
    }

    private Behavior<Object> onCheck() {
        FolderLock.State lock = inspect(request);
        if (++checks == SILENT_CHECKS) {
            start.onSteps(new SavedSteps(request).hasUnsaved());
            start.onFeedMissing(true);
        }
        if (start.hasEnded()) {
            return this;
        } else if (lock.holder().isEmpty()) {
            start.onFeedMissing(false);
            show(Reason.NONE);
            child = getContext().spawn(launch(request, lock, run), "run", DispatcherSelector.blocking());
            getContext().watch(child);
            start.onCoordinator(child::tell);
            return this;
        }
        show(checks < SILENT_CHECKS ? Reason.NONE : ReasonCode.FOLDER_HELD.of(lock.holder()));
        getContext().scheduleOnce(INTERVAL, getContext().getSelf(), new Check());
        return this;
    }

    /** The lock is never taken from its holder, which could wake up and write. */
    private Behavior<Object> onWaitOver() {
        String holder = child == null && !start.hasEnded() ? inspect(request).holder() : "";
        if (!holder.isEmpty()) {
            start.onFailed(
                    holder + " does not release the lock of the job's folder. End that process, and run steel resume "
                            + request.job());
        }
        return this;
    }

    private void show(Reason next) {
        if (!next.equals(reason)) {
            reason = next;
            report(new RunUpdate.Waiting(next));
        }
    }

    @Override
    public void cancelTasks() {}

    @Override
    public long newestCheckpoint() {
        return new SavedSteps(request).newestCheckpoint();
    }

    @Override
    public void report(RunUpdate update) {
        request.replyTo().tell(update);
    }
}
