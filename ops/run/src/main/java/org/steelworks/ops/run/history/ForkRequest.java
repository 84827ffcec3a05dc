package org.steelworks.ops.run.history;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.ForkKeyRule;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeResources;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.optim.LearningRateSchedule;
import org.steelworks.ops.run.data.RunDataState;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.recipe.ReportSettings;
import org.steelworks.ops.run.replay.RecordedRun;

/**
 * The user's options for a fork.
 *
 * @param step the last step taken from the parent
 * @param sets {@code key=value} overrides, as for {@code --set}; {@code data.train.N.weight} sets the weight of one
 *     dataset
 * @param skip samples to skip in addition to those that the parent skips
 * @param cooldown the steps of a linear learning-rate decay to zero, after which the fork ends; 0 for none
 */
public record ForkRequest(long step, List<String> sets, List<Long> skip, long cooldown) {

    private static final String DATA_KEY = "data.train";
    private static final Pattern WEIGHT = Pattern.compile("data\\.train(?:\\.([0-9]{1,9})|\\[([0-9]{1,9})])\\.weight");
    private static final String STEPS = "train.steps";
    private static final String EPOCHS = "train.epochs";
    private static final String DECAY = "train.schedule.decay_steps";

    public ForkRequest {
        sets = List.copyOf(sets);
        skip = List.copyOf(skip);
        if (cooldown < 0 || cooldown > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("a cooldown of " + cooldown + " steps is not possible: give 1 or more");
        }
        // check the keys first, because parsing a value may open a file
        for (String override : sets) {
            String key = key(override);
            if (!ForkKeyRule.mayChange(key) && !isMixture(override)) {
                throw new IllegalArgumentException(ForkKeyRule.refusal(key));
            }
            boolean affectsSchedule = key.startsWith("train.schedule")
                    || Set.of(STEPS, EPOCHS, "train.optimizer.lr").contains(key);
            if (cooldown > 0 && affectsSchedule) {
                throw new IllegalArgumentException(
                        "a cooldown sets the learning rate, its schedule and the number of steps: leave out " + key);
            }
        }
    }

    private static String key(String override) {
        return override.substring(0, override.contains("=") ? override.indexOf('=') : override.length())
                .strip();
    }

    private static boolean isMixture(String override) {
        return key(override).equals(DATA_KEY) || WEIGHT.matcher(key(override)).matches();
    }

    /** The overrides that name a model, which {@link #recipe} opens. */
    public List<String> modelOverrides() {
        return sets.stream()
                .filter(override -> key(override).equals(FixedRecipeKeys.TEACHER))
                .toList();
    }

    /**
     * Returns a copy in which a teacher that exists relative to {@code folder} has an absolute path.
     *
     * @param uploads the paths on a cluster that replace some of the {@link #localInputs}
     */
    public ForkRequest resolvedIn(Path folder, Map<String, String> uploads) {
        List<String> resolved = new ArrayList<>();
        for (String override : sets) {
            resolved.add(localModel(override, folder)
                    .map(path -> key(override) + "="
                            + TextNode.valueOf(uploads.getOrDefault(path.toString(), path.toString())))
                    .orElse(override));
        }
        return new ForkRequest(step, resolved, skip, cooldown);
    }

    /** The absolute paths of the new inputs that exist relative to {@code folder}. */
    public List<Path> localInputs(Path folder) {
        return sets.stream()
                .flatMap(override -> localModel(override, folder).stream())
                .toList();
    }

    private Optional<Path> localModel(String override, Path folder) {
        String value = override.substring(override.indexOf('=') + 1).strip();
        if (!modelOverrides().contains(override) || value.isEmpty()) {
            return Optional.empty();
        }
        // A value is YAML, so its path may be in quotes.
        return Stream.of(value, value.replaceFirst("^([\"'])(.+)\\1$", "$2"))
                .map(folder::resolve)
                .filter(path -> Files.exists(StepName.folderOf(path)))
                .map(Path::normalize)
                .findFirst();
    }

    private boolean overrides(String key) {
        return sets.stream().anyMatch(override -> key(override).equals(key));
    }

    /**
     * Builds the fork's recipe. Training it in a new folder creates the fork.
     *
     * @throws IllegalArgumentException if these options are invalid for the parent
     */
    public Recipe recipe(RecordedRun parent) throws IOException {
        parent.requireStep(step, 0);
        List<String> urls = sets.stream()
                .filter(override -> key(override).equals(FixedRecipeKeys.ENVIRONMENT_URL))
                .toList();
        if (!urls.isEmpty()) {
            // Reading the recipe would blame the keys that depend on the URL instead.
            ForkChanges.requireEnvironmentAsIn(
                    parent.recipe(),
                    !RecipeResources.ofOptions(urls, parent.dir()).isEmpty());
        }
        List<String> options = new ArrayList<>(List.of(
                "fork.run=" + TextNode.valueOf(parent.dir().toString()),
                "fork.step=" + step,
                "fork.weights=" + weights(parent),
                "checkpoint.dir=null"));
        if (parent.spec().checkpoint().mirror() != null) {
            options.add("checkpoint.mirror=null");
        }
        // A report needs the parent's source files, which a fork does not.
        if (ReportSettings.of(parent.recipe()).isWanted()) {
            options.add(FixedRecipeKeys.REPORT_MINUTES + "=0");
        }
        options.addAll(cooldown > 0 ? cooldown(parent) : lengthOverrides(parent));
        sets.stream().filter(override -> !isMixture(override)).forEach(options::add);
        if (!skip.isEmpty()) {
            SortedSet<Long> all =
                    new TreeSet<>(parent.read(options).training().train().skipSamples());
            all.addAll(skip);
            options.add("train.skip_samples=" + all);
        }
        Recipe recipe = parent.read(options);
        ForkChanges.of(parent, recipe);
        return recipe;
    }

    /**
     * Returns the overrides implied by a new run length. In fine-tuning, setting steps or epochs clears the other. In
     * pretraining, an LR decay that ended at the parent's last step is moved to end at the fork's last step.
     */
    private List<String> lengthOverrides(RecordedRun parent) {
        List<String> options = new ArrayList<>();
        TrainSpec train = parent.spec().train();
        boolean isFineTuning = parent.spec().kind().isFineTuning();
        if (isFineTuning && (overrides(STEPS) || overrides(EPOCHS))) {
            options.addAll(List.of(STEPS + "=0", EPOCHS + "=0"));
        }
        if (train.schedule().decaySteps() == train.steps()) {
            sets.stream()
                    .filter(override -> !isFineTuning && key(override).equals(STEPS) && override.contains("="))
                    .forEach(override -> options.add(DECAY + override.substring(override.indexOf('='))));
        }
        return options;
    }

    /**
     * Expresses the cooldown as a linear schedule whose warm-up ends at the fork step, so that the recipe fully
     * describes it.
     */
    private List<String> cooldown(RecordedRun parent) throws IOException {
        TrainSpec train = parent.prepared(parent.recipeOf(step)).train();
        double rate = step == 0 ? 0 : LearningRateSchedule.of(train).rate(step - 1);
        if (rate == 0) {
            throw new IllegalArgumentException("the learning rate of " + parent.dir() + " is 0 at step " + step
                    + ", so there is nothing to cool down: choose another step");
        }
        List<String> options = new ArrayList<>(List.of(
                STEPS + "=" + (step + cooldown),
                DECAY + "=" + (step + cooldown),
                "train.optimizer.lr=" + rate,
                "train.schedule.name=linear",
                "train.schedule.warmup_steps=" + step,
                "train.schedule.min_lr=0",
                "train.schedule.micro_steps=1"));
        if (parent.spec().kind().isFineTuning()) {
            options.add(EPOCHS + "=0");
        }
        return options;
    }

    /** The weights of all sets after the fork step, or empty if no override changes a weight. */
    private List<Double> weights(RecordedRun parent) throws IOException {
        if (sets.stream().noneMatch(ForkRequest::isMixture)) {
            return List.of();
        }
        List<Double> weights = new ArrayList<>(ForkChanges.weights(parent, step));
        ExamplesSpec examples = parent.spec().examples();
        if (examples != null && ExamplesSpec.Source.isConcatenated(examples.train())) {
            if (weights.size() == 1) {
                throw new IllegalArgumentException(
                        "the run's files were joined into one data set, because they have no weights and data.order is not permuted: start a new run with weights");
            }
            if (weights.equals(RunDataState.weights(parent.spec()))) {
                // as in a recipe: once a file has a weight, the others have the weight 1
                Collections.fill(weights, 1.0);
            }
        }
        for (String override : sets) {
            Matcher matcher = WEIGHT.matcher(key(override));
            if (matcher.matches()) {
                int setIndex = Integer.parseInt(matcher.group(1) == null ? matcher.group(2) : matcher.group(1));
                if (setIndex >= weights.size()) {
                    throw new IllegalArgumentException(
                            override + ": the run has " + weights.size() + " data sets; count them from 0");
                }
                weights.set(setIndex, parseWeight(override));
            } else if (key(override).equals(DATA_KEY)) {
                weights = new ArrayList<>(weightsFromList(parent, override));
            }
        }
        return weights;
    }

    private static double parseWeight(String override) {
        try {
            return Double.parseDouble(override.substring(override.indexOf('=') + 1));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    override + ": the weight is not a number; write for example " + key(override) + "=2.5", e);
        }
    }

    /**
     * Returns the weights of a complete {@code data.train} override, which may differ from the parent's only in its
     * weights.
     */
    private static List<Double> weightsFromList(RecordedRun parent, String override) throws IOException {
        List<DataSpec.ShardSource> parentSources = sources(parent.recipe().training());
        RunSpec.Training changed = parent.read(List.of(override)).training();
        List<DataSpec.ShardSource> requested = sources(changed);
        if (!requested.stream()
                .map(DataSpec.ShardSource::path)
                .toList()
                .equals(parentSources.stream().map(DataSpec.ShardSource::path).toList())) {
            throw new IllegalArgumentException(
                    DATA_KEY + " cannot name other data in a fork, only other weights: write for"
                            + " example data.train.0.weight=2. steel data add gives a pretraining run more shards");
        }
        if (changed.examples() != null
                && ExamplesSpec.Source.isConcatenated(changed.examples().train())) {
            return TuningRun.sampleCounts(parent.dir()).stream()
                    .map(Long::doubleValue)
                    .toList();
        }
        return requested.stream().map(DataSpec.ShardSource::weight).toList();
    }

    private static List<DataSpec.ShardSource> sources(RunSpec.Training spec) {
        return spec.examples() == null
                ? spec.data().train()
                : spec.examples().train().stream()
                        .map(source -> new DataSpec.ShardSource(source.path(), source.weight()))
                        .toList();
    }
}
