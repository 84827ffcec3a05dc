package org.steelworks.data.shard.foreign;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.FormatDetection;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.sheet.TableLayout;
import org.steelworks.text.encoding.Encoding;

/**
 * The column of a table or of JSON records that holds each row's token ids.
 *
 * @param name the column or key
 * @param besideProse whether another column holds words, so that the table may be meant as text or as examples
 */
public record TokenColumn(String name, Container container, boolean besideProse) {
    private static final List<String> NAMES = List.of("input_ids", "token_ids", "tokens");
    private static final String MASK = "attention_mask";
    private static final String LABELS = "labels";
    private static final int PROBE_ROWS = 8;
    private static final int MAX_PROBE_BYTES = 64 << 20;
    private static final Set<Container> CONTAINERS =
            Set.of(Container.LINES, Container.ARRAY, Container.VALUES, Container.TABLE, Container.ARROW, Container.CSV);
    private static final Pattern PROSE = Pattern.compile("\\p{L} \\p{L}|[\\p{L}&&[^\\x00-\\x7f]]");
    /** A list of ids, which may be the only row of a batch, and which a CSV file stores as text. */
    private static final Pattern LIST_START = Pattern.compile("\"?\\[\\[?\\s*-?[0-9]+(\\.0)?\\s*[,\\]]");

    /**
     * One row.
     *
     * @param ids the ids, or null if the row has none
     * @param mask the attention mask, or null if the row has none
     * @param labels the labels, or null if the row has no list of them
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Row(int[] ids, int[] mask, int[] labels) {}

    /** Whether a column of this name usually holds token ids. */
    public static boolean isKnown(String column) {
        return column.equals(NAMES.get(0)) || column.endsWith("_" + NAMES.get(0)) || column.equals(MASK);
    }

    /**
     * Finds the ids in a file's first rows. The text of a row takes precedence, unless {@code field} names the ids.
     * Returns empty for a damaged file, which its reader reports later.
     */
    public static Optional<TokenColumn> in(Path file, TextField field) throws IOException {
        String fileName = file.getFileName().toString();
        Container container = Container.of(fileName, file, RawFormat.AUTO, Encoding.UTF_8, ReadingRules.CORRECTED);
        if (!CONTAINERS.contains(container)) {
            return Optional.empty();
        }
        ReadOptions options = ReadOptions.whole(MAX_PROBE_BYTES, ReadingRules.CORRECTED);
        TableLayout layout = TableLayout.ofTexts(
                Stream.concat(field.columns().stream(), NAMES.stream()).toList());
        try (RecordSource records = OpenRecords.open(file, fileName, container, List.of(), layout, options)
                .records()) {
            for (int i = 0; i < PROBE_ROWS; i++) {
                RawLine line = records.next();
                JsonNode row = line == null
                        ? null
                        : JsonRow.of(line, ReadingRules.CORRECTED).object();
                if (row == null) {
                    // A file of records may begin with a damaged one, but a text may only quote records.
                    if (line != null && NameRule.ofRows().accepts(fileName)) {
                        continue;
                    }
                    break;
                }
                Optional<String> chosen = firstWithIds(field.columns(), row);
                if (chosen.isPresent()) {
                    return Optional.of(new TokenColumn(chosen.get(), container, false));
                }
                if (FormatDetection.of(line, field).isPresent()) {
                    break;
                }
                Optional<String> known = firstWithIds(NAMES, row);
                if (known.isPresent()) {
                    return Optional.of(new TokenColumn(known.get(), container, hasProse(row)));
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<String> firstWithIds(List<String> columns, JsonNode row) {
        return columns.stream()
                // A text that begins with a footnote mark, such as [1], is no list.
                .filter(column -> row.path(column).isArray()
                        || row.path(column).asText().matches("\\[[-0-9,\\s\\[\\]]*,[-0-9\\s\\]]*\\]"))
                .filter(column -> LIST_START.matcher(row.get(column).toString()).lookingAt())
                .findFirst();
    }

    private static boolean hasProse(JsonNode row) {
        for (JsonNode value : row) {
            if (value.isTextual() && PROSE.matcher(value.textValue()).find()) {
                return true;
            }
        }
        return false;
    }

    /** The columns to read. */
    public List<String> columns() {
        return List.of(name, MASK, LABELS);
    }

    /**
     * Parses a record without building a tree, which would need several times the memory. Thread-safe.
     *
     * @throws MalformedRecord if the record is no JSON object, or its ids or its mask are not lists of integers
     */
    public Row parse(RawLine line) throws MalformedRecord {
        if (!line.problem().isEmpty()) {
            throw new MalformedRecord(line.problem());
        }
        int[] ids = null;
        int[] mask = null;
        int[] labels = null;
        try (JsonParser json = RecordParser.json().createParser(line.bytes())) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw new MalformedRecord("the record is no JSON object");
            }
            for (String key = json.nextFieldName(); key != null; key = json.nextFieldName()) {
                json.nextToken();
                if (key.equals(name)) {
                    ids = integers(json, key);
                } else if (key.equals(MASK)) {
                    mask = integers(json, key);
                } else if (key.equals(LABELS) && json.isExpectedStartArrayToken()) {
                    labels = labels(json);
                } else {
                    json.skipChildren();
                }
            }
            if (json.nextToken() != null) {
                throw new MalformedRecord("a second value follows the record");
            }
        } catch (IOException e) {
            throw new MalformedRecord("the record is truncated, or no valid JSON");
        }
        if (ids != null && mask != null && mask.length != ids.length) {
            throw new MalformedRecord(name + " has " + ids.length + " values, but " + MASK + " has " + mask.length);
        }
        return new Row(ids, mask, labels);
    }

    /** Reads a list of integers or Booleans, and concatenates nested lists. Returns null for a missing value. */
    private static int[] integers(JsonParser json, String column) throws IOException, MalformedRecord {
        if (json.hasToken(JsonToken.VALUE_STRING)) {
            try (JsonParser text = RecordParser.json().createParser(json.getText())) {
                return text.nextToken() == null ? null : list(text, column);
            }
        }
        return json.hasToken(JsonToken.VALUE_NULL) ? null : list(json, column);
    }

    private static int[] list(JsonParser json, String column) throws IOException, MalformedRecord {
        if (!json.hasToken(JsonToken.START_ARRAY)) {
            throw new MalformedRecord(column + " is no list");
        }
        IntStream.Builder values = IntStream.builder();
        int count = 0;
        for (int depth = 1; depth > 0; ) {
            JsonToken token = json.nextToken();
            if (token.isStructStart() || token.isStructEnd()) {
                depth += token.isStructStart() ? 1 : -1;
                continue;
            }
            if (isInt(json)) {
                values.add(json.getIntValue());
            } else if (token.isBoolean() && column.equals(MASK)) {
                values.add(token == JsonToken.VALUE_TRUE ? 1 : 0);
            } else {
                String value = DisplayName.of(json.getText());
                throw new MalformedRecord("position " + count + " of " + column + " has the value "
                        + value.substring(0, Math.min(value.length(), 40)) + ", which is no 32-bit integer");
            }
            count++;
        }
        return values.build().toArray();
    }

    /** Data frames may store whole numbers as floating-point values. */
    private static boolean isInt(JsonParser json) throws IOException {
        return json.hasToken(JsonToken.VALUE_NUMBER_INT)
                ? json.getNumberType() == JsonParser.NumberType.INT
                : json.hasToken(JsonToken.VALUE_NUMBER_FLOAT) && json.getDoubleValue() == (int) json.getDoubleValue();
    }

    /** Reads the integers of a list, and skips anything else, because a column of this name may hold classes. */
    private static int[] labels(JsonParser json) throws IOException {
        IntStream.Builder values = IntStream.builder();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            if (isInt(json)) {
                values.add(json.getIntValue());
            }
            json.skipChildren();
        }
        return values.build().toArray();
    }
}
