package org.steelworks.data.clean.map;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.data.clean.Mapper;
import org.steelworks.text.VerbatimDetector;

/**
 * Applies a mapper to the prose of a text and leaves its code, formulas and tables ({@link VerbatimDetector}) unchanged. Each of
 * those parts is replaced by a numbered placeholder while the mapper runs, so that the mapper still sees one document.
 */
public final class ProseOnlyMapper implements Mapper {
    /** Starts a placeholder. Unicode reserves this noncharacter for internal use. */
    private static final char PLACEHOLDER_MARKER = 0xFDD0;

    /** The zero digit of a placeholder's index, which follows the marker as two private-use characters. */
    private static final char DIGIT_ZERO = 0xE000;

    private static final int BASE = 6400;

    private final Mapper mapper;

    public ProseOnlyMapper(Mapper mapper) {
        this.mapper = mapper;
    }

    @Override
    public String name() {
        return mapper.name();
    }

    @Override
    public String map(String text) {
        String mapped = mapper.map(text);
        if (mapped.equals(text)) {
            return text;
        }
        BitSet protectedChars = protectedChars(text);
        if (protectedChars.isEmpty()) {
            return mapped;
        }
        for (int index = text.indexOf(PLACEHOLDER_MARKER);
                index >= 0;
                index = text.indexOf(PLACEHOLDER_MARKER, index + 1)) {
            protectedChars.set(index);
        }
        List<String> parts = new ArrayList<>();
        String restored = restore(mapper.map(insertPlaceholders(text, protectedChars, parts)), parts);
        return restored.equals(text) ? text : restored;
    }

    /**
     * Returns the character positions to replace with placeholders. Unicode repair must still fix line endings and
     * encoding inside code, so it only has the ampersands of HTML entities masked.
     */
    private BitSet protectedChars(String text) {
        BitSet verbatim = VerbatimDetector.of(text);
        if (!(mapper instanceof FixUnicodeMapper)) {
            return verbatim;
        }
        BitSet ampersands = new BitSet();
        for (int index = text.indexOf('&'); index >= 0; index = text.indexOf('&', index + 1)) {
            ampersands.set(index, verbatim.get(index));
        }
        return ampersands;
    }

    private static String insertPlaceholders(String text, BitSet protectedChars, List<String> parts) {
        StringBuilder out = new StringBuilder(text.length());
        int copied = 0;
        for (int from = protectedChars.nextSetBit(0); from >= 0; from = protectedChars.nextSetBit(copied)) {
            out.append(text, copied, from).append(PLACEHOLDER_MARKER);
            out.append((char) (DIGIT_ZERO + parts.size() / BASE)).append((char) (DIGIT_ZERO + parts.size() % BASE));
            copied = protectedChars.nextClearBit(from);
            parts.add(text.substring(from, copied));
        }
        return out.append(text, copied, text.length()).toString();
    }

    /**
     * Replaces the placeholders with their original text. If the mapper deleted a placeholder, for example inside an
     * HTML comment, its text is dropped.
     */
    private static String restore(String text, List<String> parts) {
        StringBuilder out = new StringBuilder(text.length());
        int copied = 0;
        int lastRestoredPart = -1;
        for (int index = text.indexOf(PLACEHOLDER_MARKER);
                index >= 0 && index + 2 < text.length();
                index = text.indexOf(PLACEHOLDER_MARKER, index + 1)) {
            int part = (text.charAt(index + 1) - DIGIT_ZERO) * BASE + text.charAt(index + 2) - DIGIT_ZERO;
            if (index >= copied && part > lastRestoredPart && part < parts.size()) {
                out.append(text, copied, index).append(parts.get(part));
                copied = index + 3;
                lastRestoredPart = part;
            }
        }
        return out.append(text, copied, text.length()).toString();
    }
}
