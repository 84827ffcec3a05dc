package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.gpu.generate.TopLogProbs;

/** Answers of {@code /v1/chat/completions}. */
final class ChatFormat implements AnswerFormat {
    private final String id;
    private final long created;
    private final String model;
    private final TokenLabels labels;
    private final boolean thoughts;

    /** @param thoughts whether probabilities were asked for */
    ChatFormat(String id, long created, String model, TokenLabels labels, boolean thoughts) {
        this.id = id;
        this.created = created;
        this.model = model;
        this.labels = labels;
        this.thoughts = thoughts;
    }

    private ObjectNode body(String object) {
        ObjectNode body = JsonNodeFactory.instance
                .objectNode()
                .put("id", id)
                .put("object", object)
                .put("created", created)
                .put("model", model);
        body.putArray("choices");
        return body;
    }

    @Override
    public ObjectNode empty() {
        return body("chat.completion.chunk");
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
    public ObjectNode end(int choice, String reason) {
        ObjectNode body = empty();
        ObjectNode one = body.withArray("choices").addObject().put("index", choice);
        one.putObject("delta");
        one.putNull("logprobs").put("finish_reason", reason);
        return body;
    }

    @Override
    public ObjectNode whole(List<Text> texts) {
        ObjectNode body = body("chat.completion");
        for (int i = 0; i < texts.size(); i++) {
            Text text = texts.get(i);
            ObjectNode one = body.withArray("choices").addObject().put("index", i);
            one.putObject("message")
                    .put("role", "assistant")
                    .put("content", text.text())
                    .putNull("refusal");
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
