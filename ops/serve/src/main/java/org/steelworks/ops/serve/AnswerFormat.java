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

    /** Returns the event that opens a streamed choice, or null if the format has none. */
    ObjectNode startEvent(int choice);

    /** Returns an event with a text delta. */
    ObjectNode delta(int choice, String text, List<OutputToken> tokens);

    /** Returns an event with a reasoning delta. */
    default ObjectNode reasoning(int choice, String text) {
        throw new IllegalStateException("only a chat has reasoning");
    }

    /** Returns an event with a complete tool call. */
    default ObjectNode call(int choice, ToolCall call) {
        throw new IllegalStateException("only a chat has tool calls");
    }

    /** Returns the event with a choice's {@code finish_reason}. */
    ObjectNode finishEvent(int choice, String finishReason);

    /** Returns an event without choices, as used for token usage. */
    ObjectNode emptyEvent();

    /** Returns the non-streaming response with all choices. */
    ObjectNode response(List<FinishedChoice> choices);

    /** Returns the fields common to all responses, with an empty list of choices. */
    static ObjectNode envelope(String id, String object, long created, String model) {
        ObjectNode body = JsonNodeFactory.instance.objectNode().put("id", id).put("object", object);
        return body.put("created", created).put("model", model).set("choices", body.arrayNode());
    }
}
