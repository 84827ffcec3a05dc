package org.steelworks.data.pack;

import java.util.List;

/**
 * Consecutive records of one file, parsed and tokenized.
 *
 * @param rows the records, numbered from the start of the byte range, or of the file if it is not read in ranges
 * @param lines the number of lines or token documents that begin in the byte range, or 0 if the file is not read in
 *     ranges
 * @param blankLines the number of blank lines not counted by an earlier batch
 * @param endOffset the number of the file's bytes read by the end of this batch
 */
record PackBatch(List<Row> rows, long lines, long blankLines, long endOffset, Boundary boundary) {

    /** Whether a batch ends a byte range or a file. */
    enum Boundary {
        NONE,
        RANGE,
        FILE
    }

    /** A tokenized or rejected record. */
    sealed interface Row {
        long number();
    }

    /**
     * @param ids the token IDs, including the end token. Under Steel-LLM's rules, null if the text has an unpaired
     *     surrogate.
     * @param starts the number of documents that begin in these ids. A long document of a token file comes in pieces, of
     *     which only the first counts.
     * @param conversion what was done to ids that the input had already
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Document(long number, int[] ids, boolean delimited, int starts, ConversionCounts conversion) implements Row {
        /** A whole document that was tokenized from text. */
        Document(long number, int[] ids, boolean delimited) {
            this(number, ids, delimited, 1, ConversionCounts.NONE);
        }

        Document withLineNumber(long line) {
            return new Document(line, ids, delimited, starts, conversion);
        }
    }

    /** A record that has nothing to pack: a separator line, or a document without token ids. */
    record Omitted(long number, ConversionCounts conversion) implements Row {}

    /** A record of token ids that shows the whole file to be unusable. */
    record Refused(long number, String reason) implements Row {}

    /**
     * A record that could not be packed.
     *
     * @param abortsProcess whether Steel-LLM's packing process would abort at this record
     */
    record Rejected(long number, String reason, String excerpt, boolean abortsProcess) implements Row {}
}
