package org.steelworks.data.finetune.row;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses a conversation stored as one string, whose turns begin with "Human:" and "Assistant:", as in hh-rlhf. */
final class Transcript {
    private static final Pattern START = Pattern.compile("\\s*+Human:");
    private static final Pattern AFTER_BLANK_LINE = Pattern.compile("(?:\\A\\s*+|\\n\\r?\\n)(Human|Assistant):");
    private static final Pattern AFTER_LINE = Pattern.compile("(?:\\A\\s*+|\\n)(Human|Assistant):");

    private Transcript() {}

    /**
     * Splits a transcript into turns. Returns an empty list if the value is not a transcript. A prompt-only transcript
     * ends with an empty assistant turn.
     */
    static List<Turn> turns(RowValue value) {
        String text = value.node().isTextual() ? value.scalar() : "";
        if (!START.matcher(text).lookingAt() || !text.contains("\nAssistant:")) {
            return List.of();
        }
        boolean blankLines = text.contains("\n\nAssistant:") || text.contains("\n\r\nAssistant:");
        Matcher marker = (blankLines ? AFTER_BLANK_LINE : AFTER_LINE).matcher(text);
        List<Turn> turns = new ArrayList<>();
        for (boolean found = marker.find(); found; ) {
            String role = marker.group(1).equals("Human") ? Turn.USER : Turn.ASSISTANT;
            int from = marker.end();
            found = marker.find();
            String content =
                    text.substring(from, found ? marker.start() : text.length()).strip();
            Turn last = turns.isEmpty() ? null : turns.get(turns.size() - 1);
            if (last != null && last.hasRole(role)) {
                last.append(content.isEmpty() ? "" : "\n\n" + content, value);
            } else {
                turns.add(new Turn(role, value.location()).append(content, value));
            }
        }
        return turns;
    }
}
