package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Translates the options of a {@code /v1/responses} request to those of a chat request. A field without a translation
 * keeps its name, so the chat parser accepts or rejects it. {@link ResponsesInput} reads the conversation.
 */
final class ResponsesRequest {
    static final String STATELESS =
            "the server stores no responses, conversations or prompts; send the whole conversation in the input of POST /v1/responses";

    private static final List<String> STORED =
            List.of("previous_response_id", "conversation", "prompt", "context_management");
    /** Chat fields, each with the field that replaces it. */
    private static final Map<String, String> REPLACED = Map.of(
            "messages",
            "input",
            "response_format",
            "text.format",
            "reasoning_effort",
            "reasoning.effort",
            "max_completion_tokens",
            "max_output_tokens");

    private static final String NO_LOGPROBS = "only /v1/chat/completions returns log probabilities";

    /** A response repeats the metadata, and a stream does so three times. */
    private static final int MAX_METADATA_CHARS = 64 << 10;

    private ResponsesRequest() {}

    /** Returns the fields of the chat request. Their errors name the fields of {@code request}. */
    static RequestFields toChat(RequestFields request) {
        rejectUnsupported(request);
        ObjectNode chat = JsonNodeFactory.instance.objectNode().setAll((ObjectNode) request.json());
        // store only keeps the recent items. max_tool_calls limits only hosted tools.
        chat.remove(List.of(
                "input",
                "instructions",
                "text",
                "reasoning",
                "max_output_tokens",
                "store",
                "include",
                "background",
                "truncation",
                "max_tool_calls"));
        chat.remove(STORED);
        request.flag("store");
        chat.set("max_completion_tokens", request.json().get("max_output_tokens"));
        if (request.node("stream_options").isPresent()) {
            request.object("stream_options")
                    .ignore("include_obfuscation", "include_usage")
                    .rejectUnknown();
        }
        chat.putObject("stream_options").put("include_usage", true);
        Map<String, String> callerPaths = new HashMap<>(REPLACED);
        callerPaths.put("text.format.json_schema", "text.format");
        ArrayNode tools = chat.putArray("tools");
        for (RequestFields tool : request.objects("tools")) {
            callerPaths.put(tool.path("function"), "tools[" + tools.size() + "]");
            tools.addObject().put("type", "function").set("function", function(tool));
        }
        if (request.node("text").isPresent()) {
            addFormat(request.object("text"), chat);
        }
        if (request.node("reasoning").isPresent()) {
            RequestFields reasoning = request.object("reasoning").ignore("summary", "generate_summary");
            chat.put("reasoning_effort", reasoning.text("effort").orElse(null));
            reasoning
                    .rejectUnlessNeutral(
                            "context", "the chat template decides which reasoning it keeps", Set.of("\"auto\""))
                    .rejectUnlessNeutral("mode", "there is only the standard mode", Set.of("\"standard\""))
                    .rejectUnknown();
        }
        return RequestFields.translated(chat, callerPaths);
    }

    private static void rejectUnsupported(RequestFields request) {
        if (request.json().path("metadata").toString().length() > MAX_METADATA_CHARS) {
            throw ApiError.invalid("metadata", "metadata has over " + MAX_METADATA_CHARS + " characters: shorten it");
        }
        STORED.forEach(name -> request.rejectUnlessNeutral(name, STATELESS, Set.of("[]")));
        REPLACED.forEach((name, replacement) -> request.rejectUnlessNeutral(name, "use " + replacement, Set.of()));
        request.rejectUnlessNeutral("background", STATELESS, Set.of("false"))
                .rejectUnlessNeutral("truncation", "the server drops no input; shorten it", Set.of("\"disabled\""))
                .rejectUnlessNeutral("max_tokens", "use max_output_tokens", Set.of())
                .rejectUnlessNeutral("functions", "use tools", Set.of())
                .rejectUnlessNeutral("n", "a response has one answer", Set.of("1"))
                .rejectUnlessNeutral("logprobs", NO_LOGPROBS, Set.of("false"))
                .rejectUnlessNeutral("top_logprobs", NO_LOGPROBS, Set.of("0"));
        // Its other values concern hosted tools, images and encrypted reasoning, which no response has.
        if (request.json().path("include").toString().contains("logprobs")) {
            request.rejectUnlessNeutral("include", NO_LOGPROBS, Set.of());
        }
    }

    /** Returns a function in the form that chat templates expect. */
    private static ObjectNode function(RequestFields tool) {
        String type = tool.text("type").orElse("function");
        if (!type.equals("function")) {
            throw ApiError.unsupported(
                    tool.path("type"),
                    tool.path("type") + " '" + type
                            + "' is not supported: the server runs no tools; give only tools of the type function");
        }
        ObjectNode function = JsonNodeFactory.instance.objectNode();
        for (String name : List.of("name", "description", "parameters", "strict")) {
            tool.node(name).ifPresent(value -> function.set(name, value));
        }
        return function;
    }

    private static void addFormat(RequestFields text, ObjectNode chat) {
        if (text.node("format").isPresent()) {
            ObjectNode format = text.object("format").json().deepCopy();
            chat.set(
                    "response_format",
                    format.path("type").asText().equals("json_schema")
                            ? chat.objectNode().put("type", "json_schema").set("json_schema", format.without("type"))
                            : format);
        }
        text.rejectUnlessNeutral("verbosity", "omit it, or send \"medium\"", Set.of("\"medium\""))
                .rejectUnknown();
    }
}
