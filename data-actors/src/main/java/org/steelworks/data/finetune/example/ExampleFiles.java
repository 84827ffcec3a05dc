package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.record.ReadingRules;

/** The files behind a path of a recipe, in an order that does not depend on where they lie. */
final class ExampleFiles {
    private static final NameRule ROWS = NameRule.of(RawFormat.RECORDS, ReadingRules.CORRECTED);
    private static final List<String> TABLES = List.of(".csv", ".tsv", ".csv.gz", ".tsv.gz", ".csv.zst", ".tsv.zst");

    private ExampleFiles() {}

    /** @throws NoSuchFileException where there is none */
    static List<Path> in(Path path) throws IOException {
        if (Files.isRegularFile(path)) {
            return List.of(path);
        }
        if (!Files.isDirectory(path)) {
            throw new NoSuchFileException(path + ": there is no such file or folder; correct the path in the recipe");
        }
        List<Path> files = new ArrayList<>();
        try (Stream<Path> all = Files.walk(path)) {
            all.filter(Files::isRegularFile)
                    .filter(file -> hasRows(file.getFileName().toString()))
                    .sorted(Comparator.comparing(file -> path.relativize(file).toString()))
                    .forEach(files::add);
        }
        if (files.isEmpty()) {
            throw new NoSuchFileException(path
                    + ": no file there ends in .jsonl, .json, .parquet, .csv or .tsv (compressed or not); name the "
                    + "folder that holds the examples");
        }
        return files;
    }

    private static boolean hasRows(String name) {
        return !name.startsWith(".") && (ROWS.takes(name) || new NameRule(TABLES, false).takes(name));
    }
}
