package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/** The JSON of one kind of answer. */
interface AnswerFormat {
    /**
     * One whole answer.
     *
     * @param reasoning empty unless it is returned separately
     * @param tokens empty where nobody asked for probabilities
     */
    record Text(String text, String reasoning, List<WrittenToken> tokens, List<Call> calls, String reason) {}

    /**
     * A tool call of an answer.
     *
     * @param index among the calls of that answer
     * @param arguments the text of a JSON object
     */
    record Call(int index, String id, String name, String arguments) {}

    /** The event with which a stream's answer begins, or null where it begins with its text. */
    ObjectNode opening(int choice);

    /** An event with more of an answer. */
    ObjectNode piece(int choice, String text, List<WrittenToken> tokens);

    /** An event with more of the reasoning. */
    default ObjectNode reasoning(int choice, String text) {
        throw new IllegalStateException("only a chat has reasoning");
    }

    /** An event with a whole tool call. */
    default ObjectNode call(int choice, Call call) {
        throw new IllegalStateException("only a chat has tool calls");
    }

    /** An event that says why an answer ended. */
    ObjectNode end(int choice, String reason);

    /** An event without answers, for their number of tokens. */
    ObjectNode empty();

    /** All answers at once. */
    ObjectNode whole(List<Text> texts);

    /** The fields that every response has, and no choices yet. */
    static ObjectNode envelope(String id, String object, long created, String model) {
        ObjectNode body = JsonNodeFactory.instance.objectNode().put("id", id).put("object", object);
        return body.put("created", created).put("model", model).set("choices", body.arrayNode());
    }
}
