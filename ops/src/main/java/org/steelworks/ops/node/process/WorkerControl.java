package org.steelworks.ops.node.process;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.steelworks.core.id.WorkerId;

/**
 * What people ask of worker processes, from any node of the cluster. Each node's supervisor of workers is found under
 * the key of its node, so a wish goes to the node that it names.
 */
public final class WorkerControl {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /** To a node's supervisor of workers. */
    public sealed interface Wish extends Message {}

    /** What goes between nodes; bound to Jackson CBOR. */
    public interface Message {}

    /**
     * Start a worker's process anew: one that runs is killed first, a slot that was given up is tried again.
     *
     * @param worker such as {@code node-1/w0}
     */
    public record Restart(String worker, ActorRef<Answer> replyTo) implements Wish {}

    /**
     * Have a node's workers leave their runs and serve none (drained), or serve again. Outlives a restart of the node.
     *
     * @param node its name
     */
    public record Drain(String node, boolean drained, ActorRef<Answer> replyTo) implements Wish {}

    /** Drain a node that is about to stop, for this start only. The answer is done once no worker is in a run. */
    public record Leave(ActorRef<Answer> replyTo) implements Wish {}

    /**
     * What became of a wish.
     *
     * @param done false: nothing was changed
     * @param reason one sentence for people
     */
    public record Answer(boolean done, String reason) implements Message {}

    private WorkerControl() {}

    /** Under which the supervisor of a node's workers is registered. */
    public static ServiceKey<Wish> key(String node) {
        return ServiceKey.create(Wish.class, "workers-of-" + node);
    }

    /**
     * Restarts a worker wherever it is. Fails only where its node does not answer in time.
     *
     * @param worker such as {@code node-1/w0}
     */
    public static CompletionStage<Answer> restart(ActorSystem<?> system, String worker) {
        String node;
        try {
            node = WorkerId.parse(worker).node();
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(
                    new Answer(false, "'" + worker + "' is not a worker id such as node-1/w0"));
        }
        return ask(system, node, replyTo -> new Restart(worker, replyTo), false);
    }

    /** Drains a node, or has its workers serve again. Fails only where it does not answer in time. */
    public static CompletionStage<Answer> drain(ActorSystem<?> system, String node, boolean drained) {
        return ask(system, node, replyTo -> new Drain(node, drained, replyTo), false);
    }

    /** Sends {@link Leave}. It is also done if the node has no workers. */
    public static CompletionStage<Answer> leave(ActorSystem<?> system, String node) {
        return ask(system, node, Leave::new, true);
    }

    /** @param doneIfAbsent the outcome if the node has no supervisor of workers */
    private static CompletionStage<Answer> ask(
            ActorSystem<?> system, String node, Function<ActorRef<Answer>, Wish> wish, boolean doneIfAbsent) {
        ServiceKey<Wish> key = key(node);
        return AskPattern.<Receptionist.Command, Receptionist.Listing>ask(
                        system.receptionist(), replyTo -> Receptionist.find(key, replyTo), PATIENCE, system.scheduler())
                .thenCompose(listing -> listing.getServiceInstances(key).stream()
                        .findAny()
                        .map(workers -> AskPattern.ask(workers, wish::apply, PATIENCE, system.scheduler()))
                        .orElseGet(() -> CompletableFuture.completedFuture(new Answer(
                                doneIfAbsent,
                                "no node " + node + " with workers is in the cluster now; steel status lists them"))));
    }
}
