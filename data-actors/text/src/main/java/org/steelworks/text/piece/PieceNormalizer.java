package org.steelworks.text.piece;

/**
 * SentencePiece's normalizer. It keeps user-defined pieces unchanged, applies the model's replacement table to the
 * rest, and collapses and escapes spaces. Immutable and thread-safe.
 */
final class PieceNormalizer {
    private static final byte[] ESCAPED_SPACE = {(byte) 0xE2, (byte) 0x96, (byte) 0x81};
    private static final byte[] SPACE = {' '};

    private final PieceModel.NormalizationRules rules;
    private final ReplacementTable table;
    private final PieceTrie userDefined;
    private final byte[] space;

    PieceNormalizer(PieceModel model) {
        rules = model.rules();
        table = new ReplacementTable(rules.charsMap());
        userDefined = new PieceTrie(model.pieces(), kind -> kind == PieceModel.Kind.USER_DEFINED);
        space = rules.escapeSpaces() ? ESCAPED_SPACE : SPACE;
    }

    /** @param text valid UTF-8 */
    ByteSink normalize(byte[] text) {
        Source source = new Source(text);
        ByteSink out = new ByteSink(text.length + text.length / 2);
        if (rules.collapseSpaces()) {
            while (source.next() && source.isSingleSpace()) {
                // Skip leading spaces.
            }
            source.rewind();
        }
        if (source.ended()) {
            return out;
        }
        if (rules.addPrefixSpace()) {
            addSpace(out);
        }
        boolean afterSpace = rules.collapseSpaces();
        while (source.next()) {
            int start = source.start;
            while (afterSpace && start < source.end && source.bytes[start] == ' ') {
                start++;
            }
            if (start < source.end) {
                add(out, source.bytes, start, source.end);
                afterSpace = source.bytes[source.end - 1] == ' ';
            }
            afterSpace &= rules.collapseSpaces();
        }
        if (rules.collapseSpaces()) {
            while (out.endsWith(space)) {
                out.dropLast(space.length);
            }
        }
        if (rules.addSuffixSpace()) {
            addSpace(out);
        }
        return out;
    }

    private void add(ByteSink out, byte[] bytes, int from, int to) {
        for (int i = from; i < to; i++) {
            if (bytes[i] == ' ') {
                addSpace(out);
            } else {
                out.add(bytes[i]);
            }
        }
    }

    private void addSpace(ByteSink out) {
        out.add(space, 0, space.length);
    }

    /** Iterates over a text, one replaceable sequence at a time. */
    private final class Source {
        private final byte[] text;
        private int position;
        private int previousPosition;
        private byte[] bytes;
        private int start;
        private int end;

        Source(byte[] text) {
            this.text = text;
        }

        /** Consumes the next sequence. Its replacement is then {@code bytes[start, end)}. */
        boolean next() {
            previousPosition = position;
            if (position == text.length) {
                return false;
            }
            int userDefinedLength = userDefined.longestMatch(text, position, text.length);
            long match = userDefinedLength > 0 ? 0 : table.longestMatch(text, position, text.length);
            if (match != 0) {
                bytes = table.replacements();
                start = (int) match;
                end = table.end(start);
                position += (int) (match >>> 32);
            } else {
                bytes = text;
                start = position;
                position += userDefinedLength > 0
                        ? userDefinedLength
                        : PieceBytes.sequenceLength(text, position, text.length);
                end = position;
            }
            return true;
        }

        /** Rewinds to the start of the last consumed sequence. */
        void rewind() {
            position = previousPosition;
        }

        boolean ended() {
            return position == text.length;
        }

        boolean isSingleSpace() {
            return end - start == 1 && bytes[start] == ' ';
        }
    }
}
