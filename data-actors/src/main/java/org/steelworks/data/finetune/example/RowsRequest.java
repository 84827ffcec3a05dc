package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Which rows a fine-tuning run needs.
 *
 * @param examples what they are made of
 * @param objective what is made of them
 * @param sequenceLength tokens of the longest example
 * @param tokenizer its folder
 * @param own the chat template of the starting model; null for the one in the tokenizer's folder, if any
 * @param answers says which right answers the run's reward can use
 */
public record RowsRequest(
        ExamplesSpec examples,
        ObjectiveSpec objective,
        int sequenceLength,
        Path tokenizer,
        ChatTemplateText own,
        AnswerKeyRule answers) {
    /** For a model whose chat template lies with its tokenizer. */
    public RowsRequest(
            ExamplesSpec examples, ObjectiveSpec objective, int sequenceLength, Path tokenizer, AnswerKeyRule answers) {
        this(examples, objective, sequenceLength, tokenizer, null, answers);
    }

    /**
     * The chat template that the rows follow.
     *
     * @throws InvalidTokenizer where the recipe asks for the model's and the model has none, or for thinking that it lacks
     */
    public ChatTemplateText template() throws IOException {
        Optional<ChatTemplateText> named = TemplateRule.trained(examples.template(), examples.system(), ofModel());
        if (named.isEmpty()) {
            throw new InvalidTokenizer("tokenizer " + tokenizer + " has no chat template; set data.template to "
                    + TemplateRule.defaultName(Optional.empty(), tokenizer)
                    + ", or put the model's template into chat_template.jinja");
        }
        return ThinkingRule.apply(named.get(), examples.thinking(), "data.thinking");
    }

    private Optional<ChatTemplateText> ofModel() throws IOException {
        if (examples.template().equals(ExamplesSpec.PLAIN)) {
            try (Tokenizer words = Tokenizer.open(tokenizer)) {
                return Optional.of(TemplateRule.plain(words));
            }
        }
        return own == null ? ChatTemplateText.in(tokenizer) : Optional.of(own);
    }
}
