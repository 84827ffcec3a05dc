package org.steelworks.text;

/**
 * Splits a line into sentences as Data-Juicer does. Four successive rules insert a line feed after sentence-ending
 * punctuation, unless a closing quote follows. Each match also consumes the next character, so the second of two
 * adjacent marks can only match a later rule.
 */
public final class SentenceSplitter {
    private static final String ENDS = ".\u3002!\uFF01\uFF1F?";
    /** Data-Juicer puts its regex quantifiers inside this character class, so they match literally. */
    private static final String ENDS_BEFORE_QUOTE = ENDS + "{6}\u20262";

    private static final byte END = 1;
    private static final byte QUOTE = 2;
    private static final byte ELLIPSIS = 4;
    private static final byte[] CHAR_FLAGS = new byte[0x10000];

    static {
        ENDS.chars().forEach(c -> CHAR_FLAGS[c] |= END);
        CHAR_FLAGS['\u2019'] |= QUOTE;
        CHAR_FLAGS['\u201D'] |= QUOTE;
        CHAR_FLAGS['\u2026'] |= ELLIPSIS;
    }

    private SentenceSplitter() {}

    /** Receives the sentences of a line in order. Their concatenation is the whole line. */
    public interface Sink {
        /** A sentence: the characters of {@code [from, to)}. */
        void accept(char[] characters, int from, int to);
    }

    /** Returns the length of the sentence terminator at an index, or 0. */
    private interface TerminatorMatcher {
        int length(CharSequence text, int at);
    }

    /** Passes each sentence of {@code line[from, to)} to the sink. The range must not contain a line feed. */
    public static void forEachSentence(char[] line, int from, int to, Sink sink) {
        int flags = 0;
        int dots = 0;
        for (int i = from; i < to; i++) {
            flags |= CHAR_FLAGS[line[i]];
            dots = line[i] == '.' ? dots + 1 : 0;
            flags |= dots >= 6 ? ELLIPSIS : 0;
        }
        if ((flags & (QUOTE | ELLIPSIS)) != 0) {
            inFourPasses(new String(line, from, to - from), sink);
        } else if ((flags & END) == 0) {
            sink.accept(line, from, to);
        } else {
            inOnePass(line, from, to, sink);
        }
    }

    /** Without quotation marks and repeated marks only the first rule has an effect. */
    private static void inOnePass(char[] line, int from, int to, Sink sink) {
        int start = from;
        for (int i = from; i + 1 < to; i++) {
            if (CHAR_FLAGS[line[i]] == END) {
                sink.accept(line, start, i + 1);
                start = i + 1;
                i++;
            }
        }
        sink.accept(line, start, to);
    }

    private static void inFourPasses(String line, Sink sink) {
        String separated = split(line, (text, at) -> CHAR_FLAGS[text.charAt(at)] == END ? 1 : 0);
        separated = split(separated, (text, at) -> matchRepeated(text, at, '.', 6));
        separated = split(separated, (text, at) -> matchRepeated(text, at, '\u2026', 2));
        separated = split(separated, SentenceSplitter::matchQuotedTerminator);
        char[] characters = separated.toCharArray();
        int start = 0;
        for (int i = 0; i <= characters.length; i++) {
            if (i == characters.length || characters[i] == '\n') {
                sink.accept(characters, start, i);
                start = i + 1;
            }
        }
    }

    private static int matchRepeated(CharSequence text, int at, char c, int length) {
        for (int i = at; i < at + length; i++) {
            if (i >= text.length() || text.charAt(i) != c) {
                return 0;
            }
        }
        return length;
    }

    private static int matchQuotedTerminator(CharSequence text, int at) {
        boolean ends = at + 1 < text.length()
                && CHAR_FLAGS[text.charAt(at + 1)] == QUOTE
                && ENDS_BEFORE_QUOTE.indexOf(text.charAt(at)) >= 0;
        return ends ? 2 : 0;
    }

    private static String split(String text, TerminatorMatcher end) {
        StringBuilder out = null;
        int copied = 0;
        for (int i = 0; i < text.length(); ) {
            int after = i + end.length(text, i);
            if (after > i && after < text.length() && CHAR_FLAGS[text.charAt(after)] != QUOTE) {
                out = out == null ? new StringBuilder(text.length() + 16) : out;
                out.append(text, copied, after).append('\n');
                copied = after;
                i = after + 1;
            } else {
                i++;
            }
        }
        return out == null ? text : out.append(text, copied, text.length()).toString();
    }
}
