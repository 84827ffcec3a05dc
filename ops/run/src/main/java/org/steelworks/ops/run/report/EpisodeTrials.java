package org.steelworks.ops.run.report;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskListener;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.finetune.SamplePrompts;
import org.steelworks.ops.run.finetune.TuningExamples;

/**
 * Lets the starting model and the fine-tuned one play the held-out episodes of a run with an environment.
 *
 * @param split the folder that has the held-out rows, and caches the starting model's episodes
 */
public record EpisodeTrials(Path split, RunSpec.Training run) {
    /** The fraction of the time budget for each of the two models. */
    private static final double TIME_FRACTION = 0.08;

    static boolean appliesTo(RunSpec.Training run) {
        return run.kind().hasRewards() && run.objective().grpo().feedback().hasEnvironment();
    }

    /** Returns the rows of one of the split's files, as JSON. */
    public List<String> rows(String file) throws IOException {
        return SamplePrompts.read(
                        split.resolve(file),
                        run.examples().fields(),
                        run.objective().grpo())
                .rows()
                .stream()
                .map(SamplePrompts.Row::rewardInputs)
                .toList();
    }

    /** Returns the starting model's episodes. They are played once, within this run's limits, and cached. */
    public HeldOutEpisodes before(TrialConsole console, ModelDevice device, double budgetSeconds) throws IOException {
        Path file = split.resolve("episodes.json");
        if (Files.exists(file)) {
            return JSON.readValue(file.toFile(), HeldOutEpisodes.class);
        }

        ObjectiveSpec.Grpo grpo = run.objective().grpo();
        HeldOutEpisodes.Limits limits = new HeldOutEpisodes.Limits(
                grpo.promptTokens(), grpo.newTokens(), Integer.MAX_VALUE, TIME_FRACTION * budgetSeconds);
        Play task = new Play(this, console.localStep(Path.of(run.model().init())), true, device, limits);
        HeldOutEpisodes before = play(ChildTasks.beforeWorkers(device.isGpu()), task, console);
        Disk.replace(file, JSON.writeValueAsString(before));
        return before;
    }

    /** Plays the same episodes with the fine-tuned model. */
    HeldOutEpisodes after(Path model, ModelDevice device, HeldOutEpisodes before, TrialConsole console)
            throws IOException {
        console.note("Playing held-out episodes with the fine-tuned model");
        return play(ChildTasks.IN_PROCESS, new Play(this, model, false, device, before.repetition()), console);
    }

    private static HeldOutEpisodes play(ChildTasks tasks, Play task, TrialConsole console) throws IOException {
        return tasks.run(task, new TaskListener() {
            @Override
            public void onPartialResult(Object message) {
                console.println((String) message);
            }
        });
    }

    /** @param isStart whether it is the starting model */
    private record Play(
            EpisodeTrials trials, Path model, boolean isStart, ModelDevice device, HeldOutEpisodes.Limits limits)
            implements ChildTask<HeldOutEpisodes> {
        @Override
        public Kind kind() {
            return Kind.JOB;
        }

        @Override
        public String activity() {
            return "playing the held-out episodes with " + model;
        }

        @Override
        public HeldOutEpisodes run(TaskProgress progress) throws IOException {
            try (LanguageModel loaded = HeldOutAnswers.load(model, trials.run, device, isStart)) {
                loaded.useTemplate(TuningExamples.request(trials.run).template());
                return HeldOutEpisodes.play(
                        loaded,
                        trials.run.objective().grpo(),
                        trials.rows(ExampleSplit.HELD_OUT),
                        limits,
                        progress::sendPartialResult);
            }
        }
    }
}
