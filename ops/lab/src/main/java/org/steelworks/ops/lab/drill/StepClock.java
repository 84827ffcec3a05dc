package org.steelworks.ops.lab.drill;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.ops.run.curves.MetricsTail;

/** Records when each step first appears in a run's metrics. Not thread-safe. */
public final class StepClock {

    /**
     * An observed step.
     *
     * @param seconds its duration according to the metrics
     * @param atSeconds when its line was first read
     */
    public record ObservedStep(long step, long generation, int workers, double seconds, double atSeconds) {}

    private final List<MetricsTail> metricsFiles;
    private final List<ObservedStep> steps = new ArrayList<>();
    private long lastStep;

    /** @param runs the run folder and its replicas, which need not exist yet */
    public StepClock(Path... runs) {
        this.metricsFiles = Arrays.stream(runs)
                .map(run -> new MetricsTail(run.resolve("metrics.jsonl")))
                .toList();
    }

    /** Reads new metrics lines. A step that is recomputed after a rollback counts only once. */
    public void poll(double nowSeconds) throws IOException {
        for (MetricsTail metrics : metricsFiles) {
            metrics.readLines(() -> {}, line -> addLine(JSON.readTree(line), nowSeconds));
        }
    }

    private void addLine(JsonNode line, double nowSeconds) {
        long step = line.path("step").asLong();
        if (step > lastStep) {
            lastStep = step;
            steps.add(new ObservedStep(
                    step,
                    line.path("generation").asLong(),
                    line.path("workers").asInt(),
                    line.path("seconds").asDouble(),
                    nowSeconds));
        }
    }

    /** The newest step; 0 before the first. */
    public long lastStep() {
        return lastStep;
    }

    /** Returns the generation of the newest step, or 0 before the first step. */
    public long generation() {
        return steps.isEmpty() ? 0 : steps.get(steps.size() - 1).generation();
    }

    /** Returns when the newest step of a generation was observed, or NaN if it has none. */
    public double lastStepTimeOf(long generation) {
        return steps.stream()
                .filter(step -> step.generation() == generation)
                .mapToDouble(ObservedStep::atSeconds)
                .max()
                .orElse(Double.NaN);
    }

    /** Returns the first time after {@code seconds} at which a new step was observed, or NaN if there is none yet. */
    public double firstStepTimeAfter(double seconds) {
        return steps.stream()
                .mapToDouble(ObservedStep::atSeconds)
                .filter(at -> at > seconds)
                .findFirst()
                .orElse(Double.NaN);
    }

    /**
     * Counts the newest generation's steps after {@code step}. Returns 0 if that generation has a different worker
     * count.
     */
    int countSteadyStepsAfter(long step, int workers) {
        return (int) steps.stream()
                .filter(observed -> observed.step() > step
                        && observed.generation() == generation()
                        && observed.workers() == workers)
                .count();
    }

    public List<ObservedStep> steps() {
        return List.copyOf(steps);
    }
}
