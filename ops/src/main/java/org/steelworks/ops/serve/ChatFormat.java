package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.ops.node.http.Call;

/**
 * The response format of {@code /v1/chat/completions}.
 *
 * @param thoughts whether logprobs were requested
 * @param legacy whether a call is sent as {@code function_call}
 */
record ChatFormat(String id, long created, String model, TokenLabels labels, boolean thoughts, boolean legacy)
        implements AnswerFormat {

    @Override
    public ObjectNode empty() {
        return AnswerFormat.envelope(id, "chat.completion.chunk", created, model);
    }

    @Override
    public ObjectNode opening(int choice) {
        ObjectNode body = empty();
        ObjectNode one = body.withArray("choices").addObject().put("index", choice);
        one.putObject("delta").put("role", "assistant").put("content", "");
        one.putNull("logprobs").putNull("finish_reason");
        return body;
    }

    @Override
    public ObjectNode piece(int choice, String text, List<WrittenToken> tokens) {
        ObjectNode body = empty();
        ObjectNode one = body.withArray("choices").addObject().put("index", choice);
        one.putObject("delta").put("content", text);
        probabilities(one, tokens);
        one.putNull("finish_reason");
        return body;
    }

    @Override
    public ObjectNode reasoning(int choice, String text) {
        ObjectNode body = empty();
        ObjectNode one = body.withArray("choices").addObject().put("index", choice);
        one.putObject("delta").put("reasoning_content", text);
        one.putNull("logprobs").putNull("finish_reason");
        return body;
    }

    @Override
    public ObjectNode call(int choice, Call call) {
        ObjectNode body = empty();
        ObjectNode one = body.withArray("choices").addObject().put("index", choice);
        add(call, one.putObject("delta"), true);
        one.putNull("logprobs").putNull("finish_reason");
        return body;
    }

    private void add(Call call, ObjectNode message, boolean indexed) {
        ObjectNode function = message.objectNode().put("name", call.name()).put("arguments", call.arguments());
        if (legacy) {
            message.set("function_call", function);
            return;
        }
        ObjectNode entry = message.withArray("tool_calls").addObject();
        if (indexed) {
            entry.put("index", call.index());
        }
        entry.put("id", call.id()).put("type", "function").set("function", function);
    }

    @Override
    public ObjectNode end(int choice, String reason) {
        ObjectNode body = empty();
        ObjectNode one = body.withArray("choices").addObject().put("index", choice);
        one.putObject("delta");
        one.putNull("logprobs").put("finish_reason", reason);
        return body;
    }

    @Override
    public ObjectNode whole(List<Text> texts) {
        ObjectNode body = AnswerFormat.envelope(id, "chat.completion", created, model);
        for (int i = 0; i < texts.size(); i++) {
            Text text = texts.get(i);
            ObjectNode one = body.withArray("choices").addObject().put("index", i);
            ObjectNode message = one.putObject("message")
                    .put("role", "assistant")
                    .put("content", text.text().isEmpty() && !text.calls().isEmpty() ? null : text.text())
                    .putNull("refusal");
            if (!text.reasoning().isEmpty()) {
                message.put("reasoning_content", text.reasoning());
            }
            text.calls().forEach(call -> add(call, message, false));
            probabilities(one, text.tokens());
            one.put("finish_reason", text.reason());
        }
        return body;
    }

    private void probabilities(ObjectNode choice, List<WrittenToken> tokens) {
        if (!thoughts) {
            choice.putNull("logprobs");
            return;
        }
        ArrayNode content = choice.putObject("logprobs").putArray("content");
        for (WrittenToken token : tokens) {
            TopLogProbs thought = token.thought().orElseThrow();
            ObjectNode entry = token(content.addObject(), token.id(), thought.logProb());
            ArrayNode others = entry.putArray("top_logprobs");
            for (int i = 0; i < thought.ids().length; i++) {
                token(others.addObject(), thought.ids()[i], thought.logProbs()[i]);
            }
        }
    }

    private ObjectNode token(ObjectNode into, int id, double logProb) {
        into.put("token", labels.of(id)).put("logprob", Math.max(CompletionFormat.LEAST, logProb));
        ArrayNode bytes = into.putArray("bytes");
        for (byte value : labels.bytes(id)) {
            bytes.add(value & 0xFF);
        }
        return into;
    }
}
