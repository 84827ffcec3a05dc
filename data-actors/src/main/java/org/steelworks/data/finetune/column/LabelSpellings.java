package org.steelworks.data.finetune.column;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.text.chat.NormalizedKeys;

/** Finds labels that differ only in case, in separators or in a final {@code .0}. Not thread-safe. */
public final class LabelSpellings {
    private static final int MAX_LABELS = 5_000;
    private static final int MAX_SHOWN = 3;

    private final Set<String> labels = new TreeSet<>();

    /** @param answer a label, or a set of labels with one on each line */
    public void add(String answer) {
        if (labels.size() < MAX_LABELS) {
            answer.lines().map(String::strip).forEach(labels::add);
        }
    }

    /** Undoes what pandas does to whole numbers in a column that has had an empty cell. */
    public static String withoutDecimalPoint(String label) {
        return label.replaceFirst("^(-?[0-9]++)\\.0++$", "$1");
    }

    public Optional<String> warning() {
        Map<String, List<String>> groups = labels.stream()
                .collect(Collectors.groupingBy(
                        label -> NormalizedKeys.normalize(withoutDecimalPoint(label))
                                .replaceAll("(?<=\\p{L})(_++(?=\\p{L})|\\.$)", ""),
                        TreeMap::new,
                        Collectors.toList()));
        String shown = groups.values().stream()
                .filter(group -> group.size() > 1)
                .limit(MAX_SHOWN)
                .map(group -> group.stream().limit(MAX_SHOWN).collect(Collectors.joining("\" and \"", "\"", "\"")))
                .collect(Collectors.joining("; "));
        return shown.isEmpty()
                ? Optional.empty()
                : Optional.of("warning: some labels differ only in spelling, such as "
                        + InputReport.escapeControlCharacters(shown)
                        + ". A model learns them as different classes, so use one spelling");
    }
}
