package org.steelworks.ops.run.history;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;

/** Turns the recipes of several jobs into the columns of a table. */
public final class RecipeColumns {
    private static final Pattern NUMBER = Pattern.compile("-?[0-9]+(\\.[0-9]+)?([eE][-+]?[0-9]+)?");

    private RecipeColumns() {}

    /** Returns each key's value as text. A string has no quotation marks, and a stage's keys begin with {@code stages.N}. */
    public static Map<String, String> valuesOf(String resolvedYaml) {
        Map<String, String> values = new LinkedHashMap<>();
        RecipeReader.yamlValuesWithStages(resolvedYaml, RunFolder.RECIPE, Path.of("/"))
                .forEach((key, yaml) -> values.put(key, unquoted(yaml)));
        return values;
    }

    /**
     * Returns the values of a job's recipe, with those that its run decided when it started. Before then, these keys
     * are absent. Reads from disk.
     */
    public static Map<String, String> valuesOf(String resolvedYaml, Path dir) {
        Map<String, String> values = valuesOf(resolvedYaml);
        List<String> open = values.keySet().stream()
                .filter(key -> AutoKeys.isOpen(key, values.get(key)))
                .toList();
        Map<String, String> recorded = open.isEmpty() ? Map.of() : recorded(dir);
        open.forEach(key -> values.compute(key, (same, auto) -> recorded.get(key)));
        return values;
    }

    private static Map<String, String> recorded(Path dir) {
        try {
            String text = Files.isSymbolicLink(dir.resolve(RunFolder.RECIPE)) ? "" : FolderRecipe.recorded(dir);
            return text.isEmpty() ? Map.of() : AutoKeys.ofRecordedRun(valuesOf(text));
        } catch (IOException | RecipeException e) {
            LoggerFactory.getLogger(RecipeColumns.class).debug("The recipe in {} cannot be read", dir, e);
            return Map.of();
        }
    }

    static String unquoted(String yaml) {
        try {
            return yaml.startsWith("\"") ? Mappers.JSON.readTree(yaml).asText() : yaml;
        } catch (JsonProcessingException e) {
            return yaml;
        }
    }

    /** Returns the keys whose values differ among the recipes that have them. A recipe that lacks a key has null. */
    public static Map<String, List<String>> differing(List<Map<String, String>> recipes) {
        Map<String, List<String>> columns = new LinkedHashMap<>();
        recipes.stream().flatMap(recipe -> recipe.keySet().stream()).distinct().forEach(key -> {
            List<String> values =
                    recipes.stream().map(recipe -> recipe.get(key)).toList();
            if (values.stream().filter(Objects::nonNull).distinct().count() > 1) {
                columns.put(key, values);
            }
        });
        return columns;
    }

    /** Orders cells: numbers by value, then other text, and then missing values in either direction. */
    public static Comparator<String> order(boolean descending) {
        Comparator<String> ascending =
                Comparator.comparingDouble(RecipeColumns::number).thenComparing(Comparator.naturalOrder());
        return Comparator.nullsLast(descending ? ascending.reversed() : ascending);
    }

    /** Returns NaN for text that is not a number. */
    public static double number(String cell) {
        return NUMBER.matcher(cell).matches() ? Double.parseDouble(cell) : Double.NaN;
    }
}
