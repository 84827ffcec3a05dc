package org.steelworks.text.grammar;

import com.fasterxml.jackson.databind.node.TextNode;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Matches the values of a JSON grammar in another spelling. Each byte is translated to JSON and read by that grammar, so
 * all constraints of a schema apply.
 *
 * @param inner the positions in the JSON grammar
 * @param tail the longest end of the text that starts one of {@link #XML_DELIMITERS}
 */
record RespelledValue(Spelling spelling, Set<Position> inner, String tail) implements DynamicState {
    enum Spelling {
        /** A string without quotes or escapes, which contains none of {@link #XML_DELIMITERS}. */
        RAW_STRING,
        /** The content of a Python string in single quotes. */
        SINGLE_QUOTED,
        JSON
    }

    static final String XML_END = "</parameter>";

    /** With one of these in a value, the parser would take the call for malformed or end the value early. */
    private static final List<String> XML_DELIMITERS = List.of(XML_END, "\n<parameter=");

    private static final String SPECIAL = "\n\r\t\"\\'";
    /** Equal positions need identical grammars. */
    private static final Map<Integer, Grammar> RANGES = new ConcurrentHashMap<>();

    private static final Map<Character, Grammar> PYTHON_ESCAPES = Map.of(
            '\'', Grammar.literal("\\'"),
            '\\', Grammar.literal("\\\\"),
            '\n', Grammar.choice(Grammar.literal("\\n"), Grammar.literal("\n")),
            '\r', Grammar.literal("\\r"),
            '\t', Grammar.literal("\\t"));

    /** The strings among the values; empty if there are none. */
    static Optional<Grammar> strings(Grammar values, Spelling spelling) {
        return Optional.ofNullable(Position.after(Position.start(values), '"'))
                .map(inner -> Grammar.computed(new RespelledValue(spelling, inner, ""), 0));
    }

    /** The values that are not strings, as JSON; empty if there are none. */
    static Optional<Grammar> others(Grammar values) {
        Set<Position> start = Position.start(values);
        Set<Position> others = start.stream()
                .filter(position -> Position.after(Set.of(position), '"') == null)
                .collect(Collectors.toSet());
        if (others.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                others.size() == start.size()
                        ? values
                        : Grammar.computed(new RespelledValue(Spelling.JSON, others, ""), 1));
    }

    @Override
    public void expand(Position continuation, Deque<Position> into) {
        Set<Position> closed = spelling == Spelling.JSON ? inner : Position.after(inner, '"');
        if (closed != null && closed.contains(Position.END)) {
            into.push(continuation);
        }
        BitSet boundaries = Position.byteRangeBoundaries(inner);
        boundaries.set(' ');
        SPECIAL.chars().forEach(value -> boundaries.set(value, value + 2));
        XML_DELIMITERS.stream()
                .flatMapToInt(String::chars)
                .filter(value -> !tailAfter((char) value).isEmpty())
                .forEach(value -> boundaries.set(value, value + 2));
        for (int low = 0; low < Position.BYTE_VALUES; low = boundaries.nextSetBit(low + 1)) {
            Set<Position> next = read((char) low);
            String nextTail = tailAfter((char) low);
            if (next != null && !XML_DELIMITERS.contains(nextTail)) {
                Position rest = new Position(new RespelledValue(spelling, next, nextTail), continuation);
                into.push(new Position(spelled(low, boundaries.nextSetBit(low + 1) - 1), 0, rest));
            }
        }
    }

    private String tailAfter(char value) {
        String text = spelling == Spelling.RAW_STRING ? tail + value : "";
        for (int start = 0; start < text.length(); start++) {
            String end = text.substring(start);
            if (XML_DELIMITERS.stream().anyMatch(delimiter -> delimiter.startsWith(end))) {
                return end;
            }
        }
        return "";
    }

    /** Returns the positions after a byte of the value, or null if the value cannot have it here. */
    private Set<Position> read(char value) {
        if (spelling == Spelling.JSON || SPECIAL.indexOf(value) < 0) {
            return Position.after(inner, value);
        }
        String quoted = TextNode.valueOf(String.valueOf(value)).toString();
        Set<Position> positions = inner;
        for (int i = 1; i < quoted.length() - 1 && positions != null; i++) {
            positions = Position.after(positions, quoted.charAt(i));
        }
        return positions;
    }

    private Grammar spelled(int low, int high) {
        return spelling == Spelling.SINGLE_QUOTED && PYTHON_ESCAPES.containsKey((char) low)
                ? PYTHON_ESCAPES.get((char) low)
                : RANGES.computeIfAbsent(low * Position.BYTE_VALUES + high, key -> Grammar.range(low, high));
    }
}
