package org.steelworks.data.finetune.row;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.core.spec.FieldRole;

/**
 * Looks up a dataset row's prompt, answer and other fields. Uses the recipe's {@code data.fields} mapping if there is
 * one for the field, and otherwise the conventional column names.
 *
 * @param mapped the explicitly mapped values, from {@link FieldMap#values}
 */
record RowFields(RowValue row, Map<FieldRole, RowValue> mapped) {
    private static final int MAX_KEYS_SHOWN = 30;

    /**
     * Returns the explicitly mapped value for a field role. If the role is not mapped, looks up the candidate keys in
     * {@code candidateKeys}. Returns null if there is no value.
     */
    RowValue get(FieldRole role, List<String> candidateKeys) {
        return isMapped(role) ? mapped.get(role) : row.field(candidateKeys);
    }

    boolean isMapped(FieldRole role) {
        return mapped.containsKey(role);
    }

    /** Formats an object's keys as a parenthesized list for error messages. */
    static String formatKeys(RowValue row) {
        return row.node().isObject() && !row.isEmpty()
                ? row.children().stream()
                        .map(RowValue::name)
                        .sorted()
                        .limit(MAX_KEYS_SHOWN)
                        .collect(Collectors.joining(", ", " (", ")"))
                : "";
    }
}
