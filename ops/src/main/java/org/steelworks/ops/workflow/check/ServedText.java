package org.steelworks.ops.workflow.check;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.text.chat.ReasoningTags;

/**
 * The bytes that a model has generated, as far as a server's answer shows them. Servers remove white space around the
 * reasoning and the content, so any white space fits at those borders. Immutable.
 */
final class ServedText {
    /** The position after a token that does not fit. */
    static final int MISMATCH = -1;

    private static final char REPLACEMENT = '\uFFFD';

    private final byte[] bytes;
    private final BitSet borders = new BitSet();
    private final boolean isWhole;
    private final boolean hitLimit;

    private ServedText(List<String> pieces, Answer answer) {
        StringBuilder text = new StringBuilder();
        boolean readable = true;
        borders.set(0);
        for (String piece : pieces) {
            // The bytes of an incomplete character are lost, so nothing after it can be followed.
            int lost = piece.indexOf(REPLACEMENT);
            if (readable) {
                text.append(lost < 0 ? piece.strip() : piece.substring(0, lost).stripLeading());
                borders.set(text.toString().getBytes(StandardCharsets.UTF_8).length);
            }
            readable &= lost < 0;
        }
        this.bytes = text.toString().getBytes(StandardCharsets.UTF_8);
        this.isWhole = readable && answer.calls().isEmpty() && answer.stopped();
        this.hitLimit = readable && answer.calls().isEmpty() && !answer.stopped();
    }

    /** @param startsInReasoning whether the model's own prompt opens a reasoning block */
    static ServedText of(Answer answer, ReasoningTags tags, boolean startsInReasoning) {
        List<String> pieces = new ArrayList<>();
        String content = answer.content().stripLeading();
        if (!answer.reasoning().isBlank()) {
            pieces.addAll(List.of(
                    startsInReasoning ? "" : tags.open(), answer.reasoning(), content.isEmpty() ? "" : tags.close()));
        } else if (startsInReasoning && content.startsWith(tags.open())) {
            content = content.substring(tags.open().length());
        }
        pieces.add(content);
        return new ServedText(pieces, answer);
    }

    /** Whether the model has ended its answer after this text. */
    boolean isWhole() {
        return isWhole;
    }

    /** Whether the server has generated nothing visible between this text and its limit of tokens. */
    boolean hitLimit() {
        return hitLimit;
    }

    boolean isEnd(int position) {
        return position == bytes.length;
    }

    /** Returns the position after a token, or {@link #MISMATCH}. A token may reach beyond a text that is not whole. */
    int after(int position, byte[] token) {
        int at = position;
        for (byte next : token) {
            if (at < bytes.length && bytes[at] == next) {
                at++;
            } else if (at == bytes.length && !isWhole && at > position) {
                return at;
            } else if (!borders.get(at) || !Character.isWhitespace(next)) {
                return MISMATCH;
            }
        }
        return token.length == 0 ? MISMATCH : at;
    }
}
