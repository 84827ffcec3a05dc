package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.ops.run.report.HeldOutAnswers;
import org.steelworks.ops.run.report.HeldOutLoss;
import org.steelworks.ops.run.report.ModelSizes;
import org.steelworks.ops.run.tokens.TeacherTokens;

/** Checks the teacher of a fine-tuning, if it has one, and adds it to the recipe. */
record TeacherPlanner(DraftReader reader, ModelTrials trials) {
    private static final String WEIGHT = "distill.weight";

    /** @param barePrompts whether the data has prompts without answers */
    RecipeDraft addTo(RecipeDraft draft, RunKind kind, boolean barePrompts) {
        Request request = reader.request();
        if (request.sets(FixedRecipeKeys.TEACHER) || (!request.hasTeacher() && request.sets("distill"))) {
            throw new IllegalArgumentException("name the teacher with --teacher, and give each other key of distill"
                    + " by itself, as in --set distill.weight=0.5");
        }
        if (!request.hasTeacher()) {
            return draft;
        }
        if (kind.hasPairs()) {
            throw new IllegalArgumentException("--teacher needs examples, documents or prompts, but the data has"
                    + " preference pairs: name the chosen answer's column with --answer, or omit --teacher");
        }
        RecipeDraft taught = draft.withText(FixedRecipeKeys.TEACHER, request.teacher());
        // The reverse KL makes a student avoid the tokens that its teacher would not choose.
        return barePrompts
                ? taught.with("distill.on_policy", 1).with("distill.beta", 1).with(WEIGHT, 1)
                : taught;
    }

    /** Refuses a teacher with another tokenizer. It needs no weights. */
    void check(Recipe recipe) throws IOException {
        Request request = reader.request();
        if (request.hasTeacher()) {
            reader.console().localModel(Path.of(request.teacher()), HubPart.TOKENIZER);
            TeacherTokens.check(recipe.training()).forEach(warning -> log("warning: " + warning.text()));
            log(String.format(
                    Locale.ROOT,
                    "Teacher: %s with %,d parameters, distilled on %s",
                    DisplayName.of(request.teacher()),
                    ModelSizes.parameters(
                            recipe.training().train().distill().orElseThrow().teacher()),
                    recipe.training().traits().hasRollouts() ? "answers that the student samples" : "the given text"));
        }
    }

    /** A fine-tuning recipe finds the tokenizer of any starting model, before that is exported or the text is packed. */
    void checkForDocuments(RecipeDraft draft) throws IOException {
        if (reader.request().hasTeacher()) {
            Recipe recipe = new DraftReader(reader.console(), reader.request(), reader.folder(), List.of())
                    .read(draft.with("kind", RunKind.SFT.key())
                            .withPath("data.train", OutputFolder.SPLIT + "/" + ExampleSplit.TRAIN));
            reader.console().downloadTokenizer(recipe);
            check(recipe);
        }
    }

    /** Measures the teacher, and chooses how much it counts beside the given text. */
    StepCosts withWeight(StepCosts costs, RunSpec.Training run, FinetuneRule.Data data) throws IOException {
        Optional<HeldOutLoss> teacherLoss = trials.teacherAnswers(run).map(HeldOutAnswers::loss);
        // Below the default of 1, the cross-entropy would train the student on its own samples.
        if (run.traits().hasRollouts() || reader.request().sets(WEIGHT)) {
            return costs;
        }
        TeacherRule.Weight weight = teacherLoss.isPresent()
                ? TeacherRule.weight(
                        teacherLoss.get().mean(),
                        trials.initialAnswers(run).loss().mean(),
                        data.hasShortAnswers())
                : TeacherRule.UNMEASURED;
        log(weight.line());
        return costs.with(WEIGHT, weight.value());
    }

    private void log(String line) {
        reader.console().println(line);
    }
}
