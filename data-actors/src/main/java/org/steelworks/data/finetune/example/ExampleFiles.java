package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.Split;
import org.steelworks.data.read.sheet.TableLayout;

/**
 * The files under one path of a recipe, in an order that does not depend on the folder's location.
 *
 * @param notes which files were skipped and why, and which split is used for validation
 */
record ExampleFiles(ExamplesSpec.Source source, List<Path> paths, List<String> notes) {
    private interface SplitSelector {
        List<Path> select(DatasetFolder folder) throws IOException;
    }

    /** Resolves each path of {@code data.train} to a file, or to the train split of a folder. */
    static List<ExampleFiles> train(ExamplesSpec spec) throws IOException {
        List<ExampleFiles> resolved = new ArrayList<>();
        for (ExamplesSpec.Source source : spec.train()) {
            resolved.add(of(source, folder -> folder.forTraining(usesValidationSplits(spec))));
        }
        return resolved;
    }

    /**
     * Resolves each path of {@code data.validation}. If that key is not set, returns the validation splits of the
     * training folders.
     */
    static List<ExampleFiles> validation(ExamplesSpec spec) throws IOException {
        List<ExampleFiles> resolved = new ArrayList<>();
        for (ExamplesSpec.Source source : spec.validation()) {
            resolved.add(of(source, DatasetFolder::forValidation));
        }
        for (ExamplesSpec.Source source : usesValidationSplits(spec) ? spec.train() : List.<ExamplesSpec.Source>of()) {
            Path path = Path.of(source.path());
            DatasetFolder folder = Files.isDirectory(path) ? DatasetFolder.of(path, new SkippedFiles()) : null;
            if (folder != null && folder.hasValidation()) {
                String note = path + ": its validation split is used for validation, not for training";
                resolved.add(new ExampleFiles(source, folder.of(Split.VALIDATION), List.of(note)));
            }
        }
        return resolved;
    }

    /**
     * Opens a dataset file. An array of messages is one row, whether it fills a line or the whole file.
     */
    static RowFile open(ExamplesSpec spec, Path path) throws IOException {
        FieldMap fields = new FieldMap(spec.fields());
        List<String> columns =
                fields.columns().values().stream().flatMap(List::stream).toList();
        return RowFile.of(path, TableLayout.ofTexts(columns))
                .withArrayRows(ExampleReader::isMessage)
                .withClassNamesIn(fields::showsClassName);
    }

    /** The name of the file or folder, under which reports count its fields. */
    String name() {
        return Path.of(source.path()).getFileName().toString();
    }

    /** Counts the rows in the files, stopping at {@code limit}. */
    long rows(ExamplesSpec spec, long limit) throws IOException {
        long rows = 0;
        for (Path file : paths) {
            rows += rows < limit ? open(spec, file).forFirst(limit - rows, row -> {}) : 0;
        }
        return rows;
    }

    private static boolean usesValidationSplits(ExamplesSpec spec) {
        return spec.validation().isEmpty() && spec.validationShare() == 0;
    }

    /** @throws NoSuchFileException if there is no file */
    private static ExampleFiles of(ExamplesSpec.Source source, SplitSelector splitSelector) throws IOException {
        Path path = Path.of(source.path());
        if (Files.isRegularFile(path)) {
            return new ExampleFiles(source, List.of(path), List.of());
        }
        if (!Files.isDirectory(path)) {
            throw new NoSuchFileException(path + ": there is no such file or folder; correct the path in the recipe");
        }
        SkippedFiles skipped = new SkippedFiles();
        DatasetFolder folder = DatasetFolder.of(path, skipped);
        List<Path> files = splitSelector.select(folder);
        if (files.isEmpty()) {
            boolean hasHeldOutSplit = !folder.of(Split.TEST).isEmpty() || folder.hasValidation();
            throw new NoSuchFileException(path
                    + (hasHeldOutSplit
                            ? ": the folder has no train split; name a file to train on it"
                            : ": no file there ends in .jsonl, .json, .parquet, .arrow, .xlsx, .csv or .tsv (compressed or"
                                    + " not); name the folder that holds the examples")
                    + skipped.summarize().stream().map(note -> ". " + note).collect(Collectors.joining()));
        }
        return new ExampleFiles(source, files, skipped.summarize());
    }
}
