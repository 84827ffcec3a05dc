package org.steelworks.data.read.record;

import java.util.Arrays;

/**
 * One record of a raw file: a non-blank line, an array element or a table row.
 *
 * @param number the one-based line, element or row number, counted from where reading began, or 0 for the whole file
 * @param index the zero-based record index, not counting blank lines
 * @param bytes the content without the line break. A row is encoded as a JSON object. An unreadable record has only an
 *     excerpt
 * @param problem why the record is unreadable, or empty if it is readable
 * @param laterRecordsLost whether the problem lost an unknown number of records, usually all that follow
 */
public record RawLine(long number, long index, byte[] bytes, String problem, boolean laterRecordsLost) {
    private static final int EXCERPT_BYTES = 800;

    /** Truncates the bytes to the excerpt that an error record carries. */
    public static byte[] excerpt(byte[] bytes) {
        return Arrays.copyOf(bytes, Math.min(bytes.length, EXCERPT_BYTES));
    }

    /** Creates the error record for a completely unreadable file. */
    public static RawLine unreadable(String problem) {
        return new RawLine(0, 0, new byte[0], problem, true);
    }
}
