package org.steelworks.core.recipe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import org.steelworks.core.recipe.type.ScalarTypes;
import org.steelworks.core.recipe.yaml.Origin;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.spec.TrainSpec.Kernels;
import org.steelworks.core.spec.TrainSpec.ValidationRule;

/**
 * The keys whose default, {@code auto}, is decided when a run starts. Only then are the shards known, which may be on
 * another machine. The run's resolved recipe records the decision. Until then, a spec has the values of runs that
 * recorded none: Qwen's padding token and the validation rule {@code first}.
 */
public final class AutoKeys {
    public static final String IGNORE_INDEX = "train.ignore_index";
    public static final String VALIDATION_RULE = "train.validation_rule";

    static final String KERNELS = "train.kernels";
    static final String AUTO = ScalarTypes.IntegerOrAuto.AUTO;

    private static final int QWEN_PADDING = 151_643;
    private static final Origin RUN_ORIGIN = new Origin(Origin.Kind.DERIVED, "from the run that is resumed");
    private static final Origin EARLIER_JOB_ORIGIN = new Origin(Origin.Kind.DERIVED, "for a job of an earlier release");

    private AutoKeys() {}

    static int ignoreIndex(Object value) {
        if (value == null) {
            return TrainSpec.IGNORE_NOTHING;
        }
        return value.equals(AUTO) ? QWEN_PADDING : Math.toIntExact((long) value);
    }

    /** Returns the rule that a run's recorded value stands for. */
    public static ValidationRule validationRule(String recorded) {
        return Keyed.find(ValidationRule.class, recorded).orElse(ValidationRule.FIRST);
    }

    /** Whether the recipe has this key and leaves it to the run. */
    public static boolean isOpen(Recipe recipe, String key) {
        return recipe.settings().stream()
                .anyMatch(setting -> setting.key().equals(key) && setting.text().equals(AUTO));
    }

    /** Whether this value of a key leaves it to the run. */
    public static boolean isOpen(String key, String value) {
        return (key.equals(IGNORE_INDEX) || key.equals(VALIDATION_RULE)) && value.equals(AUTO);
    }

    /** Returns the values of a run's recorded recipe, with the rule that a run without one has. */
    public static Map<String, String> ofRecordedRun(Map<String, String> values) {
        Map<String, String> decided = new LinkedHashMap<>(values);
        decided.computeIfPresent(
                VALIDATION_RULE, (key, recorded) -> validationRule(recorded).key());
        return decided;
    }

    /** Whether two values of a key may mean the same, because one of them is left to the run. */
    static boolean mayAgree(String key, String first, String second) {
        return isOpen(key, first) || isOpen(key, second);
    }

    /** Gives a new run the current validation rule, unless the recipe names one. */
    public static Recipe withCurrentRule(Recipe recipe) {
        // The two rules are equal in pretraining, which keeps the name that its earlier runs have.
        ValidationRule rule = recipe.spec().kind().isFineTuning() ? ValidationRule.POOLED : ValidationRule.SPREAD;
        return withRule(recipe, rule, new Origin(Origin.Kind.DERIVED, "for a new run"));
    }

    /**
     * Decides all open keys of a new run.
     *
     * @param ignoreIndex the id that the shards call for, or empty if they have no index
     */
    public static Recipe ofNewRun(Recipe recipe, OptionalInt ignoreIndex) {
        String source =
                ignoreIndex.isPresent() ? "from the shards' padding and end tokens" : "for shards without an index";
        return withIgnoreIndex(
                withCurrentRule(recipe), ignoreIndex.orElse(QWEN_PADDING), new Origin(Origin.Kind.DERIVED, source));
    }

    /** Gives the open keys the values of an existing run, as far as its recipe records them. */
    public static Recipe inheritFromRun(Recipe recipe, FixedRecipeKeys run) {
        String id = run.values().getOrDefault(IGNORE_INDEX, AUTO);
        String rule = run.values().getOrDefault(VALIDATION_RULE, AUTO);
        Recipe decided = id.equals(AUTO) ? recipe : withIgnoreIndex(recipe, Integer.parseInt(id), RUN_ORIGIN);
        return rule.equals(AUTO) ? decided : withRule(decided, validationRule(rule), RUN_ORIGIN);
    }

    /** Resolves the recipe and its stages as earlier versions did, which always wrote {@code train.ignore_index}. */
    public static Recipe withLegacyDefaults(Recipe recipe) {
        Recipe resolved = withIgnoreIndex(recipe, QWEN_PADDING, RUN_ORIGIN);
        return new Recipe(
                resolved.spec(),
                resolved.settings(),
                resolved.stages().stream().map(AutoKeys::withLegacyDefaults).toList());
    }

    /**
     * Decides the open keys of a job that a release without these keys accepted. Its run and its stages then compute what
     * that release would have, even if they were still queued at the upgrade. Blocks on disk I/O.
     *
     * @param dir the job's folder
     */
    public static Recipe ofEarlierJob(Recipe recipe, Path dir) throws IOException {
        // A run that the earlier release started has its choices already, and so has a fork's parent.
        boolean decided = recipe.spec().kind().trains()
                && (recipe.training().fork() != null
                        || (RunInputCopies.hasStarted(dir) && !recordsEarlierKernels(dir)));
        return decided ? recipe : withEarlierChoices(recipe);
    }

    /**
     * Gives a job that a release without the rule {@code pooled} accepted the rule of that release. A fork and a run with
     * steps have theirs already. A pipeline's stages are jobs of their own. Blocks on disk I/O.
     */
    public static Recipe ofJobBeforePooling(Recipe recipe, Path dir) {
        return recipe.spec().kind().isFineTuning()
                        && recipe.training().fork() == null
                        && !RunInputCopies.hasStarted(dir)
                ? withRule(recipe, ValidationRule.SPREAD, EARLIER_JOB_ORIGIN)
                : recipe;
    }

    private static boolean recordsEarlierKernels(Path run) throws IOException {
        return Files.exists(run.resolve(RunInputCopies.RECIPE))
                && Kernels.LIBTORCH
                        .key()
                        .equals(RunInputCopies.recordedValues(run).text(KERNELS));
    }

    private static Recipe withEarlierChoices(Recipe recipe) {
        Recipe decided = decide(
                withRule(recipe, ValidationRule.FIRST, EARLIER_JOB_ORIGIN),
                new Setting(KERNELS, Kernels.LIBTORCH.key(), EARLIER_JOB_ORIGIN),
                train -> train.withKernels(Kernels.LIBTORCH));
        return new Recipe(
                decided.spec(),
                decided.settings(),
                decided.stages().stream().map(AutoKeys::withEarlierChoices).toList());
    }

    private static Recipe withIgnoreIndex(Recipe recipe, int id, Origin origin) {
        return decide(
                recipe, new Setting(IGNORE_INDEX, Integer.toString(id), origin), train -> train.withIgnoreIndex(id));
    }

    private static Recipe withRule(Recipe recipe, ValidationRule rule, Origin origin) {
        return decide(
                recipe, new Setting(VALIDATION_RULE, rule.key(), origin), train -> train.withValidationRule(rule));
    }

    private static Recipe decide(Recipe recipe, Setting decided, UnaryOperator<TrainSpec> change) {
        if (!isOpen(recipe, decided.key())) {
            return recipe;
        }
        RunSpec.Training run = recipe.training();
        return new Recipe(
                run.withTraining(change.apply(run.train()), run.objective()),
                recipe.settings().stream()
                        .map(setting -> setting.key().equals(decided.key()) ? decided : setting)
                        .toList(),
                recipe.stages());
    }
}
