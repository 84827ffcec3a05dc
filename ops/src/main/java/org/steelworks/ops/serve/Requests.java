package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.grammar.Automaton;
import org.steelworks.text.grammar.Grammar;

/**
 * Parses and validates completion requests. Errors name the offending field and are raised before generation starts.
 */
final class Requests {
    private static final int MOST_ALTERNATIVES = 20;
    private static final int MOST_PROMPTS = 1024;

    private Requests() {}

    /** Parses the body of {@code /v1/completions}. */
    static GenerationRequest completion(Fields fields, ServedModel model) {
        SamplingParams wishes = SamplingParams.of(fields, model.vocabulary());
        int alternatives = fields.whole("logprobs", 0, MOST_ALTERNATIVES)
                .map(Long::intValue)
                .orElse(-1);
        boolean echo = fields.flag("echo");
        List<int[]> prompts = prompts(fields, model);
        fields.refuse("suffix", "models continue a prompt and cannot fill in the middle", Set.of("\"\""))
                .refuse("best_of", "every completion is returned; use n", allReturned(wishes))
                .refuse("response_format", "use /v1/chat/completions", Set.of("{\"type\":\"text\"}"))
                .refuseOthers();
        // OpenAI's default for this route
        OptionalLong most = wishes.mostTokens().isPresent() ? wishes.mostTokens() : OptionalLong.of(16);
        List<Integer> rooms = prompts.stream()
                .map(prompt -> RoomRule.of(prompt.length, model.longest(), most, "prompt"))
                .toList();
        return new GenerationRequest(
                prompts, wishes, alternatives, echo, rooms, false, ToolOptions.NONE, List.of(), Optional.empty());
    }

    private static Set<String> allReturned(SamplingParams wishes) {
        return new HashSet<>(List.of("1", Integer.toString(wishes.choices())));
    }

    /** Parses the body of {@code /v1/chat/completions}. */
    static GenerationRequest chat(Fields fields, ServedModel model, ReasoningOutput output) {
        if (!model.noChat().isEmpty()) {
            throw ApiError.invalid(
                    "model", "this model does not support chat, only /v1/completions: " + model.noChat());
        }
        SamplingParams wishes = SamplingParams.of(fields, model.vocabulary());
        boolean thoughts = fields.flag("logprobs");
        int alternatives = fields.whole("top_logprobs", 0, MOST_ALTERNATIVES)
                .map(Long::intValue)
                .orElse(0);
        if (!thoughts && alternatives > 0) {
            throw ApiError.invalid("top_logprobs", "top_logprobs needs \"logprobs\": true");
        }
        List<ChatMessage> messages = ChatMessages.of(fields);
        ToolOptions tools = ToolOptions.of(fields);
        Map<String, JsonNode> options = TemplateOptions.of(fields, model::templateMentions, model::reasons);
        AnswerGrammar grammar = new AnswerGrammar(fields, tools, model);
        fields.refuse("echo", "use /v1/completions", Set.of("false"))
                .refuse("best_of", "every answer is returned; use n", allReturned(wishes))
                .refuse("modalities", "answers are text", Set.of("[\"text\"]"))
                .refuseOthers();
        ChatRequest conversation = new ChatRequest(messages, tools.definitions(), options);
        int[] prompt = model.prompt(conversation);
        int room = RoomRule.of(prompt.length, model.longest(), wishes.mostTokens(), "messages");
        boolean separate = output == ReasoningOutput.SEPARATE || !grammar.allowsText();
        Optional<ReasoningOptions> reasoning = Optional.empty();
        List<Grammar> grammars = List.of();
        if (separate || !tools.callable().isEmpty()) {
            boolean startsInside = model.opensReasoning(conversation);
            boolean mayReason = model.reasons() && !model.closesReasoning(prompt);
            reasoning = Optional.of(new ReasoningOptions(startsInside, separate));
            grammars = grammar.afterReasoning(startsInside, mayReason);
        }
        return new GenerationRequest(
                List.of(prompt),
                wishes,
                thoughts ? alternatives : -1,
                false,
                List.of(room),
                true,
                tools,
                grammars.stream()
                        .map(found -> new Automaton(found, model.trie()))
                        .toList(),
                reasoning);
    }

    private static List<int[]> prompts(Fields fields, ServedModel model) {
        JsonNode given = fields.node("prompt")
                .orElseThrow(() -> ApiError.invalid("prompt", "prompt is missing: give the text to continue"));
        List<int[]> prompts = new ArrayList<>();
        if (given.isTextual() || (given.isArray() && given.path(0).isNumber())) {
            prompts.add(tokens(given, model, "prompt"));
        } else if (given.isArray() && !given.isEmpty() && given.size() <= MOST_PROMPTS) {
            for (int i = 0; i < given.size(); i++) {
                prompts.add(tokens(given.get(i), model, "prompt[" + i + "]"));
            }
        } else {
            throw ApiError.invalid(
                    "prompt",
                    "prompt must be a string, a list of token ids, or a list of up to " + MOST_PROMPTS
                            + " of these, not " + (given.isEmpty() ? "an empty list" : Fields.kind(given)));
        }
        return prompts;
    }

    private static int[] tokens(JsonNode given, ServedModel model, String place) {
        if (given.isTextual()) {
            return encode(given.textValue(), true, model, place);
        }
        if (!given.isArray()) {
            throw ApiError.invalid(
                    "prompt", place + " must be a string or a list of token ids, not " + Fields.kind(given));
        }
        return ids(given, model, place);
    }

    /** Parses token ids and checks that they are in the model's vocabulary. */
    static int[] ids(JsonNode given, ServedModel model, String place) {
        int[] ids = new int[given.size()];
        for (int i = 0; i < ids.length; i++) {
            JsonNode id = given.get(i);
            if (!id.isInt() || id.intValue() < 0 || id.intValue() >= model.vocabulary()) {
                throw ApiError.invalid(
                        place.replaceAll("\\[.*", ""),
                        place + "[" + i + "] must be a token id from 0 to " + (model.vocabulary() - 1) + ", not "
                                + Fields.kind(id));
            }
            ids[i] = id.intValue();
        }
        return ids;
    }

    /** Tokenizes text, recognising special tokens in it. With {@code bos}, adds the tokenizer's BOS token. */
    static int[] encode(String text, boolean bos, ServedModel model, String place) {
        try {
            return bos
                    ? model.tokenizer().encodePrompt(text)
                    : model.tokenizer().encode(text);
        } catch (IllegalArgumentException e) {
            throw ApiError.invalid(place.replaceAll("\\[.*", ""), place + ": " + e.getMessage());
        }
    }
}
