package org.steelworks.data.read;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.data.read.RecordSources.problems;
import static org.steelworks.data.read.RecordSources.readAll;
import static org.steelworks.data.read.RecordSources.resource;
import static org.steelworks.data.read.RecordSources.texts;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.DictionaryPageHeader;
import org.apache.parquet.format.Encoding;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageType;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Util;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;

/**
 * Tests the Parquet reader. The fixtures were written by pyarrow: 40 rows in row groups of 15, 15 and 10, with several
 * checksummed pages per group.
 */
class TableSourceTest {
    private static final String UNCOMPRESSED_FILE = "text-none-v1.parquet";
    private static final String[] COLUMNS = {"text", "n", "ratio", "flag", "same"};

    @TempDir
    Path folder;

    private static String text(int row) {
        return "row " + row + ", invented text: 山水 \"quoted\"\\ \n\ttab \1 end";
    }

    private Path writeCorruptedCopy(String name, int offset, String replacement) throws IOException {
        byte[] bytes = Files.readAllBytes(resource(name));
        byte[] replacementBytes = replacement.getBytes(UTF_8);
        System.arraycopy(replacementBytes, 0, bytes, offset, replacementBytes.length);
        return Files.write(folder.resolve("damaged.parquet"), bytes);
    }

    private static int offsetOf(String name, String text) throws IOException {
        return new String(Files.readAllBytes(resource(name)), ISO_8859_1).indexOf(text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "text-none-v1.parquet",
                "text-snappy-v1.parquet",
                "text-snappy-v2.parquet",
                "text-gzip-v1.parquet",
                "text-gzip-v2.parquet",
                "text-zstd-v1.parquet",
                "text-zstd-v2.parquet"
            })
    void shouldReadEveryRowAsAJsonObject(String name) throws IOException {
        List<RawLine> read = readAll(resource(name), Container.TABLE, ReadingRules.CORRECTED, COLUMNS);

        assertThat(problems(read)).isEmpty();
        assertThat(read).hasSize(40);
        JsonMapper json = new JsonMapper();
        for (int i = 0; i < 40; i++) {
            assertThat(read.get(i).number()).isEqualTo(i + 1);
            JsonNode row = json.readTree(read.get(i).bytes());
            assertThat(row.path("text").textValue()).isEqualTo(i == 7 ? null : text(i));
            assertThat(row.path("n").intValue()).isEqualTo(i);
            assertThat(row.path("ratio").isNull()).isEqualTo(i % 3 == 0);
            assertThat(row.path("ratio").asDouble()).isEqualTo(i % 3 == 0 ? 0 : i / 2.0);
            assertThat(row.path("flag").booleanValue()).isEqualTo(i % 2 == 0);
            assertThat(row.path("same").textValue()).isEqualTo("same");
        }
    }

    /**
     * {@code nested.jsonl} holds the rows as pyarrow 15 reads them. The tables differ in page version and in the names
     * of list elements.
     */
    @ParameterizedTest
    @ValueSource(strings = {"nested-v1.parquet", "nested-v2.parquet"})
    void shouldReadListAndStructColumns(String name) throws IOException {
        List<RawLine> read = readAll(
                resource(name),
                Container.TABLE,
                ReadingRules.CORRECTED,
                "id",
                "turns",
                "choices",
                "matrix",
                "tags",
                "flags");

        assertThat(problems(read)).isEmpty();
        List<String> expected = Files.readAllLines(resource("nested.jsonl"));
        assertThat(read).hasSameSizeAs(expected);
        JsonMapper json = new JsonMapper();
        for (int i = 0; i < expected.size(); i++) {
            assertThat(json.readTree(read.get(i).bytes())).isEqualTo(json.readTree(expected.get(i)));
        }
    }

    @Test
    void shouldDetectTableOfConversations() throws IOException {
        Path table = resource(UNCOMPRESSED_FILE).resolveSibling("../tuning/infinity.parquet");
        RawFormat format = FormatDetection.ofColumns(
                        FormatDetection.columns(table).orElseThrow(), TextField.TEXT)
                .orElseThrow();

        List<RawLine> rows = readAll(
                table,
                Container.TABLE,
                ReadingRules.CORRECTED,
                format.columns(TextField.TEXT).toArray(String[]::new));

        assertThat(format.parser(ReadingRules.CORRECTED, TextField.TEXT).parse(rows.get(0)))
                .isEqualTo(new RawRecord.Text("<|im_start|>system\nYou are a helpful assistant.<|im_end|>\n"
                        + "<|im_start|>user\n山有多高？<|im_end|>\n<|im_start|>assistant\n三百米。\n"));
    }

    @Test
    void shouldReadOnlyRequestedColumns() throws IOException {
        assertThat(texts(readAll(resource(UNCOMPRESSED_FILE), Container.TABLE, ReadingRules.CORRECTED, "n", "none")))
                .startsWith("{\"n\":0}", "{\"n\":1}");
    }

    @Test
    void shouldAssignEveryRowGroupToExactlyOneRange() throws IOException {
        Path file = resource("text-zstd-v1.parquet");
        List<String> whole = texts(readAll(file, Container.TABLE, ReadingRules.CORRECTED, COLUMNS));
        long bytes = Files.size(file);
        for (long length : new long[] {1, 7, 100, 900, 1500, bytes, bytes + 1}) {
            List<String> found = new ArrayList<>();
            for (long start = 0; start < bytes; start += length) {
                ReadOptions part =
                        new ReadOptions(start, Math.min(bytes, start + length), 1 << 20, ReadingRules.CORRECTED);
                found.addAll(texts(readAll(OpenRecords.open(file, "a.parquet", Container.TABLE, List.of(COLUMNS), part)
                        .records())));
            }
            assertThat(found).as("ranges of %d bytes", length).isEqualTo(whole);
        }
    }

    @Test
    void shouldReportUnreadableTableOnce() throws IOException {
        byte[] whole = Files.readAllBytes(resource(UNCOMPRESSED_FILE));
        Path truncated = Files.write(folder.resolve("cut.parquet"), Arrays.copyOf(whole, whole.length / 2));

        List<RawLine> read = readAll(truncated, Container.TABLE, ReadingRules.CORRECTED, "text");
        assertThat(read).singleElement().satisfies(record -> {
            assertThat(record.problem()).contains("has no end marker");
            assertThat(record.number()).isZero();
            assertThat(record.laterRecordsLost()).isTrue();
        });
        ReadOptions laterRange = new ReadOptions(500, 1000, 1 << 20, ReadingRules.CORRECTED);
        assertThat(readAll(OpenRecords.open(truncated, "cut.parquet", Container.TABLE, List.of("text"), laterRange)
                        .records()))
                .isEmpty();
        assertThat(problems(readAll(resource(UNCOMPRESSED_FILE), Container.TABLE, ReadingRules.CORRECTED, "txt")))
                .containsExactly("the table has none of the columns [txt] but [text, n, ratio, flag, tags, same]");
    }

    @Test
    void shouldDropOnlyTheRestOfACorruptRowGroup() throws IOException {
        Path file = writeCorruptedCopy(UNCOMPRESSED_FILE, offsetOf(UNCOMPRESSED_FILE, "row 20"), "ROW");

        List<RawLine> read = readAll(file, Container.TABLE, ReadingRules.CORRECTED, "text", "n");

        assertThat(problems(read)).singleElement().asString().startsWith("a page is damaged (its checksum is wrong); ");
        RawLine bad =
                read.stream().filter(r -> !r.problem().isEmpty()).findFirst().orElseThrow();
        assertThat(bad.number()).isBetween(16L, 21L);
        assertThat(bad.problem()).contains(31 - bad.number() + " rows from here to the end");
        assertThat(read.get(read.size() - 10).number()).isEqualTo(31);
        assertThat(texts(read).get(read.size() - 1)).contains("row 39");
    }

    @Test
    void shouldRejectWholeTableInCompatMode() throws IOException {
        Path file = writeCorruptedCopy(UNCOMPRESSED_FILE, offsetOf(UNCOMPRESSED_FILE, "row 20"), "ROW");

        assertThat(readAll(file, Container.TABLE, ReadingRules.COMPAT, "text", "n"))
                .singleElement()
                .satisfies(record -> assertThat(record.problem()).contains("checksum"));
        assertThat(readAll(resource(UNCOMPRESSED_FILE), Container.TABLE, ReadingRules.COMPAT, "text"))
                .hasSize(40);
    }

    @Test
    void shouldReportUnsupportedCodec() throws IOException {
        assertThat(problems(readAll(resource("text-lz4.parquet"), Container.TABLE, ReadingRules.CORRECTED, "text")))
                .first()
                .asString()
                .startsWith("pages compressed with LZ4_RAW cannot be read; rewrite the table");
    }

    @Test
    void shouldSkipOversizedRow() throws IOException {
        ReadOptions options = ReadOptions.whole(4, ReadingRules.CORRECTED);
        List<RawLine> read = readAll(OpenRecords.open(
                        resource(UNCOMPRESSED_FILE), UNCOMPRESSED_FILE, Container.TABLE, List.of("text", "n"), options)
                .records());

        assertThat(read).hasSize(40);
        assertThat(read.get(0).problem()).isEqualTo("the row has 68 bytes, more than 4");
        assertThat(read.get(7).problem()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"text-none-v1.parquet", "text-snappy-v2.parquet", "text-gzip-v2.parquet", "text-zstd-v1.parquet"
            })
    void shouldSurviveAnyFlippedByte(String name) throws IOException {
        byte[] whole = Files.readAllBytes(resource(name));
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < whole.length; i++) {
            byte[] bytes = whole.clone();
            bytes[i] ^= (byte) (1 + random.nextInt(255));
            Path file = Files.write(folder.resolve("flipped.parquet"), bytes);
            assertThat(readAll(file, Container.TABLE, ReadingRules.CORRECTED, COLUMNS))
                    .as("byte %d", i)
                    .hasSizeLessThan(200);
        }
    }

    private Path withFooter(byte[] footer) throws IOException {
        ByteBuffer file = ByteBuffer.allocate(footer.length + 12).order(ByteOrder.LITTLE_ENDIAN);
        file.put(Container.PARQUET_MAGIC).put(footer).putInt(footer.length).put(Container.PARQUET_MAGIC);
        return Files.write(folder.resolve("footer.parquet"), file.array());
    }

    @Test
    void shouldRefuseAFooterThatWouldExhaustMemoryOrStack() throws IOException {
        byte[] listOfTwoBillion = HexFormat.of().parseHex("150219fcf0ffffff07");
        byte[] nestedStructures = HexFormat.of().parseHex("1c".repeat(200_000));
        List<SchemaElement> schema =
                new ArrayList<>(Collections.nCopies(1000, new SchemaElement("a").setNum_children(1)));
        schema.add(new SchemaElement("leaf"));
        ByteArrayOutputStream deepSchema = new ByteArrayOutputStream();
        Util.writeFileMetaData(new FileMetaData(1, schema, 0, List.of()), deepSchema);

        assertThatThrownBy(() -> TableFooter.read(withFooter(listOfTwoBillion)))
                .hasMessageContaining("invalid field or length");
        assertThatThrownBy(() -> TableFooter.read(withFooter(nestedStructures)))
                .hasMessageContaining("nested too deeply");
        assertThatThrownBy(() -> TableFooter.read(withFooter(deepSchema.toByteArray())))
                .hasMessageContaining("more than 200 levels");
    }

    @Test
    void shouldRefuseADictionaryWithMoreValuesThanBytes() throws IOException {
        ByteArrayOutputStream page = new ByteArrayOutputStream();
        Util.writePageHeader(
                new PageHeader(PageType.DICTIONARY_PAGE, 0, 0)
                        .setDictionary_page_header(new DictionaryPageHeader(2_000_000_000, Encoding.PLAIN)),
                page);
        ColumnMetaData column =
                new ColumnMetaData().setCodec(CompressionCodec.UNCOMPRESSED).setTotal_compressed_size(page.size());
        try (FileChannel file = FileChannel.open(Files.write(folder.resolve("page"), page.toByteArray()))) {
            assertThatThrownBy(new ParquetPageReader(file, column, 1000)::readDictionaryPage)
                    .hasMessageContaining("more values than bytes");
        }
    }
}
