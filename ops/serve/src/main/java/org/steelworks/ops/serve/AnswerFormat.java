package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/** Builds an endpoint's JSON responses and streaming events. */
interface AnswerFormat {
    /**
     * A finished choice.
     *
     * @param reasoning empty unless reasoning is returned separately
     * @param tokens empty unless logprobs were requested
     */
    record FinishedChoice(
            String text, String reasoning, List<OutputToken> tokens, List<ToolCall> calls, String finishReason) {}

    /**
     * A generated tool call.
     *
     * @param index its position among the choice's calls
     * @param arguments a JSON object as text
     */
    record ToolCall(int index, String id, String name, String arguments) {}

    /** The token counts of a request. {@code completion} includes {@code reasoning}. */
    record Usage(int prompt, int completion, int reasoning) {
        /** Adds the {@code usage} field of text and chat completions, and returns {@code body}. */
        ObjectNode addTo(ObjectNode body) {
            body.putObject("usage")
                    .put("prompt_tokens", prompt)
                    .put("completion_tokens", completion)
                    .put("total_tokens", prompt + completion);
            return body;
        }
    }

    /** Returns the events that open a streamed choice. */
    List<ObjectNode> start(int choice);

    /** Returns the events for a text delta. */
    List<ObjectNode> delta(int choice, String text, List<OutputToken> tokens);

    /** Returns the events for a reasoning delta. */
    default List<ObjectNode> reasoning(int choice, String text) {
        throw new IllegalStateException("only a chat has reasoning");
    }

    /** Returns the events for a complete tool call. */
    default List<ObjectNode> call(int choice, ToolCall call) {
        throw new IllegalStateException("only a chat has tool calls");
    }

    /** Returns the events that end a choice. */
    List<ObjectNode> finish(int choice, String finishReason);

    /** Returns the events that follow the last choice if token usage was requested. */
    List<ObjectNode> usage(Usage usage);

    /** Returns the events that end a failed stream. */
    default List<ObjectNode> failure(ApiError error) {
        return List.of(error.json());
    }

    /** Whether each event is named by its {@code type}. Otherwise the stream ends with {@code [DONE]}. */
    default boolean namesEvents() {
        return false;
    }

    /** Returns the non-streaming response with all choices. */
    ObjectNode response(List<FinishedChoice> choices, Usage usage);

    /** Returns the fields common to all responses, with an empty list of choices. */
    static ObjectNode envelope(String id, String object, long created, String model) {
        ObjectNode body = JsonNodeFactory.instance.objectNode().put("id", id).put("object", object);
        return body.put("created", created).put("model", model).set("choices", body.arrayNode());
    }
}
