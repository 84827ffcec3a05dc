package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ObjectNode;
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
import org.steelworks.ops.node.http.Answers;

/**
 * Runs a completion request and returns the result as one JSON response or as server-sent events.
 *
 * @param open counts the requests in progress
 */
record CompletionHandler(Materializer materializer, ServeMetrics metrics, OpenAnswers open) {
    private static final ContentType EVENTS = MediaTypes.TEXT_EVENT_STREAM.toContentType();
    private static final ByteString STILL_HERE = ByteString.fromString(": still here\n\n");
    private static final Duration HEARTBEAT = Duration.ofSeconds(15);
    /**
     * Extra queue capacity per choice for events other than tokens: opening, end, end of reasoning, held-back text and
     * request-level events.
     */
    private static final int MORE_EVENTS = 12;

    private static final int MOST_EVENTS = 1 << 24;

    /**
     * A parsed request and its response format.
     *
     * @param stops the stop token ids
     */
    record Job(GenerationRequest order, Set<Integer> stops, AnswerFormat format) {}

    /** Generates the response, and releases the model lease when it completes or fails. */
    CompletionStage<HttpResponse> write(ModelRegistry.Lease lease, Client client, Function<ServedModel, Job> wanted) {
        open.begin();
        AtomicBoolean over = new AtomicBoolean();
        Runnable ended = () -> {
            if (over.compareAndSet(false, true)) {
                lease.close();
                open.end();
            }
        };
        try {
            Job job = wanted.apply(lease.model());
            Answer answer = new Answer(lease.model(), job.order, job.stops, client::gone);
            return job.order.wishes().stream() ? streamed(job, answer, client, ended) : whole(job, answer, ended);
        } catch (RuntimeException e) {
            ended.run();
            throw e;
        }
    }

    private CompletionStage<HttpResponse> whole(Job job, Answer answer, Runnable ended) {
        WholeAnswer texts = new WholeAnswer(job.order.answers());
        Timing timing = new Timing(texts);
        answer.begin(timing);
        return texts.done()
                .whenComplete((done, failure) -> {
                    answer.end();
                    timing.tell(metrics, job.order.promptTokens(), answer.tokens());
                    ended.run();
                })
                .thenApply(all -> {
                    ObjectNode body = job.format.whole(all);
                    answer.usage(body);
                    return Answers.json(200, body);
                });
    }

    private CompletionStage<HttpResponse> streamed(Job job, Answer answer, Client client, Runnable ended) {
        // the token that completes a call may bring the call and text on both sides of it
        int perToken = job.order.tools().callable().isEmpty() ? 1 : 3;
        long events = job.order.mostTokens().stream()
                        .mapToLong(most -> (long) perToken * most + MORE_EVENTS)
                        .sum()
                * job.order.wishes().choices();
        Pair<BoundedSourceQueue<ByteString>, Source<ByteString, NotUsed>> queue =
                Source.<ByteString>queue((int) Math.min(events, MOST_EVENTS)).preMaterialize(materializer);
        StreamedAnswer stream = new StreamedAnswer(
                job.order.answers(),
                job.format,
                queue.first(),
                job.order.wishes().usage() ? answer::usage : null,
                () -> {
                    // If the client disconnects before the first event, the termination callback below never runs.
                    if (client.gone()) {
                        ended.run();
                    }
                });
        Timing timing = new Timing(stream);
        try {
            answer.begin(timing);
        } catch (RuntimeException e) {
            queue.first().complete();
            queue.second().runWith(Sink.cancelled(), materializer);
            throw e;
        }
        Source<ByteString, NotUsed> bytes = queue.second()
                .keepAlive(HEARTBEAT, () -> STILL_HERE)
                .watchTermination((nothing, done) -> {
                    done.whenComplete((finished, failure) -> {
                        // This also runs when the client disconnects, and cancels the remaining generation.
                        answer.end();
                        timing.tell(metrics, job.order.promptTokens(), answer.tokens());
                        ended.run();
                    });
                    return nothing;
                });
        return CompletableFuture.completedFuture(HttpResponse.create()
                .withEntity(HttpEntities.createChunked(EVENTS, bytes))
                .addHeader(RawHeader.create("Cache-Control", "no-store"))
                .addHeader(RawHeader.create("X-Accel-Buffering", "no")));
    }
}
