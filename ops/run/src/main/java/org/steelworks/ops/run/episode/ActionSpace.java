package org.steelworks.ops.run.episode;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.ops.run.episode.Environment.Action;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;

/**
 * What a model may do in an episode of an OpenEnv server, and how that is sent.
 *
 * @param tools in the format of OpenAI's API; empty in a plain text game
 * @param moveField the field of an action that takes the move in a plain text game; otherwise empty
 */
record ActionSpace(Style style, ArrayNode tools, String moveField) {
    /** The name of the tool that stands for a server's schema of actions. */
    static final String SCHEMA_TOOL = "act";

    enum Style {
        TOOLS,
        TEXT,
        SCHEMA
    }

    /** An action that cannot be sent. The model is shown the message. */
    static final class Invalid extends Exception {
        private static final long serialVersionUID = 1L;

        private Invalid(String message) {
            super(ObservationRule.wellFormed(message));
        }
    }

    /** @param listed the tools of a reply to {@code list_tools}, or to MCP's {@code tools/list} */
    static ActionSpace ofTools(JsonNode listed) {
        if (listed.isEmpty()) {
            throw new EnvironmentFault(Kind.UNUSABLE, "lists no tools; give it at least one");
        }
        ArrayNode tools = JSON.createArrayNode();
        for (JsonNode tool : listed) {
            JsonNode parameters = tool.path(tool.has("inputSchema") ? "inputSchema" : "input_schema");
            if (!tool.path("name").isTextual() || !parameters.isObject()) {
                throw EnvironmentFault.foreign(
                        "a tool without a name or an input_schema: " + EnvironmentFault.quote(tool.toString()));
            }
            tools.add(tool(tool.get("name").asText(), tool.path("description").asText(""), parameters));
        }
        return new ActionSpace(Style.TOOLS, tools, "");
    }

    /** Whether a schema of actions takes the step {@code call_tool}. */
    static boolean isForTools(ObjectNode schema) {
        List<String> sent = List.of("type", "tool_name", "arguments");
        return schema.path("properties").has("tool_name")
                && schema.path("properties").has("arguments")
                && schema.path("required").valueStream().map(JsonNode::asText).allMatch(sent::contains);
    }

    /** @param schema the JSON schema of a server's actions */
    static ActionSpace ofSchema(ObjectNode schema) {
        List<String> choices = schema.path("properties")
                .propertyStream()
                .filter(field -> !field.getKey().equals("metadata")
                        && !(field.getValue().has("const") && field.getValue().has("default")))
                .map(Map.Entry::getKey)
                .toList();
        if (choices.size() == 1 && schema.path("required").size() == 1) {
            JsonNode field = schema.path("properties").path(choices.getFirst());
            if (field.path("type").asText().equals("string")) {
                return new ActionSpace(Style.TEXT, JSON.createArrayNode(), choices.getFirst());
            }
        }
        ObjectNode parameters = schema.deepCopy().remove(List.of("title", "description"));
        if (parameters.get("properties") instanceof ObjectNode properties) {
            properties.remove("metadata");
        }
        String description = schema.path("description").asText("Take an action in the environment.");
        return new ActionSpace(
                Style.SCHEMA, JSON.createArrayNode().add(tool(SCHEMA_TOOL, description, parameters)), "");
    }

    private static ObjectNode tool(String name, String description, JsonNode parameters) {
        ObjectNode tool = JSON.createObjectNode().put("type", "function");
        tool.putObject("function")
                .put("name", name)
                .put("description", description)
                .set("parameters", parameters);
        return tool;
    }

    /** Returns the {@code data} of an action's step. Only listed tools are called. */
    ObjectNode encode(Action action) throws Invalid {
        String tool = action.tool();
        if (style == Style.TEXT) {
            if (tool != null) {
                throw new Invalid("There are no tools. Answer in plain text.");
            }
            return JSON.createObjectNode().put(moveField, action.text());
        }
        List<String> names = new ArrayList<>();
        tools.forEach(listed -> names.add(listed.at("/function/name").asText()));
        if (tool == null || !names.contains(tool)) {
            throw new Invalid((tool == null ? "Call a tool." : "Unknown tool '" + tool + "'.") + " The tools are: "
                    + String.join(", ", names) + ".");
        }
        ObjectNode arguments = arguments(action.text())
                .orElseThrow(() -> new Invalid("The arguments of '" + tool + "' must be a JSON object."));
        return style == Style.SCHEMA
                ? arguments
                : JSON.createObjectNode()
                        .put("type", "call_tool")
                        .put("tool_name", tool)
                        .set("arguments", arguments);
    }

    private static Optional<ObjectNode> arguments(String text) {
        try {
            JsonNode value = JSON.reader()
                    .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readTree(text.isBlank() ? "{}" : text);
            return value instanceof ObjectNode object ? Optional.of(object) : Optional.empty();
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }
}
