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
 * Specifies how to encode a fine-tuning run's data.
 *
 * @param examples the input files and their settings
 * @param objective the training objective, which determines the kind of samples
 * @param sequenceLength the maximum number of tokens per example
 * @param tokenizer the tokenizer's folder
 * @param modelTemplate the starting model's chat template, or null to use the one in the tokenizer's folder, if any
 * @param referenceAnswerRule validates reference answers for the run's reward
 * @param vocabSize the number of ids that the model has an embedding for
 */
public record RowsRequest(
        ExamplesSpec examples,
        ObjectiveSpec objective,
        int sequenceLength,
        Path tokenizer,
        ChatTemplateText modelTemplate,
        AnswerKeyRule referenceAnswerRule,
        int vocabSize) {
    /** Uses the chat template in the tokenizer's folder, and accepts all its ids. */
    public RowsRequest(
            ExamplesSpec examples,
            ObjectiveSpec objective,
            int sequenceLength,
            Path tokenizer,
            AnswerKeyRule referenceAnswerRule) {
        this(examples, objective, sequenceLength, tokenizer, null, referenceAnswerRule, Integer.MAX_VALUE);
    }

    /**
     * Returns the chat template to train with.
     *
     * @throws InvalidTokenizer if the recipe requests the model's template and there is none, or requests thinking that
     *     the template lacks
     */
    public ChatTemplateText template() throws IOException {
        Optional<ChatTemplateText> selectedTemplate =
                TemplateRule.forTraining(examples.template(), examples.system(), baseTemplate());
        if (selectedTemplate.isEmpty()) {
            throw new InvalidTokenizer("tokenizer " + tokenizer + " has no chat template; set data.template to "
                    + TemplateRule.defaultName(Optional.empty(), tokenizer)
                    + ", or put the model's template into chat_template.jinja");
        }
        return ThinkingRule.apply(selectedTemplate.get(), examples.thinking(), "data.thinking");
    }

    private Optional<ChatTemplateText> baseTemplate() throws IOException {
        if (examples.template().equals(ExamplesSpec.PLAIN)) {
            try (Tokenizer openTokenizer = Tokenizer.open(tokenizer)) {
                return Optional.of(TemplateRule.plain(openTokenizer));
            }
        }
        return modelTemplate == null ? ChatTemplateText.in(tokenizer) : Optional.of(modelTemplate);
    }
}
