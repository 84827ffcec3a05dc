package org.steelworks.core.recipe;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.recipe.type.SourceTypes;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.SpecDigest.ChangeableValues;
import org.steelworks.core.spec.TrainSpec;

/**
 * The recipe settings that must not change during a run: all except file locations and the keys that
 * {@link #mayChange}. File contents are not compared here.
 *
 * @param values the text of each setting, sorted by dotted key
 * @param inputs the path, URL or hub name of each model, tokenizer and example file that the recipe names. The keys of
 *     example files end with their position, as in {@code data.train.0}
 * @param rewardCommand the words of {@code grpo.reward.command}; empty without one
 * @param changeable null unless the recipe trains
 */
public record FixedRecipeKeys(
        Map<String, String> values,
        Map<String, String> inputs,
        List<String> rewardCommand,
        ChangeableValues changeable) {
    private static final String STEPS = "train.steps";
    /** The key for the number of threads that a worker's kernels use. */
    public static final String THREADS = "cluster.threads_per_worker";

    public static final String INIT = "model.init";
    public static final String CONFIG = "model.config";
    public static final String TOKENIZER = "model.tokenizer";
    public static final String REFERENCE = "dpo.reference";
    public static final String TEACHER = "distill.teacher";
    public static final String REWARD_COMMAND = "grpo.reward.command";
    public static final String ENVIRONMENT_URL = "grpo.environment.url";
    public static final String TRAIN_DATA = "data.train";
    public static final String VALIDATION_DATA = "data.validation";

    private static final String VALIDATE_EVERY = "train.validate_every";
    private static final String VALIDATE_BATCHES = "train.validate_batches";
    private static final String RECOMPUTE_LAYERS = "train.recompute_layers";
    private static final String PATH_PLACEHOLDER = "given";

    /** The keys of the models whose weights a run copies into its folder, unless they are on a hub. */
    public static final Set<String> COPIED_MODELS = Set.of(INIT, TEACHER);
    /** Path keys, for which only presence is compared. For a starting model or teacher on a hub, the commit is compared too. */
    private static final Set<String> PATH_KEYS = Set.of(
            CONFIG,
            INIT,
            REFERENCE,
            TEACHER,
            "fork.run",
            REWARD_COMMAND,
            ENVIRONMENT_URL,
            "prepare.in",
            "prepare.recipe",
            "eval.model",
            "eval.data");
    /** Keys outside {@link #CHANGEABLE_SECTIONS} that affect neither weights nor samples. */
    private static final Set<String> CHANGEABLE_KEYS = Set.of(
            VALIDATE_EVERY,
            VALIDATE_BATCHES,
            RECOMPUTE_LAYERS,
            ENVIRONMENT_URL,
            ObjectiveKeys.COPIES,
            "data.max_bad",
            "prepare.trace",
            "prepare.trace_sample");

    private static final List<String> CHANGEABLE_SECTIONS =
            List.of("checkpoint.", "cluster.", "report.", TrackKeys.SECTION);

    public static final String REPORT_MINUTES = "report.minutes";
    public static final String REPORT_PRUNE = "report.prune";

    public FixedRecipeKeys {
        values = Collections.unmodifiableMap(new TreeMap<>(values));
        inputs = Collections.unmodifiableMap(new TreeMap<>(inputs));
    }

    /** Whether a resume may change this key. The thread count of a CPU run is part of its fingerprint. */
    public static boolean mayChange(String key) {
        return CHANGEABLE_KEYS.contains(key)
                || (!key.equals(THREADS) && CHANGEABLE_SECTIONS.stream().anyMatch(key::startsWith));
    }

    static FixedRecipeKeys of(RunKind kind, RecipeValues recipeValues) {
        Map<String, String> values = new TreeMap<>();
        for (Setting setting : recipeValues.settings(kind)) {
            String key = setting.key();
            // A recipe may name the tokenizer that is also its default, so not even the key's presence is compared.
            // An environment may move, but a run cannot gain or lose it.
            if ((!mayChange(key) && !key.equals(TOKENIZER)) || key.equals(ENVIRONMENT_URL)) {
                values.put(key, text(setting, recipeValues.get(key)));
            }
        }
        if (!kind.trains()) {
            return new FixedRecipeKeys(values, Map.of(), List.of(), null);
        }
        List<String> command = kind.hasRewards() ? recipeValues.list(REWARD_COMMAND, String.class) : List.of();
        ChangeableValues changeable = new ChangeableValues(
                recipeValues.getLong(VALIDATE_EVERY),
                recipeValues.getInt(VALIDATE_BATCHES),
                recipeValues.getInt(RECOMPUTE_LAYERS),
                command);
        return new FixedRecipeKeys(values, inputs(recipeValues), command, changeable);
    }

    private static Map<String, String> inputs(RecipeValues values) {
        Map<String, String> inputs = new TreeMap<>();
        for (String key : List.of(INIT, CONFIG, TOKENIZER, REFERENCE, TEACHER)) {
            if (values.get(key) != null) {
                inputs.put(key, values.get(key).toString());
            }
        }
        for (String key : List.of(TRAIN_DATA, VALIDATION_DATA)) {
            List<?> sources = values.get(key) instanceof List<?> list ? list : List.of();
            for (int i = 0; i < sources.size(); i++) {
                if (sources.get(i) instanceof ExamplesSpec.Source source) {
                    inputs.put(sourceKey(key, i), source.path());
                }
            }
        }
        return inputs;
    }

    /** Whether this is a fine-tuning recipe. */
    public boolean namesExamples() {
        return inputs.containsKey(sourceKey(TRAIN_DATA, 0));
    }

    /** Returns the key in {@link #inputs} of one entry of {@code data.train} or {@code data.validation}. */
    public static String sourceKey(String listKey, int position) {
        return listKey + "." + position;
    }

    private static String text(Setting setting, Object value) {
        if (value instanceof HubName name && COPIED_MODELS.contains(setting.key())) {
            return name.toString();
        }
        if (PATH_KEYS.contains(setting.key())) {
            return value == null ? "null" : PATH_PLACEHOLDER;
        }
        if (value instanceof List<?> list && !list.isEmpty() && list.get(0) instanceof ShardSource) {
            List<String> weights = new ArrayList<>();
            list.forEach(source -> weights.add("weight " + ((ShardSource) source).weight()));
            return weights.toString();
        }
        if (value instanceof List<?> list && !list.isEmpty() && list.get(0) instanceof ExamplesSpec.Source) {
            return new SourceTypes.Examples(false).write(S3Keys.withPaths(list, path -> "…"));
        }
        return setting.text();
    }

    /** Describes each key whose value differs from that of {@code run}, sorted by key. */
    public List<String> differences(FixedRecipeKeys run) {
        Set<String> keys = new TreeSet<>(values.keySet());
        keys.addAll(run.values.keySet());
        if (TrainSpec.Device.CUDA.key().equals(run.values.get("train.device"))) {
            // Only the GPU runs of earlier releases depend on it, and their fingerprint refuses another count.
            keys.remove(THREADS);
        }
        List<String> differences = new ArrayList<>();
        for (String key : keys) {
            String requested = values.getOrDefault(key, "not given");
            String recorded = run.values.getOrDefault(key, "not given");
            if (!requested.equals(recorded)
                    && !maybeSameModel(key, requested, recorded)
                    && !AutoKeys.mayAgree(key, requested, recorded)) {
                differences.add(
                        key + " is " + requested + ", the run has " + recorded + hint(key, requested, recorded, run));
            }
        }
        return differences;
    }

    /**
     * Returns whether one value of a model is a hub name and the other a local folder, which may be a copy of
     * the same model.
     */
    private static boolean maybeSameModel(String key, String requested, String recorded) {
        List<String> both = List.of(requested, recorded);
        return COPIED_MODELS.contains(key)
                && both.contains(PATH_PLACEHOLDER)
                && both.stream().anyMatch(text -> HubName.parse(text).isPresent());
    }

    private static String hint(String key, String requested, String recorded, FixedRecipeKeys run) {
        return switch (key) {
            case TRAIN_DATA -> mixtureHint(requested, recorded, run);
            case STEPS ->
                " (`steel continue DIR --steps +N` gives a finished run more steps, and `steel fork` gives any run"
                        + " another length)";
            case THREADS ->
                " (item 'threads' of the fingerprint: a different thread count changes the results; "
                        + "`steel train --new-chapter` resumes with it)";
            case TEACHER ->
                requested.equals("null") || recorded.equals("null")
                        ? ""
                        : " (`steel fork` continues a run with another teacher)";
            case ENVIRONMENT_URL ->
                " (a run cannot gain or lose its environment: start a new run with model.init: RUN@STEP)";
            case ObjectiveKeys.RECORD ->
                " (a run records either all of its steps or none: start a new run with model.init: RUN@STEP)";
            default -> ForkKeyRule.accepts(key) ? " (`steel fork` continues a run with another value)" : "";
        };
    }

    private static String mixtureHint(String requested, String recorded, FixedRecipeKeys run) {
        if (run.namesExamples()) {
            String weight = ", weight: [^,]+";
            return requested.replaceAll(weight, "").equals(recorded.replaceAll(weight, ""))
                    ? " (`steel fork` continues a run with other mixture weights)"
                    : "";
        }
        return countDatasets(requested) == countDatasets(recorded)
                ? " (`steel data mix` changes the mixture weights from the run's next steps; the recipe stays unchanged)"
                : "";
    }

    private static int countDatasets(String weights) {
        return weights.split(",", -1).length;
    }
}
