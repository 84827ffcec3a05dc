package org.steelworks.data.clean.flow;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.data.read.unit.OperatorTally;
import org.steelworks.data.read.unit.UnitStore;
import org.steelworks.data.read.unit.UnitTally;

/** Reads and writes {@code report.json}, whose presence marks a preprocessing result as complete. */
public final class ReportFile {
    private static final String NAME = "report.json";
    private static final String DETAIL = "detail";
    private static final double NANOS_PER_SECOND = 1e9;
    private static final JsonMapper JSON = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    private ReportFile() {}

    /** The path of the report in an output folder. */
    public static Path pathIn(Path out) {
        return out.resolve(NAME);
    }

    /** Returns the report in {@code out} if it belongs to this plan and all output files have their recorded sizes. */
    public static Optional<PrepareReport> readIfComplete(Path out, String planDigest) throws IOException {
        Optional<PrepareReport> report = read(out);
        if (report.isEmpty() || !report.get().plan().equals(planDigest)) {
            return Optional.empty();
        }
        for (PrepareReport.Output output : report.get().outputs()) {
            Path file = out.resolve(output.file());
            if (!Files.exists(file) || Files.size(file) != output.bytes()) {
                return Optional.empty();
            }
        }
        return report;
    }

    /** Removes the report of an earlier result and those of its files that the next result does not replace. */
    static void deleteStaleOutputs(Path out, List<PrepareReport.Output> newOutputs) throws IOException {
        List<PrepareReport.Output> oldOutputs =
                read(out).map(PrepareReport::outputs).orElse(List.of());
        Files.deleteIfExists(out.resolve(NAME));
        for (PrepareReport.Output output : oldOutputs) {
            if (newOutputs.stream().noneMatch(n -> n.file().equals(output.file()))) {
                Files.deleteIfExists(out.resolve(output.file()));
            }
        }
    }

    static void write(PrepareSpec spec, PrepareReport report, UnitStore store) throws IOException {
        Path out = spec.out();
        Path tempFile = out.resolve(NAME + ".aside");
        ObjectNode entry = json(report);
        entry.set("input", input(spec));
        try (OutputStream stream = store.create(tempFile)) {
            stream.write(entry.toPrettyString().getBytes(StandardCharsets.UTF_8));
        }
        store.publish(tempFile, out.resolve(NAME));
    }

    /** Reads the report in {@code out}, regardless of its plan. */
    public static Optional<PrepareReport> read(Path out) throws IOException {
        Path file = out.resolve(NAME);
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        try {
            JsonNode detail = JSON.readTree(file.toFile()).path(DETAIL);
            return detail.isObject() ? Optional.of(JSON.treeToValue(detail, PrepareReport.class)) : Optional.empty();
        } catch (JsonProcessingException e) {
            throw new IOException(
                    file + " is not a preprocessing report (" + e.getOriginalMessage()
                            + "); remove it, or choose another output folder",
                    e);
        }
    }

    /** Records the input and output paths, so that a later job can tell where the folder's documents came from. */
    private static ObjectNode input(PrepareSpec spec) {
        ObjectNode input = JSON.createObjectNode();
        input.put("out", spec.out().toAbsolutePath().normalize().toString());
        ArrayNode paths = input.putArray("paths");
        spec.sets().stream()
                .flatMap(set -> set.paths().stream())
                .forEach(path -> paths.add(path.toAbsolutePath().normalize().toString()));
        return input;
    }

    private static ObjectNode json(PrepareReport report) {
        ObjectNode root = JSON.createObjectNode();
        putCounts(root, report.total());
        root.put("text_bytes_kept", report.text().keptBytes());
        root.put("text_bytes_dropped", report.text().droppedBytes());
        ArrayNode sets = root.putArray("sets");
        for (PrepareReport.SetReport set : report.sets()) {
            ObjectNode node = sets.addObject();
            node.put("name", set.name())
                    .put("recipe", set.recipe())
                    .put("files", set.files())
                    .put("bytes", set.bytes());
            putCounts(node, set.tally());
            ArrayNode operators = node.putArray("operators");
            for (int i = 0; i < set.tally().operators().size(); i++) {
                OperatorTally operator = set.tally().operators().get(i);
                ObjectNode entry = operators.addObject();
                entry.put("name", operator.name())
                        .put("in", operator.in())
                        .put("out", operator.out())
                        .put("changed", operator.changed())
                        .put("seconds", operator.nanos() / NANOS_PER_SECOND);
                if (!set.duplicates(i).isEmpty()) {
                    entry.set("duplicates", JSON.valueToTree(set.duplicates(i)));
                }
            }
        }
        root.set("benchmarks", JSON.valueToTree(report.benchmarks()));
        root.set("outputs", JSON.valueToTree(report.outputs()));
        root.set("notes", JSON.valueToTree(report.notes()));
        root.set("quarantine", JSON.valueToTree(report.quarantine()));
        root.set(DETAIL, JSON.valueToTree(report));
        return root;
    }

    private static void putCounts(ObjectNode node, UnitTally tally) {
        node.put("documents_in", tally.documents());
        node.put("documents_kept", tally.kept());
        node.put("documents_dropped", tally.documents() - tally.kept());
        node.put("documents_quarantined", tally.quarantined());
        node.put("blank_lines", tally.blank());
        node.set("skipped", JSON.valueToTree(tally.skipped()));
        node.set("left_out", JSON.valueToTree(tally.leftOut()));
    }
}
