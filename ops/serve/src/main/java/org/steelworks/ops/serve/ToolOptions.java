package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The tools of a chat request and the calls that the model may make.
 *
 * @param definitions the tool definitions for the chat template, or null if there are none
 * @param callable the callable functions by name; empty if the response must be text
 * @param required whether the response must be a call
 * @param parallel whether several calls are allowed
 * @param legacy whether the request uses {@code functions}, so that the response uses {@code function_call}
 */
record ToolOptions(
        JsonNode definitions, Map<String, RequestFields> callable, boolean required, boolean parallel, boolean legacy) {
    static final ToolOptions NONE = new ToolOptions(null, Map.of(), false, false, false);

    private static final String ALLOWED = "allowed_tools";

    static ToolOptions of(RequestFields fields) {
        ArrayNode definitions = JsonNodeFactory.instance.arrayNode();
        Map<String, RequestFields> functions = new LinkedHashMap<>();
        for (RequestFields tool : fields.objects("tools")) {
            tool.rejectUnlessNeutral("type", "the only type of tool is function", Set.of("\"function\""));
            add(tool.object("function"), functions);
            definitions.add(tool.json());
        }
        List<RequestFields> legacyFunctions = fields.objects("functions");
        boolean legacy = !legacyFunctions.isEmpty();
        if (legacy && !functions.isEmpty()) {
            throw ApiError.invalid("functions", "functions is the older form of tools: give one of them");
        }
        for (RequestFields function : legacyFunctions) {
            add(function, functions);
            definitions.addObject().put("type", "function").set("function", function.json());
        }
        String field = fields.node("function_call").isPresent()
                        && (fields.node("tool_choice").isEmpty() || legacy)
                ? "function_call"
                : "tool_choice";
        JsonNode choice = fields.ignore("tool_choice").node(field).orElse(TextNode.valueOf("auto"));
        boolean parallel = fields.flag("parallel_tool_calls");
        JsonNode templateTools = functions.isEmpty() ? null : definitions;
        if (choice.path("type").asText().equals(ALLOWED)) {
            // The Responses API has these fields in the choice itself, and the chat API one level below.
            RequestFields allowed = choice.has(ALLOWED) ? fields.object(field).object(ALLOWED) : fields.object(field);
            allowed.rejectUnlessNeutral("mode", "send auto or required", Set.of("\"auto\"", "\"required\""));
            Map<String, RequestFields> subset = new LinkedHashMap<>();
            allowed.objects("tools").forEach(tool -> subset.putAll(namedFunction(tool, functions)));
            functions.keySet().retainAll(subset.keySet());
            choice = TextNode.valueOf(allowed.text("mode").orElse("auto"));
        } else if (choice.isObject() && !choice.isEmpty()) {
            return new ToolOptions(templateTools, namedFunction(fields.object(field), functions), true, false, legacy);
        }
        return switch (choice.isContainerNode() && choice.isEmpty() ? "auto" : choice.asText()) {
            case "none", "false" -> new ToolOptions(templateTools, Map.of(), false, false, legacy);
            case "auto" ->
                new ToolOptions(
                        templateTools,
                        functions,
                        false,
                        !legacy
                                && (parallel
                                        || fields.node("parallel_tool_calls").isEmpty()),
                        legacy);
            case "required", "any" -> {
                if (functions.isEmpty()) {
                    throw ApiError.invalid(
                            field, field + " requires a call, but no tool is given or allowed: give a function");
                }
                // Small models tend to repeat a forced tool call, so parallel calls must be requested explicitly.
                yield new ToolOptions(templateTools, functions, true, parallel && !legacy, legacy);
            }
            default -> throw ApiError.invalid(field, field + " must be none, auto, required or a named function");
        };
    }

    /** The {@code parameters} of each callable function. */
    Map<String, JsonNode> schemas() {
        Map<String, JsonNode> schemas = new LinkedHashMap<>();
        callable.forEach((name, function) -> schemas.put(name, function.json().path("parameters")));
        return schemas;
    }

    private static void add(RequestFields function, Map<String, RequestFields> functions) {
        function.flag("strict");
        if (function.node("parameters").isPresent()) {
            function.object("parameters");
        }
        if (functions.put(function.name(), function) != null) {
            throw ApiError.invalid(
                    function.path("name"), function.path("name") + " repeats '" + function.name() + "': rename one");
        }
    }

    private static Map<String, RequestFields> namedFunction(
            RequestFields choice, Map<String, RequestFields> functions) {
        choice.rejectUnlessNeutral(
                "type", "name one function, or send none, auto, required or allowed_tools", Set.of("\"function\""));
        RequestFields function = choice.node("function").isPresent() ? choice.object("function") : choice;
        String name = function.name();
        if (!functions.containsKey(name)) {
            throw ApiError.invalid(
                    function.path("name"), function.path("name") + " is '" + name + "', which is not among the tools");
        }
        return Map.of(name, functions.get(name));
    }
}
