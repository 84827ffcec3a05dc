package org.steelworks.data.read.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;

class FormatDetectorTest {
    private static final int MAX_RECORD_BYTES = 1000;
    private static final String OVERSIZED_RECORD = "{\"text\": \"" + "a".repeat(MAX_RECORD_BYTES) + "\"}\n";
    private static final String BAIKE_RECORD = "{\"title\": \"t\", \"summary\": \"s\"}\n";

    @TempDir
    Path folder;

    private RawFormat detectFormat(String name, int maxBytes, String content) throws Exception {
        Path file = Files.writeString(folder.resolve(name), content);
        return new FormatDetector(name, file, TextField.TEXT, TextFileOptions.DEFAULT, maxBytes)
                .detect()
                .format();
    }

    @Test
    void shouldDetectFormatWhenAllRecordsAreLong() throws Exception {
        String record = "{\"instruction\": \"" + "a".repeat(3 << 19) + "\", \"output\": \"b\"}\n";

        assertThat(detectFormat("long.jsonl", 64 << 20, record.repeat(2))).isEqualTo(RawFormat.RECORDS);
    }

    @Test
    void shouldReadAFileWhoseNameContainsANewline() throws Exception {
        assertThat(detectFormat("two\nlines.txt", MAX_RECORD_BYTES, "a text\n")).isEqualTo(RawFormat.DOCUMENT);
        assertThat(detectFormat("two\nlines.csv", MAX_RECORD_BYTES, "id,text\n1,a\n"))
                .isEqualTo(RawFormat.RECORDS);
        assertThat(DisplayName.of("two\nlines.txt")).isEqualTo("two\\x0alines.txt");
    }

    @Test
    void shouldDetectProseWithEmbeddedJsonAsADocument() throws Exception {
        String record = "{\"text\": \"a\"}\n";

        assertThat(detectFormat("guide.md", MAX_RECORD_BYTES, "```\n" + record.repeat(9) + "```\n"))
                .isEqualTo(RawFormat.DOCUMENT);
        assertThat(detectFormat("notes.txt", MAX_RECORD_BYTES, record + "This is a row.\n"))
                .isEqualTo(RawFormat.DOCUMENT);
        assertThat(detectFormat("rows.txt", MAX_RECORD_BYTES, "{broken\n" + record))
                .isEqualTo(RawFormat.RECORDS);
    }

    @Test
    void shouldReportMissingTextColumnOrRows() {
        assertThatThrownBy(() -> detectFormat("prices.csv", MAX_RECORD_BYTES, "id,price\n1,2\n3,4\n"))
                .isInstanceOf(FormatDetector.UnsupportedFile.class)
                .hasMessageContaining("the table's first 2 rows have no text in a column")
                .hasMessageContaining("--text-field");
        assertThatThrownBy(() -> detectFormat("empty.csv", MAX_RECORD_BYTES, "id,text\n"))
                .hasMessage("the table has no rows below its header");
    }

    @Test
    void shouldSkipOversizedRecordsDuringDetection() throws Exception {
        assertThat(detectFormat("a.jsonl", MAX_RECORD_BYTES, OVERSIZED_RECORD.repeat(49) + BAIKE_RECORD))
                .isEqualTo(RawFormat.BAIKE);
        assertThat(detectFormat("b.jsonl", MAX_RECORD_BYTES, OVERSIZED_RECORD.repeat(60)))
                .as("oversized records are reported during reading, not detection")
                .isEqualTo(RawFormat.JSONL);
        assertThat(detectFormat("c.txt", MAX_RECORD_BYTES, OVERSIZED_RECORD.repeat(60)))
                .isEqualTo(RawFormat.DOCUMENT);
        assertThatThrownBy(() ->
                        detectFormat("d.jsonl", MAX_RECORD_BYTES, OVERSIZED_RECORD + "{\"other\": 1}\n".repeat(60)))
                .isInstanceOf(FormatDetector.UnsupportedFile.class)
                .hasMessageContaining("none of the first 50 records is a JSON object with \"text\"");
    }
}
