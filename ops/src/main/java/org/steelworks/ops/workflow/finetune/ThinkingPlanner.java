package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.data.finetune.example.ExampleScan;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.finetune.example.ThinkingRule;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.run.finetune.TuningExamples;
import org.steelworks.text.tokens.ChatTemplateText;

/**
 * Chooses the thinking mode for a draft's chat format, and finds what that format keeps of the data. Blocks on disk I/O.
 *
 * @param sampleRecipe reads a draft as a recipe on a sample of the training examples
 */
record ThinkingPlanner(DraftReader reader, ExampleSplit split, Function<RecipeDraft, Recipe> sampleRecipe) {
    private static final String KEY = "data.thinking";

    /**
     * @param draft the draft with the chosen mode
     * @param lengths the sample in that mode
     * @param report the split's report, without the uses that the template denies
     * @param reasons the reason for the mode, and the warnings about it
     */
    record Plan(RecipeDraft draft, ExampleLengths lengths, List<String> report, List<String> reasons) {}

    /** @throws IllegalArgumentException if training would refuse the examples */
    Plan plan(RecipeDraft draft) throws IOException {
        ThinkingChoiceRule.Choice choice = choose(sampleRecipe.apply(draft).training());
        RecipeDraft chosen = choice.mode() == Thinking.AUTO
                ? draft
                : draft.withText(KEY, choice.mode().key());
        RunSpec.Training run = sampleRecipe.apply(chosen).training();
        ExampleLengths lengths = ExampleLengths.of(run);
        InputReport encoded = lengths.counts().input();
        boolean omitsReasoning =
                ThinkingRule.closesReasoning(TuningExamples.request(run).template());
        List<String> report = new ArrayList<>(split.report(input -> input.correctedBy(encoded, omitsReasoning)));
        String source = String.format(
                Locale.ROOT, "in %,d training rows", lengths.counts().rows());
        encoded.omissionLines(source).forEach(line -> report.add(FieldMap.withOptionNames(line)));
        return new Plan(chosen, lengths, report, choice.lines());
    }

    private ThinkingChoiceRule.Choice choose(RunSpec.Training run) throws IOException {
        if (run.kind().readsPromptsOnly() || run.examples().takesBarePrompts()) {
            // The model writes every answer itself, so the data says nothing about the mode.
            return new ThinkingChoiceRule.Choice(Thinking.AUTO, List.of());
        }
        List<ExamplesSpec.Source> all = Stream.of(ExampleSplit.TRAIN, ExampleSplit.HELD_OUT)
                .map(file -> reader.folder().split().resolve(file).toString())
                .map(path -> new ExamplesSpec.Source(path, 1, ExamplesSpec.LossScope.ANSWERS))
                .toList();
        ChatTemplateText template = TuningExamples.request(run).template();
        return ThinkingChoiceRule.choose(
                ExampleScan.reasoning(run.examples().withSources(all, List.of()), run.kind()),
                ThinkingRule.defaultMode(template),
                ThinkingRule.closesReasoning(template),
                reader.request().sets(KEY));
    }
}
