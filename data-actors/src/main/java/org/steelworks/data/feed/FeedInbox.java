package org.steelworks.data.feed;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.steelworks.core.id.RunId;

/**
 * The feed agent's bounded command queue. After the agent stops, {@code Serve} commands fail and {@code Stop} commands
 * complete immediately. Thread-safe.
 */
final class FeedInbox {
    sealed interface Command {}

    /** @param onFailure receives the reason if serving fails */
    record Serve(FeedAssignment order, Consumer<String> onFailure) implements Command {}

    /** @param done completed once sending has stopped */
    record Stop(RunId run, CompletableFuture<Void> done) implements Command {}

    private final int capacity;
    private final Queue<Command> queue = new ArrayDeque<>();
    private String end;

    FeedInbox(int capacity) {
        this.capacity = capacity;
    }

    /** Returns false if the queue is full. */
    boolean offer(Command command) {
        String refusal;
        synchronized (this) {
            if (end == null && queue.size() >= capacity) {
                return false;
            }
            if (end == null) {
                queue.add(command);
                return true;
            }
            refusal = end;
        }
        refuse(command, refusal);
        return true;
    }

    /** Returns the next command, or null if the queue is empty. */
    synchronized Command poll() {
        return queue.poll();
    }

    /** Closes the queue. Pending and future commands are answered with {@code reason}. */
    void end(String reason) {
        synchronized (this) {
            end = reason;
        }
        for (Command command = poll(); command != null; command = poll()) {
            refuse(command, reason);
        }
    }

    private static void refuse(Command command, String reason) {
        if (command instanceof Serve serve) {
            serve.onFailure().accept(reason);
        } else if (command instanceof Stop stop) {
            stop.done().complete(null);
        }
    }
}
