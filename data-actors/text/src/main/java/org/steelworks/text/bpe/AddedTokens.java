package org.steelworks.text.bpe;

import com.ibm.icu.lang.UCharacter;
import com.ibm.icu.lang.UProperty;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Int2IntHashMap;
import org.steelworks.text.EightBytes;

/**
 * Finds added tokens by leftmost-longest matching. Whitespace stripping follows Hugging Face's library. As in that
 * library, a rejected match still hides tokens that start inside it. One thread adds the tokens, and
 * afterwards any thread may split texts.
 */
final class AddedTokens {
    private static final int ROOT = 0;
    private static final int NONE = -1;

    /** Receives the non-empty ranges between added tokens. */
    interface PlainText {
        void accept(byte[] text, int from, int to);
    }

    private final List<AddedToken> tokens = new ArrayList<>();
    private final boolean[] isFirstByte = new boolean[256];
    /** The trie's edges, from {@code 256 * node + byte} to the child node. */
    private final Int2IntHashMap children = new Int2IntHashMap(NONE);
    /** The token that ends at a node. */
    private final Int2IntHashMap tokenByNode = new Int2IntHashMap(NONE);

    private int nodes = 1;
    /** The number of distinct first bytes. Most tokenizers have only one, which is {@link #lastFirstByte}. */
    private int firstBytes;

    private byte lastFirstByte;

    /** Adds a token that matches these bytes, unless an earlier token does. */
    void add(AddedToken token, byte[] content) {
        firstBytes += isFirstByte[content[0] & 0xFF] ? 0 : 1;
        lastFirstByte = content[0];
        isFirstByte[content[0] & 0xFF] = true;
        int node = ROOT;
        for (byte next : content) {
            int edge = edge(node, next);
            node = children.get(edge);
            if (node == NONE) {
                node = nodes++;
                children.put(edge, node);
            }
        }
        if (!tokenByNode.containsKey(node)) {
            tokenByNode.put(node, tokens.size());
            tokens.add(token);
        }
    }

    private static int edge(int node, byte next) {
        return node << 8 | (next & 0xFF);
    }

    boolean isEmpty() {
        return tokens.isEmpty();
    }

    /** Appends the IDs of the added tokens in {@code text[from, to)}, and passes on the text between them, in order. */
    void split(byte[] text, int from, int to, IdBuffer ids, PlainText plain) {
        int consumed = from;
        for (int at = nextCandidate(text, from, to); at < to; at = nextCandidate(text, at, to)) {
            long match = longestMatch(text, at, to);
            if (match < 0) {
                at++;
                continue;
            }
            AddedToken token = tokens.get((int) (match >>> Integer.SIZE));
            int start = at;
            int stop = (int) match;
            at = stop;
            if (token.singleWord() && (endsWithWord(text, from, start) || beginsWithWord(text, stop, to))) {
                continue;
            }
            if (token.leftStrip()) {
                start = Math.max(spaceBefore(text, from, start), consumed);
            }
            if (token.rightStrip()) {
                stop = spaceAfter(text, stop, to);
            }
            if (consumed < start) {
                plain.accept(text, consumed, start);
            }
            // A whitespace token is empty here if the previous token has already stripped it.
            if (start < stop) {
                ids.add(token.id());
            }
            consumed = stop;
        }
        if (consumed != to) {
            plain.accept(text, consumed, to);
        }
    }

    /** The first offset at which a token may start, or {@code to}. */
    private int nextCandidate(byte[] text, int from, int to) {
        if (firstBytes <= 1) {
            return firstBytes == 0 ? to : EightBytes.indexOf(lastFirstByte, text, from, to);
        }
        int at = from;
        while (at < to && !isFirstByte[text[at] & 0xFF]) {
            at++;
        }
        return at;
    }

    /**
     * Returns the longest match at {@code from}, with the token index in the high 32 bits and the end offset in the low
     * 32. Negative if there is no match.
     */
    private long longestMatch(byte[] text, int from, int to) {
        long found = NONE;
        int node = ROOT;
        for (int at = from; at < to; at++) {
            node = children.get(edge(node, text[at]));
            if (node == NONE) {
                break;
            }
            int token = tokenByNode.get(node);
            if (token != NONE) {
                found = (long) token << Integer.SIZE | at + 1;
            }
        }
        return found;
    }

    private static boolean endsWithWord(byte[] text, int from, int end) {
        return end > from && isWord(Utf8.codePoint(text, Utf8.previousCodePointStart(text, end)));
    }

    private static boolean beginsWithWord(byte[] text, int start, int to) {
        return start < to && isWord(Utf8.codePoint(text, start));
    }

    /** {@code \w} of Unicode's recommendation for regular expressions. */
    static boolean isWord(int codePoint) {
        return switch (UCharacter.getType(codePoint)) {
            case UCharacter.NON_SPACING_MARK,
                    UCharacter.COMBINING_SPACING_MARK,
                    UCharacter.ENCLOSING_MARK,
                    UCharacter.DECIMAL_DIGIT_NUMBER,
                    UCharacter.CONNECTOR_PUNCTUATION -> true;
            default ->
                UCharacter.hasBinaryProperty(codePoint, UProperty.ALPHABETIC)
                        || UCharacter.hasBinaryProperty(codePoint, UProperty.JOIN_CONTROL);
        };
    }

    private static int spaceBefore(byte[] text, int from, int end) {
        int start = end;
        while (start > from) {
            int before = Utf8.previousCodePointStart(text, start);
            if (CharacterClasses.at(text, before) != CharacterClasses.SPACE) {
                break;
            }
            start = before;
        }
        return start;
    }

    private static int spaceAfter(byte[] text, int start, int to) {
        int end = start;
        while (end < to && CharacterClasses.at(text, end) == CharacterClasses.SPACE) {
            end += Utf8.length(text[end]);
        }
        return end;
    }
}
