package org.steelworks.ops.cli.data;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.clean.flow.InputSet;
import org.steelworks.data.clean.flow.PrepareSpec;

/**
 * Detects when a preprocessing job would overwrite documents that came from other inputs. Compares the input paths in
 * the output folder's {@code report.json}, or the dataset names if the report has no paths.
 */
final class OverwriteCheck {

    private OverwriteCheck() {}

    /** Returns an error message with a remedy, or null if the job may write to the folder. Reads from disk. */
    static String refusal(PrepareSpec spec) throws IOException {
        Path report = spec.out().resolve("report.json");
        if (!Files.isRegularFile(report)) {
            return null;
        }
        JsonNode previousReport;
        try {
            previousReport = JSON.readTree(report.toFile());
        } catch (JsonProcessingException e) {
            // the preprocessing job reports a malformed report itself
            return null;
        }
        List<String> overwritten = previousReport.path("input").isObject()
                ? overwrittenPaths(previousReport.path("input"), spec)
                : overwrittenSetNames(previousReport.path("sets"), spec);
        return overwritten.isEmpty()
                ? null
                : spec.out() + " holds the documents of " + String.join(", ", overwritten) + ", and those of "
                        + String.join(
                                ", ", inputs(spec).stream().map(Path::toString).toList())
                        + " would replace them. Give another folder with --out, name all inputs in one command to have both,"
                        + " or remove " + spec.out();
    }

    /**
     * Returns the earlier input paths that this job does not read. Also compares relative paths, in case the output
     * folder was moved together with its input.
     */
    private static List<String> overwrittenPaths(JsonNode input, PrepareSpec spec) {
        List<Path> current = inputs(spec);
        Path previousOut = Path.of(input.path("out").asText());
        Path currentOut = spec.out().toAbsolutePath().normalize();
        List<String> overwritten = new ArrayList<>();
        for (JsonNode path : input.path("paths")) {
            Path previousInput = Path.of(path.asText());
            Path relocatedInput =
                    currentOut.resolve(previousOut.relativize(previousInput)).normalize();
            if (current.stream().noneMatch(root -> previousInput.startsWith(root) || relocatedInput.startsWith(root))) {
                overwritten.add(previousInput.toString());
            }
        }
        return overwritten;
    }

    private static List<String> overwrittenSetNames(JsonNode sets, PrepareSpec spec) {
        List<String> current = spec.sets().stream().map(InputSet::name).toList();
        List<String> overwritten = new ArrayList<>();
        for (JsonNode set : sets) {
            if (!current.contains(set.path("name").asText())) {
                overwritten.add(set.path("name").asText());
            }
        }
        return overwritten;
    }

    private static List<Path> inputs(PrepareSpec spec) {
        return spec.sets().stream()
                .flatMap(set -> set.paths().stream())
                .map(path -> path.toAbsolutePath().normalize())
                .toList();
    }
}
