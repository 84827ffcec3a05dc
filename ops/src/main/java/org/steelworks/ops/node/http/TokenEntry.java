package org.steelworks.ops.node.http;

import org.steelworks.core.job.JobOwner;

/**
 * What is kept of a token: never the token itself.
 *
 * @param sha256 of the token, in hexadecimal digits
 * @param expiresMs wall-clock time after which it is no longer valid; {@link Long#MAX_VALUE} for none
 * @param createdMs wall-clock time, 0 where it was not kept
 * @param madeBy who made it: the name of another token, or a node; null where it was not kept
 * @param jobs see {@link JobOwner}; absent: any number
 * @param workers likewise
 * @param uploadBytes its upload quota; absent or 0: {@code steel.uploads.quota}
 */
record TokenEntry(
        String name,
        Role role,
        String sha256,
        long expiresMs,
        long createdMs,
        String madeBy,
        int jobs,
        int workers,
        long uploadBytes) {
    private static final int ID_DIGITS = 12;
    private static final long LEEWAY_MS = 60_000;
    private static final long KEPT_MS = 7 * 86_400_000L;

    /** What people call it: the same on every node, and no help to whoever looks for the token. */
    String id() {
        return sha256.substring(0, ID_DIGITS);
    }

    /** Control nodes whose clocks differ a little agree on what they were told a moment ago. */
    boolean expired(long nowMs) {
        return expiresMs < nowMs - LEEWAY_MS;
    }

    /** Whether nothing of it need be kept: a clock that is put right again finds its tokens where they were. */
    boolean forgotten(long nowMs) {
        return expiresMs < nowMs - KEPT_MS;
    }
}
