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
record RowFields(RowValue object, Map<FieldRole, RowValue> mapped) {
    private static final int NAMES_SHOWN = 30;

    /**
     * Returns the explicitly mapped value for a field role. If the role is not mapped, looks up the candidate keys in
     * {@code names}. Returns null if there is no value.
     */
    RowValue get(FieldRole role, List<String> names) {
        return isMapped(role) ? mapped.get(role) : object.field(names);
    }

    boolean isMapped(FieldRole role) {
        return mapped.containsKey(role);
    }

    /** Formats an object's keys as a parenthesized list for error messages. */
    static String names(RowValue object) {
        return object.node().isObject() && !object.isEmpty()
                ? object.children().stream()
                        .map(RowValue::name)
                        .sorted()
                        .limit(NAMES_SHOWN)
                        .collect(Collectors.joining(", ", " (", ")"))
                : "";
    }
}
