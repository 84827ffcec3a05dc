package org.steelworks.core.run;

import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.steelworks.core.reason.Reason;

/** Adapts the coordinator actor to the callbacks that the run's storage needs. */
final class CoordinatorHost implements RunStorage.Host {
    private final ActorContext<RunCoordinator.Command> context;
    private final ActorRef<RunCoordinator.Command> self;

    CoordinatorHost(ActorContext<RunCoordinator.Command> context) {
        this.context = context;
        this.self = context.getSelf();
    }

    @Override
    public <T> ActorRef<T> spawn(Behavior<T> behavior, String name) {
        ActorRef<T> child = context.spawn(behavior, name, DispatcherSelector.blocking());
        context.watch(child);
        return child;
    }

    @Override
    public void onCheckpointStored(long step) {
        self.tell(new RunCoordinator.CheckpointStored(step));
    }

    @Override
    public void published(long step) {
        self.tell(new RunCoordinator.CheckpointPublished(step));
    }

    @Override
    public void onStorageBlocked(Reason reason) {
        self.tell(new RunCoordinator.StorageBlocked(reason));
    }

    @Override
    public void publishFailed(long step, Reason reason) {
        self.tell(new RunCoordinator.CheckpointFailed(step, reason));
    }
}
