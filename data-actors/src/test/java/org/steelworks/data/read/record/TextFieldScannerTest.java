package org.steelworks.data.read.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.read.format.RawFormat;

/** The expected texts come from the parser, which reads with Jackson. */
class TextFieldScannerTest {
    private static final List<String> STRING_PIECES = List.of(
            "a",
            "plain words ",
            " ",
            "é",
            "中文",
            "😀",
            "\u007F",
            "\uFEFF",
            "\uFFFD",
            "{",
            "]",
            ",",
            ":",
            "\\n",
            "\\\"",
            "\\\\",
            "\\/",
            "\\b",
            "\\f",
            "\\r",
            "\\t",
            "\\u0000",
            "\\u007f",
            "\\u0080",
            "\\u07FF",
            "\\u0800",
            "\\uffff",
            "\\uD83D\\ude00",
            "\\uDBFF\\uDFFF");
    private static final List<String> KEYS = List.of("\"text\"", "\"t\\u0065xt\"", "\"texts\"", "\"id\"", "\"\"");
    private static final List<String> SCALARS =
            List.of("0", "-0", "12", "-3.50", "1e9", "0.1E-2", "7e+400", "true", "false", "null");
    private static final List<String> SPACES = List.of("", "", " ", "\t", "\r\n");
    private static final byte[] DAMAGE = "\"\\{}[],:.-+eEu0dD9 \t\n\f\0'/ntNI".getBytes(UTF_8);

    private final SplittableRandom random = new SplittableRandom(5);
    private final TextFieldScanner scanner = new TextFieldScanner(TextField.TEXT);

    private static RawLine line(byte[] record) {
        return new RawLine(1, 0, record, "", false);
    }

    private static Optional<String> scanned(TextFieldScanner scanner, byte[] record) {
        return scanner.scan(line(record))
                ? Optional.of(new String(scanner.text(), 0, scanner.length(), UTF_8))
                : Optional.empty();
    }

    private static Optional<String> parsed(byte[] record) {
        RawParser parser = RawFormat.JSONL.parser(ReadingRules.CORRECTED, TextField.TEXT);
        return parser.parse(line(record)) instanceof RawRecord.Text text ? Optional.of(text.text()) : Optional.empty();
    }

    private String anyOf(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String spaced(String json) {
        return anyOf(SPACES) + json + anyOf(SPACES);
    }

    private String string() {
        StringJoiner string = new StringJoiner("", "\"", "\"");
        for (int i = random.nextInt(8); i > 0; i--) {
            string.add(anyOf(STRING_PIECES));
        }
        return string.toString();
    }

    private String value(int depth) {
        int kind = random.nextInt(depth < 3 ? 4 : 2);
        if (kind < 2) {
            return spaced(kind == 0 ? string() : anyOf(SCALARS));
        }
        StringJoiner items = kind == 2 ? new StringJoiner(",", "[", "]") : new StringJoiner(",", "{", "}");
        for (int i = random.nextInt(3); i > 0; i--) {
            items.add((kind == 2 ? "" : spaced(anyOf(KEYS)) + ":") + value(depth + 1));
        }
        return spaced(items.toString());
    }

    /** A valid record with one or more texts among other members. */
    private byte[] record() {
        StringJoiner members = new StringJoiner(",", "{", "}");
        int count = 1 + random.nextInt(4);
        int textIndex = random.nextInt(count);
        for (int i = 0; i < count; i++) {
            int key = random.nextInt(i == textIndex ? 2 : KEYS.size());
            members.add(spaced(KEYS.get(key)) + ":" + (key < 2 ? spaced(string()) : value(1)));
        }
        return spaced(members.toString()).getBytes(UTF_8);
    }

    private byte[] damaged(byte[] record) {
        int at = random.nextInt(record.length);
        byte[] changed = record.clone();
        switch (random.nextInt(4)) {
            case 0 -> changed[at] = (byte) random.nextInt(256);
            case 1 -> changed[at] = DAMAGE[random.nextInt(DAMAGE.length)];
            case 2 -> changed = Arrays.copyOf(record, at);
            default -> {
                changed = Arrays.copyOf(record, record.length - 1);
                System.arraycopy(record, at + 1, changed, at, changed.length - at);
            }
        }
        return changed;
    }

    @Test
    void shouldGiveTheParsersTextForValidRecords() {
        for (int i = 0; i < 5_000; i++) {
            byte[] record = record();

            assertThat(scanned(scanner, record))
                    .as(new String(record, UTF_8))
                    .isPresent()
                    .isEqualTo(parsed(record));
        }
    }

    @Test
    void shouldAcceptADamagedRecordOnlyWithTheParsersText() {
        int accepted = 0;
        for (int i = 0; i < 50_000; i++) {
            byte[] record = damaged(record());
            Optional<String> text = scanned(scanner, record);
            if (text.isPresent()) {
                accepted++;
                assertThat(text).as(new String(record, UTF_8)).isEqualTo(parsed(record));
            }
        }
        assertThat(accepted).isBetween(5_000, 45_000);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{}",
                "[{\"text\":\"a\"}]",
                "\uFEFF{\"text\":\"a\"}",
                "{\"text\":\"a\"} {}",
                "{\"text\":\"a\",}",
                "{\"text\":null}",
                "{\"text\":\"a\",\"text\":1}",
                "{\"meta\":{\"text\":\"a\"}}",
                "{\"text\":\"\\ud83d\"}",
                "{\"text\":\"\\ude00\\ud83d\"}",
                "{\"text\":\"a\",\"n\":01}",
                "{\"text\":\"a\",\"n\":NaN}"
            })
    void shouldLeaveOtherRecordsToTheParser(String record) {
        assertThat(scanned(scanner, record.getBytes(UTF_8))).isEmpty();
    }

    @Test
    void shouldLeaveRecordsBeyondTheParsersLimitsToIt() {
        String deep = "\"n\":" + "[".repeat(100_000) + "]".repeat(100_000);
        String longKey = "\"" + "k".repeat(60_000) + "\":1";
        for (String member : List.of(deep, longKey)) {
            byte[] record = ("{\"text\":\"a\"," + member + "}").getBytes(UTF_8);

            assertThat(parsed(record)).isEmpty();
            assertThat(scanned(scanner, record)).isEmpty();
        }
    }

    @Test
    void shouldLeaveAnUnreadableLineToTheParser() {
        byte[] excerpt = "{\"text\":\"a\"}".getBytes(UTF_8);

        assertThat(scanner.scan(new RawLine(1, 0, excerpt, "the line is too long", false)))
                .isFalse();
    }

    @Test
    void shouldReadOnlyTheNameThatTakesPrecedence() {
        TextFieldScanner listed = new TextFieldScanner(new TextField(" 正.文 , text"));

        assertThat(scanned(listed, "{\"text\":\"a\",\"正.文\":\"b\"}".getBytes(UTF_8)))
                .contains("b");
        assertThat(scanned(listed, "{\"text\":\"a\",\"正\":{\"文\":\"b\"}}".getBytes(UTF_8)))
                .isEmpty();
    }
}
