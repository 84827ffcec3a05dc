package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.io.Disk;
import org.steelworks.data.read.unit.UnitFolder;

/**
 * The state of a duplicate search. An attempt at a task writes a folder of its own, and renames it at the end. A task is therefore
 * done if its folder exists, and an attempt that was given up cannot damage a result.
 */
public record SearchFolder(Path root) {
    /** Writes the files of a task into a folder. */
    interface Writer {
        void write(Path folder) throws IOException;
    }

    /** Raise the number in the name if files or the division into tasks change. */
    public static SearchFolder of(UnitFolder units) {
        return new SearchFolder(units.folder().resolve("search-1"));
    }

    Path result(SearchTask task) {
        return root.resolve(task.name());
    }

    public boolean isDone(SearchTask task) {
        return Files.isDirectory(result(task));
    }

    /**
     * Removes unfinished attempts and the results that no stage reads any more. Call it while no wanted attempt is running.
     *
     * @return the missing tasks of the next stage; empty if the search is complete
     */
    public List<SearchTask> advance(List<SearchStage> stages) throws IOException {
        Set<String> present;
        try (Stream<Path> entries = Files.list(Files.createDirectories(root))) {
            present = entries.map(entry -> entry.getFileName().toString()).collect(Collectors.toSet());
        }
        int next = stages.size();
        while (next > 0 && !missing(stages.get(next - 1), present).isEmpty()) {
            next--;
        }
        Set<String> obsolete = new HashSet<>(present);
        for (int i = 0; i < stages.size(); i++) {
            if (i >= next || stages.get(i).isNeededAfter(stages.get(next - 1))) {
                stages.get(i).tasks().forEach(task -> obsolete.remove(task.name()));
            }
        }
        for (String name : obsolete) {
            new UnitFolder(root.resolve(name)).remove();
        }
        return next == stages.size() ? List.of() : missing(stages.get(next), present);
    }

    private static List<SearchTask> missing(SearchStage stage, Set<String> present) {
        return stage.tasks().stream()
                .filter(task -> !present.contains(task.name()))
                .toList();
    }

    void attempt(SearchTask task, String attempt, Writer writer) throws IOException {
        Path tempFolder = Files.createDirectory(root.resolve(task.name() + "." + attempt));
        Closeable cleanup = new UnitFolder(tempFolder)::remove;
        try (cleanup) {
            writer.write(tempFolder);
            try (Stream<Path> files = Files.list(tempFolder)) {
                for (Path file : files.toList()) {
                    Disk.sync(file);
                }
            }
            Disk.sync(tempFolder);
            try {
                Disk.rename(tempFolder, result(task));
            } catch (IOException e) {
                // another attempt may have finished first, with an equivalent result
                if (!isDone(task)) {
                    throw e;
                }
            }
            Disk.sync(root);
        }
    }
}
