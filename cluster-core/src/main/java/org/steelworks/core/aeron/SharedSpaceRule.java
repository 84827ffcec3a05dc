package org.steelworks.core.aeron;

/** Decides whether to allocate a buffer in shared memory, leaving space for Aeron's log buffers. */
public final class SharedSpaceRule {
    /**
     * Free space must be this multiple of the buffer size. The margin is for the logs of joining workers, and for other
     * processes that allocate concurrently.
     */
    private static final int HEADROOM_FACTOR = 4;

    private static final long MIB = 1L << 20;

    private SharedSpaceRule() {}

    /** The free space with which buffers of this total size are all shared, in any order. */
    public static long requiredBytes(long totalBytes, long largestBytes) {
        return totalBytes + (HEADROOM_FACTOR - 1) * largestBytes;
    }

    /** @param reason the explanation for the log */
    record Decision(boolean share, String reason) {}

    /**
     * @param sharingEnabled the value of {@code steel.aeron.share-memory}
     * @param bytes the buffer size
     * @param freeBytes the usable bytes of the shared-memory file system
     */
    static Decision decide(boolean sharingEnabled, long bytes, long freeBytes) {
        if (!sharingEnabled) {
            return new Decision(false, "steel.aeron.share-memory is off");
        }
        if (freeBytes / HEADROOM_FACTOR < bytes) {
            return new Decision(
                    false,
                    freeBytes / MIB + " MiB are free, less than " + HEADROOM_FACTOR + " buffers of " + bytes / MIB
                            + " MiB: enlarge the folder of steel.aeron.folder (containers: --shm-size)");
        }
        return new Decision(true, freeBytes / MIB + " MiB are free for a buffer of " + bytes / MIB + " MiB");
    }
}
