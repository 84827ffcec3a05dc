package org.steelworks.ops.node.http;

import org.steelworks.core.job.JobOwner;

/**
 * The stored record of a token. It never contains the token itself.
 *
 * @param sha256 the token's hash in hexadecimal
 * @param expiresMs the wall-clock expiry time, or {@link Long#MAX_VALUE} for none
 * @param createdMs the wall-clock creation time, or 0 if not recorded
 * @param madeBy the name of the token or node that created it, or null if not recorded
 * @param jobs the job limit (see {@link JobOwner}), or 0 for no limit
 * @param workers the worker limit, or 0 for no limit
 * @param uploadBytes the upload quota, or 0 for {@code steel.uploads.quota}
 * @param timeLimitSeconds the highest time limit of a job, or 0 for none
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
        long uploadBytes,
        long timeLimitSeconds) {
    private static final int ID_DIGITS = 12;
    private static final long LEEWAY_MS = 60_000;
    private static final long RETENTION_MS = 7 * 86_400_000L;

    /** The token's public id. It is the same on every node, and does not help to guess the token. */
    String id() {
        return idOf(sha256);
    }

    static String idOf(String sha256) {
        return sha256.substring(0, ID_DIGITS);
    }

    TokenEntry madeBy(String creator) {
        return new TokenEntry(
                name, role, sha256, expiresMs, createdMs, creator, jobs, workers, uploadBytes, timeLimitSeconds);
    }

    /** Whether the token has expired, with a leeway for clock skew between control nodes. */
    boolean expired(long nowMs) {
        return expiresMs < nowMs - LEEWAY_MS;
    }

    /**
     * Whether the entry may be deleted. Expired entries are kept for a week, so that they work again once a wrong clock
     * is corrected.
     */
    boolean purgeable(long nowMs) {
        return expiresMs < nowMs - RETENTION_MS;
    }
}
