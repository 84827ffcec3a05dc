package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.text.chat.ToolCall;

/**
 * The response format of {@code /v1/chat/completions}.
 *
 * @param includeLogprobs whether logprobs were requested
 * @param legacyFunctionCall whether a call is sent as {@code function_call}
 */
record ChatFormat(
        String id, long created, String model, TokenLabels labels, boolean includeLogprobs, boolean legacyFunctionCall)
        implements AnswerFormat {

    @Override
    public List<ObjectNode> usage(Usage usage) {
        return List.of(usage.addTo(emptyEvent()));
    }

    private ObjectNode emptyEvent() {
        return AnswerFormat.envelope(id, "chat.completion.chunk", created, model);
    }

    @Override
    public List<ObjectNode> start(int choice) {
        ObjectNode body = emptyEvent();
        ObjectNode choiceNode = body.withArray("choices").addObject().put("index", choice);
        choiceNode.putObject("delta").put("role", "assistant").put("content", "");
        choiceNode.putNull("logprobs").putNull("finish_reason");
        return List.of(body);
    }

    @Override
    public List<ObjectNode> delta(int choice, String text, List<OutputToken> tokens) {
        ObjectNode body = emptyEvent();
        ObjectNode choiceNode = body.withArray("choices").addObject().put("index", choice);
        choiceNode.putObject("delta").put("content", text);
        addLogprobs(choiceNode, tokens);
        choiceNode.putNull("finish_reason");
        return List.of(body);
    }

    @Override
    public List<ObjectNode> reasoning(int choice, String text) {
        ObjectNode body = emptyEvent();
        ObjectNode choiceNode = body.withArray("choices").addObject().put("index", choice);
        choiceNode.putObject("delta").put("reasoning_content", text);
        choiceNode.putNull("logprobs").putNull("finish_reason");
        return List.of(body);
    }

    @Override
    public List<ObjectNode> call(int choice, ToolCall call) {
        ObjectNode body = emptyEvent();
        ObjectNode choiceNode = body.withArray("choices").addObject().put("index", choice);
        addToolCall(call, choiceNode.putObject("delta"), true);
        choiceNode.putNull("logprobs").putNull("finish_reason");
        return List.of(body);
    }

    private void addToolCall(ToolCall call, ObjectNode message, boolean indexed) {
        ObjectNode function = message.objectNode().put("name", call.name()).put("arguments", call.arguments());
        if (legacyFunctionCall) {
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
    public List<ObjectNode> finish(int choice, String reason) {
        ObjectNode body = emptyEvent();
        ObjectNode choiceNode = body.withArray("choices").addObject().put("index", choice);
        choiceNode.putObject("delta");
        choiceNode.putNull("logprobs").put("finish_reason", reason);
        return List.of(body);
    }

    @Override
    public ObjectNode response(List<FinishedChoice> choices, Usage usage) {
        ObjectNode body = AnswerFormat.envelope(id, "chat.completion", created, model);
        for (int i = 0; i < choices.size(); i++) {
            FinishedChoice choice = choices.get(i);
            ObjectNode choiceNode = body.withArray("choices").addObject().put("index", i);
            ObjectNode message = choiceNode
                    .putObject("message")
                    .put("role", "assistant")
                    .put("content", choice.text().isEmpty() && !choice.calls().isEmpty() ? null : choice.text())
                    .putNull("refusal");
            if (!choice.reasoning().isEmpty()) {
                message.put("reasoning_content", choice.reasoning());
            }
            choice.calls().forEach(call -> addToolCall(call, message, false));
            addLogprobs(choiceNode, choice.tokens());
            choiceNode.put("finish_reason", choice.finishReason());
        }
        return usage.addTo(body);
    }

    private void addLogprobs(ObjectNode choice, List<OutputToken> tokens) {
        if (!includeLogprobs) {
            choice.putNull("logprobs");
            return;
        }
        ArrayNode content = choice.putObject("logprobs").putArray("content");
        for (OutputToken token : tokens) {
            TopLogProbs logprobs = token.logprobs().orElseThrow();
            ObjectNode entry = token(content.addObject(), token.id(), logprobs.logProb());
            ArrayNode topLogprobs = entry.putArray("top_logprobs");
            for (int i = 0; i < logprobs.ids().length; i++) {
                token(topLogprobs.addObject(), logprobs.ids()[i], logprobs.logProbs()[i]);
            }
        }
    }

    private ObjectNode token(ObjectNode target, int id, double logProb) {
        target.put("token", labels.of(id)).put("logprob", Math.max(CompletionFormat.MIN_LOGPROB, logProb));
        ArrayNode bytes = target.putArray("bytes");
        for (byte value : labels.bytes(id)) {
            bytes.add(value & 0xFF);
        }
        return target;
    }
}
