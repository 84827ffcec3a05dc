package org.steelworks.eval.source;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.steelworks.core.hub.HubData;
import org.steelworks.data.read.record.Split;
import org.steelworks.eval.task.EvalTask;

/** Names the benchmark to which a file belongs, after the folders and files that the user has. */
final class BenchmarkNames {
    private static final List<String> LAYOUT_FOLDERS = List.of("data", "main", "all", "default", "plain_text");

    private BenchmarkNames() {}

    /** @param root the absolute path that the user gave: the file itself, or a folder of one or several benchmarks */
    static String of(Path root, Path file) {
        Optional<HubData> onHub = HubData.ofLocalPath(root.toString());
        if (onHub.isPresent()) {
            return onHub.get().name().repository().replaceFirst("^datasets/", "");
        }
        Path entry = root.equals(file) || namesTask(root)
                ? root
                : root.resolve(root.relativize(file).getName(0));
        for (Path path = entry; path.getFileName() != null; path = path.getParent()) {
            String name = path.getFileName().toString();
            String stem = path.equals(file)
                    ? name.substring(
                            0, name.length() - BenchmarkRows.extension(file).length())
                    : name;
            if (!describesLayout(stem)) {
                return stem;
            }
        }
        return "benchmark";
    }

    private static boolean namesTask(Path folder) {
        List<String> words = List.of(
                String.valueOf(folder.getFileName()).toLowerCase(Locale.ROOT).split("[^a-z0-9]+"));
        return Arrays.stream(EvalTask.values())
                .filter(task -> !task.readsCustomFiles())
                .anyMatch(task -> words.contains(task.key().replaceFirst("_.*", "")));
    }

    /** Whether a name is that of a split, such as {@code test-00000-of-00001}, or of a folder that every data set has. */
    private static boolean describesLayout(String name) {
        String first = name.replaceFirst("-[0-9]{5}-of-[0-9]{5}.*|_(xs|s|m|l|xl|debiased)$", "");
        return LAYOUT_FOLDERS.contains(first.toLowerCase(Locale.ROOT))
                || (Split.words(first).size() == 1 && Split.of(first) != Split.OTHER);
    }
}
