package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a model writes tool calls. One call is {@code beforeName}, the name, {@code beforeArguments}, the arguments as a JSON object
 * and {@code afterArguments}. Any of these texts may contain {@link #ID}.
 *
 * @param between the text from the arguments of a call to the name of the next; empty if the template allows only one call
 */
public record CallFormat(String beforeName, String beforeArguments, String afterArguments, String between) {
    /** Stands for a call's id. It has the nine letters that Mistral's templates require. */
    public static final String ID = "probeCall";

    /** Llama 3 may write this token before a call, although its template does not. */
    static final String PYTHON_TAG = "<|python_tag|>";

    /** A call whose rendering shows a template's format. */
    static final ToolCall PROBE =
            new ToolCall("probe_name", JsonNodeFactory.instance.objectNode().put("probe_key", "probe_value"), ID);

    static final Pattern PROBE_ARGUMENTS = Pattern.compile("\\{\\s*\"probe_key\"\\s*:\\s*\"probe_value\"\\s*}");

    private static final Pattern AS_OBJECT = Pattern.compile("([^{]*\\{[^{}]*\"name\"\\s*:\\s*)\"probe_name\""
            + "(\\s*,\\s*\"(?:arguments|parameters)\"\\s*:\\s*)" + PROBE_ARGUMENTS
            + "(?:([^{}]*}[^{}]*\\{[^{}]*)\"probe_name\"\\2" + PROBE_ARGUMENTS + ")?([^{}]*}[^{}]*)");
    private static final Pattern AFTER_NAME = Pattern.compile("([<\\[][^{}]+?)probe_name([^{}]*)" + PROBE_ARGUMENTS
            + "(?:([^{}]+)probe_name\\2" + PROBE_ARGUMENTS + ")?([^{}]*)");
    private static final Pattern LABELLED_ID =
            Pattern.compile("(?:,\\s*\"id\"\\s*:\\s*\"" + ID + "\")|\\[CALL_ID]" + ID);

    /** The format of {@link ToolCall#text}. */
    public static final CallFormat PLAIN =
            of(PROBE.text() + "\n" + PROBE.text()).orElseThrow();

    /** The format of one or two rendered {@link #PROBE}s; empty if it cannot be parsed. */
    static Optional<CallFormat> of(String rendered) {
        Matcher calls = AS_OBJECT.matcher(rendered.strip());
        if (!calls.matches() && !calls.usePattern(AFTER_NAME).matches()) {
            return Optional.empty();
        }
        String between = calls.group(3) == null ? "" : calls.group(3);
        return Optional.of(new CallFormat(calls.group(1), calls.group(2), calls.group(4), between))
                .filter(format -> !format.text().contains(PROBE.name()));
    }

    /** A part of a format without the id and its label, which Mistral's models often omit. */
    public static String withoutId(String part) {
        return LABELLED_ID.matcher(part).replaceAll("");
    }

    CallFormat afterPythonTag() {
        return new CallFormat(PYTHON_TAG + beforeName, beforeArguments, afterArguments, between);
    }

    /** Whether a call is one JSON object, with the name as a JSON string. Otherwise the name is plain text. */
    public boolean isObject() {
        return beforeName.contains("{");
    }

    /** All fixed text of the format. */
    public String text() {
        return String.join("\n", beforeName, beforeArguments, afterArguments, between);
    }

    /** The text before the first call's JSON object or plain name; empty if the object starts the answer. */
    public String opening() {
        return (isObject() ? beforeName.substring(0, beforeName.indexOf('{')) : beforeName).strip();
    }

    /** The first tag of the {@link #opening}. */
    public String marker() {
        return opening().split("(?<=[>\\]])|\\s", 2)[0];
    }

    /** The text after the last call's JSON object, or empty. */
    public String closing() {
        return afterArguments.substring(afterArguments.indexOf('}') + 1).strip();
    }

    /** The text that replaces the closing and the opening between two calls. */
    String separator() {
        if (between.isEmpty()) {
            // Llama 3 joins calls with a semicolon, although its template allows only one
            return closing() + (isObject() ? ";" : opening());
        }
        return (isObject() ? between.substring(between.indexOf('}') + 1, between.indexOf('{')) : between).strip();
    }

    /** The text that follows every call: the whole tags with which both the closing and the separator start. */
    String terminator() {
        String shared = closing();
        while (!separator().startsWith(shared)) {
            int before = shared.length() - 2;
            shared =
                    shared.substring(0, Math.max(shared.lastIndexOf('>', before), shared.lastIndexOf(']', before)) + 1);
        }
        return shared;
    }
}
