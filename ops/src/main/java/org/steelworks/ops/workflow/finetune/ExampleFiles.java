package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.ops.run.finetune.ReferenceAnswerCheck;

/**
 * Writes the files of a run on examples: the training part, the held-out part, and a sample for measurements. It also
 * reads a draft as a recipe on one of them. Blocks on I/O.
 */
record ExampleFiles(DraftReader reader, DetectedData data, TeacherPlanner teacher) {
    static final String SAMPLE = "sample.jsonl";

    /** The recipe overrides that make a measurement read only the sample. */
    static final List<String> ON_SAMPLE =
            List.of("data.train=[{path: " + OutputFolder.SPLIT + "/" + SAMPLE + "}]", "data.validation=[]");

    private static final int SAMPLE_ROWS = 2_000;
    private static final int SAMPLE_CHARACTERS = 2_000_000;
    private static final int COMPLETIONS = 8;

    /** A recipe on the sample, and the draft with the template that this recipe has by default. */
    record Sample(Recipe recipe, RecipeDraft draft) {}

    ExampleSplit split() throws IOException {
        Request request = reader.request();
        List<Path> validation = data.validation(reader);
        return data.barePrompts() || request.sets("distill.on_policy")
                ? ExampleSplit.writeWithBarePrompts(
                        data.layout(), validation, reader.folder().split())
                : ExampleSplit.write(
                        data.layout(),
                        validation,
                        data.kind(),
                        request.hasEnvironment()
                                ? ReferenceAnswerCheck.forEpisodes(
                                        !request.reward().isEmpty())
                                : ReferenceAnswerCheck.named(String.join(" ", request.reward())),
                        reader.folder().split());
    }

    /** Adds both parts, their columns, and the objective that trains on them. */
    RecipeDraft addTo(RecipeDraft first) {
        RecipeDraft draft = first.withPath("data.train", OutputFolder.SPLIT + "/" + ExampleSplit.TRAIN)
                .withPath("data.validation", OutputFolder.SPLIT + "/" + ExampleSplit.HELD_OUT);
        for (var field : new TreeMap<>(data.layout().fields()).entrySet()) {
            draft = draft.withText(field.getKey().recipeKey(), field.getValue());
        }
        return switch (data.kind()) {
            case SFT -> draft;
            // precomputing the reference would score all pairs, including those that the run has no time for
            case DPO ->
                draft.with("dpo.beta", FinetuneDefaults.DPO_BETA)
                        .with("dpo.sft_weight", FinetuneDefaults.DPO_SFT_WEIGHT)
                        .with("dpo.keep_reference", false);
            case GRPO -> withRewards(draft, reader.request().reward());
            case PRETRAIN, PREPARE, EVAL, PIPELINE, VERIFY ->
                throw new IllegalStateException(data.kind() + " has no examples");
        };
    }

    static RecipeDraft withRewards(RecipeDraft draft, List<String> reward) {
        // A short run stays close to the initial policy without a KL penalty. If all rewards of a step were equal,
        // an entropy bonus would be the only gradient, and Adam would scale it up to a full update.
        RecipeDraft grpo = draft.with("grpo.completions", COMPLETIONS)
                .with("grpo.entropy", 0.0)
                .with("grpo.kl", 0.0);
        if (ObjectiveSpec.Grpo.REWARDS.contains(String.join(" ", reward))) {
            return grpo.with("grpo.reward.name", reward.get(0));
        }
        return reward.isEmpty()
                ? grpo
                : grpo.with("grpo.reward.command", JSON.valueToTree(reward)).with("grpo.reward.record", true);
    }

    /** Writes the sample, downloads the tokenizer, and checks the teacher. Call it after {@link #split}. */
    Sample sample(RecipeDraft draft) throws IOException {
        writeSample();
        Recipe recipe = onSample(draft);
        reader.console().downloadTokenizer(recipe);
        teacher.check(recipe);
        return new Sample(
                recipe, draft.with("data.template", recipe.training().examples().template()));
    }

    Recipe onSample(RecipeDraft draft) {
        return trainingOn(SAMPLE, draft.withAll(ON_SAMPLE));
    }

    Recipe onHeldOut(RecipeDraft draft) {
        return trainingOn(ExampleSplit.HELD_OUT, draft.withAll(ON_SAMPLE));
    }

    /** Returns a recipe that trains on one file of the split. Its lengths are placeholders. */
    Recipe trainingOn(String file, RecipeDraft draft) {
        RecipeDraft onFile = draft.withPath("data.train", OutputFolder.SPLIT + "/" + file);
        return reader.read(
                data.kind().readsPromptsOnly()
                        ? onFile.with("grpo.prompt_tokens", 1).with("grpo.new_tokens", 1)
                        : onFile.with("data.sequence_length", 1));
    }

    /**
     * Copies the first training examples to a sample file. The training file is shuffled, so the sample is unbiased.
     */
    private void writeSample() throws IOException {
        try (BufferedReader in = Files.newBufferedReader(reader.folder().split().resolve(ExampleSplit.TRAIN));
                Writer out = Files.newBufferedWriter(reader.folder().split().resolve(SAMPLE))) {
            long characters = 0;
            String line = in.readLine();
            for (int rows = 0; line != null && rows < SAMPLE_ROWS && characters < SAMPLE_CHARACTERS; rows++) {
                out.write(line + "\n");
                characters += line.length();
                line = in.readLine();
            }
        }
    }
}
