package org.steelworks.ops.transfer.track;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.recipe.TrackKeys;

/**
 * What a tracker shows about a run, apart from its metrics.
 *
 * @param settings the recipe's values by dotted key, with strings unquoted and without nulls
 */
public record TrackedRun(Path dir, String name, Map<String, String> settings, TrackedState state) {

    /** @param yamlValues the recipe's values as YAML, by dotted key */
    public static TrackedRun of(Path dir, String jobName, Map<String, String> yamlValues, TrackedState state) {
        Map<String, String> settings = new TreeMap<>(yamlValues);
        settings.values().removeIf("null"::equals);
        settings.replaceAll((key, yaml) -> unquoted(yaml));
        // Every finetune has its run in a folder of this name.
        boolean useParent = jobName.equals("run") && dir.endsWith("run") && dir.getNameCount() > 1;
        return new TrackedRun(dir, useParent ? dir.getParent().getFileName() + "/run" : jobName, settings, state);
    }

    private static String unquoted(String yaml) {
        try {
            return yaml.startsWith("\"") ? JSON.readTree(yaml).asText() : yaml;
        } catch (JsonProcessingException notJson) {
            return yaml;
        }
    }

    /** The MLflow server, or null if the recipe names none. */
    public String url() {
        return settings.get(TrackKeys.MLFLOW);
    }

    String experiment() {
        String experiment = settings.getOrDefault(TrackKeys.EXPERIMENT, "");
        return experiment.isBlank() ? "steelworks" : experiment;
    }
}
