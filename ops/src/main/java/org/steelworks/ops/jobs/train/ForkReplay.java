package org.steelworks.ops.jobs.train;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.RunCoordinator;
import org.steelworks.ops.platform.health.ActorHealth;
import org.steelworks.ops.run.replay.ReplayStage;

/**
 * A proxy for the coordinator of a fork whose workers first replay steps of the parent. It starts one coordinator per
 * replay stage and then the run's main coordinator, and forwards commands to the current one.
 */
final class ForkReplay extends AbstractBehavior<Object> {
    /** Makes the coordinator of a stage. */
    interface Stages {
        Behavior<RunCoordinator.Command> coordinator(ReplayStage stage, ActorRef<RunUpdate> parent);
    }

    private final Deque<ReplayStage> left;
    private final Stages stages;
    private final Behavior<RunCoordinator.Command> own;
    private final long steps;
    private final ActorRef<RunUpdate> scheduler;
    private ActorRef<RunCoordinator.Command> present;
    /** The newest request for a number of workers, or null. */
    private RunCoordinator.Asked scale;

    private boolean endAsked;
    private Reason trouble = Reason.NONE;

    /**
     * @param own the coordinator for the steps after the replay
     * @param steps the run's total number of steps
     */
    static Behavior<RunCoordinator.Command> before(
            Behavior<RunCoordinator.Command> own,
            List<ReplayStage> replay,
            Stages stages,
            long steps,
            ActorRef<RunUpdate> scheduler) {
        return replay.isEmpty()
                ? own
                : Behaviors.<Object>setup(context -> new ForkReplay(context, own, replay, stages, steps, scheduler))
                        .narrow();
    }

    private ForkReplay(
            ActorContext<Object> context,
            Behavior<RunCoordinator.Command> own,
            List<ReplayStage> replay,
            Stages stages,
            long steps,
            ActorRef<RunUpdate> scheduler) {
        super(context);
        this.own = own;
        this.left = new ArrayDeque<>(replay);
        this.stages = stages;
        this.steps = steps;
        this.scheduler = scheduler;
        startNext();
    }

    private void startNext() {
        present = getContext()
                .spawnAnonymous(
                        left.isEmpty()
                                ? own
                                : stages.coordinator(
                                        left.getFirst(), getContext().getSelf().narrow()),
                        ActorHealth.props());
        getContext().watch(present);
        if (scale != null) {
            present.tell(scale);
        }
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
        if (command instanceof RunCoordinator.Asked asked) {
            endAsked |= RunCommand.isEnd(asked.command());
            scale = asked.command() instanceof RunCommand.Scale ? asked : scale;
        }
        present.tell(command);
        return this;
    }

    private Behavior<Object> onFinished(RunUpdate.Finished finished) {
        if (left.isEmpty() || finished.step() < left.getFirst().lastStep()) {
            // a coordinator that has ended repeats its result to each command
            return this;
        }
        trouble = Reason.NONE;
        scheduler.tell(new RunUpdate.Waiting(trouble));
        if (endAsked) {
            scheduler.tell(new RunUpdate.Stopped(finished.step()));
        } else {
            getContext().unwatch(present);
            getContext().stop(present);
            left.removeFirst();
            startNext();
        }
        return this;
    }

    private Behavior<Object> onUpdate(RunUpdate update) {
        if (left.isEmpty()) {
            // a late message of the last stage
            return this;
        }
        if (update instanceof RunUpdate.Progress at) {
            scheduler.tell(new RunUpdate.Progress(
                    at.step(), steps, at.loss(), at.tokensPerSecond(), at.generation(), at.workers()));
            if (trouble.isEmpty()) {
                scheduler.tell(new RunUpdate.Waiting(
                        ReasonCode.REPLAYING_PARENT.of(at.step(), left.getLast().lastStep())));
            }
        } else if (update instanceof RunUpdate.Failed failed) {
            scheduler.tell(new RunUpdate.Failed(failed.step(), failed.cause().with(ReasonCode.REPLAY_FAILED.of())));
        } else {
            trouble = update instanceof RunUpdate.Waiting waiting ? waiting.cause() : trouble;
            scheduler.tell(update);
        }
        return this;
    }
}
