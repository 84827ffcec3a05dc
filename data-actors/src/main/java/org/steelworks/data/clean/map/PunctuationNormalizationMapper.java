package org.steelworks.data.clean.map;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.data.clean.Mapper;
import org.steelworks.text.CharBuilder;

/** Replaces typographic and Chinese punctuation by ASCII, character by character. */
public final class PunctuationNormalizationMapper implements Mapper {
    public static final String NAME = "punctuation_normalization_mapper";

    /** Marks entries of {@link #CHAR_REPLACEMENTS} whose replacement has several characters. */
    private static final char MULTI_CHAR_MARKER = 0xFFFF;

    private static final char[] CHAR_REPLACEMENTS = new char[0x10000];
    private static final Map<Character, String> STRING_REPLACEMENTS = new HashMap<>();

    static {
        for (int c = 0; c < CHAR_REPLACEMENTS.length; c++) {
            CHAR_REPLACEMENTS[c] = (char) c;
        }
        add(",", "\uFF0C\u3001");
        add(".", "\u3002");
        // Data-Juicer's list of quotes includes U+FF11, the full-width digit one.
        add("\"", "\u201E\u201D\u201C\u00AB\u00BB\uFF11\u300D\u300C\u300A\u300B");
        add("'", "\u00B4\u2019");
        add(":", "\u2236\uFF1A");
        add("?", "\uFF1F");
        add("!", "\uFF01");
        add("(", "\uFF08");
        add(")", "\uFF09");
        add(";", "\uFF1B");
        add("-", "\u2013\u2501\u25BA");
        add(" - ", "\u2014");
        add(". ", "\uFF0E");
        add("~", "\uFF5E");
        add("...", "\u2026");
        add("<", "\u3008");
        add(">", "\u3009");
        add("[", "\u3010");
        add("]", "\u3011");
        add("%", "\uFF05");
    }

    private static void add(String replacement, String characters) {
        for (int i = 0; i < characters.length(); i++) {
            char c = characters.charAt(i);
            CHAR_REPLACEMENTS[c] = replacement.length() == 1 ? replacement.charAt(0) : MULTI_CHAR_MARKER;
            STRING_REPLACEMENTS.put(c, replacement);
        }
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        char[] chars = text.toCharArray();
        int unchangedPrefixLength = 0;
        while (unchangedPrefixLength < chars.length
                && CHAR_REPLACEMENTS[chars[unchangedPrefixLength]] == chars[unchangedPrefixLength]) {
            unchangedPrefixLength++;
        }
        if (unchangedPrefixLength == chars.length) {
            return text;
        }
        CharBuilder out = new CharBuilder(chars.length + 16);
        out.append(chars, 0, unchangedPrefixLength);
        for (int i = unchangedPrefixLength; i < chars.length; i++) {
            char replacement = CHAR_REPLACEMENTS[chars[i]];
            if (replacement == MULTI_CHAR_MARKER && chars[i] != MULTI_CHAR_MARKER) {
                out.append(STRING_REPLACEMENTS.get(chars[i]));
            } else {
                out.append(replacement);
            }
        }
        return out.toString();
    }
}
