package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.eval.result.ResultFiles;

/** Reads an evaluation job's scores from its newest results file. */
public final class EvalScores {
    /** Folder of results in a job's folder. */
    static final String FOLDER = "results";

    private static final String METRIC_SUFFIX = ",none";

    private EvalScores() {}

    /**
     * Returns the scores by task and metric, or an empty map if there are no results yet.
     *
     * @param jobDir the job's folder
     */
    public static Map<String, Map<String, Double>> read(Path jobDir) throws IOException {
        Map<String, Map<String, Double>> scores = new LinkedHashMap<>();
        Optional<Path> file = file(jobDir);
        if (file.isPresent()) {
            JSON.readTree(file.get().toFile())
                    .path("results")
                    .fields()
                    .forEachRemaining(task -> scores.put(task.getKey(), metrics(task.getValue())));
        }
        return scores;
    }

    /** Returns a job's newest results file with its samples files, or empty if there are no results yet. */
    public static Optional<ResultFiles> files(Path jobDir) throws IOException {
        return file(jobDir).map(ResultFiles::new);
    }

    private static Map<String, Double> metrics(JsonNode task) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        task.fields().forEachRemaining(field -> {
            if (field.getKey().endsWith(METRIC_SUFFIX)
                    && !field.getKey().contains("_stderr")
                    && field.getValue().isNumber()) {
                metrics.put(
                        field.getKey().substring(0, field.getKey().length() - METRIC_SUFFIX.length()),
                        field.getValue().doubleValue());
            }
        });
        return metrics;
    }

    /** The newest file of results. */
    static Optional<Path> file(Path jobDir) throws IOException {
        Path folder = jobDir.resolve(FOLDER);
        if (!Files.isDirectory(folder)) {
            return Optional.empty();
        }
        try (Stream<Path> files = Files.walk(folder, 2)) {
            return files.filter(file -> file.getFileName().toString().matches("results_.*\\.json"))
                    .max(Comparator.comparing(file -> file.getFileName().toString()));
        }
    }
}
