package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.column.ColumnRoles;
import org.steelworks.data.finetune.column.RowSample;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.FolderFiles;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;

/** Samples a user's files, tries the standard formats on the sample, and lets {@link ColumnRoles} decide. */
final class LayoutDetector {
    private static final Pattern TABLE = Pattern.compile(
            "(?i).*\\.(jsonl?|ndjson|parquet|arrow|feather|xls[xm]|csv|tsv)" + RawFile.OPTIONAL_COMPRESSION);
    private static final int TRIAL_ROWS = 512;
    private static final int TRIAL_FILES = 8;

    /** The share of a text file's lines that must have several cells for it to be a table. */
    private static final double MIN_TABULAR_SHARE = 0.8;

    private final DataLayout given;
    private final ColumnRoles.Purpose purpose;
    private final RowSample sample;

    /** The kind of the valid rows in the sample, and the fields that they use. */
    private record Trial(Optional<DataLayout.Content> content, Map<String, Use> uses) {}

    LayoutDetector(List<Path> paths, Map<FieldRole, String> userColumns, ColumnRoles.Purpose purpose) {
        this(paths, userColumns, purpose, new RowSample());
    }

    private LayoutDetector(
            List<Path> paths, Map<FieldRole, String> userColumns, ColumnRoles.Purpose purpose, RowSample sample) {
        this.sample = sample;
        this.given = new DataLayout(paths, DataLayout.Content.QUESTIONS, userColumns);
        this.purpose = purpose;
    }

    DataLayout detect() throws IOException {
        List<Path> files = given.files();
        boolean allTables = !files.isEmpty() && given.paths().stream().noneMatch(LayoutDetector::isPrepared);
        for (Path file : files) {
            allTables &= addToSample(file);
        }
        Trial standard = trial(given.fields());
        DataLayout plainText = new DataLayout(given.paths(), DataLayout.Content.DOCUMENTS, Map.of());
        if (standard.content().isEmpty() && given.fields().isEmpty() && !allTables) {
            refuseTablesInTextFolders();
            return plainText;
        }
        ColumnRoles roles = ColumnRoles.choose(
                sample.profile(), given.fields(), standard.content().isPresent() ? standard.uses() : Map.of(), purpose);
        if (roles.isDocuments()) {
            // Numbered lines are still one text.
            return given.fields().isEmpty() && !files.stream().allMatch(LayoutDetector::isNamedAsTable)
                    ? plainText
                    : new DataLayout(
                            given.paths(),
                            DataLayout.Content.DOCUMENTS,
                            roles.fields(),
                            roles.describe(Map.of()),
                            Optional.empty());
        }
        Trial chosen = roles.fields().equals(given.fields()) ? standard : trial(roles.fields());
        return new DataLayout(
                given.paths(),
                chosen.content().orElse(DataLayout.Content.QUESTIONS),
                roles.fields(),
                roles.describe(chosen.uses()),
                roles.answerColumn());
    }

    /** Whether most sampled rows are valid as prompts, but not as examples with answers. */
    boolean hasOnlyPrompts() throws IOException {
        for (Path file : given.files()) {
            addToSample(file);
        }
        return trial(given.fields()).content().isEmpty()
                && new LayoutDetector(given.paths(), given.fields(), ColumnRoles.Purpose.REWARD, sample)
                        .trial(given.fields())
                        .content()
                        .isPresent();
    }

    /** A folder's {@code .txt} files count as documents, which would lose the labels of tab-separated ones. */
    private void refuseTablesInTextFolders() throws IOException {
        for (Path folder : given.paths().stream().filter(Files::isDirectory).toList()) {
            List<Path> texts =
                    FolderFiles.of(folder, NameRule.of(RawFormat.AUTO, ReadingRules.CORRECTED), new SkippedFiles())
                            .stream()
                            .limit(TRIAL_FILES)
                            .toList();
            List<Path> tables = new ArrayList<>();
            for (Path file : texts) {
                if (file.toString().endsWith(".txt")
                        && Files.isReadable(file)
                        && new LayoutDetector(List.of(file), Map.of(), purpose)
                                .detect()
                                .answer()
                                .isPresent()) {
                    tables.add(file);
                }
            }
            if (2 * tables.size() > texts.size()) {
                throw new IllegalArgumentException(DisplayName.of(folder) + " holds tables in .txt files, such as "
                        + DisplayName.of(tables.get(0).getFileName()) + ": name the files instead of their folder");
            }
        }
    }

    /** Returns whether the file is a table. */
    private boolean addToSample(Path path) throws IOException {
        boolean isTable = isNamedAsTable(path);
        try {
            RowFile file = given.open(path).withClassNamesIn(column -> false);
            isTable = isTable || isTabSeparated(file);
            file.forFirst(isTable ? Long.MAX_VALUE : TRIAL_ROWS, line -> sample.add(line, file::declaredColumns));
        } catch (DamagedInput e) {
            // Any other file is read as a plain document later.
            if (isTable) {
                throw e;
            }
        }
        return isTable;
    }

    private static boolean isTabSeparated(RowFile file) throws IOException {
        List<JsonNode> rows = new ArrayList<>();
        file.forFirst(
                TRIAL_ROWS,
                line -> rows.add(JsonRow.of(line, ReadingRules.CORRECTED).object()));
        return file.isTabSeparated()
                && rows.stream().filter(row -> row != null && row.size() > 1).count() > MIN_TABULAR_SHARE * rows.size();
    }

    private Trial trial(Map<FieldRole, String> fields) {
        ExamplesSpec spec = new DataLayout(given.paths(), given.content(), fields).spec();
        if (purpose == ColumnRoles.Purpose.REWARD) {
            return trial(spec, List.of(RunKind.GRPO));
        }
        Trial trial = trial(
                spec, fields.containsKey(FieldRole.ANSWER) ? List.of(RunKind.SFT) : List.of(RunKind.DPO, RunKind.SFT));
        return trial.content().isEmpty() && purpose == ColumnRoles.Purpose.SCORING
                ? trial(spec, List.of(RunKind.GRPO))
                : trial;
    }

    /** Reads each row as the first of the kinds that fits it. The content is empty unless most rows are valid. */
    private Trial trial(ExamplesSpec spec, List<RunKind> kinds) {
        List<RowReader> readers = kinds.stream()
                .map(kind -> new RowReader(spec, kind, AnswerKeyRule.NONE))
                .toList();
        List<RawLine> lines = sample.lines(TRIAL_ROWS);
        List<DataLayout.Content> valid = new ArrayList<>();
        Map<String, Use> uses = new LinkedHashMap<>();
        for (RawLine line : lines) {
            int before = valid.size();
            for (int i = 0; i < readers.size() && valid.size() == before; i++) {
                readers.get(i).read(line, (example, row) -> {
                    if (purpose == ColumnRoles.Purpose.REWARD
                            || !(example instanceof Example.Prompt)
                            || !ExampleSplit.Question.of(example).answer().isEmpty()) {
                        valid.add(content(example));
                        row.uses((use, text) -> true).stream()
                                .filter(use -> use.use() != null)
                                .forEach(use -> uses.putIfAbsent(use.field(), use.use()));
                    }
                    return null;
                });
            }
        }
        return new Trial(
                Stream.of(DataLayout.Content.values())
                        .max(Comparator.comparingInt(content -> Collections.frequency(valid, content)))
                        .filter(mostCommon -> 2 * valid.size() > lines.size()),
                uses);
    }

    private static DataLayout.Content content(Example example) {
        return switch (example.format()) {
            case PREFERENCE -> DataLayout.Content.PAIRS;
            case MESSAGES, SHAREGPT -> DataLayout.Content.CONVERSATIONS;
            case ALPACA, PROMPT -> DataLayout.Content.QUESTIONS;
        };
    }

    /** Whether {@code steel prepare} wrote this folder, so that it holds reports beside its documents. */
    private static boolean isPrepared(Path path) {
        return Files.exists(path.resolve("report.json")) && Files.exists(path.resolve("report.html"));
    }

    static boolean isNamedAsTable(Path file) {
        return TABLE.matcher(file.getFileName().toString()).matches();
    }
}
