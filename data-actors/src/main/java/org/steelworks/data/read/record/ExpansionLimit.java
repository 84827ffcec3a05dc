package org.steelworks.data.read.record;

/** The limit on a file's decompressed size, which guards against decompression bombs. */
public final class ExpansionLimit {
    /** The allowed multiple of the file's size, in addition to {@link #FLOOR}. Normal text expands 5 to 20 times. */
    public static final long RATIO = 200;

    /** The decompressed size in bytes that is always allowed, regardless of the file's size. */
    public static final long FLOOR = 256L << 20;

    /** The limit, for messages. */
    public static final String DESCRIPTION = (FLOOR >> 20) + " MiB plus " + RATIO + " times its size";

    private ExpansionLimit() {}

    /** The limit in bytes for a file of this size. */
    public static long of(long fileBytes) {
        return FLOOR + RATIO * fileBytes;
    }
}
