package org.steelworks.eval.compare;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Finds the settings that differ between two results files. */
final class AskedRule {
    private static final List<String> WAYS = List.of("style", "split", "num_fewshot", "reward");
    /** Arguments that identify the model. They are expected to differ and are not reported. */
    private static final Set<String> MODEL = Set.of("pretrained", "weights_digest", "tokenizer_digest");

    private AskedRule() {}

    /** Returns the differences in the arguments of the whole evaluations, except those that identify the model. */
    static List<Difference> ofAll(JsonNode first, JsonNode second) {
        Map<String, String> one = arguments(first);
        Map<String, String> other = arguments(second);
        Set<String> names = new TreeSet<>(one.keySet());
        names.addAll(other.keySet());
        names.removeAll(MODEL);
        List<Difference> differences = new ArrayList<>();
        for (String name : names) {
            add(differences, name, one.getOrDefault(name, ""), other.getOrDefault(name, ""));
        }
        return differences;
    }

    /** Parses {@code model_args}. A value may contain commas, unless a name and an equals sign follow the comma. */
    private static Map<String, String> arguments(JsonNode results) {
        Map<String, String> arguments = new LinkedHashMap<>();
        for (String pair : results.path("config").path("model_args").asText().split(",(?=[a-z_]+=)")) {
            int cut = pair.indexOf('=');
            if (cut > 0) {
                arguments.put(pair.substring(0, cut), pair.substring(cut + 1));
            }
        }
        return arguments;
    }

    /** Returns the differences in the version and settings of one task or group. */
    static List<Difference> ofTask(JsonNode first, JsonNode second, String task) {
        List<Difference> differences = new ArrayList<>();
        add(
                differences,
                "version",
                first.path("versions").path(task).asText(),
                second.path("versions").path(task).asText());
        JsonNode one = first.path("configs").path(task);
        JsonNode other = second.path("configs").path(task);
        for (String way : WAYS) {
            add(differences, way, one.path(way).asText(), other.path(way).asText());
        }
        return differences;
    }

    private static void add(List<Difference> differences, String what, String first, String second) {
        if (!first.equals(second)) {
            differences.add(new Difference(what, first, second));
        }
    }
}
