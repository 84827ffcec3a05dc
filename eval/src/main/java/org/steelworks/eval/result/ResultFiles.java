package org.steelworks.eval.result;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.io.Disk;
import org.steelworks.eval.source.InvalidTaskData;

/**
 * The files of one evaluation. They share a folder and have the same timestamp in their names.
 *
 * @param results the file with the scores
 */
public record ResultFiles(Path results) {
    private static final String RESULTS = "results_";
    private static final String EXTENSION = ".json";

    /**
     * Finds the newest evaluation in a folder.
     *
     * @param folder a results file, a model's results folder, or the parent of exactly one such folder
     * @throws IOException if there are no results, or results of several models
     */
    public static ResultFiles newest(Path folder) throws IOException {
        Path path = folder.toAbsolutePath().normalize();
        if (isResults(path) && Files.isRegularFile(path)) {
            return new ResultFiles(path);
        }
        if (!Files.isDirectory(path)) {
            throw new NoSuchFileException(
                    path + ": there is no such folder; specify the one that steel eval --out wrote to");
        }
        List<Path> found = listResults(path);
        if (found.isEmpty()) {
            found = listResultsOfOnlyModel(path);
        }
        // file names sort by timestamp
        return found.stream()
                .max(Comparator.naturalOrder())
                .map(ResultFiles::new)
                .orElseThrow(() -> new NoSuchFileException(
                        path + ": holds no results_TIME.json; give the folder that steel eval --out wrote to"));
    }

    private static List<Path> listResultsOfOnlyModel(Path folder) throws IOException {
        List<Path> models = new ArrayList<>();
        for (Path subfolder : Disk.list(folder, Files::isDirectory)) {
            if (!listResults(subfolder).isEmpty()) {
                models.add(subfolder);
            }
        }
        if (models.size() > 1) {
            throw new InvalidTaskData(folder + ": holds the results of " + models.size()
                    + " models; give the folder of one, such as " + models.get(0));
        }
        return models.isEmpty() ? List.of() : listResults(models.get(0));
    }

    private static List<Path> listResults(Path folder) throws IOException {
        return Disk.list(folder, ResultFiles::isResults);
    }

    private static boolean isResults(Path file) {
        String name = String.valueOf(file.getFileName());
        return name.startsWith(RESULTS) && name.endsWith(EXTENSION);
    }

    /** The name of the results file, which contains the evaluation's timestamp. */
    public String name() {
        return results.getFileName().toString();
    }

    /** Parses the results file. */
    public JsonNode read() throws IOException {
        try {
            return CanonicalJson.read(Files.readString(results), results.toString());
        } catch (IllegalArgumentException e) {
            throw new InvalidTaskData(e.getMessage() + "; the file is damaged, evaluate again", e);
        }
    }

    /** Returns the path of a task's per-sample JSONL file, which may not exist. */
    public Path samples(String task) {
        String time = name().substring(RESULTS.length(), name().length() - EXTENSION.length());
        return results.resolveSibling("samples_" + task + "_" + time + ".jsonl");
    }
}
