package org.steelworks.eval.source;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.io.Disk;
import org.steelworks.data.read.input.FolderFiles;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.ClozeBenchmark;
import org.steelworks.eval.task.EvalTask;

/** Finds the files that an evaluation will read, before they are downloaded. */
public final class BenchmarkFiles {
    private BenchmarkFiles() {}

    /**
     * Runs the readers' own searches on a temporary folder of empty files.
     *
     * @param names the relative paths of all files
     */
    public static List<String> select(List<String> names, DataPart part) throws IOException {
        Path root = Files.createTempDirectory("steel-benchmark");
        try {
            for (String name : names) {
                Files.createDirectories(root.resolve(name).getParent());
                Files.createFile(root.resolve(name));
            }
            Set<Path> selected = new HashSet<>(Set.of(root.resolve(PromptsFile.NAME)));
            for (String task : part.tasks()) {
                Path folder = Files.isDirectory(root.resolve(task)) ? root.resolve(task) : root;
                selected.addAll(require(EvalTask.of(task), folder, part));
                selected.add(folder.resolve(PromptsFile.NAME));
            }
            return names.stream()
                    .filter(name -> selected.contains(root.resolve(name)))
                    .toList();
        } finally {
            Disk.delete(root);
        }
    }

    private static List<Path> require(EvalTask task, Path folder, DataPart part) throws IOException {
        try {
            List<Path> files = find(task, folder, part);
            if (files.isEmpty()) {
                throw missing(task);
            }
            return files;
        } catch (NoSuchFileException e) {
            throw missing(task);
        }
    }

    private static HubException missing(EvalTask task) {
        return new HubException(
                HubException.Kind.UNSUPPORTED,
                "the data set lacks files that the task " + task.key() + " reads",
                "check the name, the split and the few-shot count against the layouts in steel eval --help");
    }

    private static List<Path> find(EvalTask task, Path folder, DataPart part) throws IOException {
        SkippedFiles notes = new SkippedFiles();
        List<Path> files = new ArrayList<>();
        switch (task) {
            case CMMLU, CEVAL, MMLU -> {
                String split = part.split().isEmpty()
                        ? ChoiceBenchmark.of(task).orElseThrow().split()
                        : part.split();
                for (String name : splits(part, split, ChoiceFiles.FEW_SHOT_SPLIT)) {
                    ChoiceFiles.find(folder, name, notes).subjects().values().forEach(files::addAll);
                }
            }
            case HELLASWAG, ARC_EASY, ARC_CHALLENGE, PIQA, WINOGRANDE, OPENBOOKQA -> {
                ClozeBenchmark benchmark = ClozeBenchmark.of(task).orElseThrow();
                for (String name : splits(part, ClozeFiles.splitName(benchmark, part.split()), ClozeBenchmark.TRAIN)) {
                    files.addAll(ClozeFiles.files(benchmark, folder, name, notes));
                }
                files.addAll(files.stream().map(ClozeFiles::labelsFile).toList());
            }
            case GSM8K -> {
                for (String name : splits(part, "test", "train")) {
                    files.addAll(Gsm8kFile.files(folder, name, notes));
                }
            }
            case HUMANEVAL -> files.addAll(HumanEvalFile.files(folder, notes));
            // Beside a benchmark, these tasks need a folder of their own.
            case PERPLEXITY, BITS_PER_BYTE, EXAMPLES ->
                files.addAll(folder.endsWith(task.key()) ? FolderFiles.of(folder, NameRule.ANY, notes) : List.of());
        }
        return files;
    }

    private static List<String> splits(DataPart part, String scored, String fewShot) {
        return part.fewShot() ? List.of(scored, fewShot) : List.of(scored);
    }
}
