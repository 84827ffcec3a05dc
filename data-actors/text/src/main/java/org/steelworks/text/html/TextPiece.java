package org.steelworks.text.html;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A text node or position marker in a circular linked list, in document order. */
final class TextPiece {
    /** In decoded text, this character is either literal or the result of invalid bytes. */
    private static final char REPLACEMENT = '\uFFFD';

    private final List<TokenText> texts = new ArrayList<>(1);
    private TextPiece previous;
    private TextPiece next;

    /** Creates the sentinel of an empty list. */
    static TextPiece newSentinel() {
        TextPiece end = new TextPiece();
        end.previous = end;
        end.next = end;
        return end;
    }

    /** A new piece right before this one. */
    TextPiece insertBefore() {
        TextPiece piece = new TextPiece();
        piece.next = this;
        piece.previous = previous;
        previous.next = piece;
        previous = piece;
        return piece;
    }

    void append(TokenText text) {
        texts.add(text);
    }

    /** Concatenates all pieces of the list whose sentinel this is. Each piece is truncated at its first NUL. */
    String listText() {
        ByteBuilder bytes = new ByteBuilder(256);
        boolean aligned = true;
        for (TextPiece piece = next; piece != this; piece = piece.next) {
            int start = bytes.size();
            piece.appendTo(bytes);
            aligned &= bytes.size() == start || !bytes.isInsideCharacter(start);
        }
        String text = bytes.toString();
        return aligned && text.indexOf(REPLACEMENT) < 0 ? text : textByPieces();
    }

    /** Decodes each piece separately, so that a truncated character cannot combine with the next piece. */
    private String textByPieces() {
        StringBuilder out = new StringBuilder();
        for (TextPiece piece = next; piece != this; piece = piece.next) {
            ByteBuilder pieceBytes = new ByteBuilder(256);
            piece.appendTo(pieceBytes);
            out.append(decode(ByteBuffer.wrap(pieceBytes.toArray())));
        }
        return out.toString();
    }

    private void appendTo(ByteBuilder out) {
        int start = out.size();
        for (TokenText text : texts) {
            text.appendTo(out, texts.size() == 1);
        }
        out.truncateAtNul(start);
    }

    /** Decodes UTF-8 and drops invalid bytes, which {@link TokenText#dropNuls} can produce. */
    private static CharBuffer decode(ByteBuffer bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .onMalformedInput(CodingErrorAction.IGNORE)
                    .decode(bytes);
        } catch (CharacterCodingException e) {
            throw new IllegalStateException(e);
        }
    }
}
