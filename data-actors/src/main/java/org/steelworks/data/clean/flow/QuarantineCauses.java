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
        QuarantineCauses counted = new QuarantineCauses();
        for (Unit unit : plan.units()) {
            try (BufferedReader lines = Files.newBufferedReader(
                    folder.part(unit.number(), UnitFolder.Part.QUARANTINE), StandardCharsets.UTF_8)) {
                for (String read = lines.readLine(); read != null; read = lines.readLine()) {
                    counted.add(LineJson.read(read));
                }
            }
        }
        List<PrepareReport.Cause> sorted = new ArrayList<>(counted.causes.values());
        sorted.sort((left, right) -> left.count() == right.count()
                ? Long.compare(left.line(), right.line())
                : Long.compare(right.count(), left.count()));
        return sorted;
    }

    private void add(JsonNode reject) {
        line++;
        String reason = reject.path("reason").asText();
        String kind = NUMBERS.matcher(reason).replaceAll("0");
        if (causes.size() >= MAX_CAUSES && !causes.containsKey(kind)) {
            kind = OTHERS;
        }
        PrepareReport.Cause before = causes.get(kind);
        causes.put(
                kind,
                before == null
                        ? new PrepareReport.Cause(
                                kind.equals(OTHERS) ? OTHERS : reason,
                                1,
                                line,
                                reject.path("source").asText(),
                                reject.path("excerpt").asText())
                        : before.plusOne());
    }
}
