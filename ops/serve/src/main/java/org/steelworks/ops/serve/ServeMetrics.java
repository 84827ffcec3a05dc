package org.steelworks.ops.serve;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.function.IntSupplier;

/** The server's Prometheus metrics. Thread-safe. */
final class ServeMetrics {
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final Timer timeToFirstToken;
    private final Timer timePerToken;
    private final Counter promptTokens;
    private final Counter generatedTokens;

    /** @param inFlight supplies the number of requests in progress */
    ServeMetrics(IntSupplier inFlight) {
        new JvmMemoryMetrics().bindTo(registry);
        timeToFirstToken = timer("steel.serve.first.token", "Time from a request to the first token of its answer");
        timePerToken = timer("steel.serve.token", "Time per token of an answer, after the first");
        promptTokens = counter("prompt", "Prompt tokens and generated tokens");
        generatedTokens = counter("answer", "Prompt tokens and generated tokens");
        Gauge.builder("steel.serve.open", inFlight::getAsInt)
                .description("Requests in progress")
                .register(registry);
    }

    private Timer timer(String name, String description) {
        return Timer.builder(name)
                .description(description)
                .serviceLevelObjectives(
                        Duration.ofMillis(10),
                        Duration.ofMillis(30),
                        Duration.ofMillis(100),
                        Duration.ofMillis(300),
                        Duration.ofSeconds(1),
                        Duration.ofSeconds(3),
                        Duration.ofSeconds(10),
                        Duration.ofSeconds(30))
                .register(registry);
    }

    private Counter counter(String kind, String description) {
        return Counter.builder("steel.serve.tokens")
                .description(description)
                .tag("kind", kind)
                .register(registry);
    }

    /**
     * Counts a finished request.
     *
     * @param route a label from a small fixed set
     */
    void recordRequest(String route, int status) {
        Counter.builder("steel.serve.requests")
                .description("Requests by outcome")
                .tag("route", route)
                .tag("status", Integer.toString(status))
                .register(registry)
                .increment();
    }

    /**
     * Records the token counts and latencies of a finished completion.
     *
     * @param firstTokenTime the time to the first token
     * @param decodeTime the time for all later tokens
     */
    void recordCompletion(int prompt, int tokens, Duration firstTokenTime, Duration decodeTime) {
        promptTokens.increment(prompt);
        generatedTokens.increment(tokens);
        if (tokens > 0) {
            timeToFirstToken.record(firstTokenTime);
        }
        if (tokens > 1) {
            timePerToken.record(decodeTime.dividedBy(tokens - 1));
        }
    }

    String text() {
        return registry.scrape();
    }
}
