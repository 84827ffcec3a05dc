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
 * The on-disk state of a duplicate search. Each attempt at a task writes to a temporary folder and renames it on
 * success. A task is therefore complete if its folder exists, and an abandoned attempt cannot corrupt a result.
 */
public record SearchFolder(Path root) {
    /** Writes the files of a task into a folder. */
    interface Writer {
        void write(Path folder) throws IOException;
    }

    /**
     * Returns the search folder. Increment the version in its name if the file formats or the division into tasks
     * change.
     */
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
     * Deletes unfinished attempts and the results that no later stage reads. Call it only when every attempt has
     * finished or been abandoned.
     *
     * @return the incomplete tasks of the next stage; empty if the search is complete
     */
    public List<SearchTask> advance(List<SearchStage> stages) throws IOException {
        Set<String> existingNames;
        try (Stream<Path> entries = Files.list(Files.createDirectories(root))) {
            existingNames = entries.map(entry -> entry.getFileName().toString()).collect(Collectors.toSet());
        }
        int nextStage = stages.size();
        while (nextStage > 0
                && !incompleteTasks(stages.get(nextStage - 1), existingNames).isEmpty()) {
            nextStage--;
        }
        Set<String> obsolete = new HashSet<>(existingNames);
        for (int i = 0; i < stages.size(); i++) {
            if (i >= nextStage || stages.get(i).isNeededAfter(stages.get(nextStage - 1))) {
                stages.get(i).tasks().forEach(task -> obsolete.remove(task.name()));
            }
        }
        for (String name : obsolete) {
            new UnitFolder(root.resolve(name)).remove();
        }
        return nextStage == stages.size() ? List.of() : incompleteTasks(stages.get(nextStage), existingNames);
    }

    private static List<SearchTask> incompleteTasks(SearchStage stage, Set<String> existingNames) {
        return stage.tasks().stream()
                .filter(task -> !existingNames.contains(task.name()))
                .toList();
    }

    void runAttempt(SearchTask task, String attemptId, Writer writer) throws IOException {
        Path tempFolder = Files.createDirectory(root.resolve(task.name() + "." + attemptId));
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
