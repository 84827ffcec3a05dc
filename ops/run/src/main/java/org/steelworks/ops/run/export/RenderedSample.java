package org.steelworks.ops.run.export;

import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.steelworks.ops.run.export.ProbeConversation.Slot;

/**
 * A chat template's rendering of a {@link ProbeConversation}, a probe conversation made of placeholder markers. Splitting the
 * output at the markers reveals the text that the template puts around each message.
 */
record RenderedSample(String text) {

    /** The indivisible units for prefix and suffix matching: a special token, a marker, or a single character. */
    private static final Pattern UNIT =
            Pattern.compile("(?s)<[^<>\\s]+>|\\[/?[A-Z_]+]|" + ProbeConversation.MARKER + "|.");

    private static final Set<Slot> TOOL_SLOTS =
            Set.of(Slot.TOOL, Slot.FUNCTION, Slot.TOOL_NAME, Slot.DESCRIPTION, Slot.PARAMETERS);

    /** Thrown if the rendered output lacks the structure needed to convert the template. */
    static final class Mismatch extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** The span of one message, tool call or tool definition in the output, from its first marker to its last. */
    record Span(String output, int start, int end) {
        String text() {
            return output.substring(start, end);
        }

        String before() {
            return output.substring(0, start);
        }

        String after() {
            return output.substring(end);
        }

        String textUntil(Span next) {
            require(end <= next.start);
            return output.substring(end, next.start);
        }
    }

    Span user(int turn) {
        return span(Set.of(Slot.USER), turn);
    }

    Span assistant(int turn) {
        return span(Set.of(Slot.ANSWER), turn);
    }

    Span toolResult(int turn) {
        return span(Set.of(Slot.RESULT, Slot.QUOTED_RESULT, Slot.RESULT_ID, Slot.RESULT_NAME), turn);
    }

    Span toolCall(int number) {
        return span(Set.of(Slot.CALL_NAME, Slot.CALL_ID, Slot.ARGUMENTS), number);
    }

    Span tool(int number) {
        return span(TOOL_SLOTS, number);
    }

    boolean hasTools() {
        return TOOL_SLOTS.stream().anyMatch(slot -> text.contains(slot.marker(0)));
    }

    private Span span(Set<Slot> slots, int number) {
        List<MatchResult> markers = ProbeConversation.MARKER
                .matcher(text)
                .results()
                .filter(marker ->
                        slots.contains(Slot.of(marker.group(1))) && Integer.parseInt(marker.group(2)) == number)
                .toList();
        require(!markers.isEmpty());
        return new Span(
                text, markers.get(0).start(), markers.get(markers.size() - 1).end());
    }

    static String commonPrefix(String first, String second) {
        int end = UNIT.matcher(first)
                .results()
                .takeWhile(unit -> second.startsWith(unit.group(), unit.start()))
                .mapToInt(MatchResult::end)
                .max()
                .orElse(0);
        return first.substring(0, end);
    }

    static String commonSuffix(String first, String second) {
        return UNIT.matcher(first)
                .results()
                .map(unit -> first.substring(unit.start()))
                .filter(second::endsWith)
                .findFirst()
                .orElse("");
    }

    static String withoutPrefix(String text, String prefix) {
        require(text.startsWith(prefix));
        return text.substring(prefix.length());
    }

    static String withoutSuffix(String text, String suffix) {
        require(text.endsWith(suffix));
        return text.substring(0, text.length() - suffix.length());
    }

    static void require(boolean condition) {
        if (!condition) {
            throw new Mismatch();
        }
    }
}
