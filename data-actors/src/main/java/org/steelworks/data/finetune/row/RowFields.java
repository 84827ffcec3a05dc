package org.steelworks.data.finetune.row;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.core.spec.FieldRole;

/**
 * Finds the value of each role in an object: the one that the recipe maps, or else a field with one of the usual names.
 *
 * @param mapped as {@link FieldMap#values} gives them
 */
record RowFields(RowValue object, Map<FieldRole, RowValue> mapped) {
    private static final int NAMES_SHOWN = 30;

    /** Returns the value for a role, or null if there is none. */
    RowValue get(FieldRole role, List<String> names) {
        return isMapped(role) ? mapped.get(role) : object.field(names);
    }

    boolean isMapped(FieldRole role) {
        return mapped.containsKey(role);
    }

    /** The keys of an object in parentheses, for messages. */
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
