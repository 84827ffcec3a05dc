package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.steelworks.text.chat.ToolCall;

/**
 * The response format of {@code /v1/responses}. An instance builds the output items of one answer, and reports each
 * change as events. Used by one thread at a time.
 */
final class ResponsesFormat implements AnswerFormat {
    private static final String TEXT = "output_text";
    private static final String REASONING = "reasoning_text";
    private static final List<String> ECHOED =
            List.of("instructions", "max_output_tokens", "metadata", "reasoning", "temperature", "text", "top_p");

    private final ObjectNode response = JsonNodeFactory.instance.objectNode();
    private final ArrayNode output = response.arrayNode();
    private final List<ObjectNode> pending = new ArrayList<>();
    private final Consumer<JsonNode> finishedItems;
    private final StringBuilder openText = new StringBuilder();
    /** The latest output item. */
    private ObjectNode item;
    /** The type of the latest item's content part, or null if that item is finished. */
    private String openType;

    private int sequenceNumber;

    /**
     * @param request the validated request, whose settings the response repeats
     * @param finishedItems receives each output item before the client does
     */
    ResponsesFormat(
            long created, String model, JsonNode request, boolean parallelCalls, Consumer<JsonNode> finishedItems) {
        this.finishedItems = finishedItems;
        response.put("id", newId("resp_"))
                .put("object", "response")
                .put("created_at", created)
                .put("model", model)
                .put("status", "in_progress")
                .putNull("error")
                .putNull("incomplete_details")
                .putNull("usage")
                .put("store", false)
                .put("parallel_tool_calls", parallelCalls)
                .set("output", output);
        ECHOED.forEach(name -> response.set(name, request.get(name)));
        if (!request.hasNonNull("text")) {
            response.putObject("text").putObject("format").put("type", "text");
        }
        response.set("tools", request.path("tools").isArray() ? request.get("tools") : response.arrayNode());
        response.set(
                "tool_choice",
                request.hasNonNull("tool_choice") ? request.get("tool_choice") : response.textNode("auto"));
    }

    private static String newId(String prefix) {
        return prefix + UUID.randomUUID().toString().replace("-", "");
    }

    @Override
    public boolean namesEvents() {
        return true;
    }

    @Override
    public List<ObjectNode> start(int choice) {
        event("created").set("response", response.deepCopy());
        event("in_progress").set("response", response.deepCopy());
        return takeEvents();
    }

    @Override
    public List<ObjectNode> delta(int choice, String text, List<OutputToken> tokens) {
        return append(TEXT, text);
    }

    @Override
    public List<ObjectNode> reasoning(int choice, String text) {
        return append(REASONING, text);
    }

    private List<ObjectNode> append(String type, String text) {
        if (!text.isEmpty()) {
            if (!type.equals(openType)) {
                open(type);
            }
            openText.append(text);
            textEvent(".delta").put("delta", text);
        }
        return takeEvents();
    }

    @Override
    public List<ObjectNode> call(int choice, ToolCall call) {
        addItem("fc_", "function_call")
                .put("call_id", call.id())
                .put("name", call.name())
                .put("arguments", "");
        itemEvent("added");
        contentEvent("function_call_arguments.delta").put("delta", call.arguments());
        contentEvent("function_call_arguments.done").put("name", call.name()).put("arguments", call.arguments());
        item.put("arguments", call.arguments()).put("status", "completed");
        finishItem();
        return takeEvents();
    }

    @Override
    public List<ObjectNode> finish(int choice, String finishReason) {
        if (output.isEmpty()) {
            open(TEXT);
        }
        String status = "completed";
        if (finishReason.equals("length")) {
            status = "incomplete";
            response.putObject("incomplete_details").put("reason", "max_output_tokens");
        }
        close(status);
        response.put("status", status);
        return takeEvents();
    }

    @Override
    public List<ObjectNode> usage(Usage usage) {
        ObjectNode counts = response.putObject("usage")
                .put("input_tokens", usage.prompt())
                .put("output_tokens", usage.completion())
                .put("total_tokens", usage.prompt() + usage.completion());
        // Clients require these fields, but the generator does not report its use of the prefix cache.
        counts.putObject("input_tokens_details").put("cached_tokens", 0).put("cache_write_tokens", 0);
        counts.putObject("output_tokens_details").put("reasoning_tokens", usage.reasoning());
        event(response.path("status").asText()).set("response", response);
        return takeEvents();
    }

    @Override
    public List<ObjectNode> failure(ApiError error) {
        close("incomplete");
        // A client would take the closing events for a complete text, and parse it.
        pending.clear();
        ObjectNode detail = response.put("status", "failed")
                .putObject("error")
                .put("code", "server_error")
                .put("message", error.getMessage());
        // OpenAI's SDKs raise an exception only for the nested error, as in a chat stream.
        pending.add(error.json().put("type", "error").setAll(detail));
        event("failed").set("response", response);
        return takeEvents();
    }

    @Override
    public ObjectNode response(List<FinishedChoice> choices, Usage usage) {
        FinishedChoice choice = choices.get(0);
        append(REASONING, choice.reasoning());
        append(TEXT, choice.text());
        choice.calls().forEach(call -> call(0, call));
        finish(0, choice.finishReason());
        usage(usage);
        return response;
    }

    private ObjectNode addItem(String idPrefix, String type) {
        close("completed");
        item = output.addObject().put("id", newId(idPrefix)).put("type", type).put("status", "in_progress");
        return item;
    }

    private void open(String type) {
        if (type.equals(TEXT)) {
            addItem("msg_", "message").put("role", "assistant");
        } else {
            addItem("rs_", "reasoning").putArray("summary");
        }
        item.putArray("content");
        itemEvent("added");
        openType = type;
        partEvent("added");
    }

    private void close(String status) {
        if (openType != null) {
            textEvent(".done").put("text", openText.toString());
            item.put("status", status).withArray("content").add(partEvent("done"));
            finishItem();
            openType = null;
            openText.setLength(0);
        }
    }

    private void finishItem() {
        finishedItems.accept(item);
        itemEvent("done");
    }

    private ObjectNode event(String type) {
        ObjectNode event = response.objectNode().put("type", "response." + type);
        pending.add(event);
        return event;
    }

    private void itemEvent(String change) {
        event("output_item." + change).put("output_index", output.size() - 1).set("item", item.deepCopy());
    }

    private ObjectNode contentEvent(String type) {
        return event(type).put("output_index", output.size() - 1).set("item_id", item.get("id"));
    }

    private ObjectNode textEvent(String change) {
        ObjectNode event = contentEvent(openType + change).put("content_index", 0);
        return openType.equals(TEXT) ? event.set("logprobs", event.arrayNode()) : event;
    }

    /** Adds an event with the open content part, and returns the part. */
    private ObjectNode partEvent(String change) {
        ObjectNode part = contentEvent("content_part." + change)
                .put("content_index", 0)
                .putObject("part")
                .put("type", openType)
                .put("text", openText.toString());
        if (openType.equals(TEXT)) {
            part.putArray("annotations");
            part.putArray("logprobs");
        }
        return part;
    }

    private List<ObjectNode> takeEvents() {
        List<ObjectNode> events = List.copyOf(pending);
        pending.clear();
        for (ObjectNode event : events) {
            event.put("sequence_number", sequenceNumber++);
        }
        return events;
    }
}
