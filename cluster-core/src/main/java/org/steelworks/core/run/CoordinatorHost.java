package org.steelworks.core.run;

import java.time.Clock;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.reason.Reason;

/** Adapts the coordinator actor to what the run's decisions and its storage need. */
final class CoordinatorHost implements RunEnvironment, RunStorage.Host {
    private final ActorContext<RunCoordinator.Command> context;
    private final ActorRef<RunCoordinator.Command> self;
    private final ActorRef<RunUpdate> parent;
    private final Clock clock;
    private final LongSupplier nanoTime;
    private final ActorRef<SlotProtocol.FromSlot> inbox;

    CoordinatorHost(
            ActorContext<RunCoordinator.Command> context,
            ActorRef<RunUpdate> parent,
            Clock clock,
            LongSupplier nanoTime) {
        this.clock = clock;
        this.context = context;
        this.nanoTime = nanoTime;
        this.self = context.getSelf();
        this.parent = parent;
        this.inbox = context.messageAdapter(SlotProtocol.FromSlot.class, RunCoordinator.SlotMessage::new);
    }

    @Override
    public long nowNs() {
        return nanoTime.getAsLong();
    }

    @Override
    public long nowMs() {
        return clock.millis();
    }

    @Override
    public void report(RunUpdate update) {
        parent.tell(update);
    }

    @Override
    public ActorRef<SlotProtocol.FromSlot> inbox() {
        return inbox;
    }

    @Override
    public void post(Runnable input) {
        tell(driver -> input.run());
    }

    @Override
    public <T> void await(String operation, CompletionStage<T> work, Consumer<T> input) {
        context.pipeToSelf(
                work,
                (result, failure) -> failure == null
                        ? new RunCoordinator.Input(driver -> input.accept(result))
                        : new RunCoordinator.StorageFailed(operation, failure));
    }

    private void tell(Consumer<RunDriver> input) {
        self.tell(new RunCoordinator.Input(input));
    }

    @Override
    public <T> ActorRef<T> spawn(Behavior<T> behavior, String name) {
        ActorRef<T> child = context.spawn(behavior, name, DispatcherSelector.blocking());
        context.watch(child);
        return child;
    }

    @Override
    public void onCheckpointStored(long step) {
        tell(driver -> driver.onStored(step));
    }

    @Override
    public void published(long step) {
        tell(driver -> driver.onPublished(step));
    }

    @Override
    public void onStorageBlocked(Reason reason) {
        tell(driver -> driver.onStorageBlocked(reason));
    }

    @Override
    public void publishFailed(long step, Reason reason) {
        tell(driver -> driver.onPublishFailed(step, reason));
    }
}
