package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskListener;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.finetune.SamplePrompts;
import org.steelworks.ops.run.finetune.TuningExamples;
import org.steelworks.ops.workflow.finetune.episode.HeldOutEpisodes;
import org.steelworks.ops.workflow.train.LocalDevices;

/** Lets the starting model and the fine-tuned one play the held-out episodes of a run with an environment. */
record EpisodeTrials(OutputFolder folder, RunSpec.Training run) {
    /** The fraction of the time budget for each of the two models. */
    private static final double TIME_FRACTION = 0.08;

    static boolean appliesTo(RunSpec.Training run) {
        return run.kind().hasRewards() && run.objective().grpo().feedback().hasEnvironment();
    }

    /** Returns the rows of one of the split's files, as JSON. */
    List<String> rows(String file) throws IOException {
        return SamplePrompts.read(
                        folder.split().resolve(file),
                        run.examples().fields(),
                        run.objective().grpo())
                .rows()
                .stream()
                .map(SamplePrompts.Row::rewardInputs)
                .toList();
    }

    /** Returns the starting model's episodes. They are played once, within this run's limits, and cached in the output folder. */
    HeldOutEpisodes before(FinetuneConsole console, ModelDevice device, double budgetSeconds) throws IOException {
        if (Files.exists(folder.initialEpisodesFile())) {
            return JSON.readValue(folder.initialEpisodesFile().toFile(), HeldOutEpisodes.class);
        }

        ObjectiveSpec.Grpo grpo = run.objective().grpo();
        HeldOutEpisodes.Limits limits = new HeldOutEpisodes.Limits(
                grpo.promptTokens(), grpo.newTokens(), Integer.MAX_VALUE, TIME_FRACTION * budgetSeconds);
        Play task = new Play(
                this,
                console.localStep(Path.of(run.model().init())),
                HeldOutQuestions.keepsFourBits(run, device),
                device,
                limits);
        HeldOutEpisodes before = play(ChildTasks.beforeWorkers(device.isGpu()), task, console);
        OutputFolder.publish(folder.initialEpisodesFile(), JSON.writeValueAsString(before));
        return before;
    }

    /** Plays the same episodes with the fine-tuned model. */
    HeldOutEpisodes after(Path model, HeldOutEpisodes before, FinetuneConsole console) throws IOException {
        console.note("Playing held-out episodes with the fine-tuned model");
        return play(
                ChildTasks.IN_PROCESS,
                new Play(this, model, false, LocalDevices.forInference(run), before.repetition()),
                console);
    }

    private static HeldOutEpisodes play(ChildTasks tasks, Play task, FinetuneConsole console) throws IOException {
        return tasks.run(task, new TaskListener() {
            @Override
            public void onPartialResult(Object message) {
                console.println((String) message);
            }
        });
    }

    /** @param nf4 whether the model is quantized to 4 bits as it is loaded */
    private record Play(
            EpisodeTrials trials, Path model, boolean nf4, ModelDevice device, HeldOutEpisodes.Limits limits)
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
            try (LanguageModel loaded =
                    LanguageModel.load(new ModelChoice(model, null, null, Thinking.AUTO, nf4), device)) {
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
