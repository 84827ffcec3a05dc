package org.steelworks.eval.compare;

/** A question shared by two evaluations, with its outcome and the locations of both answers. */
public record Pair(String task, Outcome outcome, LineRange first, LineRange second) {
    /**
     * The byte range of a line in a samples file.
     *
     * @param offset the offset of the first byte
     * @param length the length in bytes
     */
    public record LineRange(long offset, int length) {}
}
