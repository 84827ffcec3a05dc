package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.gpu.generate.TopLogProbs;

/**
 * The response format of {@code /v1/completions}.
 *
 * @param thoughts whether logprobs were requested
 */
record CompletionFormat(String id, long created, String model, TokenLabels labels, boolean thoughts)
        implements AnswerFormat {
    /** The floor for logprobs, because JSON cannot represent negative infinity. */
    static final double LEAST = -9999;

    @Override
    public ObjectNode opening(int choice) {
        return null;
    }

    @Override
    public ObjectNode piece(int choice, String text, List<WrittenToken> tokens) {
        ObjectNode body = empty();
        choice(body, choice, text, tokens, null);
        return body;
    }

    @Override
    public ObjectNode end(int choice, String reason) {
        ObjectNode body = empty();
        choice(body, choice, "", List.of(), reason);
        return body;
    }

    @Override
    public ObjectNode empty() {
        return AnswerFormat.envelope(id, "text_completion", created, model);
    }

    @Override
    public ObjectNode whole(List<Text> texts) {
        ObjectNode body = empty();
        for (int i = 0; i < texts.size(); i++) {
            Text text = texts.get(i);
            choice(body, i, text.text(), text.tokens(), text.reason());
        }
        return body;
    }

    private void choice(ObjectNode body, int number, String text, List<WrittenToken> tokens, String reason) {
        ObjectNode choice =
                body.withArray("choices").addObject().put("index", number).put("text", text);
        if (thoughts && !tokens.isEmpty()) {
            probabilities(choice.putObject("logprobs"), tokens);
        } else {
            choice.putNull("logprobs");
        }
        choice.put("finish_reason", reason);
    }

    private void probabilities(ObjectNode into, List<WrittenToken> tokens) {
        ArrayNode names = into.putArray("tokens");
        ArrayNode chosen = into.putArray("token_logprobs");
        ArrayNode others = into.putArray("top_logprobs");
        ArrayNode offsets = into.putArray("text_offset");
        for (WrittenToken token : tokens) {
            names.add(labels.of(token.id()));
            offsets.add(token.offset());
            if (token.thought().isEmpty()) {
                chosen.addNull();
                others.addNull();
                continue;
            }
            TopLogProbs thought = token.thought().get();
            chosen.add(Math.max(LEAST, thought.logProb()));
            others.add(others(token.id(), thought));
        }
    }

    /**
     * Returns the top logprobs keyed by token text, most likely first. Always includes the chosen token. A token whose
     * text is already taken is keyed as {@code token_id:N}.
     */
    private ObjectNode others(int id, TopLogProbs thought) {
        ObjectNode named = JsonNodeFactory.instance.objectNode();
        boolean listed = false;
        for (int i = 0; i < thought.ids().length; i++) {
            put(named, thought.ids()[i], thought.logProbs()[i]);
            listed |= thought.ids()[i] == id;
        }
        if (!listed) {
            put(named, id, thought.logProb());
        }
        return named;
    }

    private void put(ObjectNode named, int id, double logProb) {
        String name = labels.of(id);
        named.put(named.has(name) ? "token_id:" + id : name, Math.max(LEAST, logProb));
    }
}
