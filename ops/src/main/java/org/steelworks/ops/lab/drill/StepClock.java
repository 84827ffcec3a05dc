package org.steelworks.ops.lab.drill;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.ops.run.curves.MetricsTail;

/** When each step of a run was first seen in its metrics. Used by one thread. */
public final class StepClock {

    /**
     * A step as it was seen.
     *
     * @param seconds it took, as its line says
     * @param atSeconds when its line was there
     */
    public record Seen(long step, long generation, int workers, double seconds, double atSeconds) {}

    private final List<MetricsTail> all;
    private final List<Seen> steps = new ArrayList<>();
    private long last;

    /** @param runs its folder, which may not be there yet, and copies of it */
    public StepClock(Path... runs) {
        this.all = Arrays.stream(runs)
                .map(run -> new MetricsTail(run.resolve("metrics.jsonl")))
                .toList();
    }

    /** Reads what has come since the last time. Steps that a run computes again after a loss of its files' end count once. */
    public void look(double nowSeconds) throws IOException {
        for (MetricsTail metrics : all) {
            metrics.readLines(() -> {}, (bytes, from, length) -> see(JSON.readTree(bytes, from, length), nowSeconds));
        }
    }

    private void see(JsonNode line, double nowSeconds) {
        long step = line.path("step").asLong();
        if (step > last) {
            last = step;
            steps.add(new Seen(
                    step,
                    line.path("generation").asLong(),
                    line.path("workers").asInt(),
                    line.path("seconds").asDouble(),
                    nowSeconds));
        }
    }

    /** The newest step; 0 before the first. */
    public long last() {
        return last;
    }

    /** Membership version of the newest step; 0 before the first. */
    public long generation() {
        return steps.isEmpty() ? 0 : steps.get(steps.size() - 1).generation();
    }

    /** When the newest step of a generation was seen; NaN where there is none. */
    public double newestOf(long generation) {
        return steps.stream()
                .filter(step -> step.generation() == generation)
                .mapToDouble(Seen::atSeconds)
                .max()
                .orElse(Double.NaN);
    }

    /** When the first step after a moment was seen; NaN while there is none. */
    public double firstAfter(double seconds) {
        return steps.stream()
                .mapToDouble(Seen::atSeconds)
                .filter(at -> at > seconds)
                .findFirst()
                .orElse(Double.NaN);
    }

    /** How many steps the newest generation has made after that one; 0 where it has another number of workers. */
    int steadyAfter(long step, int workers) {
        return (int) steps.stream()
                .filter(one -> one.step() > step && one.generation() == generation() && one.workers() == workers)
                .count();
    }

    public List<Seen> steps() {
        return List.copyOf(steps);
    }
}
