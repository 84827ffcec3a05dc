package org.steelworks.eval.source;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.FolderFiles;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;

/**
 * The documents of a file or folder, in any format that preprocessing detects.
 *
 * @param texts the unmodified documents up to the limit
 * @param available the total number of documents in the files
 */
public record TextDocuments(List<String> texts, long available) {
    private static final int MAX_RECORD_BYTES = 16 << 20;

    /** @param limit the maximum number of documents to keep */
    public static TextDocuments read(Path path, long limit, SkippedFiles notes) throws IOException {
        List<String> texts = new ArrayList<>();
        long available = 0;
        for (Path file : FolderFiles.of(path, NameRule.of(RawFormat.AUTO, ReadingRules.CORRECTED), notes)) {
            available += read(file, limit, texts, notes);
        }
        if (texts.isEmpty()) {
            throw new InvalidTaskData(path + ": has no text to measure; give text files, or rows with a field text"
                    + notes.summarize().stream().map(note -> ". " + note).collect(Collectors.joining()));
        }
        return new TextDocuments(texts, available);
    }

    private static long read(Path file, long limit, List<String> texts, SkippedFiles notes) throws IOException {
        String name = file.getFileName().toString();
        FormatDetector.Detection detected;
        try {
            detected =
                    new FormatDetector(name, file, TextField.TEXT, TextFileOptions.DEFAULT, MAX_RECORD_BYTES).detect();
        } catch (FormatDetector.UnsupportedFile e) {
            notes.add(file, e.getMessage());
            return 0;
        }
        RawParser parser = detected.format().parser(ReadingRules.CORRECTED, TextField.TEXT);
        ReadOptions reading =
                ReadOptions.whole(MAX_RECORD_BYTES, ReadingRules.CORRECTED).withEncoding(detected.encoding());
        long count = 0;
        try (RecordSource records = OpenRecords.open(
                        file, name, detected.container(), detected.format().columns(TextField.TEXT), reading)
                .records()) {
            for (RawLine line = records.next(); line != null; line = records.next()) {
                RawRecord record = parser.parse(line, field -> {});
                if (record instanceof RawRecord.Malformed bad) {
                    throw new InvalidTaskData(
                            file + ", record " + line.number() + ": " + bad.reason() + "; fix or remove it");
                }
                if (record instanceof RawRecord.Text text && !text.text().isEmpty()) {
                    count++;
                    if (texts.size() < limit) {
                        texts.add(text.text());
                    }
                } else {
                    notes.addPartialSkip(file, "record " + line.number() + " has no text and is skipped");
                }
            }
        }
        return count;
    }
}
