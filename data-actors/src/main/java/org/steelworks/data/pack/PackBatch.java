package org.steelworks.data.pack;

import java.util.List;

/**
 * Consecutive records of one file, parsed and tokenized.
 *
 * @param rows numbered from the start of the byte range, or of the file if it is not read in ranges
 * @param lines of the byte range; 0 if the file is not read in ranges
 * @param blankLines that no earlier batch has counted
 * @param end bytes of the file that were read up to the end of this batch
 */
record PackBatch(List<Row> rows, long lines, long blankLines, long end, Boundary boundary) {

    /** What ends with a batch. */
    enum Boundary {
        NONE,
        RANGE,
        FILE
    }

    /** What a record became. */
    sealed interface Row {
        long number();
    }

    /** @param ids with the end token; null if the text holds half of a surrogate pair, by Steel-LLM's rules only */
    @SuppressWarnings("ArrayRecordComponent")
    record Document(long number, int[] ids, boolean delimited) implements Row {
        Document at(long line) {
            return new Document(line, ids, delimited);
        }
    }

    /** @param stops whether Steel-LLM's packing process ends here */
    record Rejected(long number, String reason, String excerpt, boolean stops) implements Row {}
}
