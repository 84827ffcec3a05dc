package org.steelworks.data.clean.flow;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.steelworks.data.read.unit.UnitTally;

/** Explains why a preprocessing job kept no documents. */
public final class EmptyResultDiagnosis {
    private EmptyResultDiagnosis() {}

    /** Describes the causes, largest first. Returns empty if any document was kept. */
    public static Optional<String> explain(PrepareReport report) {
        UnitTally total = report.total();
        if (total.kept() > 0) {
            return Optional.empty();
        }
        if (total.documents() == 0) {
            long skipped =
                    total.skipped().values().stream().mapToLong(Long::longValue).sum();
            return Optional.of(String.format(
                    Locale.ROOT,
                    "nothing was kept: no document could be read (%,d records in quarantine.jsonl with their "
                            + "causes, %,d skipped by the input format)",
                    total.quarantined(),
                    skipped));
        }
        List<String> causes = DropCounts.of(report).entrySet().stream()
                .map(cause -> String.format(Locale.ROOT, "%s dropped %,d", cause.getKey(), cause.getValue()))
                .toList();
        return Optional.of(String.format(
                Locale.ROOT,
                "nothing was kept of %,d documents: %s. report.html shows examples; another recipe may suit this text",
                total.documents(),
                String.join(", ", causes)));
    }
}
