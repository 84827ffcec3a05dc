package org.steelworks.data.read.unit;

/**
 * A unit of preprocessing work: the records that start in the byte range [start, end) of a file.
 *
 * @param number the zero-based position in the output order
 */
public record Unit(int number, InputFile file, long start, long end) {
    /** Bytes on disk. */
    public long bytes() {
        return end - start;
    }
}
