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
final class EarlierInput {

    private EarlierInput() {}

    /** Returns an error message with a remedy, or null if the job may write to the folder. Reads from disk. */
    static String refusal(PrepareSpec wanted) throws IOException {
        Path report = wanted.out().resolve("report.json");
        if (!Files.isRegularFile(report)) {
            return null;
        }
        JsonNode there;
        try {
            there = JSON.readTree(report.toFile());
        } catch (JsonProcessingException e) {
            // the preprocessing job reports a malformed report itself
            return null;
        }
        List<String> lost =
                there.path("input").isObject() ? paths(there.path("input"), wanted) : names(there.path("sets"), wanted);
        return lost.isEmpty()
                ? null
                : wanted.out() + " holds the documents of " + String.join(", ", lost) + ", and those of "
                        + String.join(
                                ", ",
                                inputs(wanted).stream().map(Path::toString).toList())
                        + " would replace them. Give another folder with --out, name all inputs in one command to have both,"
                        + " or remove " + wanted.out();
    }

    /**
     * Returns the earlier input paths that this job does not read. Also compares relative paths, in case the output
     * folder was moved together with its input.
     */
    private static List<String> paths(JsonNode input, PrepareSpec wanted) {
        List<Path> given = inputs(wanted);
        Path then = Path.of(input.path("out").asText());
        Path now = wanted.out().toAbsolutePath().normalize();
        List<String> lost = new ArrayList<>();
        for (JsonNode path : input.path("paths")) {
            Path earlier = Path.of(path.asText());
            Path moved = now.resolve(then.relativize(earlier)).normalize();
            if (given.stream().noneMatch(one -> earlier.startsWith(one) || moved.startsWith(one))) {
                lost.add(earlier.toString());
            }
        }
        return lost;
    }

    private static List<String> names(JsonNode sets, PrepareSpec wanted) {
        List<String> given = wanted.sets().stream().map(InputSet::name).toList();
        List<String> lost = new ArrayList<>();
        for (JsonNode set : sets) {
            if (!given.contains(set.path("name").asText())) {
                lost.add(set.path("name").asText());
            }
        }
        return lost;
    }

    private static List<Path> inputs(PrepareSpec wanted) {
        return wanted.sets().stream()
                .flatMap(set -> set.paths().stream())
                .map(path -> path.toAbsolutePath().normalize())
                .toList();
    }
}
