package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.ChatTemplateText;

/**
 * Makes llama-server build the prompts of a model's own chat template. That server sets template variables that we leave
 * undefined, and adds a BOS token by itself. Pure.
 *
 * @param parsed empty if the template uses unsupported Jinja, so that there is no prompt to compare with
 */
record LlamaCppPromptRule(ChatTemplateText template, Optional<ModelTemplate> parsed) {
    private static final String SWITCH = "enable_thinking";
    private static final String OWN_SWITCH = "force_thinking";

    /** If a request leaves our variable undefined, so is the template's, and its default applies. */
    private static final String KEEP_DEFAULT_MODE = "{%- set " + SWITCH + " = " + OWN_SWITCH + " %}\n";

    /** llama.cpp looks for this in the source of a template that does not render a message's reasoning. */
    private static final String TAG_IDIOM = "content.split('" + Reasoning.CLOSE + "')";

    private static final ChatMessage USER = new ChatMessage("user", "One?");
    private static final List<List<ChatMessage>> PROBES = List.of(
            List.of(USER),
            List.of(new ChatMessage("system", "Be brief."), USER),
            List.of(USER, new ChatMessage("assistant", "Two."), USER));

    /** The file includes even a template that we cannot parse, because llama.cpp has its own interpreter. */
    static LlamaCppPromptRule of(ChatTemplateText template) {
        try {
            return new LlamaCppPromptRule(template, Optional.of(ModelTemplate.of(template.text(), template.tokens())));
        } catch (UnknownConstruct e) {
            return new LlamaCppPromptRule(template, Optional.empty());
        }
    }

    /**
     * Returns the template for the file.
     *
     * @param bos the text of the file's BOS token, which llama.cpp passes as {@code bos_token}
     * @param eos likewise, that of its first end token
     */
    String jinja(String bos, String eos, Consumer<String> notes) {
        Map<String, String> missing = new HashMap<>(template.tokens());
        Map.of("bos_token", bos, "eos_token", eos).forEach((variable, passed) -> {
            missing.putIfAbsent(variable, "");
            missing.remove(variable, passed);
        });
        String text = TemplateRule.withOwnTokens(new ChatTemplateText(template.where(), template.text(), missing));
        // llama-server turns thinking on if it finds the reasoning tags of a template, and otherwise off.
        boolean findsTags = text.contains("reasoning_content") || text.contains(TAG_IDIOM);
        if (!findsTags && thinksInTags()) {
            text = "{#- llama.cpp finds the reasoning tags by this text: " + TAG_IDIOM + " #}\n" + text;
            findsTags = true;
        }
        if (!changesWith(true) && (findsTags || !changesWith(false))) {
            return text;
        }
        notes.accept(
                "the file keeps the model's thinking mode, which llama-server would change; to choose a mode there, set "
                        + OWN_SWITCH + " to true or false in chat_template_kwargs");
        return KEEP_DEFAULT_MODE + text;
    }

    /** Whether a prompt lacks this token at its start. llama.cpp would add it there, if it adds it to plain texts. */
    boolean omits(String bos) {
        return prompts(Map.of()).stream().anyMatch(prompt -> !prompt.startsWith(bos));
    }

    private boolean changesWith(boolean thinking) {
        return !prompts(Map.of(SWITCH, BooleanNode.valueOf(thinking))).equals(prompts(Map.of()));
    }

    /** False if the prompt closes the block: llama.cpp would then copy the whitespace after it into the answer. */
    private boolean thinksInTags() {
        List<String> prompts = prompts(Map.of());
        return prompts.stream().anyMatch(Reasoning::endsWithOpenTag)
                || (template.text().contains(Reasoning.CLOSE)
                        && changesWith(false)
                        && prompts.stream()
                                .noneMatch(prompt -> prompt.stripTrailing().endsWith(Reasoning.CLOSE)));
    }

    private List<String> prompts(Map<String, JsonNode> options) {
        return PROBES.stream()
                .flatMap(probe -> prompt(new ChatRequest(probe, null, options)).stream())
                .toList();
    }

    private Optional<String> prompt(ChatRequest request) {
        try {
            return parsed.map(
                    own -> own.render(request, true, ModelTemplate.FIXED_DATE).toString());
        } catch (RefusedConversation | UnknownConstruct e) {
            return Optional.empty();
        }
    }
}
