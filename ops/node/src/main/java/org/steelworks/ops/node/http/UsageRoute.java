package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.ops.platform.http.Responses;

/** Reports the worker-hours and the disk space of each owner. */
record UsageRoute(JobClient jobs, Clock clock) {
    private static final Duration DEFAULT_PERIOD = Duration.ofDays(30);

    Endpoint endpoint() {
        return Endpoint.get("/api/v1/usage", Role.VIEWER, this::usage);
    }

    private CompletionStage<HttpResponse> usage(Call call) {
        Instant until = time(call, "until", clock.instant());
        Instant since = time(call, "since", until.minus(DEFAULT_PERIOD));
        if (since.isAfter(until)) {
            throw JsonBody.malformed(
                    "the period begins at " + since + ", after its end at " + until, "Give an earlier since");
        }
        call.setTimeout(JobClient.WALK_TIMEOUT.plusSeconds(5));
        return jobs.ask(
                        replyTo -> new JobScheduler.GetUsage(since.toEpochMilli(), until.toEpochMilli(), replyTo),
                        JobClient.WALK_TIMEOUT)
                .thenApply(answer -> {
                    JobAnswer.Usage usage = (JobAnswer.Usage) answer;
                    ObjectNode body = JsonNodeFactory.instance
                            .objectNode()
                            .put("since", since.toString())
                            .put("until", until.toString());
                    ArrayNode owners = body.putArray("owners");
                    Stream.concat(usage.workerHours().keySet().stream(), usage.diskBytes().keySet().stream())
                            .distinct()
                            .sorted()
                            .forEach(owner -> owners.addObject()
                                    .put("owner", owner.isEmpty() ? null : owner)
                                    .put("worker_hours", usage.workerHours().getOrDefault(owner, 0.0))
                                    .put("disk_bytes", usage.diskBytes().getOrDefault(owner, 0L)));
                    return Responses.json(200, body);
                });
    }

    private static Instant time(Call call, String name, Instant fallback) {
        String text = call.query().get(name);
        try {
            return Instant.ofEpochMilli((text == null ? fallback : Instant.parse(text)).toEpochMilli());
        } catch (DateTimeException | ArithmeticException e) {
            throw JsonBody.malformed(
                    "the query parameter " + name + " is '" + text + "'", "Give a time such as 2026-12-01T00:00:00Z");
        }
    }
}
