package org.steelworks.data.finetune.column;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Invents rows from the generators that the header of {@code public-layouts.yaml} describes. */
final class InventedCells {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final int MAX_LENGTH = 2500;
    private static final LocalDateTime FIRST_DATE = LocalDateTime.of(2015, 1, 1, 0, 0);
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([^}]+)}");
    private static final List<String> COMMON_WORDS = split("the of and to a in is that for it with was on as by");
    private static final List<String> QUESTION_WORDS = split("What How Why Which Who When");
    private static final List<String> OPERATORS = split("+ - * /");
    private static final List<String> SYLLABLES =
            split("ba ter con ing re mo lan sti per de vo ment al ri son ca ble tu nor ex pla fi gra wen ly so");
    private static final String HANZI = "的一是在不了有和人这中大为上个国我以要他时来用们生到作地于出就分对成会可主发年动同工也能下过子说产种面而方后多定行学法所民得经";

    private final ObjectNode columns;
    private final Random random;
    private final Map<String, JsonNode> currentRow = new HashMap<>();
    private final Map<List<?>, JsonNode> sharedValues = new HashMap<>();
    private final Map<String, Integer> counters = new HashMap<>();
    private final Map<String, Integer> runs = new HashMap<>();

    InventedCells(ObjectNode columns, long seed) {
        this.columns = columns;
        this.random = new Random(seed);
    }

    ObjectNode nextRow() {
        currentRow.clear();
        ObjectNode row = JSON.objectNode();
        columns.fieldNames().forEachRemaining(column -> {
            if (!column.startsWith("$")) {
                put(row, column, cell(column).deepCopy());
            }
        });
        return row;
    }

    private static void put(ObjectNode parent, String path, JsonNode value) {
        int dot = path.indexOf('.');
        if (dot < 0) {
            parent.set(path, value);
        } else {
            put(parent.withObjectProperty(path.substring(0, dot)), path.substring(dot + 1), value);
        }
    }

    /** Generates a cell on first use, so that a column can depend on a later one. */
    private JsonNode cell(String column) {
        if (!currentRow.containsKey(column)) {
            JsonNode generator = columns.required(column);
            if (generator.isArray()) {
                ArrayNode items = JSON.arrayNode();
                generator.forEach(item -> items.add(value(column, item.asText())));
                currentRow.put(column, items);
            } else {
                currentRow.put(column, value(column, generator.asText()));
            }
        }
        return currentRow.get(column);
    }

    private JsonNode value(String column, String generator) {
        Call call = new Call(column, split(generator));
        return switch (call.word(0)) {
            case "counter" -> JSON.numberNode(call.integer(1) + counters.merge(column, 1, Integer::sum) - 1);
            case "int" -> integer(Long.parseLong(call.word(1)), Long.parseLong(call.word(2)));
            case "float" -> decimal(call.number(1), call.number(2), call.integer(3));
            case "boolean" -> JSON.booleanNode(chance(call.number(1)));
            case "copy" -> cell(call.word(1));
            case "empty" -> chance(call.number(1)) ? JSON.textNode("") : value(column, call.from(2));
            case "missing" -> chance(call.number(1)) ? JSON.nullNode() : value(column, call.from(2));
            case "either" -> value(column, call.from(2).split(" or ", 2)[chance(call.number(1)) ? 0 : 1]);
            case "when" -> conditional(call);
            case "per" -> shared(call, cell(call.word(1)));
            case "pool" -> shared(call, random.nextInt(call.integer(1)));
            case "run" -> shared(call, runs.merge(column, chance(1 / call.number(1)) ? 1 : 0, Integer::sum));
            case "list" -> JSON.arrayNode().addAll(items(call).toList());
            case "messages" -> messages(call);
            default -> JSON.textNode(string(call));
        };
    }

    private String string(Call call) {
        return switch (call.word(0)) {
            case "word" -> word();
            case "hash" -> hash(call.integer(1));
            case "uuid" -> new UUID(random.nextLong(), random.nextLong()).toString();
            case "url" -> "https://" + word() + ".example/" + word() + "/" + word() + "-" + hash(6);
            case "date" -> date(call.from(1));
            case "oneof" -> weighted(call.from(1));
            case "map" -> mapped(source(call), call.from(2));
            case "span" -> span(source(call), length(call.integer(2)));
            case "like" -> text(call.word(2), source(call).length() * random.nextInt(80, 121) / 100);
            case "lines" -> items(call).map(JsonNode::asText).collect(Collectors.joining("\n"));
            case "format" -> fill(call.column(), call.from(1));
            default -> text(call.word(0), length(call.integer(1)));
        };
    }

    private String source(Call call) {
        return cell(call.word(1)).asText();
    }

    private JsonNode conditional(Call call) {
        boolean applies = alternatives(call.word(2)).contains(source(call));
        return applies ? value(call.column(), call.from(3)) : JSON.textNode("");
    }

    private JsonNode shared(Call call, Object group) {
        List<?> key = List.of(call, group);
        // Generators nest, which computeIfAbsent does not allow.
        if (!sharedValues.containsKey(key)) {
            sharedValues.put(key, value(call.column(), call.from(2)));
        }
        return sharedValues.get(key);
    }

    private Stream<JsonNode> items(Call call) {
        return Stream.generate(() -> value(call.column(), call.from(3)))
                .distinct()
                .limit(random.nextInt(call.integer(1), call.integer(2) + 1));
    }

    private JsonNode messages(Call call) {
        ArrayNode messages = JSON.arrayNode();
        int exchanges = 1 + random.nextInt(call.integer(5));
        for (int i = 0; i < exchanges; i++) {
            boolean copied = i == 0 && call.words().size() > 7;
            String request = copied ? cell(call.word(7)).asText() : text(call.word(6), length(130));
            String reply = text(call.word(6), length(750));
            messages.addObject().put(call.word(1), call.word(3)).put(call.word(2), request);
            messages.addObject().put(call.word(1), call.word(4)).put(call.word(2), reply);
        }
        return messages;
    }

    private String fill(String column, String template) {
        return PLACEHOLDER.matcher(template).replaceAll(match -> {
            JsonNode value = value(column, match.group(1));
            return Matcher.quoteReplacement(value.asText());
        });
    }

    private JsonNode integer(long min, long max) {
        long value = random.nextLong(min, max + 1);
        return value == (int) value ? JSON.numberNode((int) value) : JSON.numberNode(value);
    }

    private JsonNode decimal(double min, double max, int decimals) {
        double scale = Math.pow(10, decimals);
        return JSON.numberNode(Math.rint((min + random.nextDouble() * (max - min)) * scale) / scale);
    }

    private String hash(int length) {
        return random.ints(length, 0, 16).mapToObj(Integer::toHexString).collect(Collectors.joining());
    }

    private String date(String pattern) {
        LocalDateTime time = FIRST_DATE.plusSeconds(random.nextInt(200_000_000));
        return time.format(DateTimeFormatter.ofPattern(pattern, Locale.ROOT));
    }

    private String weighted(String classes) {
        List<String> names = new ArrayList<>();
        for (String alternative : alternatives(classes)) {
            String[] parts = alternative.split("\\*", 2);
            names.addAll(Collections.nCopies(parts.length == 1 ? 1 : Integer.parseInt(parts[1]), parts[0]));
        }
        return pick(names);
    }

    private static String mapped(String code, String pairs) {
        return alternatives(pairs).stream()
                .filter(pair -> pair.startsWith(code + "="))
                .map(pair -> pair.substring(code.length() + 1))
                .findFirst()
                .orElseThrow();
    }

    private String span(String text, int length) {
        int start = random.nextInt(Math.max(1, text.length() - length));
        return text.substring(start, Math.min(text.length(), start + length)).strip();
    }

    /** Draws a log-normal length. Long texts vary more than short ones. */
    private int length(int median) {
        double length = median * Math.exp(random.nextGaussian() * (median < 130 ? 0.4 : 0.6));
        return (int) Math.max(2, Math.min(length, MAX_LENGTH - random.nextInt(300)));
    }

    private String text(String style, int length) {
        StringBuilder text = new StringBuilder();
        do {
            text.append(fragment(style));
        } while (text.length() < length);
        String body = text.toString().strip();
        return switch (style) {
            case "en", "foreign", "maths" -> capitalised(body) + ".";
            case "question" -> pick(QUESTION_WORDS) + " " + body + "?";
            case "zh" -> body + "。";
            default -> body;
        };
    }

    private String fragment(String style) {
        return switch (style) {
            case "words", "question" -> " " + (chance(0.4) ? pick(COMMON_WORDS) : word());
            case "en" -> fragment("words") + (chance(0.05) ? ". " + capitalised(word()) : "");
            case "foreign" -> " " + (chance(0.2) ? word().replace('e', 'é') : word());
            case "maths" -> chance(0.1) ? " " + random.nextInt(100) + operation() : fragment("en");
            case "code" -> "    ".repeat(random.nextInt(3)) + word() + " = " + word() + "(x" + operation() + ")\n";
            case "zhwords" -> String.valueOf(HANZI.charAt(random.nextInt(HANZI.length())));
            case "zh" -> fragment("zhwords") + (chance(0.09) ? "，" + fragment("zhwords") : "");
            default -> throw new IllegalArgumentException("Unknown generator: " + style);
        };
    }

    private String operation() {
        return " " + pick(OPERATORS) + " " + random.nextInt(1, 100);
    }

    private String word() {
        return pick(SYLLABLES) + pick(SYLLABLES) + (chance(0.3) ? pick(SYLLABLES) : "");
    }

    private String pick(List<String> values) {
        return values.get(random.nextInt(values.size()));
    }

    private boolean chance(double share) {
        return random.nextDouble() < share;
    }

    private static String capitalised(String text) {
        return Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }

    private static List<String> alternatives(String text) {
        return Stream.of(text.split("\\|")).map(String::strip).toList();
    }

    private static List<String> split(String text) {
        return List.of(text.split(" "));
    }

    /** A generator's name and arguments, as used in one column. */
    private record Call(String column, List<String> words) {
        String word(int index) {
            return words.get(index);
        }

        int integer(int index) {
            return Integer.parseInt(word(index));
        }

        double number(int index) {
            return Double.parseDouble(word(index));
        }

        String from(int index) {
            return String.join(" ", words.subList(index, words.size()));
        }
    }
}
