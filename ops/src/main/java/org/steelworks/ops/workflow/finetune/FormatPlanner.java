package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.ops.run.finetune.UntrainedEos;
import org.steelworks.ops.run.recipe.StartingModel;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;

/**
 * Replaces a chat format that the model was not trained on, by the teacher's or by the plain one. A student ends its
 * answers most reliably in its teacher's format. The recipe then names a copy of the student's tokenizer that has the
 * teacher's template. The user's choice is never replaced. Blocks on disk I/O.
 *
 * @param sampleRecipe reads a draft as a recipe on a sample of the training examples
 */
record FormatPlanner(DraftReader reader, DetectedData data, Function<RecipeDraft, Recipe> sampleRecipe) {
    private static final String TEACHERS_FORMAT =
            "Format: the teacher's, because the model was not trained on a chat format of its own";

    /** @param isTrained whether the format can be learnt without training the embeddings */
    record Choice(RecipeDraft draft, boolean isTrained) {}

    /** Chooses without the weights, which alone show an untrained end token. */
    RecipeDraft preview(ExampleFiles.Sample sample) throws IOException {
        Optional<RecipeDraft> taught = hasOwnTemplate(sample.recipe()) ? Optional.empty() : teachersFormat(sample);
        if (taught.isPresent()) {
            reader.console().println(TEACHERS_FORMAT);
        }
        return taught.orElse(sample.draft());
    }

    Choice choose(ExampleFiles.Sample sample) throws IOException {
        Recipe recipe = sample.recipe();
        Optional<UntrainedEos> untrained = UntrainedEos.of(recipe.training());
        boolean isOwn = hasOwnTemplate(recipe) && untrained.isEmpty();
        boolean isTrained = isOwn
                || (untrained.isEmpty()
                        && recipe.training().examples().template().equals(ExamplesSpec.PLAIN));
        Optional<RecipeDraft> taught = isOwn ? Optional.empty() : teachersFormat(sample);
        if (taught.isPresent()) {
            RunSpec.Training run = sampleRecipe.apply(taught.get()).training();
            untrained = UntrainedEos.of(run);
            // Given answers would still have the untrained token, in the cross-entropy and in the held-out loss.
            boolean isReplaced = data.barePrompts()
                    && untrained.filter(eos -> eos.isReplacedIn(run)).isPresent();
            if (isReplaced || !prefersPlain(untrained, recipe)) {
                reader.console().println(TEACHERS_FORMAT);
                return new Choice(taught.get(), isReplaced || (isTrained && untrained.isEmpty()));
            }
        }
        if (prefersPlain(untrained, recipe)) {
            reader.console()
                    .println("Format: plain, because the model was not trained on the end token "
                            + untrained.orElseThrow().token() + " of " + (taught.isPresent() ? "the teacher's" : "its")
                            + " chat format");
            return new Choice(sample.draft().with("data.template", ExamplesSpec.PLAIN), true);
        }
        return new Choice(sample.draft(), isTrained);
    }

    private static boolean hasOwnTemplate(Recipe recipe) throws IOException {
        return StartingModel.of(recipe.training().model()).template().isPresent();
    }

    private boolean prefersPlain(Optional<UntrainedEos> untrained, Recipe recipe) {
        return untrained.filter(UntrainedEos::plainEosTrained).isPresent() && mayUsePlain(recipe);
    }

    /**
     * Whether the plain template may be chosen. It never replaces the user's choice. With {@code --full}, it does not
     * replace the model's template either, because full training on given answers can learn the end token.
     */
    private boolean mayUsePlain(Recipe recipe) {
        return TemplateDefault.applies(recipe)
                && (reader.request().method() != FinetuneRule.Method.FULL
                        || data.kind().readsPromptsOnly());
    }

    /**
     * Returns the draft with the teacher's format. Returns empty if no teacher has a template, if the user chose the
     * template or the tokenizer, or if that template cannot encode all examples that the student's can.
     */
    private Optional<RecipeDraft> teachersFormat(ExampleFiles.Sample sample) throws IOException {
        if (!reader.request().hasTeacher()
                || !TemplateDefault.applies(sample.recipe())
                || reader.request().sets(FixedRecipeKeys.TOKENIZER)) {
            return Optional.empty();
        }
        RecipeDraft draft = sample.draft();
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
