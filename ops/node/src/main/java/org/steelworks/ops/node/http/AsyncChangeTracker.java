package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Futures;
import org.steelworks.ops.platform.http.Responses;

/**
 * Tracks job changes that may take long because they read shards. Thread-safe.
 *
 * <p>A client that sends {@code Prefer: respond-async} (RFC 7240, optionally with {@code wait=SECONDS}) gets a URL to
 * poll. Other clients get the result in the same response, however long it takes. They receive the headers after 10 s,
 * and then a space every 10 s, which is valid before JSON and keeps the connection alive. A refusal after the headers
 * aborts the connection.
 *
 * <p>Only the node that received a change tracks it. A finished change is kept until about {@value #MAX_CHANGES} newer ones
 * have arrived.
 */
final class AsyncChangeTracker {
    private static final int MAX_CHANGES = 200;
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(10);
    private static final long MAX_WAIT_SECONDS = 30;
    private static final ByteString SPACE = ByteString.fromString(" ");
    private static final Pattern ASYNC = Pattern.compile("(^|[,;\\s])respond-async($|[,;\\s])");
    private static final Pattern WAIT = Pattern.compile("(^|[,;\\s])wait\\s*=\\s*\"?([0-9]{1,6})");

    /** A tracked change. {@code resultFuture} completes with the response body, or fails with a {@link ProblemException}. */
    private record Change(
            String id, JobId job, String kind, long startNs, CompletableFuture<ObjectNode> resultFuture) {}

    private final Map<String, Change> changes = new LinkedHashMap<>();
    private long nextId = System.currentTimeMillis();

    /** Starts a change, and returns the response to its request. */
    CompletionStage<HttpResponse> respond(Call call, String kind, Supplier<CompletionStage<ObjectNode>> begin) {
        Change change = startAndTrack(call.job(), kind, begin);
        String preferences = call.header("Prefer").orElse("");
        boolean async = ASYNC.matcher(preferences).find();
        Matcher wait = WAIT.matcher(preferences);
        long seconds = !async
                ? KEEP_ALIVE_INTERVAL.toSeconds()
                : wait.find() ? Math.min(MAX_WAIT_SECONDS, waitSeconds(wait)) : 0;
        return completesWithin(change.resultFuture(), seconds).thenCompose(done -> {
            if (done) {
                return change.resultFuture().thenApply(value -> Responses.json(202, value));
            }
            HttpResponse pendingResponse = async
                    ? Responses.json(202, json(change))
                    : keepAliveResponse(change.resultFuture()).withStatus(202);
            return CompletableFuture.completedFuture(
                    pendingResponse.addHeader(RawHeader.create("Location", location(change))));
        });
    }

    private static long waitSeconds(Matcher wait) {
        return Long.parseLong(wait.group(2));
    }

    /** Returns whether the future completes, successfully or not, within the given number of seconds. */
    private static CompletableFuture<Boolean> completesWithin(CompletableFuture<?> result, long seconds) {
        return seconds == 0
                ? CompletableFuture.completedFuture(result.isDone())
                : result.handle((value, failure) -> true).completeOnTimeout(false, seconds, TimeUnit.SECONDS);
    }

    private static HttpResponse keepAliveResponse(CompletableFuture<ObjectNode> result) {
        Source<ByteString, NotUsed> body = Source.single(SPACE)
                .concat(Source.completionStage(result.thenApply(
                        value -> ByteString.fromArray(value.toString().getBytes(StandardCharsets.UTF_8)))))
                .keepAlive(KEEP_ALIVE_INTERVAL, () -> SPACE);
        return HttpResponse.create()
                .withEntity(HttpEntities.createChunked(ContentTypes.APPLICATION_JSON, body))
                .addHeader(RawHeader.create("Cache-Control", "no-store"));
    }

    private synchronized Change startAndTrack(JobId job, String kind, Supplier<CompletionStage<ObjectNode>> begin) {
        Iterator<Change> oldest = changes.values().iterator();
        while (changes.size() >= MAX_CHANGES && oldest.hasNext()) {
            if (oldest.next().resultFuture().isDone()) {
                oldest.remove();
            }
        }
        if (changes.size() >= MAX_CHANGES) {
            throw ErrorCode.UNAVAILABLE.exception(
                    MAX_CHANGES + " data changes are in progress on this node", "Try again when some have finished");
        }
        Change change = new Change(
                Long.toString(nextId++, Character.MAX_RADIX),
                job,
                kind,
                System.nanoTime(),
                begin.get().toCompletableFuture());
        changes.put(change.id(), change);
        return change;
    }

    /** Responds with the current status of a change. */
    HttpResponse state(Call call) {
        Change change;
        synchronized (this) {
            change = changes.get(call.params().get("change"));
        }
        if (change == null || !change.job().equals(call.job())) {
            throw ErrorCode.NO_SUCH_CHANGE.exception(
                    "this node knows of no change " + call.params().get("change") + " of job " + call.job()
                            + ": another node received it, or this node has restarted since",
                    "data.json in the job's folder lists the changes that were applied. Sending one of them"
                            + " again is refused");
        }
        return Responses.json(200, json(change));
    }

    private static ObjectNode json(Change change) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put("job", change.job().value()).put("change", change.id()).put("kind", change.kind());
        if (!change.resultFuture().isDone()) {
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - change.startNs());
            return body.put("state", "working").put("seconds", seconds);
        }
        return change.resultFuture()
                .handle((value, failure) -> {
                    if (failure == null) {
                        body.put("state", "done").set("result", value);
                    } else {
                        Problem problem = Router.problem(Futures.cause(failure));
                        body.put("state", "refused").set("problem", problem.json(location(change), change.id()));
                    }
                    return body;
                })
                .join();
    }

    private static String location(Change change) {
        return "/api/v1/jobs/" + change.job() + "/changes/" + change.id();
    }
}
