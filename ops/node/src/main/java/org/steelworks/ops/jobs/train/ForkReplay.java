package org.steelworks.ops.jobs.train;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.RunCoordinator;
import org.steelworks.ops.run.replay.ReplayStage;

/**
 * A proxy for the coordinator of a fork whose workers first replay steps of the parent. It starts one coordinator per
 * replay stage and then the run's main coordinator, and forwards commands to the current one.
 */
final class ForkReplay extends AbstractBehavior<Object> {
    /** Makes the coordinator of a stage. */
    interface StageCoordinatorFactory {
        Behavior<RunCoordinator.Command> coordinator(ReplayStage stage, ActorRef<RunUpdate> parent);
    }

    private final Deque<ReplayStage> remainingStages;
    private final StageCoordinatorFactory coordinatorFactory;
    private final Behavior<RunCoordinator.Command> mainCoordinator;
    private final long totalSteps;
    private final ActorRef<RunUpdate> scheduler;
    private ActorRef<RunCoordinator.Command> current;
    /** The latest settings, which are repeated to each new coordinator. */
    private final Map<Class<?>, RunCoordinator.Command> settings = new LinkedHashMap<>();

    private boolean stopRequested;
    private Reason waitReason = Reason.NONE;

    /**
     * @param mainCoordinator the coordinator for the steps after the replay
     * @param totalSteps the run's total number of steps
     */
    static Behavior<RunCoordinator.Command> wrap(
            Behavior<RunCoordinator.Command> mainCoordinator,
            List<ReplayStage> replay,
            StageCoordinatorFactory coordinatorFactory,
            long totalSteps,
            ActorRef<RunUpdate> scheduler) {
        return replay.isEmpty()
                ? mainCoordinator
                : Behaviors.<Object>setup(context -> new ForkReplay(
                                context, mainCoordinator, replay, coordinatorFactory, totalSteps, scheduler))
                        .narrow();
    }

    private ForkReplay(
            ActorContext<Object> context,
            Behavior<RunCoordinator.Command> mainCoordinator,
            List<ReplayStage> replay,
            StageCoordinatorFactory coordinatorFactory,
            long totalSteps,
            ActorRef<RunUpdate> scheduler) {
        super(context);
        this.mainCoordinator = mainCoordinator;
        this.remainingStages = new ArrayDeque<>(replay);
        this.coordinatorFactory = coordinatorFactory;
        this.totalSteps = totalSteps;
        this.scheduler = scheduler;
        startNext();
    }

    private void startNext() {
        current = getContext()
                .spawnAnonymous(
                        remainingStages.isEmpty()
                                ? mainCoordinator
                                : coordinatorFactory.coordinator(
                                        remainingStages.getFirst(),
                                        getContext().getSelf().narrow()),
                        ActorHealth.props());
        getContext().watch(current);
        settings.values().forEach(current::tell);
    }

    @Override
    public Receive<Object> createReceive() {
        return newReceiveBuilder()
                .onMessage(RunCoordinator.Command.class, this::onCommand)
                .onMessage(RunUpdate.Finished.class, this::onFinished)
                .onMessage(RunUpdate.class, this::onUpdate)
                .build();
    }

    private Behavior<Object> onCommand(RunCoordinator.Command command) {
        if (command instanceof RunCoordinator.SchedulerCommand request) {
            stopRequested |= RunCommand.isStopOrSuspend(request.command());
            if (request.command() instanceof RunCommand.Setting) {
                settings.put(request.command().getClass(), request);
            }
        }
        current.tell(command);
        return this;
    }

    private Behavior<Object> onFinished(RunUpdate.Finished finished) {
        if (remainingStages.isEmpty()
                || finished.step() < remainingStages.getFirst().lastStep()) {
            // Ignore duplicates. A finished coordinator answers every command by resending its result.
            return this;
        }
        waitReason = Reason.NONE;
        scheduler.tell(new RunUpdate.Waiting(waitReason));
        if (stopRequested) {
            scheduler.tell(new RunUpdate.Stopped(finished.step()));
        } else {
            getContext().unwatch(current);
            getContext().stop(current);
            remainingStages.removeFirst();
            startNext();
        }
        return this;
    }

    private Behavior<Object> onUpdate(RunUpdate update) {
        if (remainingStages.isEmpty()) {
            // Ignore a late message from the last replay stage.
            return this;
        }
        if (update instanceof RunUpdate.Progress progress) {
            scheduler.tell(new RunUpdate.Progress(
                    progress.step(),
                    totalSteps,
                    progress.loss(),
                    progress.tokensPerSecond(),
                    progress.generation(),
                    progress.workers(),
                    progress.leading()));
            if (waitReason.isEmpty()) {
                scheduler.tell(new RunUpdate.Waiting(ReasonCode.REPLAYING_PARENT.of(
                        progress.step(), remainingStages.getLast().lastStep())));
            }
        } else if (update instanceof RunUpdate.Failed failed) {
            scheduler.tell(
                    new RunUpdate.Failed(failed.step(), failed.cause().withDetail(ReasonCode.REPLAY_FAILED.of())));
        } else {
            waitReason = update instanceof RunUpdate.Waiting waiting ? waiting.cause() : waitReason;
            scheduler.tell(update);
        }
        return this;
    }
}
