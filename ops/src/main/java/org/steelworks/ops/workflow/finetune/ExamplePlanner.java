package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.util.Locale;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.ops.run.export.UntrainedTokens;
import org.steelworks.ops.run.recipe.StartingModel;

/**
 * Plans a run on questions, conversations, pairs or prompts. It settles how an example is rendered (format, thinking
 * mode, system prompt), measures the examples that way, and then limits the answers that the run samples. Blocks on
 * I/O.
 */
record ExamplePlanner(
        DraftReader reader, DetectedData data, ExampleFiles files, DevicePlanner devices, ModelTrials trials)
        implements Planner.DataPlanner {
    /** The minimum fraction of tokens that emptying the default system prompt must save. */
    private static final double MIN_TOKEN_SAVING = 0.1;

    private static final int MIN_EXAMPLES_FOR_EMPTY_SYSTEM = 200;

    /** A draft, and the sample as that draft renders it. */
    private record Rendering(RecipeDraft draft, ExampleLengths lengths) {}

    @Override
    public void preview(RecipeDraft first) throws IOException {
        ExampleSplit split = files.split();
        ExampleFiles.Sample sample = files.sample(files.addTo(first));
        describe(planThinking(formats().preview(sample), split), split);
    }

    @Override
    public Planner.Basis prepare(RecipeDraft first) throws IOException {
        ExampleSplit split = files.split();
        ExampleFiles.Sample sample = files.sample(files.addTo(first));
        RunSpec.Training run = sample.recipe().training();
        ThinkingPlanner.Plan thinking = planThinking(sample.draft(), split);
        DevicePlanner device = devices.supporting(run);
        device.requireMemory(sample);
        reader.console().download(sample.recipe());
        boolean hasUntrainedTokens = UntrainedTokens.of(run).isPresent();
        FormatPlanner.Choice format = formats().choose(sample);
        if (!format.draft().yaml().equals(sample.draft().yaml())) {
            run = files.onSample(format.draft()).training();
            thinking = planThinking(format.draft(), split);
        }
        Rendering rendering = describe(thinking, split);
        ExampleLengths lengths = rendering.lengths();
        Planner.Basis basis = device.basis(
                rendering.draft(),
                ExampleFiles.ON_SAMPLE,
                run,
                FinetuneRule.Model.of(run)
                        .withTrainedOnChatTokens(format.isTrained())
                        .withHasUntrainedTokens(hasUntrainedTokens),
                new FinetuneRule.Data(
                        data.kind(),
                        split.train(),
                        split.heldOut(),
                        lengths.sortedLengths(),
                        lengths.meanTargetTokens(),
                        lengths.sharedPrefix(),
                        ExampleLengths.ofUsable(
                                        files.onHeldOut(rendering.draft()).training())
                                .sortedLengths()));
        return run.traits().hasRollouts() ? withSampling(basis, lengths) : basis;
    }

    private Planner.Basis withSampling(Planner.Basis basis, ExampleLengths lengths) throws IOException {
        SamplingPlanner sampling = new SamplingPlanner(reader, trials, basis.quantizes());
        RecipeDraft draft = basis.costs().draft();
        FinetuneRule rule = basis.rule();
        if (data.kind().readsPromptsOnly()) {
            return basis.withSampling(sampling.forRewards(draft, rule.shapes().maxLength(), lengths));
        }
        int contextLength = rule.model().contextLength();
        SamplingPlanner.Choice choice = sampling.forStudent(draft, contextLength, data.barePrompts());
        return basis.withSampling(choice).withData(rule.data().withSampledAnswers(choice.newTokens(), contextLength));
    }

    private FormatPlanner formats() {
        return new FormatPlanner(reader, data, files::onSample);
    }

    private ThinkingPlanner.Plan planThinking(RecipeDraft draft, ExampleSplit split) throws IOException {
        return new ThinkingPlanner(reader, split, files::onSample).plan(draft);
    }

    /** Adopts the thinking mode and the system prompt, and reports the examples as they are trained. */
    private Rendering describe(ThinkingPlanner.Plan thinking, ExampleSplit split) throws IOException {
        thinking.report().forEach(this::log);
        log(String.format(
                Locale.ROOT,
                "Data:   %s, so %s; %,d to train on and %,d held out",
                data.description(),
                data.kind(),
                split.train(),
                split.heldOut()));
        thinking.reasons().forEach(this::log);
        Rendering rendering = withEmptySystem(new Rendering(thinking.draft(), thinking.lengths()), split);
        ExampleLengths lengths = rendering.lengths();
        (data.barePrompts() ? FirstExample.ofPrompts(lengths) : FirstExample.ofExamples(lengths)).forEach(this::log);
        return rendering;
    }

    /**
     * Empties the default system prompt if that saves enough tokens. It teaches nothing, and can be half of a short
     * example. The export keeps the empty prompt.
     */
    private Rendering withEmptySystem(Rendering original, ExampleSplit split) throws IOException {
        if (!data.kind().imitatesAnswers() || split.train() < MIN_EXAMPLES_FOR_EMPTY_SYSTEM) {
            return original;
        }
        if (StartingModel.of(files.onSample(original.draft()).training().model())
                .conventions()
                .isFineTuned()) {
            // The model has learnt to answer after its system prompt.
            return original;
        }
        RecipeDraft emptySystemDraft = original.draft().withText("data.system", "");
        ExampleLengths shorter;
        try {
            shorter = ExampleLengths.of(
                    reader.read(emptySystemDraft.withAll(ExampleFiles.ON_SAMPLE).with("data.sequence_length", 1))
                            .training());
        } catch (IllegalArgumentException e) {
            // the template has no system role
            return original;
        }
        double saving = 1 - shorter.mean() / original.lengths().mean();
        if (saving < MIN_TOKEN_SAVING
                || shorter.sortedLengths().size()
                        < original.lengths().sortedLengths().size()) {
            return original;
        }
        log(String.format(
                Locale.ROOT,
                "Prompt: the default system prompt is made empty, which saves %.0f %% of the tokens",
                100 * saving));
        return new Rendering(emptySystemDraft, shorter);
    }

    private void log(String line) {
        reader.console().println(line);
    }
}
