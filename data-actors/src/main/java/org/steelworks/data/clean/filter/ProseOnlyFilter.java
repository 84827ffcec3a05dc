package org.steelworks.data.clean.filter;

import java.lang.ref.WeakReference;
import java.util.BitSet;
import org.steelworks.data.clean.Filter;
import org.steelworks.text.CharBuilder;
import org.steelworks.text.PythonCharacters;
import org.steelworks.text.StringInterner;
import org.steelworks.text.VerbatimDetector;

/**
 * Wraps a ratio filter so that it measures only the prose in a text. Each span of code, formula or table
 * ({@link VerbatimDetector}) is replaced by one placeholder word. Each number or run of white space is collapsed to one
 * character. If less than half of the text is prose, the ratio is scaled down proportionally, so that a few headings
 * cannot cause a long code listing to be dropped. The ratio is also scaled down for very short texts.
 */
public final class ProseOnlyFilter extends RangeFilter {
    private static final int PLACEHOLDER_LENGTH = 5;

    /**
     * Smooths the ratio as if this many ordinary characters were added, because a few punctuation marks would dominate
     * a short sentence.
     */
    private static final int SMOOTHING_CHARS = 10;

    /** A text with more visible characters per letter or digit than this is not code, whatever its layout. */
    private static final int MAX_CHARS_PER_LETTER = 20;

    /** A text that is more than this many times as long as its distinct lines is not code. */
    private static final int MAX_REPEATS = 5;

    /** Caches the last result, because consecutive filters analyze the same text. */
    private static final ThreadLocal<WeakReference<Prose>> LAST_RESULT =
            ThreadLocal.withInitial(() -> new WeakReference<>(null));

    private final Filter filter;

    /** The condensed {@code text} that is measured instead of {@code original}, and the weight applied to the ratio. */
    private record Prose(String original, String text, double weight) {}

    public ProseOnlyFilter(Filter filter) {
        super(filter.name(), filter.range());
        this.filter = filter;
    }

    @Override
    public double measure(String text) {
        Prose prose = LAST_RESULT.get().get();
        if (prose == null || !prose.original.equals(text)) {
            prose = prose(text);
            LAST_RESULT.set(new WeakReference<>(prose));
        }
        return filter.measure(prose.text) * prose.weight;
    }

    private static Prose prose(String text) {
        BitSet verbatim = VerbatimDetector.of(text);
        char[] chars = text.toCharArray();
        if (!verbatim.isEmpty() && (lacksLetters(chars) || repeatsLines(chars))) {
            return new Prose(text, text, 1);
        }
        double proseFraction = 1 - (double) verbatim.cardinality() / Math.max(1, chars.length);
        double weight = Math.min(1, 2 * proseFraction) * chars.length / (chars.length + SMOOTHING_CHARS);
        return new Prose(text, condensed(chars, verbatim), weight);
    }

    private static String condensed(char[] chars, BitSet verbatim) {
        CharBuilder out = new CharBuilder(chars.length);
        int nextVerbatimStart = verbatim.nextSetBit(0);
        int placeholderCount = 0;
        for (int i = 0; i < chars.length; i++) {
            if (i == nextVerbatimStart) {
                // Vary the placeholder words so that they do not count as repetition.
                int placeholderBits = ++placeholderCount * 0x9E3779B9;
                for (int k = 0; k < PLACEHOLDER_LENGTH; k++) {
                    out.append((char) ('a' + (placeholderBits >>> (28 - 4 * k) & 15)));
                }
                i = verbatim.nextClearBit(i) - 1;
                nextVerbatimStart = verbatim.nextSetBit(i + 1);
            } else if (isDigit(chars, i)) {
                out.append(chars[i]);
                while (i + 1 != nextVerbatimStart && continuesNumber(chars, i + 1)) {
                    i++;
                }
            } else if (i == 0 || !isBlank(chars[i]) || !isBlank(chars[i - 1])) {
                out.append(chars[i]);
            }
        }
        return out.toString();
    }

    private static boolean isDigit(char[] chars, int i) {
        return i < chars.length && chars[i] >= '0' && chars[i] <= '9';
    }

    /** Dates, times and decimals are one number each. */
    private static boolean continuesNumber(char[] chars, int i) {
        return isDigit(chars, i) || (isDigit(chars, i + 1) && ".,:-/".indexOf(chars[i]) >= 0);
    }

    private static boolean isBlank(char c) {
        return c == ' ' || c == '\n' || c == '\t';
    }

    private static boolean lacksLetters(char[] chars) {
        long visible = 0;
        long letters = 0;
        for (char c : chars) {
            visible += c > ' ' ? 1 : 0;
            letters += PythonCharacters.ALPHANUMERIC.contains(c) ? 1 : 0;
        }
        return letters * MAX_CHARS_PER_LETTER < visible;
    }

    private static boolean repeatsLines(char[] chars) {
        StringInterner lines = new StringInterner(chars.length);
        long distinctLineChars = 0;
        int start = 0;
        for (int i = 0; i <= chars.length; i++) {
            if (i == chars.length || chars[i] == '\n') {
                int nextLineId = lines.size();
                distinctLineChars += lines.intern(chars, start, i) == nextLineId ? i + 1 - start : 0;
                start = i + 1;
            }
        }
        return distinctLineChars * MAX_REPEATS < chars.length;
    }
}
