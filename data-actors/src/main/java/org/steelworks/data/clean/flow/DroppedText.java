package org.steelworks.data.clean.flow;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.steelworks.data.clean.evidence.DropExample;
import org.steelworks.data.clean.evidence.DuplicatePair;
import org.steelworks.data.clean.evidence.Evidence;
import org.steelworks.data.clean.evidence.OperatorEvidence;
import org.steelworks.data.read.input.DisplayName;

/**
 * How much text the filters and deduplicators dropped, measured in output bytes.
 *
 * @param keptBytes the size of all texts in the output
 * @param causes the operators that dropped text, largest loss first
 */
public record DroppedText(long keptBytes, List<Cause> causes) {
    static final DroppedText NONE = new DroppedText(0, List.of());

    /** The option of {@code steel prepare} and {@code steel quickstart} that leaves an operator out. */
    public static final String SKIP_OPTION = "--skip-operator";

    private static final double WARNING_FRACTION = 0.1;
    /** The minimum fraction of all text that an operator must drop to be listed. The largest cause is always listed. */
    private static final double MIN_CAUSE_FRACTION = 0.02;

    private static final int EXCERPT_LENGTH = 80;
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}]+");

    public DroppedText {
        causes = List.copyOf(causes);
    }

    /**
     * The text that one operator dropped.
     *
     * @param place the file and number of the first dropped document and, for a duplicate, of the kept one
     * @param example the start of the dropped document, on one line
     * @param skip this operator and the later filters that would also drop that document
     */
    public record Cause(String operator, long bytes, String place, String example, List<String> skip) {
        public Cause {
            skip = List.copyOf(skip);
        }

        private Cause plus(Cause later) {
            return new Cause(operator, bytes + later.bytes, place, example, skip);
        }
    }

    /** @param duplicateBytes the bytes of dropped text, by deduplicator name */
    static DroppedText of(
            long keptBytes,
            List<PrepareReport.SetReport> sets,
            List<Evidence> evidence,
            Map<String, Long> duplicateBytes) {
        Map<String, Cause> causes = new LinkedHashMap<>();
        for (int s = 0; s < sets.size(); s++) {
            PrepareReport.SetReport set = sets.get(s);
            for (int i = 0; i < set.tally().operators().size(); i++) {
                String name = set.tally().operators().get(i).name();
                OperatorEvidence operatorEvidence = evidence.get(s).operators().get(i);
                if (!set.duplicates(i).isEmpty()) {
                    causes.putIfAbsent(
                            name,
                            duplicates(
                                    name,
                                    duplicateBytes.get(name),
                                    set.duplicates(i).get(0)));
                } else if (operatorEvidence.droppedBytes() > 0) {
                    DropExample first = operatorEvidence.examples().get(0);
                    String location = location(first.source(), first.index());
                    Cause cause = new Cause(
                            name,
                            operatorEvidence.droppedBytes(),
                            location,
                            oneLineExcerpt(first.before()),
                            operatorEvidence.firstDroppedBy());
                    causes.merge(name, cause, Cause::plus);
                }
            }
        }
        return new DroppedText(
                keptBytes,
                causes.values().stream()
                        .sorted(Comparator.comparingLong(Cause::bytes).reversed())
                        .toList());
    }

    private static Cause duplicates(String name, long bytes, DuplicatePair first) {
        String location = location(first.dropped().source(), first.dropped().index()) + " (a duplicate of "
                + location(first.kept().source(), first.kept().index()) + ")";
        return new Cause(name, bytes, location, oneLineExcerpt(first.dropped().text()), List.of(name));
    }

    private static String location(String source, long index) {
        return String.format(Locale.ROOT, "%s, document %,d", DisplayName.of(source), index + 1);
    }

    static String oneLineExcerpt(String text) {
        String oneLineExcerpt = INVISIBLE.matcher(text).replaceAll(" ").strip();
        return oneLineExcerpt.codePointCount(0, oneLineExcerpt.length()) <= EXCERPT_LENGTH
                ? oneLineExcerpt
                : oneLineExcerpt.substring(0, oneLineExcerpt.offsetByCodePoints(0, EXCERPT_LENGTH)) + "…";
    }

    public long droppedBytes() {
        return causes.stream().mapToLong(Cause::bytes).sum();
    }

    /** Returns the causes to warn about. Empty unless more than a tenth of the text was dropped. */
    public List<Cause> majorCauses() {
        if (fraction(droppedBytes()) <= WARNING_FRACTION) {
            return List.of();
        }
        return causes.stream()
                .filter(cause -> cause.equals(causes.get(0)) || fraction(cause.bytes) >= MIN_CAUSE_FRACTION)
                .toList();
    }

    private double fraction(long bytes) {
        return (double) bytes / Math.max(1, keptBytes + droppedBytes());
    }

    /** Formats a byte count as a percentage of all text, with one decimal. */
    public String percent(long bytes) {
        return String.format(Locale.ROOT, "%.1f", 100 * fraction(bytes));
    }

    /**
     * Returns the warning lines for the console. Empty unless more than a tenth of the text was dropped.
     *
     * @param advice builds the hint from an option string such as {@code --skip-operator a,b}
     */
    public List<String> warning(Function<String, String> advice) {
        List<String> lines = new ArrayList<>();
        for (Cause cause : majorCauses()) {
            if (lines.isEmpty()) {
                lines.add(String.format(
                        Locale.ROOT,
                        "warning: %s %% of the text was dropped (%,d of %,d bytes)",
                        percent(droppedBytes()),
                        droppedBytes(),
                        keptBytes + droppedBytes()));
            }
            lines.add("  " + cause.operator + " dropped " + percent(cause.bytes) + " %, for example " + cause.place
                    + ":");
            lines.add("    \"" + cause.example + "\"");
            lines.add("    to keep such text, " + advice.apply(SKIP_OPTION + " " + String.join(",", cause.skip)));
        }
        return lines;
    }
}
