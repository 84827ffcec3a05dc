package org.steelworks.core.recipe;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.DataPart.Kind;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubDataUse;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubModels;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.spec.RunKind;

/** Handles recipe keys whose values may name data sets on a hub. */
final class HubDataKeys {
    private static final String EVAL_DATA = "eval.data";
    private static final String VALIDATION = "data.validation";
    private static final String BENCHMARKS = "prepare.decontaminate";
    private static final List<String> KEYS = List.of("data.train", VALIDATION, "prepare.in", BENCHMARKS, EVAL_DATA);

    private HubDataKeys() {}

    /** Whether a value names a data set although its key takes no data. */
    static boolean isUnsupportedUrl(RecipeKey key, Object value) {
        boolean isPathKey = key.type() instanceof PathTypes.PathType || key.type() instanceof PathTypes.ModelRefType;
        return isPathKey && !KEYS.contains(key.path()) && value instanceof String text && HubData.isUrl(text);
    }

    /** The repositories, as written. */
    static List<HubReference> references(RecipeValues values) {
        return KEYS.stream().flatMap(key -> references(values, key).stream()).toList();
    }

    /** Each reference has its own key, because one list may name several revisions of a repository. */
    private static List<HubReference> references(RecipeValues values, String key) {
        List<HubReference> references = new ArrayList<>();
        for (HubData data : named(values, key)) {
            references.add(new HubReference(
                    references.isEmpty() ? key : key + " (data set " + (references.size() + 1) + ")",
                    data.name(),
                    HubPart.DATASET));
        }
        return references;
    }

    /**
     * The data that a run still has to read. Fine-tuning reads none once its examples are tokenized.
     *
     * @param dir the run's folder, or null for a new run
     */
    static List<HubDataUse> needed(RecipeValues values, Path dir) {
        if (values.kind().isFineTuning()
                && (values.get("fork.run") != null || (dir != null && RunInputCopies.hasExamples(dir)))) {
            return List.of();
        }
        return KEYS.stream()
                .flatMap(key -> named(values, key).stream().map(data -> new HubDataUse(key, data, part(values, key))))
                .toList();
    }

    /** Replaces each URL with its path in the cache. The resolved recipe records the URL with its commit. */
    static void pin(RecipeValues values, HubModels hub) {
        Map<HubName, String> commits = new HashMap<>();
        for (String key : KEYS) {
            List<HubReference> references = references(values, key);
            for (HubReference use : references) {
                try {
                    if (!commits.containsKey(use.name())) {
                        commits.put(use.name(), hub.pin(use).revision());
                    }
                } catch (HubException e) {
                    values.addContradiction(key, use.name() + ": " + e.reason(), e.hint());
                }
            }
            values.throwIfInvalid();
            if (!references.isEmpty()) {
                DataPart part = part(values, key);
                Object pinned = replace(values.get(key), data -> data.withRevision(commits.get(data.name())));
                values.useCopy(key, pinned, replace(pinned, data -> data.localPath(hub.folder(data.name()), part)));
            }
        }
    }

    private static List<HubData> named(RecipeValues values, String key) {
        List<HubData> found = new ArrayList<>();
        replace(values.get(key), data -> {
            found.add(data);
            return data;
        });
        return found;
    }

    private static Object replace(Object value, Function<HubData, Object> replacement) {
        UnaryOperator<String> replacePath = path ->
                HubData.isUrl(path) ? replacement.apply(HubData.parse(path)).toString() : path;
        if (value instanceof List<?> sources) {
            return S3Keys.withPaths(sources, replacePath);
        }
        return value instanceof String path ? replacePath.apply(path) : value;
    }

    private static DataPart part(RecipeValues values, String key) {
        if (key.equals(EVAL_DATA)) {
            String split = values.text("eval.split");
            return DataPart.ofEvaluation(
                    values.list("eval.tasks", String.class),
                    split.equals("usual") ? "" : split,
                    values.getLong("eval.few_shot") > 0);
        }
        if (key.equals(BENCHMARKS)) {
            return DataPart.of(Kind.ALL);
        }
        if (!values.kind().isFineTuning()) {
            return DataPart.of(values.kind() == RunKind.PREPARE ? Kind.TEXT : Kind.SHARDS);
        }
        if (key.equals(VALIDATION)) {
            return DataPart.of(Kind.VALIDATION);
        }
        return DataPart.of(List.of().equals(values.get(VALIDATION)) ? Kind.TRAIN_AND_VALIDATION : Kind.TRAIN);
    }
}
