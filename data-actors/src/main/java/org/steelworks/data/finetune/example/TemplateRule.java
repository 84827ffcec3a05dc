package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.text.chat.ChatMlRule;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.OwnTemplate;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.ChatTemplateText;

/**
 * Decides which chat template a fine-tuning run is trained with. The result is Jinja text, so that the same template serves
 * training, generation and transformers.
 */
public final class TemplateRule {
    private static final ChatTemplateText QWEN = new ChatTemplateText("data.template qwen", resource(), Map.of());

    /** Jinja drops the line feed after the last tag, so the template that follows renders as it does alone. */
    private static final String DEFAULT_SYSTEM = "{%%- if messages[0]['role'] != 'system' %%}"
            + "{%%- set messages = [{'role': 'system', 'content': '%s'}] + messages %%}{%%- endif %%}\n";

    private TemplateRule() {}

    /**
     * The value of {@code data.template} where a recipe does not give one.
     *
     * @param own the starting model's template
     */
    public static String defaultName(Optional<ChatTemplateText> own) {
        return own.isEmpty() || isQwen(own.get()) ? ExamplesSpec.QWEN : ExamplesSpec.MODEL;
    }

    /**
     * The template of a run; empty where the recipe asks for the model's and the model has none.
     *
     * @param name the value of {@code data.template}
     * @param system the value of {@code data.system}, or null
     * @param own the starting model's template, which is kept where it renders the same text
     */
    public static Optional<ChatTemplateText> trained(String name, String system, Optional<ChatTemplateText> own) {
        Optional<ChatTemplateText> named = name.equals(ExamplesSpec.MODEL)
                ? own
                : own.filter(TemplateRule::isQwen).or(() -> Optional.of(QWEN));
        return system == null ? named : named.map(template -> withSystem(template, system));
    }

    private static ChatTemplateText withSystem(ChatTemplateText template, String system) {
        String literal = system.replace("\\", "\\\\")
                .replace("'", "\\'")
                .replace("\n", "\\n")
                .replace("\r", "\\r");
        return new ChatTemplateText(
                template.where() + " with data.system",
                DEFAULT_SYSTEM.formatted(literal) + template.text(),
                template.tokens());
    }

    private static boolean isQwen(ChatTemplateText template) {
        try {
            return ChatMlRule.decide(OwnTemplate.of(template.text(), template.tokens()))
                    .equals(Optional.of(ChatTemplate.STEEL));
        } catch (UnknownConstruct e) {
            // the run is refused later, with the construct's name
            return false;
        }
    }

    private static String resource() {
        try (InputStream in = TemplateRule.class.getResourceAsStream("qwen.jinja")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
