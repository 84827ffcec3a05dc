package org.steelworks.ops.remote.http;

import java.time.Duration;

/** The delay before a background request is repeated. It doubles from a second to a minute. */
public final class RetrySchedule {
    private static final long MAX_BACKOFF_SECONDS = 60;
    /** One wrong {@code Retry-After} header must not end all attempts. */
    private static final long MAX_REQUESTED_SECONDS = 3600;

    private RetrySchedule() {}

    /**
     * @param failures the number of consecutive failures, at least 1
     * @param retryAfter the delay that the server requested, or zero
     */
    public static Duration delay(int failures, Duration retryAfter) {
        long backoff = (long) Math.min(MAX_BACKOFF_SECONDS, Math.pow(2, failures - 1));
        return Duration.ofSeconds(Math.max(backoff, Math.min(MAX_REQUESTED_SECONDS, retryAfter.toSeconds())));
    }
}
