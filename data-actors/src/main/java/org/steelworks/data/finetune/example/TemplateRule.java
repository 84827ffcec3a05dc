package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.text.chat.ChatMlRule;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.template.JinjaTemplate;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Decides which chat template a fine-tuning run is trained with. The result is Jinja text, so that the same template serves
 * training, generation and transformers.
 */
public final class TemplateRule {
    /** ChatML as Steel-LLM uses it. */
    public static final ChatTemplateText QWEN =
            new ChatTemplateText("data.template qwen", resource("qwen.jinja"), Map.of());

    private static final String PLAIN = resource("plain.jinja");

    /**
     * Embeds the BOS and EOS tokens in the template text, so that rendering does not depend on the tokenizer
     * configuration.
     */
    private static final String PLAIN_TOKENS = "{%%- set text_start = '%s' %%}\n{%%- set answer_end = '%s' %%}\n";

    /**
     * A template prefix that inserts a default system message. Jinja drops the newline after its last tag, so it adds
     * no text to the output.
     */
    private static final String DEFAULT_SYSTEM = "{%%- if messages[0]['role'] != 'system' %%}"
            + "{%%- set messages = [{'role': 'system', 'content': '%s'}] + messages %%}{%%- endif %%}\n";

    private TemplateRule() {}

    /**
     * Returns the default of {@code data.template}.
     *
     * @param modelTemplate the starting model's template
     * @param tokenizer the tokenizer's folder, which is read only if there is no template
     */
    public static String defaultName(Optional<ChatTemplateText> modelTemplate, Path tokenizer) throws IOException {
        if (modelTemplate.isPresent()) {
            return isQwen(modelTemplate.get()) ? ExamplesSpec.QWEN : ExamplesSpec.MODEL;
        }
        try (Tokenizer openTokenizer = Tokenizer.open(tokenizer)) {
            return hasChatMl(openTokenizer) ? ExamplesSpec.QWEN : ExamplesSpec.PLAIN;
        }
    }

    /**
     * Returns the template for a model that Steelworks did not fine-tune. This is the model's own template, if any.
     * Otherwise it is the plain template if the tokenizer has an EOS token and no ChatML tokens, or else empty.
     */
    public static Optional<ChatTemplateText> forPretrainedModel(Tokenizer tokenizer) throws IOException {
        Optional<ChatTemplateText> modelTemplate = tokenizer.chatTemplate();
        return modelTemplate.isPresent()
                        || hasChatMl(tokenizer)
                        || tokenizer.endOfText().isEmpty()
                ? modelTemplate
                : Optional.of(plain(tokenizer));
    }

    /**
     * Returns the plain template with the tokenizer's BOS and EOS tokens.
     *
     * @throws InvalidTokenizer if the tokenizer has no EOS token
     */
    public static ChatTemplateText plain(Tokenizer tokenizer) throws IOException {
        int eosTokenId = tokenizer
                .endOfText()
                .orElseThrow(() -> new InvalidTokenizer(tokenizer
                        + " names no end token, which data.template plain needs to end an answer; set eos_token in its"
                        + " tokenizer_config.json"));
        String tokens = PLAIN_TOKENS.formatted(
                JinjaTemplate.escaped(tokenizer.decode(tokenizer.promptPrefix(), false)),
                JinjaTemplate.escaped(tokenizer.decode(new int[] {eosTokenId}, false)));
        return new ChatTemplateText("data.template plain", tokens + PLAIN, Map.of());
    }

    /** Whether both markers of ChatML are tokens, special or not. */
    public static boolean hasChatMl(Tokenizer tokenizer) {
        return tokenizer.encode(ChatTemplate.START).length == 1 && tokenizer.encode(ChatTemplate.END).length == 1;
    }

    /**
     * Returns a run's template, or empty if the recipe requests the model's template and there is none.
     *
     * @param name the value of {@code data.template}
     * @param system the value of {@code data.system}, or null
     * @param modelTemplate the starting model's template, which is kept if it renders the same text. For {@code plain}, pass the
     *     result of {@link #plain}.
     */
    public static Optional<ChatTemplateText> forTraining(
            String name, String system, Optional<ChatTemplateText> modelTemplate) {
        Optional<ChatTemplateText> selected = name.equals(ExamplesSpec.MODEL) || name.equals(ExamplesSpec.PLAIN)
                ? modelTemplate
                : modelTemplate.filter(TemplateRule::isQwen).or(() -> Optional.of(QWEN));
        return system == null ? selected : selected.map(template -> withSystem(template, system));
    }

    /** Returns Jinja text that sets the special tokens which it uses, so that it renders alike with another tokenizer. */
    public static String withOwnTokens(ChatTemplateText template) {
        StringBuilder text = new StringBuilder();
        new TreeMap<>(template.tokens()).forEach((variable, token) -> {
            if (template.text().contains(variable)) {
                text.append("{%%- set %s = '%s' %%}\n".formatted(variable, JinjaTemplate.escaped(token)));
            }
        });
        return text + template.text();
    }

    private static ChatTemplateText withSystem(ChatTemplateText template, String system) {

        return new ChatTemplateText(
                template.where() + " with data.system",
                DEFAULT_SYSTEM.formatted(JinjaTemplate.escaped(system)) + template.text(),
                template.tokens());
    }

    /** Whether this is the template of {@code data.template: qwen}, which gets reasoning as part of an answer's text. */
    public static boolean inlinesReasoning(ChatTemplateText template) {
        return template.text().endsWith(QWEN.text()) || isQwen(template);
    }

    private static boolean isQwen(ChatTemplateText template) {
        try {
            return ChatMlRule.decide(ModelTemplate.of(template.text(), template.tokens()))
                    .equals(Optional.of(ChatTemplate.STEEL));
        } catch (UnknownConstruct e) {
            // Later validation rejects the run and names the unsupported Jinja construct.
            return false;
        }
    }

    private static String resource(String name) {
        try (InputStream in = TemplateRule.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
