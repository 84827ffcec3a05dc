package org.steelworks.ops.remote.hub;

/**
 * The part of a file that one request asks for.
 *
 * @param end exclusive, or {@link #OPEN} for the rest of the file
 */
record ByteRange(long from, long end) {
    static final long OPEN = Long.MAX_VALUE;
    static final ByteRange ALL = new ByteRange(0, OPEN);

    /** The next request of a download that has {@code from} bytes of a file. */
    static ByteRange next(long from, long fileSize, long maxRequestBytes) {
        return new ByteRange(from, fileSize <= maxRequestBytes ? OPEN : Math.min(fileSize, from + maxRequestBytes));
    }

    boolean isPartial() {
        return !equals(ALL);
    }

    /** The value of the {@code Range} header. */
    String header() {
        return "bytes=" + from + "-" + (end == OPEN ? "" : Long.toString(end - 1));
    }
}
