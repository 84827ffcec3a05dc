package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.Disk;

/**
 * Runs {@code steel train} and related commands as child processes.
 *
 * @param steel the launcher
 */
record SteelTraining(Path steel, int workers, int threads) {
    private static final String METRICS = "metrics.jsonl";

    /**
     * A finished run.
     *
     * @param steps its metrics lines
     * @param process its output and the peak memory of its processes
     */
    record Run(List<JsonNode> steps, ChildRun process) {
        double firstLoss() {
            return steps.get(0).path("loss").asDouble();
        }

        /** Sums a metric over all steps but the first, which includes allocation time. */
        double sumAfterWarmUp(String field) {
            return steps.stream()
                    .skip(1)
                    .mapToDouble(step -> step.path(field).asDouble())
                    .sum();
        }
    }

    /** Trains once, in a folder that is removed afterwards. */
    Run run(Path recipe, Path folder) throws IOException {
        Path dir = folder.resolve("run");
        Disk.delete(dir);
        ChildRun child = ChildRun.of(
                List.of(
                        steel.toString(),
                        "train",
                        recipe.toString(),
                        "--dir",
                        dir.toString(),
                        "--workers",
                        Integer.toString(workers),
                        "--threads",
                        Integer.toString(threads)),
                Map.of(),
                folder,
                folder.resolve("steel.log"));
        List<JsonNode> steps = new ArrayList<>();
        for (String line : Files.readAllLines(dir.resolve(METRICS), StandardCharsets.UTF_8)) {
            steps.add(JSON.readTree(line));
        }
        Disk.delete(dir);
        return new Run(steps, child);
    }

    /** Returns the tokenized examples as JSON Lines, for a baseline to train on. */
    String rows(Path recipe, Path folder) throws IOException {
        return ChildRun.of(
                        List.of(steel.toString(), "data", "show", recipe.toString(), "--json"),
                        Map.of(),
                        folder,
                        folder.resolve("show.log"))
                .output();
    }

    /** Returns the JSON output of {@code steel plan}. */
    JsonNode plan(Path recipe, Path folder) throws IOException {
        ChildRun child = ChildRun.of(
                List.of(
                        steel.toString(),
                        "plan",
                        recipe.toString(),
                        "--json",
                        "--workers",
                        Integer.toString(workers),
                        "--set",
                        "cluster.threads_per_worker=" + threads),
                Map.of(),
                folder,
                folder.resolve("plan.log"));
        return JSON.readTree(child.output());
    }
}
