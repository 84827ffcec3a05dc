package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.ledger.Fork;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.ForkKeyRule;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.Setting;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.ForkSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.InvalidMixture;
import org.steelworks.ops.run.data.RequestedWeights;
import org.steelworks.ops.run.data.RunDataState;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.ops.run.replay.RecordedRun;

/** Compares a fork's recipe with its parent's, and rejects unsupported changes. */
final class ForkChanges {

    private static final List<String> LENGTH_KEYS =
            List.of("train.steps", "train.epochs", "train.schedule.decay_steps");

    private ForkChanges() {}

    /**
     * Validates the fork, and returns the entry for its ledger.
     *
     * @throws IllegalArgumentException with the cause and the closest valid alternative
     */
    static Fork of(RecordedRun parent, Recipe recipe) throws IOException {
        ForkSpec fork = recipe.training().fork();
        parent.requireStep(fork.step(), 0);
        requireSeparateMirror(
                parent.spec().checkpoint().mirror(),
                recipe.training().checkpoint().mirror());
        Recipe parentSettings = parent.recipeOf(fork.step());
        requireSameOptimizer(
                parentSettings.training().train(), recipe.training().train());
        requireTeachable(parent, recipe.training());
        requireEnvironmentAsIn(parentSettings, hasEnvironment(recipe));
        Map<String, String> parentValues = Setting.yamlValuesByKey(parentSettings.settings());
        List<Fork.Change> changes = new ArrayList<>();
        Setting.yamlValuesByKey(recipe.settings()).forEach((key, text) -> {
            if (!text.equals(parentValues.get(key)) && !key.startsWith("fork.")) {
                if (!ForkKeyRule.mayChange(key)) {
                    throw new IllegalArgumentException(ForkKeyRule.refusal(key));
                }
                if (ForkKeyRule.isRecorded(key)) {
                    changes.add(new Fork.Change(key, parentValues.get(key), text));
                }
            }
        });
        if (recipe.spec().kind().isFineTuning()
                && changes.stream().anyMatch(change -> LENGTH_KEYS.contains(change.key()))) {
            // steel continue rewrites all of these keys, so a replay needs the old value of each
            LENGTH_KEYS.stream()
                    .filter(key ->
                            changes.stream().noneMatch(change -> change.key().equals(key)))
                    .map(key -> new Fork.Change(key, parentValues.get(key), parentValues.get(key)))
                    .toList()
                    .forEach(changes::add);
        }
        TrainSpec train = parent.prepared(recipe).train();
        if (train.steps() <= fork.step()) {
            throw new IllegalArgumentException("the fork would end at step " + train.steps()
                    + " and has nothing to train after step " + fork.step() + ": set train.steps above " + fork.step()
                    + ", give a cooldown, or fork at an earlier step");
        }
        requireSkippable(train, parentSettings.training().train(), fork.step());
        if (!fork.weights().isEmpty()) {
            data(parent, fork);
            changes.add(new Fork.Change(
                    "data.train weights",
                    weights(parent, fork.step()).toString(),
                    fork.weights().toString()));
        }
        return new Fork(parent.dir().toString(), fork.step(), changes);
    }

    /** Warns of unrequested differences between a fork and its parent, one sentence each. */
    static List<String> warnings(RecordedRun parent, Recipe recipe) throws IOException {
        long step = recipe.training().fork().step();
        Map<String, String> atForkStep =
                Setting.yamlValuesByKey(parent.recipeOf(step + 1).settings());
        Map<String, String> newest = Setting.yamlValuesByKey(parent.recipe().settings());
        List<String> warnings = new ArrayList<>();
        Setting.yamlValuesByKey(recipe.settings()).forEach((key, text) -> {
            // train.skip_samples needs no warning, because each entry affects one fixed step regardless of the fork
            // step.
            if (text.equals(newest.get(key))
                    && !text.equals(atForkStep.get(key))
                    && !key.equals("train.skip_samples")) {
                warnings.add("the fork inherits " + key + "=" + text
                        + " from its parent's newest settings, but the parent trained step " + (step + 1) + " with "
                        + atForkStep.get(key) + ". To keep that value, fork with --set " + key + "="
                        + atForkStep.get(key));
            }
        });
        parent.ledger().replayChapters().stream()
                .filter(chapter -> chapter.step() >= Math.max(1, step))
                .forEach(chapter ->
                        warnings.add("the fork does not inherit the chapter that its parent began after step "
                                + chapter.step() + " (" + chapter.differs() + "), so their later steps may differ"));
        Stream.of(
                        SettingsRule.checkMinimumRate(recipe.training().train()),
                        SettingsRule.checkTeacherWeight(recipe.training().train()),
                        SettingsRule.checkLearningRate(recipe.training()))
                .flatMap(Optional::stream)
                .map(SettingsRule.Warning::text)
                .forEach(warnings::add);
        return warnings;
    }

    private static void requireSameOptimizer(TrainSpec parent, TrainSpec fork) {
        if (parent.optimizer().name() != fork.optimizer().name()) {
            throw new IllegalArgumentException("train.optimizer.name cannot change from "
                    + parent.optimizer().name().key() + " to "
                    + fork.optimizer().name().key()
                    + " in a fork, which continues with its parent's optimizer state. Start a new run with"
                    + " model.init: RUN@STEP");
        }
    }

    private static void requireTeachable(RecordedRun parent, RunSpec.Training fork) throws IOException {
        if (parent.spec().traits().hasTeacher() != fork.traits().hasTeacher()) {
            throw new IllegalArgumentException(
                    "a fork can replace distill.teacher, but cannot "
                            + (fork.traits().hasTeacher() ? "add" : "remove")
                            + " it, because the run's kernels and metrics depend on it. Start a new run with model.init: RUN@STEP");
        }
        if (fork.kind().isFineTuning()
                && !fork.examples().takesBarePrompts()
                && TuningRun.barePrompts(parent.dir()) > 0) {
            throw new IllegalArgumentException("distill.on_policy must stay 1, because the run has only the prompts of "
                    + TuningRun.barePrompts(parent.dir()) + " examples. Start a new run with model.init: RUN@STEP");
        }
    }

    static void requireEnvironmentAsIn(Recipe parent, boolean forkHasEnvironment) {
        if (hasEnvironment(parent) != forkHasEnvironment) {
            throw new IllegalArgumentException(
                    "a fork can change " + FixedRecipeKeys.ENVIRONMENT_URL + ", but cannot "
                            + (forkHasEnvironment ? "add" : "remove")
                            + " it, because the run's samples and rewards depend on it. Start a new run with model.init: RUN@STEP");
        }
    }

    private static boolean hasEnvironment(Recipe recipe) {
        return recipe.spec().kind().hasRewards()
                && recipe.training().objective().grpo().feedback().hasEnvironment();
    }

    private static void requireSeparateMirror(String parent, String fork) {
        if (parent != null && fork != null && S3Url.parse(parent).contains(S3Url.parse(fork))) {
            throw new IllegalArgumentException("checkpoint.mirror " + fork
                    + " is in the parent's mirror, which a fork never changes: choose another one");
        }
    }

    private static void requireSkippable(TrainSpec train, TrainSpec parentSettings, long step) {
        for (long sample : train.skipSamples()) {
            long sampleStep = sample / train.globalBatch() + 1;
            if (!parentSettings.skips(sample) && sampleStep <= step) {
                throw new IllegalArgumentException(
                        "sample " + sample + " was trained in step " + sampleStep + ", which a fork at step " + step
                                + " keeps: fork at step " + (sampleStep - 1) + " or earlier");
            }
            if (!parentSettings.skips(sample) && sampleStep > train.steps()) {
                throw new IllegalArgumentException("sample " + sample + " belongs to step " + sampleStep
                        + ", but the fork ends at step " + train.steps() + ": leave it out");
            }
        }
    }

    /** The mixture weights of a step. */
    static List<Double> weights(RecordedRun parent, long step) throws IOException {
        return record(parent).weightsAt(step, RunDataState.weights(parent.spec()));
    }

    /** The fork's {@code data.json}. */
    static DataRecord data(RecordedRun parent, ForkSpec fork) throws IOException {
        RunSpec.Training spec = parent.spec();
        Map<String, Double> weightsBySet = new HashMap<>();
        fork.weights().forEach(weight -> weightsBySet.put(Integer.toString(weightsBySet.size()), weight));
        if (!weightsBySet.isEmpty()) {
            try {
                RequestedWeights.of(spec, weightsBySet);
            } catch (InvalidMixture e) {
                throw new IllegalArgumentException("the mixture cannot change: " + e.getMessage(), e);
            }
        }
        DataRecord record = record(parent).forked(fork.step(), fork.weights());
        record.ledger(RunDataState.weights(spec), spec.train().globalBatch());
        return record;
    }

    static DataRecord record(RecordedRun run) throws IOException {
        DataRecord record = RunDataFile.read(run.dir());
        if (record == null) {
            throw new NoSuchFileException(run.dir().resolve(RunDataFile.FILE)
                    + ": there is no such file; it lists the run's shards, so restore it");
        }
        return record;
    }
}
