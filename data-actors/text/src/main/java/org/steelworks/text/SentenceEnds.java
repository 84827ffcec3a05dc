package org.steelworks.text;

/**
 * Splits a line into sentences conservatively, because a wrong split can make a fragment look like a repeated sentence.
 *
 * <p>Chinese end punctuation always ends a sentence. ASCII punctuation does so only before whitespace, a Chinese
 * character or the end of the line, which keeps {@code 2.5}, {@code www.a.org} and {@code 4.1.2} intact. A period does
 * not end a sentence before a lowercase letter or digit ({@code approx. 2}), or after a single letter or short
 * capitalized word ({@code Dr. Li}). Closing quotes and brackets stay with the preceding sentence.
 */
public final class SentenceEnds {
    private static final String CHINESE = "\u3002\uFF01\uFF1F\u2026";
    private static final String ASCII = ".!?";
    private static final String CLOSING = "\"')]}\u2019\u201D\u300D\u300F\u300B\uFF09\u3011";
    /** The maximum length of a title or abbreviation such as {@code Prof}. */
    private static final int MAX_ABBREVIATION_LENGTH = 4;

    private SentenceEnds() {}

    /** Passes each sentence of {@code line[from, to)} to the sink. The range must not contain a line feed. */
    public static void forEachSentence(char[] line, int from, int to, SentenceSplitter.Sink sink) {
        int start = from;
        int i = from;
        while (i < to) {
            if (!isTerminator(line[i])) {
                i++;
                continue;
            }
            int mark = i;
            boolean chinese = false;
            while (i < to && isTerminator(line[i])) {
                chinese |= CHINESE.indexOf(line[i]) >= 0;
                i++;
            }
            boolean singlePeriod = i == mark + 1 && line[mark] == '.';
            while (i < to && CLOSING.indexOf(line[i]) >= 0) {
                i++;
            }
            if (i < to && (chinese || endsSentence(line, from, to, mark, i, singlePeriod))) {
                sink.accept(line, start, i);
                start = i;
            }
        }
        if (start < to) {
            sink.accept(line, start, to);
        }
    }

    /** Whether {@code [from, to)} ends with a mark that ends a sentence, and any closing quotes or brackets. */
    public static boolean isComplete(char[] line, int from, int to) {
        int last = to - 1;
        while (last >= from && CLOSING.indexOf(line[last]) >= 0) {
            last--;
        }
        return last >= from && isTerminator(line[last]);
    }

    private static boolean isTerminator(char c) {
        return ASCII.indexOf(c) >= 0 || CHINESE.indexOf(c) >= 0;
    }

    /**
     * Whether the ASCII punctuation at {@code mark} ends a sentence. The following sentence would start at
     * {@code next}.
     */
    private static boolean endsSentence(char[] line, int from, int to, int mark, int next, boolean singlePeriod) {
        if (Unicode13.IDEOGRAPHS.contains(line[next])) {
            return true;
        }
        if (!PythonCharacters.isSpace(line[next])) {
            return false;
        }
        int word = next;
        while (word < to && PythonCharacters.isSpace(line[word])) {
            word++;
        }
        boolean continues =
                word < to && (Unicode13.LOWERCASE.contains(line[word]) || Unicode13.DIGITS.contains(line[word]));
        return !singlePeriod || (!continues && !isAbbreviation(line, from, mark));
    }

    private static boolean isAbbreviation(char[] line, int from, int mark) {
        int start = mark;
        while (start > from && mark - start <= MAX_ABBREVIATION_LENGTH && Unicode13.LETTERS.contains(line[start - 1])) {
            start--;
        }
        int letters = mark - start;
        return letters == 1
                || (letters > 1 && letters <= MAX_ABBREVIATION_LENGTH && Unicode13.UPPERCASE.contains(line[start]));
    }
}
