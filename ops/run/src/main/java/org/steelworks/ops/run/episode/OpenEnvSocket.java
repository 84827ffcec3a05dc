package org.steelworks.ops.run.episode;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;

/**
 * The WebSocket of one episode, with one request at a time. It keeps reading between requests, so pings are answered
 * while the model generates. Its futures fail with an {@link EnvironmentFault}. Thread-safe.
 */
final class OpenEnvSocket implements WebSocket.Listener {
    /** The errors that answer a request, and leave the session usable. */
    private static final Set<String> REQUEST_ERRORS =
            Set.of("VALIDATION_ERROR", "EXECUTION_ERROR", "UNKNOWN_TYPE", "INVALID_JSON");

    private final OpenEnvLimits limits;
    private final Runnable onData;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** The parts of the current message. Only the listener's methods use them, and those are called in turn. */
    private StringBuilder parts = new StringBuilder();

    private long partBytes;

    private @Nullable WebSocket socket;
    private @Nullable CompletableFuture<JsonNode> pending;

    /** The first fault, after which the socket is of no use. */
    private @Nullable EnvironmentFault fault;

    /** Completes when the latest message has been written, because the JDK refuses overlapping ones. */
    private CompletableFuture<?> sent = CompletableFuture.completedFuture(null);

    /** @param onData called for each part of a message */
    OpenEnvSocket(OpenEnvLimits limits, Runnable onData) {
        this.limits = limits;
        this.onData = onData;
    }

    CompletableFuture<OpenEnvSocket> open(OpenEnvServer server) {
        return server.open(this).handle((opened, failure) -> {
            if (failure != null) {
                ended.complete(null);
                throw failure instanceof CompletionException known ? known : new CompletionException(failure);
            }
            attach(opened);
            return this;
        });
    }

    private void attach(WebSocket opened) {
        synchronized (this) {
            socket = opened;
        }
        if (ended.isDone()) {
            opened.abort();
        } else {
            onData.run();
            pingLater(opened);
        }
    }

    private void pingLater(WebSocket opened) {
        CompletableFuture.delayedExecutor(limits.ping().toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                .execute(() -> {
                    if (!ended.isDone()) {
                        var _ = opened.sendPing(ByteBuffer.allocate(0));
                        pingLater(opened);
                    }
                });
    }

    /** Returns the server's next message, which is an error only if the request has caused it. */
    synchronized CompletableFuture<JsonNode> ask(String type, @Nullable JsonNode data) {
        if (fault != null) {
            return CompletableFuture.failedFuture(fault);
        }
        CompletableFuture<JsonNode> reply = new CompletableFuture<>();
        pending = reply;
        send(type, data);
        return reply;
    }

    /** A failed write is left to the reading side, which may still find the server's reason. */
    private synchronized void send(String type, @Nullable JsonNode data) {
        WebSocket target = socket;
        if (target != null) {
            ObjectNode message = JSON.createObjectNode().put("type", type);
            String text = ObservationRule.wellFormed((data == null ? message : message.set("data", data)).toString());
            sent = sent.thenCompose(previous -> target.sendText(text, true)).exceptionally(failure -> null);
        }
    }

    /** Asks the server to end the session. The result completes when the server has released it. */
    synchronized CompletableFuture<Void> release() {
        if (!ended.isDone()) {
            send("close", null);
        }
        return ended;
    }

    /** Closes the connection at once. One that is still being opened is closed when it is open. */
    void abort() {
        end(new EnvironmentFault(Kind.BROKEN, "was disconnected"));
    }

    synchronized Optional<EnvironmentFault> fault() {
        return Optional.ofNullable(fault);
    }

    @Override
    public void onOpen(WebSocket opened) {
        opened.request(Long.MAX_VALUE);
    }

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket source, CharSequence part, boolean isLast) {
        if (ended.isDone()) {
            return null;
        }
        if (part.length() > 0) {
            onData.run();
        }
        partBytes += part.chars()
                .map(c -> c < 0x80 ? 1 : c < 0x800 || Character.isSurrogate((char) c) ? 2 : 3)
                .sum();
        if (partBytes > limits.messageBytes()) {
            parts = new StringBuilder();
            end(new EnvironmentFault(
                    Kind.UNUSABLE,
                    "sent a message of more than " + limits.messageBytes() + " bytes; let it shorten its replies"));
            return null;
        }
        parts.append(part);
        if (isLast) {
            String text = parts.toString();
            parts = new StringBuilder();
            partBytes = 0;
            receive(text);
        }
        return null;
    }

    private void receive(String text) {
        JsonNode message;
        try {
            message = JSON.readTree(text);
        } catch (JsonProcessingException e) {
            end(EnvironmentFault.foreign("a message that is not JSON: '" + EnvironmentFault.quote(text) + "'"));
            return;
        }
        String code = errorCode(message);
        if (code.equals("CAPACITY_REACHED")) {
            fail(EnvironmentFault.full(message.at("/data/max_sessions").asInt()));
        } else if (!code.isEmpty() && !REQUEST_ERRORS.contains(code) && !isFromValidator(message)) {
            fail(reported(message));
        } else {
            CompletableFuture<JsonNode> reply = takePending();
            if (reply != null) {
                reply.complete(message);
            } else {
                fail(new EnvironmentFault(
                        Kind.BROKEN, "sent a message that answers no request: '" + EnvironmentFault.quote(text) + "'"));
            }
        }
    }

    /** Returns the code of an error, or an empty string for another message. */
    static String errorCode(JsonNode message) {
        return message.path("type").asText().equals("error")
                ? message.at("/data/code").asText("an error")
                : "";
    }

    /** OpenEnv cannot write the error of an action's validator as JSON. It reports that instead, and ends the session. */
    static boolean isFromValidator(JsonNode message) {
        return errorCode(message).equals("SESSION_ERROR")
                && message.at("/data/message").asText().contains("Unable to serialize");
    }

    static EnvironmentFault reported(JsonNode error) {
        return new EnvironmentFault(
                Kind.BROKEN,
                "reported " + EnvironmentFault.quote(errorCode(error)) + ": '"
                        + EnvironmentFault.quote(ObservationRule.errorText(error.path("data"))) + "'");
    }

    @Override
    public @Nullable CompletionStage<?> onBinary(WebSocket source, ByteBuffer part, boolean isLast) {
        end(EnvironmentFault.foreign("a binary message"));
        return null;
    }

    @Override
    public @Nullable CompletionStage<?> onClose(WebSocket source, int status, String reason) {
        fail(new EnvironmentFault(
                Kind.BROKEN,
                "closed a connection (code " + status + (reason.isEmpty() ? "" : ", " + EnvironmentFault.quote(reason))
                        + ")"));
        CompletableFuture<?> _ =
                source.sendClose(WebSocket.NORMAL_CLOSURE, "").whenComplete((closed, failure) -> ended.complete(null));
        return null;
    }

    @Override
    public void onError(WebSocket source, Throwable error) {
        String cause =
                Objects.requireNonNullElse(error.getMessage(), error.getClass().getSimpleName());
        end(new EnvironmentFault(Kind.BROKEN, "lost a connection (" + EnvironmentFault.quote(cause) + ")"));
    }

    private synchronized @Nullable CompletableFuture<JsonNode> takePending() {
        CompletableFuture<JsonNode> reply = pending;
        pending = null;
        return reply;
    }

    private void fail(EnvironmentFault latest) {
        EnvironmentFault first;
        synchronized (this) {
            first = fault == null ? latest : fault;
            fault = first;
        }
        CompletableFuture<JsonNode> reply = takePending();
        if (reply != null) {
            reply.completeExceptionally(first);
        }
    }

    private void end(EnvironmentFault cause) {
        fail(cause);
        ended.complete(null);
        WebSocket target;
        synchronized (this) {
            target = socket;
        }
        if (target != null) {
            target.abort();
        }
    }
}
