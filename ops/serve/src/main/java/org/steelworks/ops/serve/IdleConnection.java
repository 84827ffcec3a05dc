package org.steelworks.ops.serve;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.util.ByteString;
import scala.concurrent.duration.FiniteDuration;

/**
 * Closes a connection after a timeout if it has no request in progress, or if its client has stopped reading a streamed
 * response. Pekko's own idle timeout is based on traffic, so it would also abort a slow generation. Thread-safe.
 */
final class IdleConnection {
    private final Duration timeout;
    private final Materializer materializer;
    private final SharedKillSwitch killSwitch = KillSwitches.shared("idle-connection");

    private int openRequests;
    private boolean closed;
    private Cancellable timer;

    private IdleConnection(Duration timeout, Materializer materializer) {
        this.timeout = timeout;
        this.materializer = materializer;
    }

    /** Returns the flow that handles one new connection. The futures that {@code respond} returns must not fail. */
    static Flow<HttpRequest, HttpResponse, NotUsed> handler(
            Function<HttpRequest, CompletionStage<HttpResponse>> respond, Duration timeout, Materializer materializer) {
        IdleConnection connection = new IdleConnection(timeout, materializer);
        connection.updateOpenRequests(0);
        return Flow.of(HttpRequest.class)
                .mapAsync(ServeSystemSettings.PIPELINING_LIMIT, request -> {
                    connection.updateOpenRequests(1);
                    return respond.apply(request).thenApply(connection::trackCompletion);
                })
                .via(connection.killSwitch.flow())
                .watchTermination((notUsed, done) -> {
                    done.whenComplete((finished, failure) -> connection.closed());
                    return notUsed;
                });
    }

    private HttpResponse trackCompletion(HttpResponse response) {
        if (!response.entity().isChunked()) {
            updateOpenRequests(-1);
            return response;
        }
        return response.transformEntityDataBytes(
                Flow.of(ByteString.class).backpressureTimeout(timeout).watchTermination((notUsed, done) -> {
                    done.whenComplete((finished, failure) -> updateOpenRequests(-1));
                    return notUsed;
                }));
    }

    private synchronized void updateOpenRequests(int delta) {
        openRequests += delta;
        if (timer != null) {
            timer.cancel();
        }
        timer = openRequests == 0 && !closed
                ? materializer.scheduleOnce(
                        FiniteDuration.apply(timeout.toNanos(), TimeUnit.NANOSECONDS), killSwitch::shutdown)
                : null;
    }

    private synchronized void closed() {
        closed = true;
        updateOpenRequests(0);
    }
}
