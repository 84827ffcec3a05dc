package org.steelworks.data.shard.foreign;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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
 * @param lossMasks the columns beside {@code labels} that may exclude tokens from the loss
 */
public record TokenColumn(String name, Container container, boolean besideProse, List<String> lossMasks) {
    /** The label with which transformers excludes a token from the loss. */
    static final int IGNORED_LABEL = -100;

    private static final List<String> NAMES = List.of("input_ids", "token_ids", "tokens");
    private static final String MASK = "attention_mask";
    private static final String LABELS = "labels";
    /** The masks of TRL and of transformers, which count even if the first row has none. */
    private static final List<String> KNOWN_LOSS_MASKS = List.of("completion_mask", "assistant_masks");

    private static final Pattern LOSS_MASK_NAME = Pattern.compile("(?i)mask|loss|weight");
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
     * @param lossMasks the row's labels and loss masks, each with 0 at the positions that it excludes from the loss
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Row(int[] ids, int[] mask, List<int[]> lossMasks) {}

    TokenColumn(String name, Container container, boolean besideProse) {
        this(name, container, besideProse, List.of());
    }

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
                    return Optional.of(new TokenColumn(chosen.get(), container, false).withLossMasksOf(row));
                }
                if (FormatDetection.of(line, field).isPresent()) {
                    break;
                }
                Optional<String> known = firstWithIds(NAMES, row);
                if (known.isPresent()) {
                    return Optional.of(new TokenColumn(known.get(), container, hasProse(row)).withLossMasksOf(row));
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<String> firstWithIds(List<String> columns, JsonNode row) {
        return columns.stream()
                .filter(column -> hasIds(column, row.path(column)))
                .findFirst();
    }

    private static boolean hasIds(String column, JsonNode value) {
        String text = value.asText();
        if (value.isArray() || IntegerCell.isJsonList(text)) {
            return LIST_START.matcher(value.toString()).lookingAt();
        }
        // Numbers between spaces may be a text, so the name or brackets must mark them as ids.
        boolean isMarked = NAMES.contains(column)
                || (text.startsWith("[") && !TextField.TEXT.columns().contains(column));
        return isMarked && IntegerCell.isSpacedList(text);
    }

    /** Finds loss masks by their names, or as lists of zeros and ones. */
    private TokenColumn withLossMasksOf(JsonNode row) {
        Set<String> masks = new TreeSet<>(KNOWN_LOSS_MASKS);
        row.fieldNames().forEachRemaining(column -> {
            JsonNode value = row.get(column);
            boolean mayBeList =
                    value.isArray() || value.isNull() || value.asText().startsWith("[");
            boolean isMask = LOSS_MASK_NAME.matcher(column).find()
                    ? mayBeList || IntegerCell.isSpacedList(value.asText())
                    : isZerosAndOnes(value);
            if (isMask && SidecarNames.mayBeLossMask(column) && !column.equals(name) && !column.equals(LABELS)) {
                masks.add(column);
            }
        });
        return new TokenColumn(name, container, besideProse, List.copyOf(masks));
    }

    private static boolean isZerosAndOnes(JsonNode list) {
        int ones = 0;
        for (JsonNode value : list) {
            if (value.asInt(-1) != 0 && value.asInt(-1) != 1) {
                return false;
            }
            ones += value.asInt();
        }
        return list.isArray() && ones > 0 && ones < list.size();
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
        return Stream.concat(Stream.of(name, MASK, LABELS), lossMasks.stream()).toList();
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
        List<int[]> learnt = new ArrayList<>();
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
                } else if (key.equals(LABELS) || lossMasks.contains(key)) {
                    learnt.add(lossMask(json, key));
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
        int length = ids == null ? 0 : ids.length;
        learnt.removeIf(values -> values.length != length);
        return new Row(ids, mask, learnt);
    }

    /** Reads a list of integers or Booleans, and concatenates nested lists. Returns null for a missing value. */
    private static int[] integers(JsonParser json, String column) throws IOException, MalformedRecord {
        if (json.hasToken(JsonToken.VALUE_STRING)) {
            try (JsonParser text = RecordParser.json().createParser(IntegerCell.toJson(json.getText(), column))) {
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

    /** Reads labels or a loss mask. Anything else gives no values, because a column of this name may hold classes. */
    private static int[] lossMask(JsonParser json, String column) throws IOException {
        if (!json.hasToken(JsonToken.VALUE_STRING)) {
            return lossValues(json, column.equals(LABELS) ? IGNORED_LABEL : 0);
        }
        String cell = json.getText();
        try (JsonParser text = RecordParser.json().createParser(IntegerCell.toJson(cell, column))) {
            return text.nextToken() == JsonToken.START_ARRAY ? lossMask(text, column) : new int[0];
        } catch (JsonProcessingException | MalformedRecord e) {
            return new int[0];
        }
    }

    private static int[] lossValues(JsonParser json, int excluded) throws IOException {
        IntStream.Builder values = IntStream.builder();
        for (int depth = json.currentToken().isStructStart() ? 1 : 0; depth > 0; ) {
            JsonToken token = json.nextToken();
            if (token.isStructStart() || token.isStructEnd()) {
                depth += token.isStructStart() ? 1 : -1;
            } else if (token.isNumeric() || token.isBoolean()) {
                values.add((isInt(json) || token.isBoolean()) && json.getValueAsInt() == excluded ? 0 : 1);
            }
        }
        return values.build().toArray();
    }
}
