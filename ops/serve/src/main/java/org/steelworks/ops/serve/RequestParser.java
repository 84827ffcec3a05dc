package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.steelworks.eval.classify.ClassTrie;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.grammar.Automaton;
import org.steelworks.text.grammar.Grammar;

/**
 * Parses and validates completion requests. Errors name the offending field and are raised before generation starts.
 */
final class RequestParser {
    private static final int MAX_TOP_LOGPROBS = 20;
    private static final int MAX_PROMPTS = 1024;

    private RequestParser() {}

    /** Parses the body of {@code /v1/completions}. */
    static GenerationRequest completion(RequestFields fields, ServedModel model) {
        SamplingParams sampling = SamplingParams.of(fields, model.vocabSize());
        int topLogprobs = fields.integer("logprobs", 0, MAX_TOP_LOGPROBS)
                .map(Long::intValue)
                .orElse(-1);
        boolean echo = fields.flag("echo");
        List<int[]> prompts = prompts(fields, model);
        fields.rejectUnlessNeutral("suffix", "models continue a prompt and cannot fill in the middle", Set.of("\"\""))
                .rejectUnlessNeutral("best_of", "every completion is returned; use n", neutralBestOfValues(sampling))
                .rejectUnlessNeutral("response_format", "use /v1/chat/completions", Set.of("{\"type\":\"text\"}"))
                .rejectUnknown();
        // OpenAI's default for this route
        OptionalLong requestedTokens = sampling.maxTokens().isPresent() ? sampling.maxTokens() : OptionalLong.of(16);
        List<Integer> maxTokens = prompts.stream()
                .map(prompt -> MaxTokensRule.of(prompt.length, model.contextLength(), requestedTokens, "prompt"))
                .toList();
        return new GenerationRequest(
                prompts,
                sampling,
                topLogprobs,
                echo,
                maxTokens,
                false,
                ToolOptions.NONE,
                List.of(),
                Optional.empty(),
                Optional.empty());
    }

    private static Set<String> neutralBestOfValues(SamplingParams sampling) {
        return new HashSet<>(List.of("1", Integer.toString(sampling.choices())));
    }

    /** Parses the body of {@code /v1/chat/completions}, whose messages have been read. */
    static GenerationRequest chat(
            RequestFields fields, List<ChatMessage> messages, ServedModel model, ReasoningOutput output) {
        if (!model.chatUnsupportedReason().isEmpty()) {
            throw ApiError.invalid(
                    "model",
                    "this model does not support chat, only /v1/completions: " + model.chatUnsupportedReason());
        }
        SamplingParams sampling = SamplingParams.of(fields, model.vocabSize());
        boolean logprobs = fields.flag("logprobs");
        int topLogprobs = fields.integer("top_logprobs", 0, MAX_TOP_LOGPROBS)
                .map(Long::intValue)
                .orElse(0);
        if (!logprobs && topLogprobs > 0) {
            throw ApiError.invalid("top_logprobs", "top_logprobs needs \"logprobs\": true");
        }
        requireNearContext(fields, messages, model.contextLength());
        ToolOptions tools = ToolOptions.of(fields);
        Map<String, JsonNode> options =
                TemplateOptions.of(fields, model::templateUsesVariable, model::supportsReasoning);
        AnswerGrammar grammar = new AnswerGrammar(fields, tools, model);
        fields.rejectUnlessNeutral("echo", "use /v1/completions", Set.of("false"))
                .rejectUnlessNeutral("best_of", "every answer is returned; use n", neutralBestOfValues(sampling))
                .rejectUnlessNeutral("modalities", "answers are text", Set.of("[\"text\"]"))
                .rejectUnknown();
        ChatRequest conversation = new ChatRequest(messages, tools.definitions(), options);
        String promptField = fields.path("messages");
        int[] prompt = model.encodePrompt(conversation, promptField);
        int maxTokens = MaxTokensRule.of(prompt.length, model.contextLength(), sampling.maxTokens(), promptField);
        Optional<ClassTrie> classes = model.classesAfter(conversation, promptField);
        if (classes.isPresent() && (!grammar.allowsText() || !tools.callable().isEmpty())) {
            String field = tools.callable().isEmpty() ? fields.path("response_format") : "tools";
            throw ApiError.unsupported(
                    field,
                    "this server answers only with the model's classes: omit " + field
                            + ", or start the server without --classes");
        }
        boolean separate = output == ReasoningOutput.SEPARATE || !grammar.allowsText() || classes.isPresent();
        Optional<ReasoningOptions> reasoning = Optional.empty();
        List<Grammar> grammars = List.of();
        if (separate || !tools.callable().isEmpty() || model.reasoningTags() != ReasoningTags.ANGLE) {
            boolean startsInReasoning = model.opensReasoning(conversation);
            boolean mayReason = model.supportsReasoning() && !model.closesReasoning(prompt);
            reasoning = Optional.of(new ReasoningOptions(
                    model.reasoningTags(), startsInReasoning, separate, grammar.callOptions(model.callFormats())));
            grammars = grammar.grammars(startsInReasoning, mayReason);
        }
        return new GenerationRequest(
                List.of(prompt),
                sampling,
                logprobs ? topLogprobs : -1,
                false,
                List.of(maxTokens),
                true,
                tools,
                grammars.stream()
                        .map(outputGrammar -> new Automaton(outputGrammar, model.trie()))
                        .toList(),
                classes,
                reasoning);
    }

    /** Earlier reasoning does not count, because most chat templates drop it. */
    private static void requireNearContext(RequestFields fields, List<ChatMessage> messages, int contextLength) {
        String promptField = fields.path("messages");
        long calls =
                messages.stream().mapToLong(message -> message.calls().size()).sum();
        MaxTokensRule.requireFewParts(Math.max(messages.size(), calls), contextLength, promptField);
        MaxTokensRule.requireShortText(
                messages.stream()
                        .mapToLong(message -> message.content().length()
                                + message.calls().toString().length())
                        .sum(),
                contextLength,
                promptField);
        for (String name : List.of("tools", "functions")) {
            JsonNode tools = fields.json().path(name);
            MaxTokensRule.requireFewParts(tools.size(), contextLength, name);
            MaxTokensRule.requireShortText(tools.toString().length(), contextLength, name);
        }
    }

    private static List<int[]> prompts(RequestFields fields, ServedModel model) {
        JsonNode value = fields.node("prompt")
                .orElseThrow(() -> ApiError.invalid("prompt", "prompt is missing: give the text to continue"));
        List<int[]> prompts = new ArrayList<>();
        if (value.isTextual() || (value.isArray() && value.path(0).isNumber())) {
            prompts.add(tokens(value, model, "prompt"));
        } else if (value.isArray() && !value.isEmpty() && value.size() <= MAX_PROMPTS) {
            for (int i = 0; i < value.size(); i++) {
                prompts.add(tokens(value.get(i), model, "prompt[" + i + "]"));
            }
        } else {
            throw ApiError.invalid(
                    "prompt",
                    "prompt must be a string, a list of token ids, or a list of up to " + MAX_PROMPTS
                            + " of these, not " + (value.isEmpty() ? "an empty list" : RequestFields.describe(value)));
        }
        return prompts;
    }

    private static int[] tokens(JsonNode value, ServedModel model, String path) {
        if (value.isTextual()) {
            MaxTokensRule.requireShortText(value.textValue().length(), model.contextLength(), "prompt");
            return encode(value.textValue(), true, model, path);
        }
        if (!value.isArray()) {
            throw ApiError.invalid(
                    "prompt", path + " must be a string or a list of token ids, not " + RequestFields.describe(value));
        }
        return ids(value, model, path);
    }

    /** Parses token ids and checks that they are in the model's vocabulary. */
    static int[] ids(JsonNode value, ServedModel model, String path) {
        int[] ids = new int[value.size()];
        for (int i = 0; i < ids.length; i++) {
            JsonNode id = value.get(i);
            if (!id.isInt() || id.intValue() < 0 || id.intValue() >= model.vocabSize()) {
                throw ApiError.invalid(
                        path.replaceAll("\\[.*", ""),
                        path + "[" + i + "] must be a token id from 0 to " + (model.vocabSize() - 1) + ", not "
                                + RequestFields.describe(id));
            }
            ids[i] = id.intValue();
        }
        return ids;
    }

    /** Tokenizes text, recognising special tokens in it. With {@code addBos}, adds the tokenizer's BOS token. */
    static int[] encode(String text, boolean addBos, ServedModel model, String path) {
        try {
            return addBos
                    ? model.tokenizer().encodePrompt(text)
                    : model.tokenizer().encode(text);
        } catch (IllegalArgumentException e) {
            throw ApiError.invalid(path.replaceAll("\\[.*", ""), path + ": " + e.getMessage());
        }
    }
}
