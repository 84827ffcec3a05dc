package org.steelworks.ops.serve;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.BoundedSourceQueue;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.steelworks.ops.platform.http.Responses;

/**
 * Runs a completion request and returns the result as one JSON response or as server-sent events.
 *
 * @param inFlight counts the requests in progress
 */
record CompletionHandler(Materializer materializer, ServeMetrics metrics, InFlightRequests inFlight) {
    private static final ContentType EVENTS = MediaTypes.TEXT_EVENT_STREAM.toContentType();
    private static final ByteString KEEP_ALIVE = ByteString.fromString(": still here\n\n");
    private static final Duration HEARTBEAT = Duration.ofSeconds(15);
    /**
     * Extra queue capacity per choice for events other than tokens: opening, end, end of reasoning, held-back text and
     * request-level events.
     */
    private static final int EXTRA_EVENTS = 12;

    private static final int MAX_EVENTS = 1 << 24;

    /**
     * A parsed request and its response format.
     *
     * @param stopTokenIds the stop token ids
     */
    record Job(GenerationRequest request, Set<Integer> stopTokenIds, AnswerFormat format) {}

    /** Generates the response, and releases the model lease when it completes or fails. */
    CompletionStage<HttpResponse> handle(
            ModelRegistry.Lease lease, ClientConnection client, Function<ServedModel, Job> jobFactory) {
        inFlight.begin();
        AtomicBoolean released = new AtomicBoolean();
        Runnable release = () -> {
            if (released.compareAndSet(false, true)) {
                lease.close();
                inFlight.end();
            }
        };
        try {
            Job job = jobFactory.apply(lease.model());
            ActiveCompletion completion =
                    new ActiveCompletion(lease.model(), job.request, job.stopTokenIds, client::disconnected);
            return job.request.samplingParams().stream()
                    ? respondStreaming(job, completion, client, release)
                    : respondBuffered(job, completion, release);
        } catch (RuntimeException e) {
            release.run();
            throw e;
        }
    }

    private CompletionStage<HttpResponse> respondBuffered(Job job, ActiveCompletion completion, Runnable release) {
        BufferedAnswer collector = new BufferedAnswer(job.request.choiceCount());
        TimingListener timing = new TimingListener(collector);
        completion.begin(timing);
        return collector
                .done()
                .whenComplete((done, failure) -> {
                    completion.cancel();
                    timing.recordMetrics(metrics, job.request.promptTokens(), completion.tokens());
                    release.run();
                })
                .thenApply(choices -> Responses.json(200, job.format.response(choices, completion.usage())));
    }

    private CompletionStage<HttpResponse> respondStreaming(
            Job job, ActiveCompletion completion, ClientConnection client, Runnable release) {
        // A token that completes a tool call can fill three entries: preceding text, the call and following text.
        int eventsPerToken = job.request.tools().callable().isEmpty() ? 1 : 3;
        long maxEvents = job.request.maxTokens().stream()
                        .mapToLong(maxTokens -> (long) eventsPerToken * maxTokens + EXTRA_EVENTS)
                        .sum()
                * job.request.samplingParams().choices();
        Pair<BoundedSourceQueue<ByteString>, Source<ByteString, NotUsed>> queue =
                Source.<ByteString>queue((int) Math.min(maxEvents, MAX_EVENTS)).preMaterialize(materializer);
        SseResponseWriter stream = new SseResponseWriter(
                job.request.choiceCount(),
                job.format,
                queue.first(),
                job.request.samplingParams().streamUsage() ? completion::usage : null,
                () -> {
                    // If the client disconnects before the first event, the termination callback below never runs.
                    if (client.disconnected()) {
                        release.run();
                    }
                });
        TimingListener timing = new TimingListener(stream);
        try {
            completion.begin(timing);
        } catch (RuntimeException e) {
            queue.first().complete();
            queue.second().runWith(Sink.cancelled(), materializer);
            throw e;
        }
        Source<ByteString, NotUsed> bytes = queue.second()
                .keepAlive(HEARTBEAT, () -> KEEP_ALIVE)
                .watchTermination((notUsed, done) -> {
                    done.whenComplete((finished, failure) -> {
                        // This also runs when the client disconnects, and cancels the remaining generation.
                        completion.cancel();
                        timing.recordMetrics(metrics, job.request.promptTokens(), completion.tokens());
                        release.run();
                    });
                    return notUsed;
                });
        return CompletableFuture.completedFuture(HttpResponse.create()
                .withEntity(HttpEntities.createChunked(EVENTS, bytes))
                .addHeader(RawHeader.create("Cache-Control", "no-store"))
                .addHeader(RawHeader.create("X-Accel-Buffering", "no")));
    }
}
