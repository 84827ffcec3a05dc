package org.steelworks.core.recipe;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;

/**
 * The recipe settings that must not change during a run: all except {@code checkpoint}, {@code cluster}, {@code track}
 * and file locations. The thread count of a CPU run is included because it is part of the fingerprint. File contents are checked by
 * the recipe digest and the step ledger, not here.
 *
 * @param values the text of each setting, sorted by dotted key
 */
public record FixedRecipeKeys(Map<String, String> values) {
    private static final String STEPS = "train.steps";
    /** The key for the number of threads that a worker's kernels use. */
    public static final String THREADS = "cluster.threads_per_worker";

    private static final String INIT = "model.init";
    private static final String PATH_PLACEHOLDER = "given";
    private static final String TRAIN_DATA_KEY = "data.train";
    /** Path keys, for which only presence is compared. For a starting model on a hub, the commit is compared too. */
    private static final Set<String> PATH_KEYS = Set.of(
            "model.config",
            "model.init",
            "fork.run",
            "grpo.reward.command",
            "prepare.in",
            "prepare.recipe",
            "eval.model",
            "eval.data");
    /** Keys that affect neither weights nor samples. */
    private static final Set<String> IGNORED_KEYS = Set.of("model.tokenizer", "prepare.trace", "prepare.trace_sample");

    public FixedRecipeKeys {
        values = Collections.unmodifiableMap(new TreeMap<>(values));
    }

    static FixedRecipeKeys of(RunKind kind, RecipeValues recipeValues) {
        Map<String, String> values = new TreeMap<>();
        for (Setting setting : recipeValues.settings(kind)) {
            String key = setting.key();
            boolean ignored = key.startsWith("checkpoint.")
                    || key.startsWith("cluster.")
                    || key.startsWith(TrackKeys.SECTION)
                    || IGNORED_KEYS.contains(key);
            if (key.equals(THREADS) || !ignored) {
                values.put(key, text(setting, recipeValues.get(key)));
            }
        }
        return new FixedRecipeKeys(values);
    }

    private static String text(Setting setting, Object value) {
        if (value instanceof HubName name && setting.key().equals(INIT)) {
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
                        key + " is " + requested + ", the run has " + recorded + hint(key, requested, recorded));
            }
        }
        return differences;
    }

    /**
     * Returns whether one {@code model.init} value is a hub name and the other a local folder, which may be a copy of
     * the same model.
     */
    private static boolean maybeSameModel(String key, String requested, String recorded) {
        List<String> both = List.of(requested, recorded);
        return key.equals(INIT)
                && both.contains(PATH_PLACEHOLDER)
                && both.stream().anyMatch(text -> HubName.parse(text).isPresent());
    }

    private static String hint(String key, String requested, String recorded) {
        return switch (key) {
            case TRAIN_DATA_KEY ->
                countDatasets(requested) == countDatasets(recorded)
                        ? " (`steel data mix` changes the mixture weights from the run's next steps; the recipe stays "
                                + "unchanged)"
                        : "";
            case STEPS -> " (`steel continue DIR --steps +N` gives a finished run more steps)";
            case THREADS ->
                " (item 'threads' of the fingerprint: a different thread count changes the results; "
                        + "--new-chapter resumes with it)";
            default -> "";
        };
    }

    private static int countDatasets(String weights) {
        return weights.split(",", -1).length;
    }
}
