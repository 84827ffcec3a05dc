package org.steelworks.data.read.format;

import java.util.List;
import org.steelworks.data.read.record.ReadingRules;

/** Formats questions and conversations as chat text, as Steel-LLM does. Immutable and thread-safe. */
final class ChatText {
    private static final String COMPAT_STRIP_CHARS = "<|im_end>\n";

    private final ReadingRules rules;

    ChatText(ReadingRules rules) {
        this.rules = rules;
    }

    /** Formats one question and its answer. The final end-of-turn token is omitted, because packing appends it. */
    static String single(String question, String answer) {
        String answerTurn = SourceText.turn("assistant", answer);
        return SourceText.SYSTEM_TURN
                + SourceText.turn("user", question)
                + answerTurn.substring(0, answerTurn.length() - SourceText.TURN_END.length());
    }

    /** Pairs question i with answer i, and drops unpaired turns. The final end-of-turn token is omitted. */
    String conversation(List<String> questions, List<String> answers) {
        StringBuilder text = new StringBuilder(SourceText.SYSTEM_TURN);
        for (int i = 0; i < Math.min(questions.size(), answers.size()); i++) {
            text.append(SourceText.turn("user", questions.get(i))).append(SourceText.turn("assistant", answers.get(i)));
        }
        return withoutEnd(text.toString());
    }

    private String withoutEnd(String text) {
        if (rules == ReadingRules.CORRECTED) {
            return text.substring(0, text.length() - SourceText.TURN_END.length());
        }
        int end = text.length();
        while (end > 0 && COMPAT_STRIP_CHARS.indexOf(text.charAt(end - 1)) >= 0) {
            end--;
        }
        return text.substring(0, end);
    }
}
