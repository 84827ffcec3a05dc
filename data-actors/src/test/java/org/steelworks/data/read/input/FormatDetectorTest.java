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
    private static final String TOO_LONG = "{\"text\": \"" + "a".repeat(MAX_RECORD_BYTES) + "\"}\n";
    private static final String BAIKE = "{\"title\": \"t\", \"summary\": \"s\"}\n";

    @TempDir
    Path folder;

    private RawFormat format(String name, int maxBytes, String content) throws Exception {
        Path file = Files.writeString(folder.resolve(name), content);
        return new FormatDetector(name, file, TextField.TEXT, TextFileOptions.DEFAULT, maxBytes)
                .detect()
                .format();
    }

    @Test
    void shouldDetectFormatWhenAllRecordsAreLong() throws Exception {
        String record = "{\"instruction\": \"" + "a".repeat(3 << 19) + "\", \"output\": \"b\"}\n";

        assertThat(format("long.jsonl", 64 << 20, record.repeat(2))).isEqualTo(RawFormat.RECORDS);
    }

    @Test
    void shouldReadAFileWhoseNameHasALineEnd() throws Exception {
        assertThat(format("two\nlines.txt", MAX_RECORD_BYTES, "a text\n")).isEqualTo(RawFormat.DOCUMENT);
        assertThat(format("two\nlines.csv", MAX_RECORD_BYTES, "id,text\n1,a\n")).isEqualTo(RawFormat.RECORDS);
        assertThat(DisplayName.of("two\nlines.txt")).isEqualTo("two\\x0alines.txt");
    }

    @Test
    void shouldReadATextThatQuotesARecordAsText() throws Exception {
        String record = "{\"text\": \"a\"}\n";

        assertThat(format("guide.md", MAX_RECORD_BYTES, "```\n" + record.repeat(9) + "```\n"))
                .isEqualTo(RawFormat.DOCUMENT);
        assertThat(format("notes.txt", MAX_RECORD_BYTES, record + "This is a row.\n"))
                .isEqualTo(RawFormat.DOCUMENT);
        assertThat(format("rows.txt", MAX_RECORD_BYTES, "{broken\n" + record)).isEqualTo(RawFormat.RECORDS);
    }

    @Test
    void shouldReportMissingTextColumnOrRows() {
        assertThatThrownBy(() -> format("prices.csv", MAX_RECORD_BYTES, "id,price\n1,2\n3,4\n"))
                .isInstanceOf(FormatDetector.UnsupportedFile.class)
                .hasMessageContaining("the table's first 2 rows have no text in a column")
                .hasMessageContaining("--text-field");
        assertThatThrownBy(() -> format("empty.csv", MAX_RECORD_BYTES, "id,text\n"))
                .hasMessage("the table has no rows below its header");
    }

    @Test
    void shouldSkipOversizedRecordsDuringDetection() throws Exception {
        assertThat(format("a.jsonl", MAX_RECORD_BYTES, TOO_LONG.repeat(49) + BAIKE))
                .isEqualTo(RawFormat.BAIKE);
        assertThat(format("b.jsonl", MAX_RECORD_BYTES, TOO_LONG.repeat(60)))
                .as("oversized records are reported during reading, not detection")
                .isEqualTo(RawFormat.JSONL);
        assertThat(format("c.txt", MAX_RECORD_BYTES, TOO_LONG.repeat(60))).isEqualTo(RawFormat.DOCUMENT);
        assertThatThrownBy(() -> format("d.jsonl", MAX_RECORD_BYTES, TOO_LONG + "{\"other\": 1}\n".repeat(60)))
                .isInstanceOf(FormatDetector.UnsupportedFile.class)
                .hasMessageContaining("none of the first 50 records is a JSON object with \"text\"");
    }
}
