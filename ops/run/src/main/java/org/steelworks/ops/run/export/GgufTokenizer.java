package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.steelworks.checkpoint.gguf.GgufSegmentation;
import org.steelworks.checkpoint.gguf.GgufVocabulary;
import org.steelworks.checkpoint.gguf.GgufVocabulary.Kind;
import org.steelworks.checkpoint.gguf.GgufVocabulary.Token;
import org.steelworks.core.family.GgufMapping;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.text.bpe.Vocabulary;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;
import org.steelworks.text.tokens.TokenizerDefinition;

/**
 * A tokenizer and chat template converted for llama.cpp and Ollama.
 *
 * @param ollamaTemplate empty if the model has no chat template, or if it cannot be translated
 * @param ollamaSystem the default system message, if Ollama ignores the template and so needs it separately
 * @param stops the texts of the end tokens, for the Modelfile
 * @param notes warnings about behaviour that will differ in llama.cpp or Ollama, one sentence each
 */
record GgufTokenizer(
        GgufVocabulary vocabulary,
        Optional<String> ollamaTemplate,
        Optional<String> ollamaSystem,
        List<String> stops,
        StrippingRule stripping,
        List<String> notes) {

    /**
     * Reads the tokenizer of a model's conventions.
     *
     * @throws FormatException if llama.cpp cannot reproduce the tokenizer
     */
    static GgufTokenizer read(ModelSpec spec, ModelConventions conventions) throws IOException {
        Path folder = conventions.tokenizer().orElseThrow();
        TokenizerDefinition definition = TokenizerDefinition.read(folder);
        if (!definition.merges().isAllPairs()) {
            throw PreTokenizerRule.unsupportedError(folder, "its merges are not all pairs of tokens without spaces");
        }
        GgufMapping mapping = ModelFamilies.of(spec).gguf(spec);
        List<Token> tokens = tokens(definition, spec.vocabSize(), mapping, folder);
        List<String> merges = IntStream.range(0, definition.merges().size())
                .mapToObj(definition.merges()::text)
                .toList();
        List<String> notes = new ArrayList<>();
        boolean familyStrips = mapping.has(GgufMapping.Feature.STRIPPING_TOKENS);
        StrippingRule stripping = StrippingRule.of(definition.frame(), folder, familyStrips, notes::add);
        GgufSegmentation segmentation;
        if (SentencePieceRule.applies(definition.frame())) {
            SentencePieceRule rule = new SentencePieceRule(definition.frame(), folder, notes::add);
            tokens = rule.classify(tokens);
            segmentation = rule.segmentation(tokens, merges, mapping.has(GgufMapping.Feature.MERGES));
        } else {
            segmentation = new GgufSegmentation.ByteLevel(
                    PreTokenizerRule.name(definition.frame(), folder, notes::add), merges);
        }
        try (Tokenizer tokenizer = Tokenizer.open(folder)) {
            int[] promptPrefixIds = tokenizer.promptPrefix();
            if (promptPrefixIds.length > 1) {
                throw PreTokenizerRule.unsupportedError(folder, "it puts more than one token before a prompt");
            }
            Optional<LlamaCppPromptRule> chat =
                    chatTemplate(tokenizer, conventions).map(LlamaCppPromptRule::of);
            List<Integer> eosTokenIds = conventions.chatStops(tokenizer).stream()
                    .filter(id -> id < spec.vocabSize())
                    .toList();
            tokens = withControlEnds(tokens, eosTokenIds);
            int bos = conventions.bos(tokenizer).stream()
                    .filter(id -> promptPrefixIds.length == 1 || chat.isPresent())
                    .findFirst()
                    .orElse(fallbackBosId(spec, eosTokenIds));
            String bosText = text(tokens, bos);
            boolean addBos = promptPrefixIds.length == 1;
            if (addBos
                    && conventions.template().isPresent()
                    && chat.orElseThrow().omits(bosText)) {
                addBos = false;
                notes.add(
                        "the file adds no BOS token, because the chat template writes none: begin a plain prompt with "
                                + bosText);
            }
            String addedBos = addBos ? bosText : "";
            String eosText = text(tokens, eosTokenIds.isEmpty() ? -1 : eosTokenIds.get(0));
            String jinja =
                    chat.map(rule -> rule.jinja(bosText, eosText, notes::add)).orElse(null);
            Optional<ModelTemplate> parsed = chat.flatMap(LlamaCppPromptRule::parsed);
            boolean ollamaRenders = mapping.has(GgufMapping.Feature.OLLAMA_RENDERS);
            Optional<String> ollama = parsed.filter(_ -> !ollamaRenders)
                    .flatMap(modelTemplate -> OllamaTemplate.of(
                            modelTemplate, jinja, addedBos, LocalDateTime.now(ZoneId.systemDefault()), notes::add));
            if (jinja != null && ollama.isEmpty()) {
                notes.add(
                        ollamaRenders
                                ? "Ollama ignores this family's chat template, writes the prompts itself, and thinks by default: send think: false or reasoning_effort: none unless the model was trained to think, and compare with steel check"
                                : "the chat template could not be translated for Ollama: add a TEMPLATE to the Modelfile; llama.cpp uses the template in the GGUF file");
            }
            return new GgufTokenizer(
                    new GgufVocabulary(segmentation, tokens, bos, addBos, eosTokenIds, jinja),
                    ollama,
                    parsed.filter(_ -> ollamaRenders).flatMap(ModelTemplate::defaultSystem),
                    stops(tokens, eosTokenIds, tokenizer),
                    stripping,
                    notes);
        }
    }

    /** One token for each row of the embedding. llama.cpp aborts if two have the same text. */
    private static List<Token> tokens(TokenizerDefinition definition, int vocabSize, GgufMapping mapping, Path folder) {
        Map<Integer, Token> byId = new HashMap<>();
        Vocabulary vocabulary = definition.vocabulary();
        for (int number = 0; number < vocabulary.size(); number++) {
            if (byId.put(vocabulary.idOf(number), new Token(vocabulary.text(number), Kind.NORMAL)) != null) {
                throw PreTokenizerRule.unsupportedError(folder, "two tokens have the id " + vocabulary.idOf(number));
            }
        }
        for (JsonNode added : definition.frame().path("added_tokens")) {
            String text = added.path("content").asText();
            Kind kind = added.path("special").asBoolean() && !mapping.prints(text) ? Kind.CONTROL : Kind.USER_DEFINED;
            byId.put(added.path("id").asInt(), new Token(text, kind));
        }
        Set<String> texts = new HashSet<>();
        for (Token token : byId.values()) {
            if (!texts.add(token.text())) {
                throw PreTokenizerRule.unsupportedError(folder, "the token '" + token.text() + "' has two ids");
            }
        }
        List<Token> tokens = new ArrayList<>(vocabSize);
        for (int id = 0; id < vocabSize; id++) {
            tokens.add(byId.containsKey(id) ? byId.get(id) : paddingToken(id, texts));
        }
        return tokens;
    }

    private static Token paddingToken(int id, Set<String> taken) {
        StringBuilder text = new StringBuilder("[PAD" + id + "]");
        while (taken.contains(text.toString())) {
            text.append('_');
        }
        return new Token(text.toString(), Kind.UNUSED);
    }

    /** The template that {@code steel generate --chat} uses, unless that is the plain format of a base model. */
    private static Optional<ChatTemplateText> chatTemplate(Tokenizer tokenizer, ModelConventions conventions)
            throws IOException {
        return conventions
                .exportedTemplate(tokenizer)
                .or(() -> Optional.of(TemplateRule.QWEN).filter(qwen -> TemplateRule.hasChatMl(tokenizer)));
    }

    /** Empty for the id -1. */
    private static String text(List<Token> tokens, int id) {
        return id < 0 ? "" : tokens.get(id).text();
    }

    /** llama.cpp prints an added token that is no control token, even if the answer ends with it. */
    private static List<Token> withControlEnds(List<Token> tokens, List<Integer> ends) {
        List<Token> marked = new ArrayList<>(tokens);
        for (int id : ends) {
            if (tokens.get(id).kind() == Kind.USER_DEFINED) {
                marked.set(id, new Token(tokens.get(id).text(), Kind.CONTROL));
            }
        }
        return marked;
    }

    /** An ordinary token that is also a piece of other tokens is left out, because its text would stop them too. */
    private static List<String> stops(List<Token> tokens, List<Integer> ends, Tokenizer tokenizer) {
        List<String> stops = new ArrayList<>();
        for (int id : ends) {
            Token end = tokens.get(id);
            if (end.kind() == Kind.CONTROL) {
                stops.add(end.text());
            } else if (end.kind() == Kind.NORMAL
                    && tokens.stream()
                                    .filter(token -> token.text().contains(end.text()))
                                    .count()
                            == 1) {
                stops.add(new String(tokenizer.bytes(id), StandardCharsets.UTF_8));
            }
        }
        return stops;
    }

    /**
     * Chooses the BOS ID to store for a tokenizer that does not prepend BOS. If the key were missing, llama.cpp would
     * default to ID 11.
     */
    private static int fallbackBosId(ModelSpec spec, List<Integer> eosTokenIds) {
        return spec.bosId() >= 0 && spec.bosId() < spec.vocabSize()
                ? spec.bosId()
                : eosTokenIds.isEmpty() ? -1 : eosTokenIds.get(0);
    }
}
