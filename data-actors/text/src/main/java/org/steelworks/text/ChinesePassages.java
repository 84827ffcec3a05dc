package org.steelworks.text;

/**
 * Finds the passages of a text that are in the Chinese language. A passage is a sentence, a line, or what stands
 * between quotation marks or brackets.
 *
 * <p>The whole text is judged first, because a heading or a name rarely shows its language. In a Chinese text, every
 * passage is Chinese unless it is clearly not. In any other text, a passage is Chinese only if it clearly is.
 */
public final class ChinesePassages {
    private static final String OPENING = "「『“‘《〈（(【";
    private static final CodePointSet BORDERS = CodePointSet.ofCharacters(OPENING + "」』”’》〉）)】\"。！？!?；：\n\0");

    /** Japanese has a sign in every few characters. A text with fewer than one in this many is not Japanese. */
    private static final int CHARACTERS_PER_STRAY_SIGN = 30;

    /** In a Chinese text, a passage with fewer foreign signs than one in this many characters only borrows a word. */
    private static final int CHARACTERS_PER_BORROWED_WORD = 5;

    /** With this many Latin letters per Chinese character, a Chinese text is mostly code or markup. */
    private static final int MAX_LETTERS_PER_CHARACTER = 10;

    /** Fewer characters are a name or a term, which any language may cite. */
    private static final int MIN_SENTENCE_CHARACTERS = 6;

    private ChinesePassages() {}

    /** Converts the Chinese passages. Returns the same instance if nothing changes. */
    public static String convert(String text, ChineseConversion conversion) {
        String converted = conversion.convert(text);
        if (converted.equals(text)) {
            return text;
        }
        char[] chars = text.toCharArray();
        LanguageSigns all = LanguageSigns.of(chars, 0, chars.length);
        boolean chineseText = isChineseText(all, all.foreign() == 0 ? 0 : quotedForeignSigns(chars));
        if (chineseText && all.foreign() == 0 && text.indexOf(0) < 0) {
            return converted;
        }
        CharBuilder out = new CharBuilder(chars.length);
        for (int start = 0; start < chars.length; ) {
            int end = passageEnd(chars, start);
            LanguageSigns signs = LanguageSigns.of(chars, start, end);
            if (signs.characters() > 0 && (chineseText ? !isClearlyForeign(signs) : isClearlyChinese(signs))) {
                out.append(conversion.convert(text.substring(start, end)));
            } else {
                out.append(chars, start, end);
            }
            if (end < chars.length) {
                out.append(chars[end]);
            }
            start = end + 1;
        }
        String mapped = out.toString();
        return mapped.equals(text) ? text : mapped;
    }

    private static int passageEnd(char[] chars, int start) {
        int end = start;
        while (end < chars.length && !BORDERS.contains(chars[end])) {
            end++;
        }
        return end;
    }

    private static long quotedForeignSigns(char[] chars) {
        long signs = 0;
        for (int end = passageEnd(chars, 0); end < chars.length; ) {
            int start = end + 1;
            end = passageEnd(chars, start);
            signs += OPENING.indexOf(chars[start - 1]) >= 0
                    ? LanguageSigns.of(chars, start, end).foreign()
                    : 0;
        }
        return signs;
    }

    private static boolean isChineseText(LanguageSigns all, long quotedForeign) {
        long foreign = all.foreign() + all.japaneseForms();
        // Two Chinese signs outweigh a foreign one. A quotation says less about the text, so it weighs a quarter.
        boolean outweighed = 2 * all.chinese() >= 4 * (foreign - quotedForeign) + quotedForeign;
        return isMainScript(all) && (outweighed || foreign * CHARACTERS_PER_STRAY_SIGN < all.characters());
    }

    /** Tells Chinese with commands and product names from another language that cites names in Chinese characters. */
    private static boolean isMainScript(LanguageSigns signs) {
        return signs.characters() >= signs.otherLetters()
                || (signs.characters() >= MIN_SENTENCE_CHARACTERS
                        && signs.chinese() + signs.traditional() >= 2
                        && signs.characters() * MAX_LETTERS_PER_CHARACTER >= signs.otherLetters());
    }

    private static boolean isClearlyForeign(LanguageSigns signs) {
        return signs.foreign() >= signs.chinese() + signs.traditional()
                && signs.foreign() * CHARACTERS_PER_BORROWED_WORD >= signs.characters();
    }

    private static boolean isClearlyChinese(LanguageSigns signs) {
        return signs.foreign() + signs.japaneseForms() == 0
                && signs.chinese() >= 2
                && signs.characters() >= MIN_SENTENCE_CHARACTERS
                && signs.chinese() * CHARACTERS_PER_STRAY_SIGN >= signs.characters();
    }
}
