package org.steelworks.data.clean.recipe;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.io.CommandWords;

/**
 * The search path for model files that a recipe does not name explicitly. The order is:
 *
 * <ol>
 *   <li>{@code models} next to the recipe
 *   <li>the folders in {@code DATA_JUICER_EXTERNAL_MODELS_HOME}
 *   <li>Data-Juicer's cache: {@code DATA_JUICER_MODELS_CACHE}, else {@code models} in {@code DATA_JUICER_CACHE_HOME},
 *       else {@code data_juicer/models} in {@code CACHE_HOME} or {@code ~/.cache}
 * </ol>
 *
 * <p>Word lists are in {@code models} next to the recipe, or in {@code DATA_JUICER_ASSETS_CACHE}, which is
 * {@code assets} in Data-Juicer's cache by default.
 */
final class ModelFolders {
    static final String WORD_LIST_EXAMPLE = "{\"en\": [\"one\", \"two\"]}";

    private final Path recipeFolder;
    private final Path assets;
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
        folders.add(expand(models, home));
        assets = expand(environment.getOrDefault("DATA_JUICER_ASSETS_CACHE", dataJuicerHome + "/assets"), home);
    }

    private static Path expand(String path, String home) {
        return Path.of(path.startsWith("~/") ? home + path.substring(1) : path);
    }

    /**
     * Finds the JSON files whose names contain {@code kind}, in the first folder that has any.
     *
     * @param explicitPath the only folder to search or the only file, relative to the recipe's folder; empty if unset
     * @throws IllegalArgumentException if no file is found. The message lists the folders searched.
     */
    List<Path> findWordLists(String kind, String explicitPath) {
        List<Path> candidates = explicitPath.isEmpty()
                ? List.of(folders.get(0), assets)
                : List.of(recipeFolder.resolve(explicitPath).normalize());
        for (Path candidate : candidates) {
            List<Path> files = !explicitPath.isEmpty() && Files.isRegularFile(candidate)
                    ? List.of(candidate)
                    : wordListsIn(candidate, kind);
            if (!files.isEmpty()) {
                return files;
            }
        }
        throw new IllegalArgumentException("needs a word list, and there is no file *" + kind + "*.json in "
                + candidates.stream().map(Path::toString).collect(Collectors.joining(" or "))
                + "; no list is bundled or downloaded, so put " + kind + ".json there, with content such as "
                + WORD_LIST_EXAMPLE + ", or name its folder with " + kind + Arguments.FOLDER_SUFFIX
                + " (relative to the recipe's folder)");
    }

    /** Gives absolute paths to the words that name a file, as in a reward's command, and passes those files on. */
    List<String> resolveCommand(List<String> words, Consumer<Path> onFile) {
        List<String> resolved = new ArrayList<>();
        for (String word : words) {
            Optional<Path> file = CommandWords.file(word, recipeFolder);
            file.ifPresent(onFile);
            resolved.add(file.map(Path::toString).orElse(word));
        }
        return resolved;
    }

    private static List<Path> wordListsIn(Path folder, String kind) {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> {
                        String name = file.getFileName().toString();
                        // macOS puts a file of metadata, named ._NAME, beside each file of an archive.
                        return name.contains(kind) && name.endsWith(".json") && !name.startsWith("._");
                    })
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new IllegalArgumentException(folder + " cannot be read: " + e, e);
        }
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
