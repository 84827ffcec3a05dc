package org.steelworks.ops.node.http;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.platform.http.Responses;

/** Routes that serve a run's log and events. */
final class RunRoutes {
    private static final int LOG_LIMIT = 1 << 20;
    private static final int LINE_LIMIT = 64 << 10;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private final JobClient jobs;
    private final HistoryRoutes history;
    private final Executor blockingExecutor;

    RunRoutes(JobClient jobs, HistoryRoutes history, ActorSystem<?> system) {
        this.jobs = jobs;
        this.history = history;
        this.blockingExecutor = system.dispatchers().lookup(DispatcherSelector.blocking());
    }

    List<Endpoint> endpoints() {
        return List.of(
                Endpoint.get("/api/v1/jobs/{id}/logs", Role.VIEWER, this::logs),
                Endpoint.get("/api/v1/jobs/{id}/events", Role.VIEWER, this::events));
    }

    private CompletionStage<JobView> readable(Call call) {
        return jobs.job(call.job()).thenCompose(job -> history.requireReadable(call, job));
    }

    private CompletionStage<HttpResponse> logs(Call call) {
        long offset = call.longQueryParameter("offset", 0, 0, Long.MAX_VALUE);
        if (call.header("Accept").orElse("").contains("text/event-stream")
                || "true".equals(call.query().get("follow"))) {
            return follow(call, EventStream.lastEventId(call, offset));
        }
        int limit = (int) call.longQueryParameter("limit", LOG_LIMIT, 1, LOG_LIMIT);
        return readable(call)
                .thenApplyAsync(
                        job -> {
                            RunFileReader.Chunk part = RunFileReader.log(job, offset, limit);
                            return Responses.bytes(200, ContentTypes.TEXT_PLAIN_UTF8, part.bytes())
                                    .addHeader(RawHeader.create("X-Next-Offset", Long.toString(part.nextOffset())))
                                    .addHeader(RawHeader.create("X-Size", Long.toString(part.size())));
                        },
                        blockingExecutor);
    }

    /**
     * Streams the log. Each line is an event whose id is the byte offset after it. An {@code end} event follows the
     * last line of a finished job.
     */
    private CompletionStage<HttpResponse> follow(Call call, long offset) {
        return readable(call).thenApply(job -> {
            Source<EventStream.Event, NotUsed> events = Source.unfoldAsync(
                            new LogCursor(offset, false), cursor -> next(call, cursor))
                    .mapConcat(lines -> lines);
            return EventStream.of(events);
        });
    }

    private record LogCursor(long offset, boolean ended) {}

    private CompletionStage<Optional<Pair<LogCursor, List<EventStream.Event>>>> next(Call call, LogCursor cursor) {
        if (cursor.ended()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        // Get the state before reading the file, so that the log is complete if the job has ended.
        return jobs.job(call.job())
                .thenComposeAsync(
                        job -> {
                            List<RunFileReader.Line> lines = RunFileReader.lines(
                                    RunFileReader.log(job, cursor.offset(), LINE_LIMIT), LINE_LIMIT);
                            if (!lines.isEmpty()) {
                                List<EventStream.Event> events = lines.stream()
                                        .map(line -> new EventStream.Event(line.nextOffset(), "line", line.text()))
                                        .toList();
                                long next = lines.get(lines.size() - 1).nextOffset();
                                return emit(new LogCursor(next, false), events);
                            }
                            if (job.state().ended()) {
                                String state = job.state().name().toLowerCase(Locale.ROOT);
                                return emit(
                                        new LogCursor(cursor.offset(), true),
                                        List.of(new EventStream.Event(cursor.offset(), "end", state)));
                            }
                            Executor delayedExecutor = CompletableFuture.delayedExecutor(
                                    POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS, blockingExecutor);
                            return CompletableFuture.supplyAsync(
                                    () -> Optional.of(Pair.create(cursor, List.<EventStream.Event>of())),
                                    delayedExecutor);
                        },
                        blockingExecutor);
    }

    private static CompletionStage<Optional<Pair<LogCursor, List<EventStream.Event>>>> emit(
            LogCursor next, List<EventStream.Event> events) {
        return CompletableFuture.completedFuture(Optional.of(Pair.create(next, events)));
    }

    private CompletionStage<HttpResponse> events(Call call) {
        long offset = call.longQueryParameter("offset", 0, 0, Long.MAX_VALUE);
        return readable(call)
                .thenApplyAsync(
                        job -> {
                            List<RunFileReader.Line> lines =
                                    RunFileReader.lines(Path.of(job.dir(), RunFileReader.EVENTS), offset, LINE_LIMIT);
                            ObjectNode body = JsonNodeFactory.instance.objectNode();
                            ArrayNode events = body.putArray("events");
                            for (RunFileReader.Line line : lines) {
                                try {
                                    events.add(JSON.readTree(line.text()));
                                } catch (IOException e) {
                                    events.addObject().put("unreadable", line.text());
                                }
                            }
                            body.put(
                                    "next_offset",
                                    lines.isEmpty()
                                            ? offset
                                            : lines.get(lines.size() - 1).nextOffset());
                            body.put("ended", job.state().ended());
                            return Responses.json(200, body);
                        },
                        blockingExecutor);
    }
}
