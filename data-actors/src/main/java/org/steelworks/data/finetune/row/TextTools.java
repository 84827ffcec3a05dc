package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.text.chat.ToolCall;

/**
 * Holds one row's tools, and turns the definitions, calls and results that its messages have as tagged text into real
 * ones. The chat template then writes them in the model's own format. Not thread-safe.
 */
final class TextTools {
    static final String RESULT_OPEN = "<tool_response>";
    private static final String RESULT_CLOSE = "</tool_response>";

    /** Whether the model learns the row's answers. A reward may depend on the format that a prompt prescribes. */
    private final boolean learnsAnswers;

    private boolean isOff;
    private RowValue column;
    private JsonNode systemTools;
    private Set<String> names = Set.of();
    private boolean hasReadCalls;
    private boolean hasUnreadCalls;

    TextTools(boolean learnsAnswers) {
        this.learnsAnswers = learnsAnswers;
    }

    /** Leaves all text as it is. */
    void turnOff() {
        isOff = true;
    }

    void setColumn(RowValue tools) {
        column = tools;
        names = ToolPrompt.names(tools.parsed().node());
    }

    /**
     * Returns the turns that a message stands for.
     *
     * @param previous the turn before it, or null
     */
    List<Turn> read(Turn turn, Turn previous) {
        if (isOff || (column == null && !learnsAnswers)) {
            return List.of(turn);
        }
        if (turn.hasRole(Turn.ASSISTANT)) {
            readCalls(turn, false);
        } else if (turn.hasRole(Turn.SYSTEM)) {
            if (names.isEmpty()) {
                ToolPrompt.in(turn.content()).ifPresent(prompt -> names = ToolPrompt.names(prompt.tools()));
            }
        } else if (previous != null) {
            List<Turn> results = results(turn);
            if (previous.hasRole(Turn.ASSISTANT) && results.get(0).hasRole(Turn.TOOL)) {
                readCalls(previous, true);
            }
            if (previous.hasCalls() || previous.hasRole(Turn.TOOL)) {
                return results;
            }
        }
        return List.of(turn);
    }

    private void readCalls(Turn answer, boolean hasResult) {
        CallTagRule.Result found = CallTagRule.split(answer.content(), names, hasResult);
        if (!found.calls().isEmpty()) {
            List<ToolCall> calls = answer.message().calls();
            // Logs of servers have a call both as text and in its field.
            answer.replaceText(
                    found.text(),
                    found.calls().stream()
                            .filter(call -> calls.stream()
                                    .noneMatch(other -> other.text().equals(call.text())))
                            .toList());
            answer.alsoUseText(Use.CALL, "");
            hasReadCalls = true;
        }
        if (!found.problem().isEmpty()) {
            answer.alsoUseText(Use.UNREAD_CALL, found.problem());
            hasUnreadCalls = true;
        }
    }

    /** Splits a message that starts with tagged results. A user's text may follow them. */
    private static List<Turn> results(Turn turn) {
        String text = turn.content().strip();
        List<Turn> turns = new ArrayList<>();
        int from = 0;
        while (text.startsWith(RESULT_OPEN, from) && text.indexOf(RESULT_CLOSE, from) >= 0) {
            int close = text.indexOf(RESULT_CLOSE, from);
            turns.add(turn.part(
                    Turn.TOOL,
                    text.substring(from + RESULT_OPEN.length(), close).strip(),
                    turns.isEmpty()));
            from = close + RESULT_CLOSE.length();
            while (from < text.length() && Character.isWhitespace(text.charAt(from))) {
                from++;
            }
        }
        if (turns.isEmpty() || (from < text.length() && turn.hasRole(Turn.TOOL))) {
            return List.of(turn);
        }
        if (from < text.length()) {
            turns.add(turn.part(Turn.USER, text.substring(from), false));
        }
        return turns;
    }

    /**
     * Takes the definitions and the format of calls out of the system message, because the chat template writes both. A
     * row without calls is treated alike, so that the prompt's form does not tell the model whether to call.
     */
    List<Turn> withoutToolPrompt(List<Turn> turns) {
        if (isOff
                || (column == null && !learnsAnswers)
                || turns.isEmpty()
                || !turns.get(0).hasRole(Turn.SYSTEM)) {
            return turns;
        }
        Turn system = turns.get(0);
        Optional<ToolPrompt> prompt =
                hasReadCalls || (!hasUnreadCalls && system.content().contains(CallTagRule.OPEN))
                        ? ToolPrompt.in(system.content())
                        : Optional.empty();
        if (prompt.isEmpty() || !names.containsAll(ToolPrompt.names(prompt.get().tools()))) {
            return turns;
        }
        systemTools = prompt.get().tools();
        system.replaceText(prompt.get().otherText(), List.of());
        system.alsoUseText(Use.TOOL_PROMPT, "");
        system.buildAndMarkUsed(Use.SYSTEM);
        return system.isEmpty() ? turns.subList(1, turns.size()) : turns;
    }

    /** Marks the tool definitions as used and returns them, or returns null if there are none. */
    JsonNode consume() {
        if (column == null) {
            return systemTools;
        }
        column.use(Use.TOOLS, "");
        return column.parsed().node();
    }
}
