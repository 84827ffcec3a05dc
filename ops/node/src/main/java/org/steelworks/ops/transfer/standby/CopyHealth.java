package org.steelworks.ops.transfer.standby;

import java.time.Clock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** How far one copier of a control node is behind. The copier may be blocked, so other threads read this. Thread-safe. */
public final class CopyHealth {
    /**
     * @param behindMs the age of the oldest change that the node may lack
     * @param failingSinceMs when the oldest lasting failure began, or 0
     * @param failure that failure, or empty
     */
    public record Report(long behindMs, long failingSinceMs, String failure) {
        public static Report worstOf(List<CopyHealth> copiers) {
            List<Report> reports = copiers.stream().map(CopyHealth::report).toList();
            Report failing = reports.stream()
                    .filter(report -> report.failingSinceMs > 0)
                    .min(Comparator.comparingLong(Report::failingSinceMs))
                    .orElse(new Report(0, 0, ""));
            long behindMs = reports.stream().mapToLong(Report::behindMs).max().orElse(0);
            return new Report(behindMs, failing.failingSinceMs, failing.failure);
        }
    }

    private record Failure(long sinceMs, String text) {}

    private final Clock clock;
    private final Map<String, Failure> failures = new HashMap<>();
    private long currentAtMs;

    public CopyHealth(Clock clock) {
        this.clock = clock;
        this.currentAtMs = clock.millis();
    }

    long nowMs() {
        return clock.millis();
    }

    /** The copier has dealt with everything that had changed before this time. */
    synchronized void onCurrent(long atMs) {
        currentAtMs = atMs;
    }

    synchronized void onCopied(String subject) {
        failures.remove(subject);
    }

    synchronized void onFailed(String subject, Exception cause) {
        long sinceMs = failures.containsKey(subject) ? failures.get(subject).sinceMs : clock.millis();
        failures.put(subject, new Failure(sinceMs, subject + ": " + cause));
    }

    /** The copies come from other nodes from now on. */
    synchronized void reset() {
        failures.clear();
    }

    synchronized Report report() {
        Failure oldest = failures.values().stream()
                .min(Comparator.comparingLong(Failure::sinceMs))
                .orElse(new Failure(0, ""));
        long sinceMs = oldest.sinceMs > 0 ? Math.min(oldest.sinceMs, currentAtMs) : currentAtMs;
        return new Report(Math.max(0, clock.millis() - sinceMs), oldest.sinceMs, oldest.text);
    }
}
