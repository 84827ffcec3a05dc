package org.steelworks.data.clean.recipe;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The search path for model files that a recipe does not name explicitly. The order is:
 *
 * <ol>
 *   <li>{@code models} next to the recipe
 *   <li>the folders in {@code DATA_JUICER_EXTERNAL_MODELS_HOME}
 *   <li>Data-Juicer's cache: {@code DATA_JUICER_MODELS_CACHE}, else {@code models} in {@code DATA_JUICER_CACHE_HOME},
 *       else {@code data_juicer/models} in {@code CACHE_HOME} or {@code ~/.cache}
 * </ol>
 */
final class ModelFolders {
    private final Path recipeFolder;
    private final List<Path> folders = new ArrayList<>();

    ModelFolders(Path recipeFolder, Map<String, String> environment) {
        this.recipeFolder = recipeFolder;
        folders.add(recipeFolder.resolve("models"));
        for (String external :
                environment.getOrDefault("DATA_JUICER_EXTERNAL_MODELS_HOME", "").split(File.pathSeparator)) {
            if (!external.isBlank()) {
                folders.add(Path.of(external.strip()));
            }
        }
        String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        String cacheHome = environment.getOrDefault("CACHE_HOME", "~/.cache");
        String dataJuicerHome = environment.getOrDefault("DATA_JUICER_CACHE_HOME", cacheHome + "/data_juicer");
        String models = environment.getOrDefault("DATA_JUICER_MODELS_CACHE", dataJuicerHome + "/models");
        folders.add(Path.of(models.startsWith("~/") ? home + models.substring(1) : models));
    }

    /**
     * Finds a model file.
     *
     * @param description describes the file in error messages
     * @param parameter the recipe parameter that can name the file
     * @param explicitPath that parameter's value, relative to the recipe's folder, or empty if unset
     * @param names the default file names, in order of preference
     * @throws IllegalArgumentException if no file is found. The message lists the paths searched.
     */
    Path find(String description, String parameter, String explicitPath, String... names) {
        List<Path> candidates = new ArrayList<>();
        if (!explicitPath.isEmpty()) {
            candidates.add(recipeFolder.resolve(explicitPath).normalize());
        } else {
            for (Path folder : folders) {
                for (String name : names) {
                    candidates.add(folder.resolve(name));
                }
            }
        }
        for (Path candidate : candidates) {
            if (Files.isRegularFile(candidate)) {
                return candidate;
            }
        }
        StringBuilder message = new StringBuilder("needs ").append(description).append(", and there is no file ");
        for (int i = 0; i < candidates.size(); i++) {
            message.append(i == 0 ? "" : i + 1 == candidates.size() ? " or " : ", ")
                    .append(candidates.get(i));
        }
        throw new IllegalArgumentException(message.append("; put it there, or name it with ")
                .append(parameter)
                .append(" (relative to the recipe's folder)")
                .toString());
    }
}
