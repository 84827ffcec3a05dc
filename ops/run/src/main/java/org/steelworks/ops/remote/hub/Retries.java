package org.steelworks.ops.remote.hub;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.hub.HubException;

/** Counts the failed attempts of one request and applies exponential backoff between them. Not thread-safe. */
final class Retries {
    /** The maximum number of consecutive attempts without progress. */
    private static final int MAX_ATTEMPTS = 5;
    /**
     * The Hugging Face Hub's five-minute rate-limit window, rounded up. A longer requested delay is reported as an
     * error, since the user may prefer a mirror.
     */
    private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(301);

    private static final Pattern RESET = Pattern.compile(";\\s*t\\s*=\\s*([0-9]{1,9})\\b");
    private static final Pattern REQUESTS_LEFT = Pattern.compile(";\\s*r\\s*=\\s*[1-9]");

    private final Duration initialBackoff;
    private final HubProgress progress;
    private int failures;

    Retries(HubSettings settings, HubProgress progress) {
        this.initialBackoff = settings.firstPause();
        this.progress = progress;
    }

    /**
     * Returns the retry delay that a response's headers request, or zero.
     *
     * @param rateLimit a list of limits such as {@code "api";r=0;t=55}, where r is the remaining requests and t is the
     *     seconds until reset
     */
    static Duration requestedDelay(String retryAfter, String rateLimit) {
        long seconds = retryAfter.strip().matches("[0-9]{1,9}") ? Long.parseLong(retryAfter.strip()) : 0;
        for (String limit : rateLimit.split(",")) {
            Matcher reset = RESET.matcher(limit);
            if (reset.find() && !REQUESTS_LEFT.matcher(limit).find()) {
                seconds = Math.max(seconds, Long.parseLong(reset.group(1)) + 1);
            }
        }
        return Duration.ofSeconds(seconds);
    }

    /** Resets the failure count, because the last attempt made progress. */
    void resetFailures() {
        failures = 0;
    }

    /** Waits until the next attempt is due, or throws the failure if there will be no retry. */
    void backOff(HubHttp.RetryableException failed) throws HubException {
        if (++failures >= MAX_ATTEMPTS || failed.retryAfter.compareTo(MAX_RETRY_DELAY) > 0) {
            throw failed.failure;
        }
        if (failed.retryAfter.isZero()) {
            pause(initialBackoff.multipliedBy(1L << (failures - 1)));
        } else {
            progress.note(failed.failure.reason() + "; trying again in " + failed.retryAfter.toSeconds() + " s");
            pause(failed.retryAfter);
        }
    }

    /** Sleeps for the given time, or throws if the thread is interrupted. */
    static void pause(Duration time) throws HubException {
        long deadlineNs = System.nanoTime() + time.toNanos();
        for (long remainingNs = time.toNanos(); remainingNs > 0; remainingNs = deadlineNs - System.nanoTime()) {
            checkInterrupt();
            LockSupport.parkNanos(remainingNs);
        }
    }

    static void checkInterrupt() throws HubException {
        if (Thread.currentThread().isInterrupted()) {
            throw new HubException(HubException.Kind.FAILED, "the download was stopped", "start it again to resume it");
        }
    }
}
