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
import org.steelworks.core.reason.Reason;

/**
 * Sends operator requests for workers from any node of the cluster. Each node's {@link WorkerSupervisor} is registered
 * under its own key, so a request goes to the node that it names.
 */
public final class WorkerControl {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A request to a node's worker supervisor. */
    public sealed interface Wish extends Message {}

    /** Marks the messages that are sent between nodes. They are serialized with Jackson CBOR. */
    public interface Message {}

    /**
     * Restarts a worker's process, killing it first if it is running. Also retries a slot that was given up.
     *
     * @param worker the worker id, such as {@code node-1/w0}
     */
    public record Restart(String worker, ActorRef<Answer> replyTo) implements Wish {}

    /**
     * Drains a node, so that its workers leave their runs and accept no others, or undoes that. Persists across node
     * restarts.
     *
     * @param node the node's name
     */
    public record Drain(String node, boolean drained, ActorRef<Answer> replyTo) implements Wish {}

    /**
     * Excludes one worker from all runs. Persists across node restarts.
     *
     * @param reason why it is excluded, or null to lift the exclusion
     */
    public record Exclude(String worker, Reason reason, ActorRef<Answer> replyTo) implements Wish {}

    /** Reads the page of a worker's log that ends at byte offset {@code before}, or at the end of the log. */
    public record ReadLog(String worker, long before, ActorRef<Answer> replyTo) implements Wish {}

    /**
     * Drains a node that is about to stop, without persisting that. The reply has {@code done} set if no worker is in a
     * run.
     */
    public record Leave(ActorRef<Answer> replyTo) implements Wish {}

    /**
     * The outcome of a request.
     *
     * @param done false if the request was refused, or for {@link Leave} is not complete yet
     * @param reason a human-readable sentence, or the text that {@link ReadLog} requested
     */
    public record Answer(boolean done, String reason) implements Message {}

    private WorkerControl() {}

    /** The receptionist key of a node's worker supervisor. */
    public static ServiceKey<Wish> key(String node) {
        return ServiceKey.create(Wish.class, "workers-of-" + node);
    }

    /**
     * Restarts a worker on any node. The result fails only if that node does not reply in time.
     *
     * @param worker the worker id, such as {@code node-1/w0}
     */
    public static CompletionStage<Answer> restart(ActorSystem<?> system, String worker) {
        return askNodeOf(system, worker, replyTo -> new Restart(worker, replyTo));
    }

    /** Sends {@link Exclude}. The result fails only if the worker's node does not reply in time. */
    public static CompletionStage<Answer> exclude(ActorSystem<?> system, String worker, Reason reason) {
        return askNodeOf(system, worker, replyTo -> new Exclude(worker, reason, replyTo));
    }

    /** Sends {@link ReadLog}. The result fails only if the worker's node does not reply in time. */
    public static CompletionStage<Answer> readLog(ActorSystem<?> system, String worker, long before) {
        return askNodeOf(system, worker, replyTo -> new ReadLog(worker, before, replyTo));
    }

    private static CompletionStage<Answer> askNodeOf(
            ActorSystem<?> system, String worker, Function<ActorRef<Answer>, Wish> request) {
        String node;
        try {
            node = WorkerId.parse(worker).node();
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(
                    new Answer(false, "'" + worker + "' is not a worker id such as node-1/w0"));
        }
        return ask(system, node, request, false);
    }

    /** Drains or undrains a node. The result fails only if the node does not reply in time. */
    public static CompletionStage<Answer> drain(ActorSystem<?> system, String node, boolean drained) {
        return ask(system, node, replyTo -> new Drain(node, drained, replyTo), false);
    }

    /** Sends {@link Leave}. A node without workers counts as done. */
    public static CompletionStage<Answer> leave(ActorSystem<?> system, String node) {
        return ask(system, node, Leave::new, true);
    }

    /** @param doneIfAbsent the outcome if the node has no supervisor of workers */
    private static CompletionStage<Answer> ask(
            ActorSystem<?> system, String node, Function<ActorRef<Answer>, Wish> request, boolean doneIfAbsent) {
        ServiceKey<Wish> key = key(node);
        return AskPattern.<Receptionist.Command, Receptionist.Listing>ask(
                        system.receptionist(), replyTo -> Receptionist.find(key, replyTo), TIMEOUT, system.scheduler())
                .thenCompose(listing -> listing.getServiceInstances(key).stream()
                        .findAny()
                        .map(workers -> AskPattern.ask(workers, request::apply, TIMEOUT, system.scheduler()))
                        .orElseGet(() -> CompletableFuture.completedFuture(new Answer(
                                doneIfAbsent,
                                "no node " + node + " with workers is in the cluster now; steel status lists them"))));
    }
}
