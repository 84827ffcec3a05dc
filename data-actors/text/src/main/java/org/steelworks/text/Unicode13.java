package org.steelworks.text;

import com.ibm.icu.text.UnicodeSet;

/**
 * The character classes of Java 17 (Unicode 13). Newer Java versions add characters, so preprocessing uses these
 * instead of {@link Character} to get the same output on every version.
 */
public final class Unicode13 {
    private static final String DIGIT = "[[:Nd:]&[:age=13.0:]]";

    public static final CodePointSet LETTERS = CodePointSet.matching("[[:L:]&[:age=13.0:]]");
    public static final CodePointSet DIGITS = CodePointSet.matching(DIGIT);
    static final CodePointSet UPPERCASE = CodePointSet.matching("[[:Uppercase:]&[:age=13.0:]]");
    static final CodePointSet IDEOGRAPHS = CodePointSet.matching("[[:Ideographic:]&[:age=13.0:]]");

    /** The two exceptions became lowercase in Unicode 15. */
    static final CodePointSet LOWERCASE = CodePointSet.matching("[[:Lowercase:]&[:age=13.0:]-[\\u10FC\\uAB69]]");

    /** {@code \p{Nd}} for a regular expression. The first part only rejects other characters quickly. */
    public static final String DIGIT_CLASS = "[\\p{Nd}&&[" + ranges(DIGIT) + "]]";

    private Unicode13() {}

    private static String ranges(String pattern) {
        StringBuilder ranges = new StringBuilder();
        for (UnicodeSet.EntryRange range : new UnicodeSet(pattern).ranges()) {
            ranges.appendCodePoint(range.codepoint).append('-').appendCodePoint(range.codepointEnd);
        }
        return ranges.toString();
    }
}
