package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.TextField;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.NormalizedKeys;
import org.steelworks.text.chat.Turns;

/**
 * Reads records in common layouts. It tries a text field first, then a conversation (rendered as chat text), then other
 * fields that often hold text.
 */
public final class GenericReader implements RawReader {
    private static final List<String> TEXT_KEYS = List.of("text", "文本", "正文");
    private static final List<String> BODY_KEYS =
            List.of("content", "body", "article", "document", "passage", "story", "raw_content", "markdown", "code");
    /** Fallback text fields. They are tried last, because they may also be part of a question or an answer. */
    private static final List<String> FALLBACK_KEYS =
            concat(BODY_KEYS, List.of("内容", "全文", "completion", "output", "response", "answer"));
    /** The columns to read from a table. */
    static final List<String> COLUMNS = concat(
            List.of("text"),
            BODY_KEYS,
            List.of(
                    "messages",
                    "conversations",
                    "conversation",
                    "history",
                    "tools",
                    "instruction",
                    "input",
                    "output",
                    "prompt",
                    "completion",
                    "response",
                    "question",
                    "answer",
                    "system"));

    private static final String TURN_END = ChatTemplate.END + "\n";

    private final TextField field;

    /** @param field the text field to try first */
    public GenericReader(TextField field) {
        this.field = field;
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        Optional<JsonNode> configuredValue = field.findIn(record);
        if (configuredValue.isPresent() && isText(configuredValue.get())) {
            return new RawRecord.Text(configuredValue.get().textValue());
        }
        NormalizedKeys keys = NormalizedKeys.of(record);
        JsonNode text = keys.first(TEXT_KEYS);
        if (isText(text)) {
            return new RawRecord.Text(text.textValue());
        }
        Optional<List<ChatMessage>> turns = Turns.of(keys);
        if (turns.isPresent() && !turns.get().isEmpty()) {
            String chat = ChatTemplate.STEEL.render(turns.get());
            // Packing appends the final end-of-turn token.
            return new RawRecord.Text(chat.substring(0, chat.length() - TURN_END.length()));
        }
        JsonNode fallbackValue = keys.first(FALLBACK_KEYS);
        if (isText(fallbackValue)) {
            return new RawRecord.Text(fallbackValue.textValue());
        }
        if (turns.isPresent()) {
            return new RawRecord.Skipped("no turn has text");
        }
        if (configuredValue.isPresent() || keys.hasAny(TEXT_KEYS) || keys.hasAny(FALLBACK_KEYS)) {
            return blank(
                    configuredValue.isPresent() ? field.name() : "text",
                    configuredValue.orElse(text == null ? fallbackValue : text));
        }
        throw new MalformedRecord("no field holds a text (" + names(record) + "); name it with --text-field");
    }

    /** Whether a field with this normalized name usually holds text. */
    public static boolean isKnown(String normalizedName) {
        return TEXT_KEYS.contains(normalizedName)
                || FALLBACK_KEYS.contains(normalizedName)
                || Turns.isKnownField(normalizedName);
    }

    @SafeVarargs
    private static List<String> concat(List<String>... parts) {
        return Stream.of(parts).flatMap(List::stream).toList();
    }

    private static boolean isText(JsonNode value) {
        return value != null && value.isTextual() && !value.textValue().isBlank();
    }

    private static RawRecord blank(String name, JsonNode value) throws MalformedRecord {
        if (value == null || value.isNull()) {
            return new RawRecord.Skipped("text is null");
        }
        if (value.isTextual()) {
            return new RawRecord.Skipped("text is blank");
        }
        throw new MalformedRecord("key \"" + name + "\" is " + Fields.kind(value) + ", expected a string");
    }

    private static String names(JsonNode record) {
        List<String> names = new ArrayList<>();
        record.fieldNames().forEachRemaining(names::add);
        int shown = Math.min(names.size(), 10);
        return names.isEmpty()
                ? "the record is empty"
                : "it has " + String.join(", ", names.subList(0, shown)) + (names.size() > shown ? ", …" : "");
    }
}
