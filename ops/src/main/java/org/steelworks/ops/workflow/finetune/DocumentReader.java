package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.finetune.column.RoleReport;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.pack.DocumentTexts;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.data.shard.foreign.InputSelection;
import org.steelworks.data.shard.foreign.TokenColumn;

/**
 * Reads the documents of {@code --data} or {@code --validation} from the files that {@code steel pack} would read.
 *
 * @param log receives the notes on skipped files
 */
record DocumentReader(CorpusOptions options, Consumer<String> log) {
    private static final int MAX_METADATA_BYTES = 2048;

    /**
     * Detects what the files hold.
     *
     * @throws IllegalArgumentException if they hold token ids, whose digits would be learnt as text
     */
    DataLayout detect(List<Path> paths, Map<FieldRole, String> columns, boolean usesReward) throws IOException {
        refuseTokens(paths);
        if (selectsDocuments()) {
            if (usesReward
                    || (!columns.isEmpty()
                            && !columns.equals(
                                    DataLayout.documentsIn(options.field().name())))) {
                throw new IllegalArgumentException(options.arguments().get(0)
                        + " trains on documents: give it without --prompt, --answer and --reward");
            }
            return documentsIn(paths, Map.of());
        }
        DataLayout layout = DataLayout.of(paths, columns, usesReward);
        for (List<String> ofRole : new FieldMap(layout.fields()).columns().values()) {
            for (String column : ofRole) {
                if (TokenColumn.isKnown(column)) {
                    throw new IllegalArgumentException("the column " + DisplayName.of(column)
                            + " of --data belongs to tokenized data, but steel finetune needs text: name the text with"
                            + " --prompt and --answer or with --text-field, or convert the ids with steel pack");
                }
            }
        }
        if (layout.content() != DataLayout.Content.DOCUMENTS
                && options.textFiles().encoding() != null) {
            throw new IllegalArgumentException("--encoding is for documents, but the data has examples, whose encoding"
                    + " is detected: omit the option, or save the files as UTF-8");
        }
        return layout;
    }

    /** Refuses inputs that have only token ids, and names the command that converts them. */
    void refuseTokens(List<Path> paths) throws IOException {
        for (Path path : paths) {
            if (!Files.exists(path)) {
                continue;
            }
            InputSelection selection = InputSelection.of(path, options, false, new SkippedFiles());
            Optional<String> advice = selection.advice(path);
            if (advice.isPresent() && (selection.tokens().get(0).column().isPresent() || !hasTables(path))) {
                throw new IllegalArgumentException("steel finetune needs text, but " + advice.get());
            }
        }
    }

    /** Whether a folder has files that may be examples, whatever their columns. A small JSON file is metadata. */
    private static boolean hasTables(Path path) throws IOException {
        for (Path file :
                Files.isDirectory(path) ? DatasetFolder.dataFiles(path, 1, new SkippedFiles()) : List.<Path>of()) {
            String name = file.getFileName().toString();
            boolean isMetadata = name.equals("index.json")
                    // OLMo lists the documents of each token file in such a table.
                    || (name.endsWith(".csv.gz") && Files.exists(file.resolveSibling(name.replace(".csv.gz", ".npy"))))
                    || (name.endsWith(".json") && Files.size(file) < MAX_METADATA_BYTES);
            if (!isMetadata) {
                return true;
            }
        }
        return false;
    }

    /** Whether the options say that the files are documents, and how to read them. */
    private boolean selectsDocuments() {
        return options.format() != RawFormat.AUTO
                || options.textFiles().document() != TextFileOptions.DEFAULT.document()
                || options.field().name().contains(",")
                || (options.textFiles().encoding() != null && !options.field().equals(TextField.TEXT));
    }

    private static DataLayout documentsIn(List<Path> paths, Map<FieldRole, String> fields) {
        return new DataLayout(paths, DataLayout.Content.DOCUMENTS, fields, RoleReport.NONE, Optional.empty());
    }

    /**
     * Passes each document to the consumer. The tables that have the layout's column are read by it.
     *
     * @return the number of rows and files that have no text
     */
    long forEach(DataLayout layout, Consumer<String> consumer) throws IOException {
        boolean byColumn = !layout.fields().isEmpty();
        boolean chosenByLayout = byColumn && options.field().equals(TextField.TEXT);
        DocumentTexts texts = DocumentTexts.in(
                layout.paths(),
                chosenByLayout ? options.withField(new TextField(layout.fields().get(FieldRole.PROMPT))) : options);
        AtomicLong withoutText = new AtomicLong();
        texts.forEach(
                file -> {
                    boolean isTable = byColumn
                            && options.textFiles().encoding() == null
                            && (layout.paths().equals(List.of(file)) || layout.hasColumnsIn(file));
                    if (isTable) {
                        withoutText.addAndGet(
                                documentsIn(List.of(file), layout.fields()).forEachDocument(consumer));
                    }
                    return isTable;
                },
                consumer,
                (bytes, total) -> {});
        texts.notes().forEach(log);
        texts.firstRejects().stream()
                .filter(reject -> reject.line() > 0)
                .findFirst()
                .ifPresent(reject -> log.accept("The first row without text: " + DisplayName.of(reject.describe())));
        return withoutText.get() + texts.rejected();
    }
}
