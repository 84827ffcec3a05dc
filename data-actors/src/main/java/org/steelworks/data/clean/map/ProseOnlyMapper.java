package org.steelworks.data.clean.map;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.data.clean.Mapper;
import org.steelworks.text.Verbatim;

/**
 * Applies a mapper to the prose of a text and leaves its code, formulas and tables ({@link Verbatim}) unchanged. Each of
 * those parts is replaced by a numbered placeholder while the mapper runs, so that the mapper still sees one document.
 */
public final class ProseOnlyMapper implements Mapper {
    /** Starts a placeholder. Unicode reserves this noncharacter for internal use. */
    private static final char MARK = 0xFDD0;

    /** The zero digit of a placeholder's index, which follows the marker as two private-use characters. */
    private static final char ZERO = 0xE000;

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
        BitSet hidden = hidden(text);
        if (hidden.isEmpty()) {
            return mapped;
        }
        for (int at = text.indexOf(MARK); at >= 0; at = text.indexOf(MARK, at + 1)) {
            hidden.set(at);
        }
        List<String> parts = new ArrayList<>();
        String restored = restore(mapper.map(hide(text, hidden, parts)), parts);
        return restored.equals(text) ? text : restored;
    }

    /**
     * Returns the character positions to replace with placeholders. Unicode repair must still fix line endings and
     * encoding inside code, so it only has the ampersands of HTML entities masked.
     */
    private BitSet hidden(String text) {
        BitSet verbatim = Verbatim.of(text);
        if (!(mapper instanceof FixUnicodeMapper)) {
            return verbatim;
        }
        BitSet ampersands = new BitSet();
        for (int at = text.indexOf('&'); at >= 0; at = text.indexOf('&', at + 1)) {
            ampersands.set(at, verbatim.get(at));
        }
        return ampersands;
    }

    private static String hide(String text, BitSet hidden, List<String> parts) {
        StringBuilder out = new StringBuilder(text.length());
        int copied = 0;
        for (int from = hidden.nextSetBit(0); from >= 0; from = hidden.nextSetBit(copied)) {
            out.append(text, copied, from).append(MARK);
            out.append((char) (ZERO + parts.size() / BASE)).append((char) (ZERO + parts.size() % BASE));
            copied = hidden.nextClearBit(from);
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
        int restored = -1;
        for (int at = text.indexOf(MARK); at >= 0 && at + 2 < text.length(); at = text.indexOf(MARK, at + 1)) {
            int part = (text.charAt(at + 1) - ZERO) * BASE + text.charAt(at + 2) - ZERO;
            if (at >= copied && part > restored && part < parts.size()) {
                out.append(text, copied, at).append(parts.get(part));
                copied = at + 3;
                restored = part;
            }
        }
        return out.append(text, copied, text.length()).toString();
    }
}
