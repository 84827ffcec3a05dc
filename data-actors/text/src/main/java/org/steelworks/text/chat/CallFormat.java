package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a model writes a tool call: a JSON object with the name and the arguments, usually between two tags. A call is {@code
 * beforeName}, the name as a JSON string, {@code beforeArguments}, the arguments and {@code afterArguments}.
 */
public record CallFormat(String beforeName, String beforeArguments, String afterArguments) {
    /** A call whose rendering shows a template's format. */
    static final ToolCall PROBE =
            new ToolCall("probe_name", JsonNodeFactory.instance.objectNode().put("probe_key", "probe_value"));

    private static final Pattern RENDERED = Pattern.compile("([^{]*\\{\\s*\"name\"\\s*:\\s*)\"probe_name\""
            + "(\\s*,\\s*\"(?:arguments|parameters)\"\\s*:\\s*)\\{\\s*\"probe_key\"\\s*:\\s*\"probe_value\"\\s*}"
            + "(\\s*}[^}]*)");

    /** The format of {@link ToolCall#text}. */
    public static final CallFormat PLAIN = of(PROBE.text()).orElseThrow();

    /** The format of a rendered {@link #PROBE}; empty if the call is not such a JSON object. */
    static Optional<CallFormat> of(String rendered) {
        Matcher call = RENDERED.matcher(rendered.strip());
        return call.matches()
                ? Optional.of(new CallFormat(call.group(1), call.group(2), call.group(3)))
                : Optional.empty();
    }

    /** The tag before the JSON object; empty if the object is the whole answer. */
    public String opening() {
        return beforeName.substring(0, beforeName.indexOf('{')).strip();
    }

    /** The tag after the JSON object, or empty. */
    public String closing() {
        return afterArguments.substring(afterArguments.indexOf('}') + 1).strip();
    }
}
