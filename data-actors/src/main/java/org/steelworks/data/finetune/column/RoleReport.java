package org.steelworks.data.finetune.column;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.InputReport;

/**
 * An account of a table's columns for the user.
 *
 * @param roles the role of each column, in the order of the file
 * @param runnerUp the options that select another possible reading
 */
public record RoleReport(Map<String, String> roles, Optional<String> runnerUp) {
    public static final RoleReport NONE = new RoleReport(Map.of(), Optional.empty());

    static final String UNUSED = "unused";

    /** Whether the report says why a field is not used. */
    public boolean explainsUnused(String field) {
        return roles.entrySet().stream()
                .anyMatch(role -> role.getValue().startsWith(UNUSED) && FieldMap.overlap(role.getKey(), field));
    }

    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        roles.forEach(
                (column, role) -> lines.add(InputReport.escapeControlCharacters("Column " + column + ": " + role)));
        runnerUp.ifPresent(options -> lines.add("Another reading is possible. To select it, give " + options));
        return lines;
    }
}
