package org.steelworks.data.pack;

import java.util.List;

/**
 * Consecutive records of one file, parsed and tokenized.
 *
 * @param rows the records, numbered from the start of the byte range, or of the file if it is not read in ranges
 * @param lines the number of lines in the byte range, or 0 if the file is not read in ranges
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
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Document(long number, int[] ids, boolean delimited) implements Row {
        Document withLineNumber(long line) {
            return new Document(line, ids, delimited);
        }
    }

    /**
     * A record that could not be packed.
     *
     * @param abortsProcess whether Steel-LLM's packing process would abort at this record
     */
    record Rejected(long number, String reason, String excerpt, boolean abortsProcess) implements Row {}
}
