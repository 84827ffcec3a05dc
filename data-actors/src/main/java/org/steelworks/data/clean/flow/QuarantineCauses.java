package org.steelworks.data.clean.flow;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;

/** Counts quarantined (unreadable) records by cause. */
final class QuarantineCauses {
    /** Reasons that differ only in their numbers count as one cause. */
    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");
    /** Causes beyond this number are counted together. */
    private static final int MAX_CAUSES = 100;

    private static final String OTHERS = "other causes";

    private final Map<String, PrepareReport.Cause> causes = new HashMap<>();
    private long line;

    private QuarantineCauses() {}

    /** Returns the causes over all units, most frequent first. */
    static List<PrepareReport.Cause> of(PreparePlan plan, UnitFolder folder) throws IOException {
        QuarantineCauses counter = new QuarantineCauses();
        for (Unit unit : plan.units()) {
            try (BufferedReader lines = Files.newBufferedReader(
                    folder.part(unit.number(), UnitFolder.Part.QUARANTINE), StandardCharsets.UTF_8)) {
                for (String jsonLine = lines.readLine(); jsonLine != null; jsonLine = lines.readLine()) {
                    counter.add(LineJson.read(jsonLine));
                }
            }
        }
        List<PrepareReport.Cause> sorted = new ArrayList<>(counter.causes.values());
        sorted.sort((left, right) -> left.count() == right.count()
                ? Long.compare(left.line(), right.line())
                : Long.compare(right.count(), left.count()));
        return sorted;
    }

    private void add(JsonNode entry) {
        line++;
        String reason = entry.path("reason").asText();
        String normalizedReason = NUMBERS.matcher(reason).replaceAll("0");
        if (causes.size() >= MAX_CAUSES && !causes.containsKey(normalizedReason)) {
            normalizedReason = OTHERS;
        }
        PrepareReport.Cause existing = causes.get(normalizedReason);
        causes.put(
                normalizedReason,
                existing == null
                        ? new PrepareReport.Cause(
                                normalizedReason.equals(OTHERS) ? OTHERS : reason,
                                1,
                                line,
                                entry.path("source").asText(),
                                entry.path("excerpt").asText())
                        : existing.plusOne());
    }
}
