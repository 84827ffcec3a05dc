package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.RecipeKey.DefaultValue.builtIn;
import static org.steelworks.core.recipe.RecipeKey.DefaultValue.mandatory;
import static org.steelworks.core.recipe.RecipeKeys.COUNT;
import static org.steelworks.core.recipe.RecipeKeys.FINE_TUNING;
import static org.steelworks.core.recipe.RecipeKeys.READS_ANSWERS;
import static org.steelworks.core.recipe.RecipeKeys.SFT;
import static org.steelworks.core.recipe.RecipeKeys.key;

import java.util.Arrays;
import java.util.List;
import org.steelworks.core.recipe.type.ScalarTypes;
import org.steelworks.core.recipe.type.SourceTypes;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ExamplesSpec.OverlengthPolicy;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.Thinking;

/** The part of {@link RecipeKeys} that describes the data of a fine-tuning run. */
final class ExampleKeys {
    private ExampleKeys() {}

    static void declare() {
        key(
                "data.train",
                new SourceTypes.Examples(false),
                mandatory(),
                FINE_TUNING,
                "Training files and folders (local, s3:// or hf://), their mixture weights, and which tokens count in "
                        + "the loss (learn). If none has a weight, they are concatenated; otherwise a missing weight is 1.");
        key(
                "data.validation",
                new SourceTypes.Examples(true),
                builtIn(List.of()),
                FINE_TUNING,
                "Validation files, or {share: S} to hold out a fraction of the training examples.");
        key(
                "data.format",
                new ScalarTypes.Choice(ExamplesSpec.FORMATS),
                builtIn("auto"),
                FINE_TUNING,
                "Format of the examples; auto: detected from each row's fields.");
        for (FieldRole role : FieldRole.values()) {
            key(role.recipeKey(), new ScalarTypes.TextOrNull(), builtIn(null), FINE_TUNING, description(role));
        }
        key(
                "data.template",
                new ScalarTypes.Choice(ExamplesSpec.TEMPLATES),
                builtIn("qwen"),
                FINE_TUNING,
                "Chat template; model: the model's own template, which is the default if it differs from qwen; plain:"
                        + " role names as text, the default for a model with neither a template nor ChatML tokens.");
        key(
                "data.system",
                new ScalarTypes.TextOrNull(),
                builtIn(null),
                FINE_TUNING,
                "System prompt for conversations that have none, in training and inference; null: the "
                        + "template's default.");
        key(
                "data.thinking",
                new ScalarTypes.Choice(Keyed.keys(Thinking.class)),
                builtIn("auto"),
                FINE_TUNING,
                "Whether a reasoning model is prompted to think, in training and inference; auto: the "
                        + "template's default.");
        key(
                "data.special_in_text",
                new ScalarTypes.Choice(ExamplesSpec.SPECIAL_IN_TEXT),
                builtIn("text"),
                FINE_TUNING,
                "How a special token written inside a message is encoded: as plain text or as that token.");
        key(
                "data.sequence_length",
                COUNT,
                builtIn(768L),
                READS_ANSWERS,
                "Maximum sequence length of an example, in tokens.");
        key(
                "data.too_long",
                new ScalarTypes.Choice(Arrays.stream(OverlengthPolicy.values())
                        .map(OverlengthPolicy::key)
                        .toList()),
                builtIn("drop"),
                READS_ANSWERS,
                "An example longer than data.sequence_length is dropped, truncated with its turn markers kept (cut), "
                        + "or truncated exactly as LLaMA-Factory does.");
        key(
                "data.packing",
                new ScalarTypes.Choice(List.of("none", "apart")),
                builtIn("none"),
                SFT,
                "Sequence packing. apart: short examples share a sequence, each with its own positions and "
                        + "attention mask.");
        key(
                "data.max_bad",
                new ScalarTypes.Decimal(0, false, 1),
                builtIn(0.05),
                FINE_TUNING,
                "Maximum fraction of invalid rows.");
    }

    private static String description(FieldRole role) {
        return switch (role) {
            case PROMPT ->
                "Column with the prompt: a name, a dotted path, or a template that combines {columns}. "
                        + "For all data.fields keys, null detects the column by its name, and an empty string turns that off.";
            case INPUT -> "Column or template with text that is appended to the prompt.";
            case ANSWER -> "Column or template with the answer; for grpo, the reference answer.";
            case REASONING -> "Column or template with the reasoning that precedes the answer.";
            case SYSTEM -> "Column or template with the system prompt.";
            case MESSAGES -> "Column with the list of messages.";
            case HISTORY -> "Column with earlier questions and answers.";
            case TOOLS -> "Column with the functions that the model may call.";
            case CHOSEN -> "Column or template with the preferred answer of a pair.";
            case REJECTED -> "Column or template with the rejected answer of a pair.";
            case LABEL -> "Column that is false for rows whose answer must not be trained on.";
        };
    }
}
