package org.steelworks.ops.jobs.prepare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Groups WanJuan's files into one input set per language (CN or EN). The files are either at
 * {@code LANGUAGE/CATEGORY/FILE}, or unpacked as {@code LANGUAGE_CATEGORY_FILE}, as Steel-LLM names them.
 */
public final class WanjuanLanguages {
    private static final Map<String, String> SUFFIX_BY_LANGUAGE = Map.of("CN", "_zh", "EN", "_en");

    private WanjuanLanguages() {}

    /**
     * Returns the files or folders of each set. Files without a language stay together under {@code name}.
     *
     * @throws IOException if a folder cannot be read
     */
    public static Map<String, List<Path>> of(String name, List<Path> roots) throws IOException {
        Map<String, List<Path>> sets = new TreeMap<>();
        for (Path root : roots) {
            for (Path file : files(root)) {
                Path inputRoot = inputRoot(file);
                List<Path> paths = sets.computeIfAbsent(name + languageSuffix(file), set -> new ArrayList<>());
                if (!paths.contains(inputRoot)) {
                    paths.add(inputRoot);
                }
            }
        }
        return sets.isEmpty() ? Map.of(name, roots) : sets;
    }

    private static List<Path> files(Path root) throws IOException {
        if (!Files.isDirectory(root)) {
            return List.of(root);
        }
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile)
                    .filter(file -> file.getFileName().toString().contains(".json"))
                    .sorted()
                    .toList();
        }
    }

    /**
     * Returns the language folder, so that reports show each file with its category, or the file itself if there is
     * none.
     */
    private static Path inputRoot(Path file) {
        Path folder = languageFolder(file);
        return folder == null ? file : folder;
    }

    private static String languageSuffix(Path file) {
        Path folder = languageFolder(file);
        String name = folder == null ? name(file) : name(folder) + "_";
        return SUFFIX_BY_LANGUAGE.entrySet().stream()
                .filter(set -> name.startsWith(set.getKey() + "_"))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse("");
    }

    private static Path languageFolder(Path file) {
        Path category = file.toAbsolutePath().normalize().getParent();
        Path folder = category == null ? null : category.getParent();
        return folder != null && SUFFIX_BY_LANGUAGE.containsKey(name(folder)) ? folder : null;
    }

    private static String name(Path path) {
        return path.getFileName() == null ? "" : path.getFileName().toString();
    }
}
