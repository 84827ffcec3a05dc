package org.steelworks.text;

import com.ibm.icu.text.Normalizer2;

/**
 * Applies ftfy 6's character fixes, in its order. It maps C1 controls to windows-1252, expands Latin ligatures,
 * normalizes full- and half-width forms, straightens quotes, converts line breaks to LF, replaces lone surrogates with
 * U+FFFD, and removes terminal escapes and control characters. The single-character fixes are merged into one lookup
 * table. Immutable.
 */
final class CharacterRepair {
    private static final char ESCAPE = '\u001B';
    private static final String DELETED = "";

    /** All of these repairs. */
    static final CharacterRepair ALL = new CharacterRepair(false);
    /** Keeps full-width punctuation and curly quotes. Full-width letters and digits are still normalized. */
    static final CharacterRepair KEEP_PUNCTUATION = new CharacterRepair(true);

    /**
     * The replacement of each character, or null if it is unchanged. Later fixes are applied on top of earlier ones.
     */
    private final String[] table = new String[0x10000];

    private CharacterRepair(boolean keepPunctuation) {
        for (char c = 0x80; c <= 0x9F; c++) {
            set(c, String.valueOf(windows1252(c)));
        }
        addLigatures();
        addWidths();
        if (keepPunctuation) {
            CharRanges.each("FF01-FF0F FF1A-FF20 FF3B-FF40 FF5B-FF60", c -> table[c] = null);
        } else {
            uncurlAll();
        }
        CharRanges.each("D 2028 2029", c -> table[c] = "\n");
        CharRanges.each("0-8 B E-1F 7F 206A-206F FEFF FFF9-FFFC", c -> table[c] = DELETED);
    }

    private void uncurlAll() {
        for (int c = 0; c < table.length; c++) {
            if (table[c] != null) {
                set((char) c, uncurl(table[c]));
            }
        }
        CharRanges.each("2BC 2018-201F", c -> set(c, uncurl(String.valueOf(c))));
    }

    private void set(char c, String value) {
        table[c] = value.length() == 1 && value.charAt(0) == c ? null : value;
    }

    private void addLigatures() {
        String[] pairs = {
            "\u0132", "IJ", "\u0133", "ij", "\u0149", "\u02BCn", "\u01F1", "DZ", "\u01F2", "Dz", "\u01F3", "dz",
            "\u01C4", "D\u017D", "\u01C5", "D\u017E", "\u01C6", "d\u017E", "\u01C7", "LJ", "\u01C8", "Lj", "\u01C9",
            "lj", "\u01CA", "NJ", "\u01CB", "Nj", "\u01CC", "nj", "\uFB00", "ff", "\uFB01", "fi", "\uFB02", "fl",
            "\uFB03", "ffi", "\uFB04", "ffl", "\uFB05", "\u017Ft", "\uFB06", "st"
        };
        for (int i = 0; i < pairs.length; i += 2) {
            set(pairs[i].charAt(0), pairs[i + 1]);
        }
    }

    private void addWidths() {
        set('\u3000', " ");
        Normalizer2 nfkc = Normalizer2.getNFKCInstance();
        for (char c = 0xFF01; c <= 0xFFEF; c++) {
            set(c, nfkc.normalize(String.valueOf(c)));
        }
    }

    private static String uncurl(String value) {
        StringBuilder out = new StringBuilder(value);
        for (int i = 0; i < out.length(); i++) {
            char c = out.charAt(i);
            if (c >= 0x201C && c <= 0x201F) {
                out.setCharAt(i, '"');
            } else if (c == 0x02BC || (c >= 0x2018 && c <= 0x201B)) {
                out.setCharAt(i, '\'');
            }
        }
        return out.toString();
    }

    /** Whether {@link #repair} changes the character regardless of context. */
    boolean changes(char c) {
        return table[c] != null;
    }

    /** The windows-1252 character of a byte from 80 to 9F. The five unassigned bytes are unchanged. */
    static char windows1252(char c1) {
        return SingleByteEncoding.WINDOWS_1252.upperHalf().charAt(c1 - 0x80);
    }

    /** Reinterprets C1 controls as windows-1252. Returns the same instance if nothing changes. */
    static String replaceC1(String text) {
        StringBuilder out = null;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c >= 0x80 && c <= 0x9F && windows1252(c) != c) {
                if (out == null) {
                    out = new StringBuilder(text);
                }
                out.setCharAt(i, windows1252(c));
            }
        }
        return out == null ? text : out.toString();
    }

    /** Returns the repaired text, or the same instance if nothing changes. */
    String repair(String text) {
        char[] chars = text.toCharArray();
        int start = 0;
        while (start < chars.length && !changesAt(chars, start)) {
            start++;
        }
        if (start == chars.length) {
            return text;
        }
        // Remove escapes after the width fix, which can complete an escape, and before control characters, which
        // include ESC.
        boolean escapes = text.indexOf(ESCAPE, start) >= 0;
        CharBuilder out = new CharBuilder(chars.length + 16);
        out.append(chars, 0, start);
        for (int i = start; i < chars.length; i++) {
            char c = chars[i];
            String value = table[c];
            if (c == '\r' && i + 1 < chars.length && chars[i + 1] == '\n') {
                continue;
            }
            if (Character.isSurrogate(c)) {
                boolean pair = i + 1 < chars.length && Character.isSurrogatePair(c, chars[i + 1]);
                out.append(pair ? c : SingleByteEncoding.LOST);
                if (pair) {
                    out.append(chars[++i]);
                }
            } else if (value == null || (escapes && value.isEmpty())) {
                out.append(c);
            } else if (value.length() == 1) {
                out.append(value.charAt(0));
            } else {
                out.append(value);
            }
        }
        String repaired = out.toString();
        return escapes ? withoutControls(withoutEscapes(repaired)) : repaired;
    }

    private boolean changesAt(char[] chars, int i) {
        char c = chars[i];
        if (!Character.isSurrogate(c)) {
            return table[c] != null;
        }
        return Character.isHighSurrogate(c)
                ? i + 1 == chars.length || !Character.isLowSurrogate(chars[i + 1])
                : i == 0 || !Character.isHighSurrogate(chars[i - 1]);
    }

    /** Removes ANSI escapes: {@code ESC [}, then digits and semicolons, then a letter. */
    private static StringBuilder withoutEscapes(String text) {
        StringBuilder out = new StringBuilder(text.length());
        int i = 0;
        while (i < text.length()) {
            int end = text.charAt(i) == ESCAPE ? escapeEnd(text, i) : i;
            if (end == i) {
                out.append(text.charAt(i));
                end = i + 1;
            }
            i = end;
        }
        return out;
    }

    private static int escapeEnd(String text, int escape) {
        int at = escape + 1;
        if (at >= text.length() || text.charAt(at) != '[') {
            return escape;
        }
        at++;
        while (at < text.length()) {
            int codePoint = text.codePointAt(at);
            if (codePoint != ';' && !PythonCharacters.isDigit(codePoint)) {
                return PythonCharacters.isAsciiLetter(codePoint) ? at + 1 : escape;
            }
            at += Character.charCount(codePoint);
        }
        return escape;
    }

    private String withoutControls(StringBuilder text) {
        StringBuilder out = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            String value = table[text.charAt(i)];
            if (value == null || !value.isEmpty()) {
                out.append(text.charAt(i));
            }
        }
        return out.toString();
    }
}
