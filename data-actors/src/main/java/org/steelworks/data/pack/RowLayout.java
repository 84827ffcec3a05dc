package org.steelworks.data.pack;

import java.util.Arrays;
import java.util.OptionalInt;

/**
 * What the rows of a token file are, as {@link RowLayoutRule} decides. Turns each row into a document. Thread-safe.
 *
 * @param width the length of the longest row that the rule saw
 * @param pad the id that pads the rows, if they are {@link Kind#PADDED}
 * @param separator the mark that separates documents inside rows of one length
 */
record RowLayout(Kind kind, int width, int pad, OptionalInt separator, TokenMarks marks) {
    enum Kind {
        DOCUMENTS,
        /** Documents that were padded. */
        PADDED,
        /** Blocks of one length that were cut from a stream of documents, so that a row's end ends nothing. */
        BLOCKS,
        /** Rows of one length without any mark, which look like blocks. */
        LIKELY_BLOCKS,
        /** Rows of one length without any mark, which look like records, or are too few to tell. */
        LIKELY_DOCUMENTS
    }

    /** The positions of a row that are no padding. */
    record Span(int from, int to) {}

    static RowLayout documents(TokenMarks marks) {
        return new RowLayout(Kind.DOCUMENTS, 0, marks.pad(), OptionalInt.empty(), marks);
    }

    /** Returns the row between two positions, without its padding. */
    Span text(int[] ids, int from, int to) {
        if (from == to) {
            return new Span(from, to);
        }
        int trailing = runBefore(ids, from, to, ids[to - 1]);
        if (trailing == to - from && isPadding(ids[from], trailing)) {
            return new Span(from, from);
        }
        int leading = runFrom(ids, from, to, ids[from]);
        // Where the end token pads, its first copy is the document's own. In a block, the document may precede the row.
        int keptFirst = kind == Kind.BLOCKS && ids[from] == marks.eos() ? 1 : 0;
        int keptLast = ids[to - 1] == marks.eos() ? 1 : 0;
        return new Span(
                isPadding(ids[from], leading) ? from + leading - keptFirst : from,
                isPadding(ids[to - 1], trailing) ? to - trailing + keptLast : to);
    }

    /** Any file may have padding after the rows that the rule saw. Two end tokens may be an end and a beginning. */
    private boolean isPadding(int id, int run) {
        return (kind == Kind.PADDED && id == pad) || (marks.isEndOrPad(id) && run > (id == marks.eos() ? 2 : 1));
    }

    static int runFrom(int[] ids, int from, int to, int id) {
        int end = from;
        while (end < to && ids[end] == id) {
            end++;
        }
        return end - from;
    }

    static int runBefore(int[] ids, int from, int to, int id) {
        int start = to;
        while (start > from && ids[start - 1] == id) {
            start--;
        }
        return to - start;
    }

    /**
     * @param text the positions of the row's ids
     * @param padding the number of ids that were removed from the row
     * @param masked whether the row excludes tokens from the loss
     */
    PackBatch.Row document(long number, int[] ids, Span text, int padding, boolean masked) {
        int length = text.to() - text.from();
        if (length == 0) {
            return new PackBatch.Omitted(number, ConversionCounts.EMPTY_DOCUMENT);
        }
        int eos = marks.eos();
        int ends = count(ids, text, eos);
        boolean hasEnd = ids[text.to() - 1] == eos;
        boolean isCut = isCut(length);
        boolean addsEnd = !isCut && !hasEnd;
        int[] packed = Arrays.copyOfRange(ids, text.from(), text.to() + (addsEnd ? 1 : 0));
        if (addsEnd) {
            packed[length] = eos;
        }
        int starts = 1;
        if (kind == Kind.BLOCKS) {
            starts = separator.getAsInt() == eos ? ends : count(ids, text, separator.getAsInt());
        }
        return new PackBatch.Document(
                number,
                packed,
                addsEnd ? ends == 0 : hasEnd && ends == 1,
                starts,
                new ConversionCounts(
                        length,
                        ends,
                        addsEnd ? 1 : 0,
                        padding,
                        0,
                        kind == Kind.BLOCKS ? 1 : 0,
                        masked ? 1 : 0,
                        kind == Kind.LIKELY_BLOCKS && isCut ? 1 : 0,
                        kind == Kind.LIKELY_DOCUMENTS && addsEnd && length == width ? 1 : 0));
    }

    /** Whether a row of this length may end inside a document. */
    private boolean isCut(int length) {
        return switch (kind) {
            case BLOCKS -> true;
            case LIKELY_BLOCKS -> length == width;
            case PADDED -> length == width && separator.isPresent();
            case DOCUMENTS, LIKELY_DOCUMENTS -> false;
        };
    }

    /** Adds sign bits instead of branching, so that the loop is vectorized. The ids are not negative. */
    private static int count(int[] ids, Span span, int id) {
        int count = 0;
        for (int i = span.from(); i < span.to(); i++) {
            count += ((ids[i] ^ id) - 1) >>> 31;
        }
        return count;
    }
}
