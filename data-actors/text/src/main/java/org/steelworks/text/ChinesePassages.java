package org.steelworks.text;

import java.util.function.UnaryOperator;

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

    /** Rewrites each Chinese passage. A passage has no NUL. Returns the same instance if nothing changes. */
    public static String map(String text, UnaryOperator<String> rewrite) {
        char[] chars = text.toCharArray();
        boolean chineseText = isChineseText(chars);
        CharBuilder out = new CharBuilder(chars.length);
        for (int start = 0; start < chars.length; ) {
            int end = passageEnd(chars, start);
            LanguageSigns signs = LanguageSigns.of(chars, start, end);
            if (signs.characters() > 0 && (chineseText ? !isClearlyForeign(signs) : isClearlyChinese(signs))) {
                out.append(rewrite.apply(text.substring(start, end)));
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

    private static boolean isChineseText(char[] chars) {
        LanguageSigns all = new LanguageSigns();
        long quotedForeign = 0;
        for (int start = 0; start < chars.length; ) {
            int end = passageEnd(chars, start);
            LanguageSigns signs = LanguageSigns.of(chars, start, end);
            all.add(signs);
            quotedForeign += start > 0 && OPENING.indexOf(chars[start - 1]) >= 0 ? signs.foreign() : 0;
            start = end + 1;
        }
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
