package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.gpu.generate.TopLogProbs;

/**
 * The response format of {@code /v1/completions}.
 *
 * @param includeLogprobs whether logprobs were requested
 */
record CompletionFormat(String id, long created, String model, TokenLabels labels, boolean includeLogprobs)
        implements AnswerFormat {
    /** The floor for logprobs, because JSON cannot represent negative infinity. */
    static final double MIN_LOGPROB = -9999;

    @Override
    public List<ObjectNode> start(int choice) {
        return List.of();
    }

    @Override
    public List<ObjectNode> delta(int choice, String text, List<OutputToken> tokens) {
        ObjectNode body = emptyEvent();
        choice(body, choice, text, tokens, null);
        return List.of(body);
    }

    @Override
    public List<ObjectNode> finish(int choice, String finishReason) {
        ObjectNode body = emptyEvent();
        choice(body, choice, "", List.of(), finishReason);
        return List.of(body);
    }

    @Override
    public List<ObjectNode> usage(Usage usage) {
        return List.of(usage.addTo(emptyEvent()));
    }

    private ObjectNode emptyEvent() {
        return AnswerFormat.envelope(id, "text_completion", created, model);
    }

    @Override
    public ObjectNode response(List<FinishedChoice> choices, Usage usage) {
        ObjectNode body = emptyEvent();
        for (int i = 0; i < choices.size(); i++) {
            FinishedChoice finishedChoice = choices.get(i);
            choice(body, i, finishedChoice.text(), finishedChoice.tokens(), finishedChoice.finishReason());
        }
        return usage.addTo(body);
    }

    private void choice(ObjectNode body, int index, String text, List<OutputToken> tokens, String finishReason) {
        ObjectNode choice =
                body.withArray("choices").addObject().put("index", index).put("text", text);
        if (includeLogprobs && !tokens.isEmpty()) {
            addLogprobs(choice.putObject("logprobs"), tokens);
        } else {
            choice.putNull("logprobs");
        }
        choice.put("finish_reason", finishReason);
    }

    private void addLogprobs(ObjectNode target, List<OutputToken> tokens) {
        ArrayNode tokenTexts = target.putArray("tokens");
        ArrayNode tokenLogprobs = target.putArray("token_logprobs");
        ArrayNode topLogprobs = target.putArray("top_logprobs");
        ArrayNode offsets = target.putArray("text_offset");
        for (OutputToken token : tokens) {
            tokenTexts.add(labels.of(token.id()));
            offsets.add(token.offset());
            if (token.logprobs().isEmpty()) {
                tokenLogprobs.addNull();
                topLogprobs.addNull();
                continue;
            }
            TopLogProbs logprobs = token.logprobs().get();
            tokenLogprobs.add(Math.max(MIN_LOGPROB, logprobs.logProb()));
            topLogprobs.add(topLogprobs(token.id(), logprobs));
        }
    }

    /**
     * Returns the top logprobs keyed by token text, most likely first. Always includes the chosen token. A token whose
     * text is already taken is keyed as {@code token_id:N}.
     */
    private ObjectNode topLogprobs(int id, TopLogProbs logprobs) {
        ObjectNode byText = JsonNodeFactory.instance.objectNode();
        boolean listed = false;
        for (int i = 0; i < logprobs.ids().length; i++) {
            put(byText, logprobs.ids()[i], logprobs.logProbs()[i]);
            listed |= logprobs.ids()[i] == id;
        }
        if (!listed) {
            put(byText, id, logprobs.logProb());
        }
        return byText;
    }

    private void put(ObjectNode byText, int id, double logProb) {
        String name = labels.of(id);
        byText.put(byText.has(name) ? "token_id:" + id : name, Math.max(MIN_LOGPROB, logProb));
    }
}
