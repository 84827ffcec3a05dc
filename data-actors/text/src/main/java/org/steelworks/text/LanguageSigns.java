package org.steelworks.text;

import java.nio.charset.Charset;

/**
 * Counts the characters of a text that tell Chinese from the other languages that use Chinese characters: Japanese,
 * Korean and Vietnamese in Chữ Nôm. The national character sets show which languages use a character. Not thread-safe.
 */
final class LanguageSigns {
    private static final byte NO_LETTER = 0;
    private static final byte OTHER_LETTER = 1;
    private static final byte KANA_OR_HANGUL = 2;

    /** This kind and all later ones are Chinese characters. This one says nothing about the language. */
    private static final byte SHARED = 3;

    /** A Japanese form that Chinese lacks (駅), or a character outside the basic block, as Nôm has many. */
    private static final byte FOREIGN = 4;

    /** A form of Japanese and of simplified Chinese, but not of traditional Chinese (国). */
    private static final byte SIMPLIFIED_OR_JAPANESE = 5;

    /** A traditional form that is rare in today's Japanese (國). */
    private static final byte TRADITIONAL = 6;

    /** Neither Japanese nor Korean uses it (你), or only Chinese does so often (們). */
    private static final byte CHINESE_ONLY = 7;

    /** A frequent Chinese word. In Japanese and Korean, it mostly ends a word, so kana or hangul follow. */
    private static final byte FUNCTION_WORD = 8;

    private static final byte[] KINDS = kinds();

    /** The number of characters of each kind. */
    private final int[] counts = new int[FUNCTION_WORD + 1];

    private int syllabaryRuns;
    private int functionWords;

    /** Counts the signs in {@code text[from, to)}. A run of kana or hangul counts once. */
    static LanguageSigns of(char[] text, int from, int to) {
        LanguageSigns signs = new LanguageSigns();
        int[] counts = signs.counts;
        byte previous = NO_LETTER;
        for (int i = from; i < to; i++) {
            byte kind = KINDS[text[i]];
            counts[kind]++;
            if (previous == FUNCTION_WORD && kind >= SHARED) {
                signs.functionWords++;
            } else if (kind == KANA_OR_HANGUL && previous != KANA_OR_HANGUL) {
                signs.syllabaryRuns++;
            }
            previous = kind;
        }
        return signs;
    }

    /** The number of Chinese characters, in whatever language. */
    long characters() {
        long characters = 0;
        for (int kind = SHARED; kind < counts.length; kind++) {
            characters += counts[kind];
        }
        return characters;
    }

    /** The number of letters of scripts such as Latin. */
    long otherLetters() {
        return counts[OTHER_LETTER];
    }

    /** The signs of Chinese wording. */
    long chinese() {
        return (long) counts[CHINESE_ONLY] + functionWords;
    }

    /** The signs of another language. */
    long foreign() {
        return (long) counts[FOREIGN] + syllabaryRuns;
    }

    /** The forms that suggest Japanese, because the text is not simplified Chinese, which has many forms of its own. */
    long japaneseForms() {
        return Math.max(0, counts[SIMPLIFIED_OR_JAPANESE] - 2L * counts[CHINESE_ONLY]);
    }

    /** The traditional forms. They speak against today's Japanese, but not against Korean. */
    long traditional() {
        return counts[TRADITIONAL];
    }

    private static byte[] kinds() {
        byte[] kinds = new byte[0x10000];
        for (int c = 0; c < kinds.length; c++) {
            kinds[c] = Unicode13.LETTERS.contains(c) ? OTHER_LETTER : NO_LETTER;
        }
        CharRanges.each(
                "1100-11FF 3041-3096 309D-309F 30A1-30FA 30FC-30FF 3131-318E 31F0-31FF AC00-D7A3 FF66-FFDC",
                c -> kinds[c] = KANA_OR_HANGUL);
        // D840 to D8BF start the characters of the supplementary ideographic planes.
        CharRanges.each("3005-3006 3400-4DBF F900-FAFF D840-D8BF", c -> kinds[c] = FOREIGN);
        boolean[] commonJapanese = characters("EUC-JP", 0xB0, 0xCF);
        boolean[] rareJapanese = characters("EUC-JP", 0xD0, 0xF4);
        boolean[] korean = characters("EUC-KR", 0xCA, 0xFD);
        boolean[] simplified = characters("GB2312", 0xB0, 0xF7);
        boolean[] traditional = characters("Big5", 0xA4, 0xF9);
        for (int c = 0x4E00; c <= 0x9FFF; c++) {
            if (commonJapanese[c]) {
                kinds[c] = traditional[c] ? SHARED : simplified[c] ? SIMPLIFIED_OR_JAPANESE : FOREIGN;
            } else if (rareJapanese[c] || korean[c]) {
                kinds[c] = traditional[c] && !simplified[c] ? TRADITIONAL : SHARED;
            } else {
                kinds[c] = traditional[c] || simplified[c] ? CHINESE_ONLY : SHARED;
            }
        }
        // Hong Kong and older prints use these variants, which Big5 lacks.
        "着衆啓峯鷄裏麺却脚".chars().forEach(c -> kinds[c] = SHARED);
        "們這麼麽嗎沒很嘅咗哋喺".chars().forEach(c -> kinds[c] = CHINESE_ONLY);
        "的是了我".chars().forEach(c -> kinds[c] = FUNCTION_WORD);
        return kinds;
    }

    /** Marks the characters of a double-byte encoding whose first byte is in the range. */
    private static boolean[] characters(String encoding, int firstLead, int lastLead) {
        Charset charset = Charset.forName(encoding);
        boolean[] contained = new boolean[0x10000];
        for (int lead = firstLead; lead <= lastLead; lead++) {
            for (int trail = 0x40; trail <= 0xFE; trail++) {
                contained[new String(new byte[] {(byte) lead, (byte) trail}, charset).charAt(0)] = true;
            }
        }
        return contained;
    }
}
