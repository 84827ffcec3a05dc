package org.steelworks.ops.run.curves;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntFunction;

/** Builds the metrics of steps for tests. */
public final class SampleSteps {
    private SampleSteps() {}

    /** Returns a step with the fields that every run records, and with the given values added or replaced. */
    public static StepMetrics of(long step, Map<String, Double> given) {
        Map<String, Double> values = new LinkedHashMap<>();
        values.put("loss", 2.5);
        values.put("grad_norm", 1.5);
        values.put("lr", 3e-4);
        values.put("tokens", 4096.0);
        values.put("tokens_total", 4096.0 * step);
        values.put("seconds", 0.5);
        values.put("tokens_per_second", 8192.0);
        values.put("mfu", 0.25);
        values.put("workers", 2.0);
        values.put("generation", 1.0);

        values.putAll(given);
        return new StepMetrics(step, values);
    }

    /** Writes the steps from 1 to {@code steps} as a run's {@code metrics.jsonl}. */
    public static void write(Path run, int steps, IntFunction<Map<String, Double>> given) throws IOException {
        try (BufferedWriter out = Files.newBufferedWriter(run.resolve("metrics.jsonl"))) {
            for (int step = 1; step <= steps; step++) {
                out.write(StepMetricsJson.object(of(step, given.apply(step))) + "\n");
            }
        }
    }

    /** Saves the bookmarks that a run saves while it trains. */
    public static void saveBookmarks(Path run) throws IOException {
        new PlotSink(run.resolve("metrics.jsonl"), run.resolve("plots"), Clock.systemUTC()).finish();
    }

    /** Appends such a step to a run's {@code metrics.jsonl}. */
    public static void append(Path run, long step, Map<String, Double> given) throws IOException {
        Files.writeString(
                run.resolve("metrics.jsonl"),
                StepMetricsJson.object(of(step, given)) + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }
}
