package org.steelworks.text.bpe;

/** The regular expressions of the known pre-tokenizers, as written in {@code tokenizer.json}. */
public final class SplitPatterns {
    private static final String CONTRACTION = "(?i:'s|'t|'re|'ve|'m|'ll|'d)";
    private static final String PREFIX = "[^\\r\\n\\p{L}\\p{N}]?";
    private static final String SYMBOLS = " ?[^\\s\\p{L}\\p{N}]+";
    private static final String SPACES = "\\s*[\\r\\n]+|\\s+(?!\\S)|\\s+";
    private static final String CAPITAL = "[\\p{Lu}\\p{Lt}\\p{Lm}\\p{Lo}\\p{M}]";
    private static final String SMALL = "[\\p{Ll}\\p{Lm}\\p{Lo}\\p{M}]";
    private static final String ENDS_SMALL = PREFIX + CAPITAL + "*" + SMALL + "+";
    private static final String BEGINS_CAPITAL = PREFIX + CAPITAL + "+" + SMALL + "*";

    /** One digit. The Digits pre-tokenizer with {@code individual_digits} isolates the same characters. */
    public static final String DIGIT = "\\p{N}";

    public static final String GPT2 = "'s|'t|'re|'ve|'m|'ll|'d| ?\\p{L}+| ?\\p{N}+|" + SYMBOLS + "|\\s+(?!\\S)|\\s+";
    public static final String QWEN2 = CONTRACTION + "|" + PREFIX + "\\p{L}+|\\p{N}|" + SYMBOLS + "[\\r\\n]*|" + SPACES;
    static final String QWEN35 =
            CONTRACTION + "|" + PREFIX + "[\\p{L}\\p{M}]+|\\p{N}| ?[^\\s\\p{L}\\p{M}\\p{N}]+[\\r\\n]*|" + SPACES;
    public static final String LLAMA3 =
            CONTRACTION + "|" + PREFIX + "\\p{L}+|\\p{N}{1,3}|" + SYMBOLS + "[\\r\\n]*|" + SPACES;
    static final String LFM2 = "'(?i:[sdmt]|ll|ve|re)|" + PREFIX + "\\p{L}+|\\p{N}{1,3}|" + SYMBOLS
            + "[\\r\\n]*|\\s*[\\r\\n]|\\s+(?!\\S)|\\s";
    static final String TEKKEN = ENDS_SMALL + "|" + BEGINS_CAPITAL + "|\\p{N}|" + SYMBOLS + "[\\r\\n/]*|" + SPACES;
    static final String GPT4O = ENDS_SMALL + CONTRACTION + "?|" + BEGINS_CAPITAL + CONTRACTION + "?|\\p{N}{1,3}|"
            + SYMBOLS + "[\\r\\n/]*|" + SPACES;

    private SplitPatterns() {}
}
