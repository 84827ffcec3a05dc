package org.steelworks.data.read.record;

import java.util.Locale;
import java.util.Set;

/**
 * Decides where null struct fields are dropped. Parquet and Arrow give all structs in a column the same schema and fill
 * absent fields with null, so a tool call would list the arguments of every other function. Null fields are therefore
 * dropped inside tool calls, tool results and tool definitions.
 */
public final class NullMembers {
    private static final Set<String> TOOL_FIELDS = Set.of(
            "tool_calls",
            "tool_call",
            "tool_responses",
            "function_call",
            "tools",
            "functions",
            "arguments",
            "parameters",
            "content",
            "value");

    private NullMembers() {}

    /** Whether null members are omitted everywhere inside this field. */
    public static boolean areOmittedIn(String field) {
        return TOOL_FIELDS.contains(field.toLowerCase(Locale.ROOT));
    }
}
