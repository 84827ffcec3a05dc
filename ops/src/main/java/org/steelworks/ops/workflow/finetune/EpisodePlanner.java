package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.finetune.example.RowsRequest;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.eval.episode.EpisodeJson;
import org.steelworks.eval.episode.EpisodeStart;
import org.steelworks.ops.run.export.UntrainedTokens;
import org.steelworks.ops.run.finetune.TuningExamples;
import org.steelworks.ops.run.play.EpisodeSettings;
import org.steelworks.ops.run.play.LiveEpisodes;
import org.steelworks.ops.run.recipe.StartingModel;
import org.steelworks.ops.run.report.EpisodeTrials;
import org.steelworks.ops.run.report.HeldOutEpisodes;
import org.steelworks.ops.workflow.finetune.episode.EpisodeLengthRule;
import org.steelworks.text.tokens.Tokenizer;

/** Plans a run on the tasks of an environment: the size of a group, and the limits of an episode. Blocks on the network. */
final class EpisodePlanner implements Planner.DataPlanner {
    /** The number of episodes that a worker on a GPU can use. */
    private static final int GPU_EPISODES = 256;

    /** Of each file, the environment shows the prompts of this many first rows, and of as many longest ones. */
    private static final int OPENED_ROWS = 12;

    private final DraftReader reader;
    private final ExampleFiles examples;
    private final DevicePlanner devices;
    private final ModelTrials trials;
    private int groupsAtOnce = 1;
    private boolean hasEndlessTasks;

    EpisodePlanner(DraftReader reader, ExampleFiles examples, DevicePlanner devices, ModelTrials trials) {
        this.reader = reader;
        this.examples = examples;
        this.devices = devices;
        this.trials = trials;
    }

    @Override
    public void preview(RecipeDraft first) throws IOException {
        ExampleFiles.Sample sample = sampleTasks(first, examples.split());
        measurePrompts(sample.recipe().training(), List.of(ExampleFiles.SAMPLE));
    }

    @Override
    public Planner.Basis prepare(RecipeDraft first) throws IOException {
        ExampleSplit split = examples.split();
        ExampleFiles.Sample sample = sampleTasks(first, split);
        RunSpec.Training run = sample.recipe().training();
        IntSummaryStatistics prompts = measurePrompts(run, List.of(ExampleFiles.SAMPLE, ExampleSplit.HELD_OUT));
        DevicePlanner device = devices.supporting(run);
        device.requireMemory(sample);
        reader.console().download(sample.recipe());
        FinetuneRule.Model model = FinetuneRule.Model.of(run)
                .withHasUntrainedTokens(UntrainedTokens.of(run).isPresent());
        Planner.Basis basis =
                device.basis(sample.draft(), ExampleFiles.ON_SAMPLE, run, model, data(run, split, prompts));
        return basis.withSampling(chooseLength(basis.costs().draft(), basis.rule(), prompts, basis.quantizes()));
    }

    /** Reports the split, and checks that the environment answers before anything is downloaded. */
    private ExampleFiles.Sample sampleTasks(RecipeDraft first, ExampleSplit split) throws IOException {
        RecipeDraft draft = examples.addTo(first);
        split.report().forEach(this::log);
        log(String.format(
                Locale.ROOT,
                "Data:   tasks of an environment, so %s; %,d to train on and %,d held out",
                examples.data().kind(),
                split.train(),
                split.heldOut()));
        int groupSize = groupSize(
                examples.trainingOn(ExampleSplit.TRAIN, draft).training(),
                devices.hardware().hasGpus());
        return examples.sample(draft.with("grpo.completions", groupSize));
    }

    /**
     * Checks that the environment answers, and returns the number of episodes in a group.
     *
     * @throws IllegalArgumentException if the environment cannot hold a group
     */
    private int groupSize(RunSpec.Training run, boolean usesGpus) {
        ObjectiveSpec.Grpo grpo = run.objective().grpo();
        EnvironmentSpec environment = grpo.feedback().environment();
        int capacity = LiveEpisodes.capacity(
                environment, Math.max(2 * grpo.completions(), usesGpus ? GPU_EPISODES : 0), this::log);
        int minimum = reader.request().sets("grpo.completions") ? grpo.completions() : 2;
        if (capacity < minimum) {
            throw new IllegalArgumentException("the environment " + environment.url() + " holds " + capacity
                    + (capacity == 1 ? " episode" : " episodes") + " at a time, but GRPO plays a group of "
                    + grpo.completions() + " together: start the server with a max_concurrent_envs of at least "
                    + grpo.completions());
        }
        int size = Math.min(capacity, grpo.completions());
        if (size < grpo.completions()) {
            log("warning: a group has only " + size
                    + " episodes, because the environment holds no more. The model learns better with a max_concurrent_envs of "
                    + grpo.completions());
        }
        groupsAtOnce = capacity / size;
        return size;
    }

    /**
     * Begins some episodes, shows the first prompt, and returns the lengths of all. It needs no weights.
     *
     * @param files some files of the split
     */
    private IntSummaryStatistics measurePrompts(RunSpec.Training run, List<String> files) throws IOException {
        List<EpisodeStart> starts = new ArrayList<>();
        for (String file : files) {
            List<String> rows = new EpisodeTrials(reader.folder().split(), run).rows(file);
            Stream<Integer> longest = IntStream.range(0, rows.size())
                    .boxed()
                    .sorted(Comparator.comparingInt(row -> -rows.get(row).length()));
            Stream.concat(IntStream.range(0, rows.size()).boxed().limit(OPENED_ROWS), longest.limit(OPENED_ROWS))
                    .distinct()
                    .forEach(row -> starts.add(EpisodeStart.forEvaluation(rows.get(row), row)));
        }
        for (EpisodeStart start : starts) {
            hasEndlessTasks |= !CanonicalJson.read(start.row(), "a row")
                    .path(EpisodeRow.RESET)
                    .has("seed");
        }
        FeedbackSpec withoutProgram = new FeedbackSpec(
                true, 1, List.of(), run.objective().grpo().feedback().environment());
        RowsRequest request = TuningExamples.request(run);
        int contextLength = run.model().spec().maxPositions();
        try (Tokenizer tokenizer = Tokenizer.open(request.tokenizer());
                LiveEpisodes runner = new LiveEpisodes(
                        new EpisodeSettings(withoutProgram, List.of(), Integer.MAX_VALUE, 1),
                        StartingModel.of(run.model()).conventions().withTemplate(request.template(), tokenizer),
                        tokenizer,
                        this::log)) {
            List<Episode> opened = runner.open(starts);
            FirstExample.ofEpisode(
                            tokenizer.decode(opened.get(0).prompt(), false),
                            opened.get(0).dialogue().tools())
                    .forEach(this::log);
            IntSummaryStatistics lengths =
                    opened.stream().mapToInt(episode -> episode.prompt().length).summaryStatistics();
            if (lengths.getMax() >= contextLength) {
                throw new IllegalArgumentException(
                        "an episode's prompt has " + lengths.getMax()
                                + " tokens with its first observation and its tools, which fills the model's context of "
                                + contextLength
                                + ": choose a shorter field with --set grpo.environment.observation=FIELD, or use a model with a longer context");
            }
            return lengths;
        }
    }

    /** Returns the facts for {@link FinetuneRule}, once the group's size and the prompts are known. */
    private FinetuneRule.Data data(RunSpec.Training run, ExampleSplit split, IntSummaryStatistics prompts) {
        int promptTokens = (int) reader.userDraft()
                .count("grpo.prompt_tokens")
                .orElse(EpisodeLengthRule.promptTokens(
                        prompts.getMax(), run.model().spec().maxPositions()));
        return new FinetuneRule.Data(run.kind(), split.train(), split.heldOut(), List.of(promptTokens), 0)
                .withEpisodes(new FinetuneRule.Episodes(groupsAtOnce, hasEndlessTasks));
    }

    /**
     * Chooses the length of an episode from those that the starting model plays.
     *
     * @param nf4 whether the run will store the model in 4 bits
     */
    private SamplingPlanner.Choice chooseLength(
            RecipeDraft draft, FinetuneRule rule, IntSummaryStatistics prompts, boolean nf4) throws IOException {
        RecipeDraft sized = (nf4 ? StepCosts.withAdapter(draft, reader.request(), true) : draft)
                .with("grpo.prompt_tokens", rule.shapes().maxLength());
        int turns = reader.read(sized.with("grpo.new_tokens", 1))
                .training()
                .objective()
                .grpo()
                .feedback()
                .environment()
                .turns();
        int newTokens = EpisodeLengthRule.trialTokens(
                turns, Math.max(1, rule.model().contextLength() - rule.shapes().maxLength()));
        RunSpec.Training run =
                reader.read(sized.with("grpo.new_tokens", newTokens)).training();
        List<String> typical = List.of();
        if (trials.canTry(run)) {
            HeldOutEpisodes before = trials.initialEpisodes(run);
            FirstExample.ofPlayedEpisode(before.episodes().getFirst().episode()).forEach(this::log);
            check(before);
            newTokens = reader.request().sets("grpo.new_tokens")
                    ? before.newTokens()
                    : EpisodeLengthRule.newTokens(before, turns);
            typical = List.of(
                    "grpo.prompt_tokens=" + Math.round(prompts.getAverage()),
                    "grpo.new_tokens=" + EpisodeLengthRule.typicalTokens(before, turns));
        }
        log("Sample: groups of " + run.objective().grpo().completions() + " episodes, with up to " + turns
                + " turns and " + newTokens + " tokens after the prompt");
        return new SamplingPlanner.Choice(
                draft.with("grpo.temperature", 1.0).with("grpo.new_tokens", newTokens), newTokens, typical);
    }

    private void check(HeldOutEpisodes before) {
        if (before.mean(EpisodeJson.IS_REWARDED) == 0) {
            throw new IllegalArgumentException(
                    "none of " + before.episodes().size()
                            + " held-out episodes got a reward, so the run would have nothing to learn from: score the episodes with --reward PROGRAM, or start from a model that reaches the environment's rewards");
        }
        log("Start:  the model succeeds in " + before.successes().correct() + " of "
                + before.episodes().size() + " held-out episodes");
        if (before.mean(EpisodeJson.CUT_OFF) > 0.5) {
            log(
                    "warning: most of these episodes were cut off. If the task needs more room, raise --turns, or give more than "
                            + before.newTokens() + " tokens with --set grpo.new_tokens=N");
        }
    }

    private void log(String line) {
        reader.console().println(line);
    }
}
