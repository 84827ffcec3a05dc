package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.ops.run.recipe.StartingModel;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;

/**
 * Gives a student the chat format of its teacher, which ends its answers most reliably in that format. The recipe then
 * names a copy of the student's tokenizer that has the teacher's template. Blocks on disk I/O.
 *
 * @param sampleRecipe reads a draft as a recipe on a sample of the training examples
 */
record FormatPlanner(DraftReader reader, Function<RecipeDraft, Recipe> sampleRecipe) {
    static final String CHOSEN = "Format: the teacher's, because the model was not trained on a chat format of its own";

    /**
     * Returns the draft with the teacher's format. Returns empty if the teacher has no template, if the user
     * chose the tokenizer, or if that template cannot encode all examples that the student's can.
     */
    Optional<RecipeDraft> applyTo(RecipeDraft draft) throws IOException {
        if (reader.request().sets(FixedRecipeKeys.TOKENIZER)) {
            return Optional.empty();
        }
        RunSpec.Training run = sampleRecipe.apply(draft).training();
        Optional<ChatTemplateText> template = StartingModel.conventionsOf(
                        run.teacherPath().orElseThrow(), null)
                .template();
        if (template.isEmpty()) {
            return Optional.empty();
        }
        Path tokenizer = reader.folder().split().resolve(RunTokenizer.FOLDER);
        RunTokenizer.copy(
                StartingModel.of(run.model()).tokenizer(), reader.folder().split());
        String text = TemplateRule.withOwnTokens(template.get());
        Files.writeString(tokenizer.resolve("chat_template.jinja"), text);
        RecipeDraft taught = draft.withText(FixedRecipeKeys.TOKENIZER, OutputFolder.SPLIT + "/" + RunTokenizer.FOLDER)
                .with(TemplateDefault.KEY, TemplateRule.defaultName(template, tokenizer));
        RunSpec.Training taughtRun = sampleRecipe.apply(taught).training();
        // A run that was fine-tuned keeps its template, whatever the tokenizer has.
        boolean applies = StartingModel.of(taughtRun.model())
                .template()
                .filter(used -> used.text().equals(text))
                .isPresent();
        return applies && usableExamples(taughtRun) >= Math.max(1, usableExamples(run))
                ? Optional.of(taught)
                : Optional.empty();
    }

    private static int usableExamples(RunSpec.Training run) throws IOException {
        try {
            return ExampleLengths.ofUsable(run).sortedLengths().size();
        } catch (InvalidTokenizer e) {
            // Planning reports this later, if it concerns the format that is chosen.
            return 0;
        }
    }
}
