package org.steelworks.text;

import com.ibm.icu.text.FilteredNormalizer2;
import com.ibm.icu.text.Normalizer2;
import com.ibm.icu.text.UnicodeSet;

/**
 * Repairs mojibake, HTML entities and typographic variants. The result matches ftfy 6's {@code fix_text} with default
 * options and the chosen normalization form.
 *
 * <p>It works line by line. From the first line with a {@code <} onward, the text is assumed to be HTML and character
 * references are kept. Immutable.
 */
public final class UnicodeRepair {
    /** The normalization forms of Unicode. */
    public enum Form {
        NFC,
        NFD,
        NFKC,
        NFKD
    }

    /** A longer line is repaired in pieces of this many code points. */
    static final int MAX_SEGMENT_LENGTH = 1_000_000;

    /** The limit on passes through a segment that keeps changing, for example because of nested character references. */
    static final int MAX_PASSES = 256;

    private static final int CHANGES = 1;
    private static final int REFERENCE = 2;
    private static final int MARKUP = 4;
    private static final int SUSPECT = 8;
    private static final int UNNORMALIZED = 16;

    private final Normalizer2 normalizer;
    private final CharacterRepair characters;
    private final byte[] charFlags = new byte[0x10000];

    /**
     * @param keepPunctuation whether to keep full-width punctuation and curly quotes, which Chinese text uses. This
     *     disables ftfy's {@code fix_character_width} and {@code uncurl_quotes} for punctuation
     */
    public UnicodeRepair(Form form, boolean keepPunctuation) {
        characters = keepPunctuation ? CharacterRepair.KEEP_PUNCTUATION : CharacterRepair.ALL;
        // The reference outputs use Unicode 14, so newer characters are not normalized.
        normalizer = new FilteredNormalizer2(base(form), new UnicodeSet("[:age=14.0:]").freeze());
        for (int c = 0; c < charFlags.length; c++) {
            charFlags[c] = (byte) computeFlags((char) c);
        }
        unstableRanges(form).forEach(range -> {
            for (int c = range.codepoint; c <= Math.min(range.codepointEnd, charFlags.length - 1); c++) {
                charFlags[c] |= UNNORMALIZED;
            }
        });
    }

    /** The characters that may need normalization, depending on context. Text without them is always normalized. */
    static Iterable<UnicodeSet.EntryRange> unstableRanges(Form form) {
        return new UnicodeSet("[[:Cs:][[:age=14.0:]&[[:^ccc=0:][:^%s_QC=Yes:]]]]".formatted(form)).ranges();
    }

    private static Normalizer2 base(Form form) {
        return switch (form) {
            case NFC -> Normalizer2.getNFCInstance();
            case NFD -> Normalizer2.getNFDInstance();
            case NFKC -> Normalizer2.getNFKCInstance();
            case NFKD -> Normalizer2.getNFKDInstance();
        };
    }

    private int computeFlags(char c) {
        int bits = characters.changes(c) ? CHANGES : 0;
        if (c == '&') {
            bits |= REFERENCE;
        }
        if (c == '<') {
            bits |= MARKUP;
        }
        if (MojibakeRule.isSuspect(c)) {
            bits |= SUSPECT;
        }
        return bits;
    }

    /** Returns the repaired text, or the same instance if nothing changes. */
    public String repair(String text) {
        char[] chars = text.toCharArray();
        if ((charFlags(chars, 0, chars.length) & ~MARKUP) == 0) {
            return text;
        }
        CharBuilder out = null;
        int copied = 0;
        boolean decodeReferences = true;
        for (int start = 0; start < text.length(); ) {
            int end = segmentEnd(text, start);
            int flags = charFlags(chars, start, end);
            decodeReferences &= (flags & MARKUP) == 0;
            if ((flags & SUSPECT) != 0 && !MojibakeRule.isBad(text, start, end)) {
                flags &= ~SUSPECT;
            }
            if (needsRepair(flags, decodeReferences)) {
                String segment = text.substring(start, end);
                String repaired = repairSegment(segment, flags, decodeReferences);
                if (!repaired.equals(segment)) {
                    out = out == null ? new CharBuilder(chars.length + 16) : out;
                    out.append(chars, copied, start);
                    out.append(repaired);
                    copied = end;
                }
            }
            start = end;
        }
        if (out == null) {
            return text;
        }
        out.append(chars, copied, chars.length);
        return out.toString();
    }

    private static boolean needsRepair(int flags, boolean decodeReferences) {
        return (flags & ~(MARKUP | REFERENCE)) != 0 || (decodeReferences && (flags & REFERENCE) != 0);
    }

    private int charFlags(String text) {
        return charFlags(text.toCharArray(), 0, text.length());
    }

    private int charFlags(char[] chars, int from, int to) {
        int flags = 0;
        for (int i = from; i < to; i++) {
            flags |= charFlags[chars[i]];
        }
        return flags;
    }

    private static int segmentEnd(String text, int start) {
        int lineFeed = text.indexOf('\n', start);
        int end = lineFeed < 0 ? text.length() : lineFeed + 1;
        if (end - start > MAX_SEGMENT_LENGTH && text.codePointCount(start, end) > MAX_SEGMENT_LENGTH) {
            return text.offsetByCodePoints(start, MAX_SEGMENT_LENGTH);
        }
        return end;
    }

    private String repairSegment(String segment, int initialFlags, boolean decodeReferences) {
        String current = segment;
        int flags = initialFlags;
        for (int pass = 0; pass < MAX_PASSES && needsRepair(flags, decodeReferences); pass++) {
            String next = decodeReferences && (flags & REFERENCE) != 0 ? HtmlReferences.decode(current) : current;
            if (((next.equals(current) ? flags : charFlags(next)) & SUSPECT) != 0) {
                next = EncodingRepair.repair(next);
            }
            next = normalized(characters.repair(next));
            if (next.equals(current)) {
                break;
            }
            current = next;
            flags = charFlags(current);
        }
        return current;
    }

    private String normalized(String text) {
        boolean alreadyNormalized = (charFlags(text) & UNNORMALIZED) == 0 || normalizer.isNormalized(text);
        return alreadyNormalized ? text : normalizer.normalize(text);
    }
}
