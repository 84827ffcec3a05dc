package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.node.TextNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.core.recipe.RecipeResources;
import org.steelworks.core.recipe.Setting;

/** Finds the input paths of a recipe. Excludes outputs, hub models and the arguments of a reward command. */
final class RecipeInputs {
    private RecipeInputs() {}

    static List<Path> of(Recipe recipe) {
        return uses(recipe).map(RecipeResource.File::path).toList();
    }

    private static Stream<RecipeResource.File> uses(Recipe recipe) {
        RecipeResources.StageFileReader noStageFiles = (key, file, parser) -> {
            throw new IllegalStateException("a resolved recipe names the file of " + key);
        };
        return RecipeResources.of(recipe.resolvedYaml(), "recipe", Path.of("/"), noStageFiles).stream()
                .filter(RecipeResource.File.class::isInstance)
                .map(RecipeResource.File.class::cast)
                .filter(file -> file.purpose() != RecipeResource.Purpose.OUTPUT
                        && file.hub().isEmpty());
    }

    /** Replaces input paths in the recipe's text according to the map. {@link Recipe#spec} keeps the local paths. */
    static Recipe remapPaths(Recipe recipe, Map<String, String> remotePaths) {
        return remapPaths(
                recipe, "", uses(recipe).map(RecipeResource.File::key).collect(Collectors.toSet()), remotePaths);
    }

    private static Recipe remapPaths(Recipe recipe, String prefix, Set<String> keys, Map<String, String> remotePaths) {
        List<Setting> settings = recipe.settings().stream()
                .map(setting -> keys.contains(prefix + setting.key()) ? remapPaths(setting, remotePaths) : setting)
                .toList();
        List<Recipe> stages = IntStream.range(0, recipe.stages().size())
                .mapToObj(i -> remapPaths(recipe.stages().get(i), "stages." + (i + 1) + ".", keys, remotePaths))
                .toList();
        return new Recipe(recipe.spec(), settings, stages);
    }

    /** A resolved recipe writes each path as a JSON string. */
    private static Setting remapPaths(Setting setting, Map<String, String> remotePaths) {
        String text = setting.text();
        for (Map.Entry<String, String> mapping : remotePaths.entrySet()) {
            text = text.replace(
                    TextNode.valueOf(mapping.getKey()).toString(),
                    TextNode.valueOf(mapping.getValue()).toString());
        }
        return new Setting(setting.key(), text, setting.origin(), setting.hub(), setting.notOnHub());
    }
}
