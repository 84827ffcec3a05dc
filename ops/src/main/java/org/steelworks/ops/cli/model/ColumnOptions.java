package org.steelworks.ops.cli.model;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.ops.workflow.text.ShellArgument;
import picocli.CommandLine.Option;

/** The options that name the columns of a table of examples. */
public final class ColumnOptions {
    @Option(
            names = "--prompt",
            paramLabel = "COLUMN",
            description = "Column with the prompt, or a template that combines {columns} (default: detected).")
    private String prompt;

    @Option(
            names = "--answer",
            paramLabel = "COLUMN",
            description = "Column or template with the answer (default: detected).")
    private String answer;

    /** The columns that the user named. */
    public Map<FieldRole, String> byRole() {
        Map<FieldRole, String> columns = new EnumMap<>(FieldRole.class);
        Optional.ofNullable(prompt).ifPresent(column -> columns.put(FieldRole.PROMPT, column));
        Optional.ofNullable(answer).ifPresent(column -> columns.put(FieldRole.ANSWER, column));
        return columns;
    }

    /** Repeats the options for a suggested command, each after a space. */
    public String asArguments() {
        return (prompt == null ? "" : " --prompt " + ShellArgument.of(prompt))
                + (answer == null ? "" : " --answer " + ShellArgument.of(answer));
    }
}
