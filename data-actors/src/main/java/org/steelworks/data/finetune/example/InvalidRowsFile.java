package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.read.input.RowFile;

/**
 * Writes invalid rows to a quarantine file, and remembers the first for error messages. The file is created only when
 * needed.
 */
final class InvalidRowsFile implements AutoCloseable {
    static final String NAME = "quarantine.jsonl";
    private static final JsonMapper JSON = new JsonMapper();

    private final Path file;
    private BufferedWriter writer;
    private String firstError = "";

    InvalidRowsFile(Path folder) {
        this.file = folder.resolve(NAME);
    }

    void add(RowFile source, RowOutcome.Invalid row) {
        if (firstError.isEmpty()) {
            firstError = describe(source, row);
        }
        ObjectNode json = JSON.createObjectNode().put("file", source.path().toString());
        json.put("line", row.line()).put("field", row.field()).put("cause", row.cause());
        json.put("problem", row.problem()).put("expected", row.expected()).put("excerpt", row.excerpt());
        try {
            if (writer == null) {
                writer = Files.newBufferedWriter(file, StandardCharsets.UTF_8);
            }
            writer.write(json + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(file + ": a bad row cannot be recorded", e);
        }
    }

    /** Formats a row's location and problem. */
    static String describe(RowFile source, RowOutcome.Invalid row) {
        return InputReport.escapeControlCharacters(source.location(row.line()) + ": " + row.problem());
    }

    /** Describes the first invalid row, or returns an empty string if there is none. */
    String firstError() {
        return firstError;
    }

    Path file() {
        return file;
    }

    @Override
    public void close() throws IOException {
        if (writer != null) {
            writer.close();
        }
    }
}
