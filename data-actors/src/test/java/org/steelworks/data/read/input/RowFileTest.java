package org.steelworks.data.read.input;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.sheet.TableLayout;
import org.steelworks.data.read.unit.TextFileOptions;

/**
 * Tests reading rows from Excel, CSV, Parquet, Arrow and JSON files. The binary fixtures and their expected values come
 * from tools/make_table_cases.py.
 */
class RowFileTest {
    private static final Path TABLES = Path.of("src/test/resources/raw/tables");

    @TempDir
    private Path folder;

    private RowFile file;

    /** Returns the rows as single-quoted JSON, and errors with their locations. */
    private List<String> rows(Path path) throws IOException {
        file = RowFile.of(path, TableLayout.ofTexts(List.of()));
        List<String> rows = new ArrayList<>();
        file.forEach(row -> rows.add(
                row.problem().isEmpty()
                        ? RecordParser.json().readTree(row.bytes()).toString().replace('"', '\'')
                        : file.location(row.number()).substring(path.toString().length()) + ": " + row.problem()));
        return rows;
    }

    private List<String> csv(String text) throws IOException {
        return rows(Files.writeString(folder.resolve("rows.csv"), text));
    }

    @Test
    void shouldReadWorkbookCellsAndReportSkippedSheetsAndErrors() throws IOException {
        assertThat(rows(TABLES.resolve("cells.xlsx")))
                .containsExactly(
                        "{'Question':'Which wheel turns?','Answer':'水车 & <gear>\\r\\n  _x0041_','System':'Be brief.'}",
                        "{'Question':'q','Answer':'7','System':'Be brief.'}",
                        "{'Question':'q','Answer':'0.3'}",
                        "{'Question':'q','Answer':'123456789012'}",
                        "{'Question':'q','Answer':'25%'}",
                        "{'Question':'q','Answer':'00042'}",
                        "{'Question':'q','Answer':'2021-03-04'}",
                        "{'Question':'q','Answer':'2021-03-04 05:06:07'}",
                        "{'Question':'q','Answer':'09:30'}",
                        "{'Question':'q','Answer':'TRUE'}",
                        "{'Question':'sum','Answer':'5'}",
                        "{'answer':'hay','question':'What is stored?'}",
                        ", sheet \"Barn\", row 3: cell A3 has the error #DIV/0!; correct or clear the cell");
        assertThat(file.notes())
                .containsExactlyInAnyOrder(
                        "skipped sheet \"Old\": it is hidden",
                        "skipped sheet \"Read me\": it has no header with the expected column names",
                        "read sheet \"Mill\", sheet \"Barn\"",
                        "sheet \"Mill\": skipped 1 row above the header: \"Mill survey\"");
    }

    @Test
    void shouldReadInlineStringsAndSkipATestSheet() throws IOException {
        assertThat(rows(TABLES.resolve("inline.xlsx")))
                .containsExactly("{'question':'When does train start?','answer':'2021-03-04'}");
        assertThat(file.notes()).singleElement().asString().startsWith("skipped sheet \"test\": it is held out");
    }

    @Test
    void shouldReportAFormulaWithoutACachedResult() throws IOException {
        assertThat(rows(TABLES.resolve("unsaved-formula.xlsx")))
                .hasSize(2)
                .last()
                .asString()
                .contains("row 3: cell B3 has a formula without a saved result");
    }

    @ParameterizedTest
    @CsvSource({"old.xls,old Excel format", "encrypted.xlsx,encrypted with a password"})
    void shouldRejectLegacyAndEncryptedWorkbooks(String name, String cause) {
        assertThatThrownBy(() -> rows(TABLES.resolve(name))).hasMessageContainingAll(name, cause, "save it");
    }

    @Test
    void shouldRejectAWorkbookWhoseUncompressedSizeExceedsTheLimit() throws IOException {
        byte[] workbook = Files.readAllBytes(TABLES.resolve("cells.xlsx"));
        int entry = new String(workbook, StandardCharsets.ISO_8859_1).indexOf("PK\1\2");
        ByteBuffer.wrap(workbook).order(ByteOrder.LITTLE_ENDIAN).putInt(entry + 24, 1 << 30);

        assertThatThrownBy(() -> rows(Files.write(folder.resolve("large.xlsx"), workbook)))
                .hasMessageContaining("large.xlsx: the workbook expands to more than 256 MiB plus 200 times its size");
    }

    @Test
    void shouldNotResolveExternalXmlEntities() throws IOException {
        Path secret = Files.writeString(folder.resolve("secret"), "secret");
        Path workbook = folder.resolve("entity.xlsx");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(workbook))) {
            zip.putNextEntry(new ZipEntry("xl/workbook.xml"));
            zip.write(("<!DOCTYPE w [<!ENTITY e SYSTEM '" + secret.toUri() + "'>]><w>&e;</w>").getBytes(UTF_8));
        }

        assertThatThrownBy(() -> rows(workbook)).hasMessageContaining("its part xl/workbook.xml is invalid");
    }

    @ParameterizedTest
    @CsvSource({"cells.xlsx,truncated", "calls.parquet,truncated", "saved/test/data-00000-of-00001.arrow,truncated"})
    void shouldRefuseATruncatedFile(String name, String cause) throws IOException {
        byte[] bytes = Files.readAllBytes(TABLES.resolve(name));
        Path truncated =
                Files.write(folder.resolve(Path.of(name).getFileName()), Arrays.copyOf(bytes, bytes.length - 30));

        assertThatThrownBy(() -> rows(truncated)).hasMessageContainingAll(truncated.toString(), cause);
    }

    @ParameterizedTest
    @ValueSource(strings = {"calls.parquet", "calls.feather", "calls-json.parquet", "calls-json.feather"})
    void shouldReadToolCallsWithoutTheArgumentsOfOtherFunctions(String name) throws IOException {
        assertThat(rows(TABLES.resolve(name)))
                .map(row -> row.substring(row.lastIndexOf("'tool_calls'")))
                .containsExactly(
                        "'tool_calls':[{'function':{'name':'grind','arguments':{'sacks':3}}}]}]}",
                        "'tool_calls':[{'function':{'name':'deliver','arguments':{'town':'Aldby'}}}]}]}");
    }

    @Test
    void shouldReadArrowTypes() throws IOException {
        assertThat(rows(TABLES.resolve("types.feather")))
                .containsExactly(
                        "{'large':'磨坊','view':'short','kind':'oat','small':-3,'unsigned':255,'real':0.5,'flag':true,"
                                + "'none':null,'day':'2021-03-04','price':-1.25,'pair':[1,2],'map':{'a':1,'b':2},'info':{'n':null}}",
                        "{'large':null,'view':'longer than twelve bytes','kind':'rye','small':null,'unsigned':0,'real':-2.0,"
                                + "'flag':false,'none':null,'day':null,'price':3.0,'pair':[3,4],'map':{},'info':{'n':1}}");
    }

    @Test
    void shouldFindATextFieldInAParquetStruct() throws Exception {
        Path path = TABLES.resolve("struct.parquet");
        TextField field = new TextField("Page.body");
        FormatDetector.Detection detection =
                new FormatDetector("struct.parquet", path, field, TextFileOptions.DEFAULT, 1000).detect();
        ReadOptions readOptions = ReadOptions.whole(1000, ReadingRules.CORRECTED);

        try (RecordSource records = OpenRecords.open(
                        path,
                        "struct.parquet",
                        detection.container(),
                        detection.format().columns(field),
                        readOptions)
                .records()) {
            assertThat(detection.format().parser(ReadingRules.CORRECTED, field).parse(records.next()))
                    .isEqualTo(new RawRecord.Text("Oats."));
        }
        assertThat(rows(path))
                .containsExactly("{'Page':{'body':'Oats.'},'map':{'a':1,'b':2}}", "{'Page':{'body':'Rye.'},'map':{}}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\uFEFF\"question\";\"answer\"\r\n\"Why, then?\";5\" nails\r\n;\r\n",
                "\uFEFFsep=;\rquestion;answer\rWhy, then?;5\" nails\r",
                "question,answer\r\r\n\"Why, then?\",5\" nails\r\r\n",
                "User,Ann\nquestion,answer\n\"Why, then?\",5\" nails\nquestion,answer\n",
                "```csv\nquestion\tanswer\nWhy, then?\t5\" nails\n```\n"
            })
    void shouldReadCommonCsvDialects(String text) throws IOException {
        assertThat(csv(text)).containsExactly("{'question':'Why, then?','answer':'5\\' nails'}");
    }

    @Test
    void shouldReadExcelsUnicodeText() throws IOException {
        assertThat(rows(Files.writeString(folder.resolve("rows.txt"), "question\tanswer\r\n谁？\t安\r\n", UTF_16)))
                .containsExactly("{'question':'谁？','answer':'安'}");
    }

    @Test
    void shouldNotMisalignOrOverwriteCellsOfMalformedCsv() throws IOException {
        assertThat(csv("question,answer\nWhy, then?,Because.\n"))
                .containsExactly(", row 2: has 3 fields, the first row names 2; quote fields that hold separators");
        assertThat(csv("question,answer,answer\nWhy?,So.,Thus.\n"))
                .containsExactly("{'question':'Why?','answer':'So.','answer (column 3)':'Thus.'}");
        assertThatThrownBy(() -> csv("question,answer\nWhy?,\"So.\nAnd so.\nHow?,Thus.\n"))
                .hasMessageContaining("rows.csv, row 2: a quoted field is not closed");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {"```json|code fence", "// rows|comment", "{\"a\": 1},|trailing comma", "{'a': 1}|double quotes"})
    void shouldExplainMistakesInHandwrittenJson(String line, String cause) {
        RawLine row = new RawLine(1, 0, line.getBytes(UTF_8), "", false);

        assertThat(JsonRow.of(row, ReadingRules.CORRECTED).problem()).contains(cause);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"a\": 1}{\"a\": 2}", "{\"a\": [1", "{\"a\": [1}", "{\"a\": 1}}", "{\"a\": +1}", "deep"})
    void shouldHideParserInternalsInErrorMessages(String line) {
        RawLine row = new RawLine(1, 0, line.replace("deep", "[".repeat(300)).getBytes(UTF_8), "", false);

        assertThat(JsonRow.of(row, ReadingRules.CORRECTED).problem())
                .startsWith("the record is not one JSON object")
                .doesNotContain("`", "Source");
    }

    @Test
    void shouldNotMistakeADataRowForTheHeader() throws IOException {
        assertThat(csv("text,by,kind\nThe mill stood still.,human,story\n"))
                .containsExactly("{'text':'The mill stood still.','by':'human','kind':'story'}");
    }

    @Test
    void shouldReportNulBytes() {
        assertThatThrownBy(() -> csv("question,answer\nWho?\0,Ann\n")).hasMessageContaining("NUL bytes");
    }

    @Test
    void shouldReportAGitLfsPointer() {
        assertThatThrownBy(() -> csv("version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 9\n"))
                .hasMessageContaining("git lfs pull");
    }

    @ParameterizedTest
    @CsvSource({"<w><!--,--></w>", "<w a=\",\"/>", "<w><![CDATA[,]]></w>"})
    void shouldRejectOversizedXmlTokens(String before, String after) throws IOException {
        Path workbook = folder.resolve("long.xlsx");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(workbook))) {
            zip.putNextEntry(new ZipEntry("xl/workbook.xml"));
            zip.write((before + "a".repeat(17 << 20) + after).getBytes(UTF_8));
        }
        assertThatThrownBy(() -> rows(workbook))
                .hasMessageContainingAll("long.xlsx", "xl/workbook.xml", "more than 16 MiB");
    }

    @ParameterizedTest
    @ValueSource(strings = {"classes/data/validation-00000-of-00001.parquet", "classes.arrow"})
    void shouldReadDeclaredClassNamesAndMissingLabels(String name) throws IOException {
        List<String> rows = new ArrayList<>();
        RowFile.of(TABLES.resolve(name), TableLayout.ofTexts(List.of()))
                .withClassNamesIn(column -> true)
                .forEach(row -> rows.add(
                        RecordParser.json().readTree(row.bytes()).toString().replace('"', '\'')));

        assertThat(rows.get(0)).endsWith("'place':'barn','also':['barn','mill']}");
        assertThat(rows.get(10)).contains("'place':null");
    }

    @Test
    void shouldFindTheIndexOfPandas() throws IOException {
        assertThat(rows(TABLES.resolve("indexed.parquet"))).hasSize(4);
        assertThat(file.declaredColumns().indexes()).containsExactly("shelf");
    }

    /** The marks come after the part of the file from which its dialect is detected. */
    @ParameterizedTest
    @ValueSource(
            strings = {"'So\t0~x\t1~'Thus\t0", "'So\t0~x\t1~thus'\t0", "'So' it is\t0~x\t1~y\t0", "x\t0~y\t1~'So\t0"})
    void shouldKeepTheRowsBetweenQuotationMarksThatQuoteNothing(String lines) throws IOException {
        List<String> rows = csv("text\tlabel\n" + "a plain row\t1\n".repeat(9_000)
                + lines.replace('~', '\n').replace('\'', '"'));

        assertThat(rows.subList(9_000, rows.size()))
                .containsExactlyElementsOf(Stream.of(lines.split("~"))
                        .map(line -> "{'text':'" + line.replace("'", "\\'").replace("\t", "','label':'") + "'}")
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(chars = {',', '\t'})
    void shouldReadQuotedCellsAsTheyWereWritten(char separator) throws IOException {
        Random random = new Random(7);
        List<String> pieces = List.of("mill", " ", "\"", ",", "\n", "\n\t", "\n\n");
        List<String> texts = Stream.generate(() ->
                        random.ints(6, 0, pieces.size()).mapToObj(pieces::get).collect(Collectors.joining("", "", ".")))
                .limit(5_000)
                .toList();
        String table = texts.stream()
                .map(text -> "1" + separator + '"' + text.replace("\"", "\"\"") + "\"\n")
                .collect(Collectors.joining());

        assertThat(csv("id" + separator + "text\n" + table))
                .isEqualTo(texts.stream()
                        .map(text -> ("{'id':'1','text':" + TextNode.valueOf(text) + "}").replace('"', '\''))
                        .toList());
    }

    @Test
    void shouldKeepTheFirstRowOfATableWithoutAHeader() throws IOException {
        assertThat(csv("question,Who?\nremark,Well.\nquestion,Why?\nremark,So.\n"))
                .hasSize(4)
                .startsWith("{'column 1':'question','column 2':'Who?'}");
        assertThat(file.notes()).singleElement().asString().contains("not a header");
        assertThat(csv("sentence,act\nWho,question\nWell,remark\nWhy,question\nSo,remark\n"))
                .hasSize(4)
                .startsWith("{'sentence':'Who','act':'question'}");
    }
}
