package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.PythonCharacters;
import org.steelworks.text.PythonText;
import org.steelworks.text.SentenceEnds;
import org.steelworks.text.SentenceSplitter;
import org.steelworks.text.StringInterner;

/**
 * Deletes sentences that occurred earlier in the document, ignoring surrounding white space. With {@code careful:
 * true}, punctuation inside a number or word does not end a sentence ({@link SentenceEnds}), and sentences that differ
 * in special characters are not duplicates.
 */
public final class RemoveRepeatSentencesMapper implements Mapper {
    public static final String NAME = "remove_repeat_sentences_mapper";

    private final boolean lowercase;
    private final boolean ignoreSpecialCharacters;
    private final long minLength;
    private final boolean careful;
    private final boolean completeSentencesOnly;

    /** Creates a mapper that matches Data-Juicer. */
    public RemoveRepeatSentencesMapper(boolean lowercase, boolean ignoreSpecialCharacters, long minLength) {
        this(lowercase, ignoreSpecialCharacters, minLength, false, false);
    }

    /**
     * @param lowercase whether to ignore case
     * @param ignoreSpecialCharacters whether to consider only ASCII letters and digits, U+4E00 to U+9FA5, space, tab
     *     and line feed. In careful mode, this affects only the length.
     * @param minLength sentences with fewer code points than this, excluding ignored ones, are always kept
     * @param completeSentencesOnly whether to always keep text without final punctuation, such as a command or a heading
     */
    public RemoveRepeatSentencesMapper(
            boolean lowercase,
            boolean ignoreSpecialCharacters,
            long minLength,
            boolean careful,
            boolean completeSentencesOnly) {
        this.lowercase = lowercase;
        this.ignoreSpecialCharacters = ignoreSpecialCharacters;
        this.minLength = minLength;
        this.careful = careful;
        this.completeSentencesOnly = completeSentencesOnly;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return new Pass(text.toCharArray()).run(text);
    }

    /** The state for processing one document. */
    private final class Pass implements SentenceSplitter.Sink {
        private final char[] text;
        private final char[] out;
        private final StringInterner sentenceIds;
        /** The current sentence's comparison key. */
        private char[] key;

        private int length;

        Pass(char[] text) {
            this.text = text;
            out = new char[text.length];
            key = new char[text.length];
            sentenceIds = new StringInterner(text.length);
        }

        String run(String input) {
            int start = 0;
            for (int i = 0; i <= text.length; i++) {
                if (i == text.length || text[i] == '\n') {
                    if (i > start && careful) {
                        SentenceEnds.forEachSentence(text, start, i, this);
                    } else if (i > start) {
                        SentenceSplitter.forEachSentence(text, start, i, this);
                    }
                    if (i < text.length) {
                        out[length++] = '\n';
                    }
                    start = i + 1;
                }
            }
            return length == text.length ? input : new String(out, 0, length);
        }

        @Override
        public void accept(char[] characters, int from, int to) {
            if (isNew(characters, from, to)) {
                System.arraycopy(characters, from, out, length, to - from);
                length += to - from;
            }
        }

        private boolean isNew(char[] characters, int from, int to) {
            int start = from;
            int end = to;
            while (start < end && PythonCharacters.isSpace(characters[start])) {
                start++;
            }
            while (end > start && PythonCharacters.isSpace(characters[end - 1])) {
                end--;
            }
            if (completeSentencesOnly && !SentenceEnds.isComplete(characters, start, end)) {
                return true;
            }
            char[] sentence = characters;
            if (lowercase) {
                sentence = PythonText.lower(new String(characters, start, end - start))
                        .toCharArray();
                start = 0;
                end = sentence.length;
                key = end > key.length ? new char[end] : key;
            }
            int count = fillKey(sentence, start, end);
            if (Character.codePointCount(key, 0, count) < minLength) {
                return true;
            }
            int nextNewId = sentenceIds.size();
            return (careful ? sentenceIds.intern(sentence, start, end) : sentenceIds.intern(key, 0, count))
                    == nextNewId;
        }

        /** Fills the key and returns its length. */
        private int fillKey(char[] characters, int from, int to) {
            if (!ignoreSpecialCharacters) {
                System.arraycopy(characters, from, key, 0, to - from);
                return to - from;
            }
            int count = 0;
            for (int i = from; i < to; i++) {
                char c = characters[i];
                if (isSignificant(c)) {
                    key[count++] = c;
                }
            }
            return count;
        }
    }

    private static boolean isSignificant(char c) {
        if (c >= 0x80) {
            return c >= '\u4E00' && c <= '\u9FA5';
        }
        return (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= '9')
                || c == ' '
                || c == '\t'
                || c == '\n';
    }
}
