package org.steelworks.ops.run.export;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.eval.inference.ModelFolder;

/**
 * Collects a model's scores from the result files of {@code steel eval}, using the newest file for each task. Files are
 * matched to the model by the weights digest that they record.
 */
final class ModelScores {
    /** Results are in OUT/MODEL, three levels below the folder that contains OUT. */
    private static final int MAX_SEARCH_DEPTH = 3;

    private static final int MAX_ENTRIES = 50_000;
    private static final String METRIC_SUFFIX = ",none";
    private static final String STDERR_MARKER = "_stderr";

    private ModelScores() {}

    /**
     * Returns the scores found in and below the given folders. Reads all weights if there is a result file to match.
     */
    static List<ModelCard.Score> of(ModelFolder model, List<Path> folders) throws IOException {
        Set<Path> files = new HashSet<>();
        for (Path folder : folders) {
            files.addAll(files(folder));
        }
        List<JsonNode> results = new ArrayList<>();
        List<String> digests = null;
        for (Path file : files) {
            JsonNode json = read(file);
            String arguments = json.path("config").path("model_args").asText();
            if (arguments.contains("weights_digest=")) {
                digests = digests == null ? digests(model) : digests;
                if (!Collections.disjoint(List.of(arguments.split(",")), digests)) {
                    results.add(json);
                }
            }
        }
        results.sort(Comparator.comparingDouble(result -> result.path("date").asDouble()));
        Map<String, List<ModelCard.Score>> newest = new LinkedHashMap<>();
        results.forEach(result -> newest.putAll(scores(result)));
        return newest.values().stream().flatMap(List::stream).toList();
    }

    /**
     * The digests under which an evaluation may record this model: that of all weights, or that of an adapter and its
     * base if the CPU decoder keeps them separate.
     */
    private static List<String> digests(ModelFolder model) throws IOException {
        List<Digest128> digests =
                new ArrayList<>(List.of(WeightSource.digest(ParameterTable.of(model.spec()), model.source())));
        if (model.source() instanceof AdaptedModel adapted) {
            digests.add(adapted.digest(adapted.base().digest()));
        }
        return digests.stream().map(digest -> "weights_digest=" + digest.hex()).toList();
    }

    /** Returns the scores by task. For a task with subjects, includes only the total and the groups. */
    private static Map<String, List<ModelCard.Score>> scores(JsonNode result) {
        Map<String, List<ModelCard.Score>> scores = new LinkedHashMap<>();
        Set<String> subjects = new HashSet<>();
        result.path("group_subtasks").forEach(group -> group.forEach(name -> subjects.add(name.asText())));
        String limit = result.path("config").path("limit").asText("null");
        String limitSuffix = limit.equals("null") ? "" : " (first " + limit + " samples)";
        result.path("results").fields().forEachRemaining(task -> {
            boolean isAggregate = result.path("groups").has(task.getKey()) || !subjects.contains(task.getKey());
            List<ModelCard.Score> metrics = new ArrayList<>();
            task.getValue().fields().forEachRemaining(metric -> {
                String name = metric.getKey();
                if (name.endsWith(METRIC_SUFFIX)
                        && !name.contains(STDERR_MARKER)
                        && metric.getValue().isNumber()) {
                    metrics.add(new ModelCard.Score(
                            task.getKey() + limitSuffix,
                            name.substring(0, name.length() - METRIC_SUFFIX.length()),
                            metric.getValue().asDouble()));
                }
            });
            if (isAggregate && !metrics.isEmpty()) {
                scores.put(task.getKey(), metrics);
            }
        });
        return scores;
    }

    private static JsonNode read(Path file) throws IOException {
        try {
            return JSON.readTree(file.toFile());
        } catch (JsonProcessingException e) {
            // an unrelated file with a matching name
            return JSON.nullNode();
        }
    }

    private static List<Path> files(Path root) throws IOException {
        List<Path> found = new ArrayList<>();
        if (!Files.isDirectory(root)) {
            return found;
        }
        Files.walkFileTree(
                root, EnumSet.noneOf(java.nio.file.FileVisitOption.class), MAX_SEARCH_DEPTH, new SimpleFileVisitor<>() {
                    private int entries;

                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        String name = file.getFileName().toString();
                        if (attributes.isRegularFile() && name.startsWith("results_") && name.endsWith(".json")) {
                            found.add(file.toAbsolutePath().normalize());
                        }
                        return ++entries < MAX_ENTRIES ? FileVisitResult.CONTINUE : FileVisitResult.TERMINATE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException failure) {
                        return FileVisitResult.CONTINUE;
                    }
                });
        return found;
    }
}
