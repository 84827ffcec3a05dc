package org.steelworks.data.finetune.example;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.text.chat.NormalizedKeys;

/**
 * Rejects a dataset with too many invalid rows, because training on the remainder is unlikely to be what the user
 * intended.
 *
 * @param maxInvalidFraction the maximum fraction of invalid rows
 * @param firstError a description of the first invalid row
 */
record DatasetRejectionRule(double maxInvalidFraction, ExampleCounts counts, String firstError) {

    /**
     * Returns an error message if {@code data.fields} names a column that has no value in any row, or an empty string
     * otherwise.
     */
    static String unknownColumnError(Map<FieldRole, String> fields, InputReport input) {
        List<String> names = input.fields().stream()
                .map(field -> topLevelColumn(field.name()))
                .distinct()
                .toList();
        for (var role : new FieldMap(fields).columns().entrySet()) {
            for (String path : role.getValue()) {
                if (!names.isEmpty() && !names.contains(topLevelColumn(path))) {
                    return role.getKey().recipeKey() + " names " + path
                            + ", but no row has a value there. The fields are "
                            + InputReport.escapeControlCharacters(String.join(", ", names)) + "; correct the name";
                }
            }
        }
        return "";
    }

    private static String topLevelColumn(String path) {
        return NormalizedKeys.normalize(path.replaceFirst("(?s)[.\\[].*", ""));
    }

    /** Returns why the dataset is rejected, or an empty string if it is accepted. */
    String rejectionReason() {
        if (counts.invalidCount() <= maxInvalidFraction * counts.rows()) {
            return "";
        }
        String causes = counts.setAside().entrySet().stream()
                .map(cause -> cause.getValue() + " " + cause.getKey())
                .collect(Collectors.joining(", "));
        return counts.invalidCount() + " of " + counts.rows() + " rows are not valid examples, and data.max_bad allows "
                + maxInvalidFraction + " of them (" + causes + "). The first: " + firstError;
    }
}
