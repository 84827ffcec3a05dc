package org.steelworks.core.device;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * Decides what the job journal stores next about devices. An observation stays until its write is committed, so a
 * journal outage loses nothing. The queue has at most one observation of each subject. Not thread-safe.
 */
public final class ObservationQueue {
    /** Clean audits are collected for this long, so that a job with frequent audits cannot flood the journal. */
    private static final long AUDITS_INTERVAL_MS = 10_000;

    /** @param onCommit takes the time at which the events became durable */
    public record Write(List<DeviceEvent> events, LongConsumer onCommit) {}

    private final Map<Observation.Subject, Observation> waiting = new LinkedHashMap<>();
    private final Map<String, Long> cleanMs = new TreeMap<>();
    private long auditsWrittenMs;

    public void add(Observation observation) {
        waiting.put(observation.subject(), observation);
    }

    /** @param cleanAudits the time of each device's clean audit */
    public void addCleanAudits(Map<String, Long> cleanAudits) {
        cleanMs.putAll(cleanAudits);
    }

    /** @param idle whether no run is alive, so that no further audit will follow */
    public boolean areAuditsDue(boolean idle, long nowMs) {
        return !cleanMs.isEmpty() && (idle || Math.abs(nowMs - auditsWrittenMs) >= AUDITS_INTERVAL_MS);
    }

    /**
     * Returns the next write, and settles the observations before it that need none.
     *
     * @param present the workers in the cluster
     * @param idle see {@link #areAuditsDue}
     */
    public Optional<Write> nextWrite(
            DeviceRecord record, Collection<DeviceRecord.Present> present, boolean idle, long nowMs) {
        // Clean audits precede a finding, because they bound what it concerns.
        if (areAuditsDue(idle, nowMs) || (!cleanMs.isEmpty() && hasFinding())) {
            return Optional.of(auditsWrite());
        }
        while (!waiting.isEmpty()) {
            Observation oldest = waiting.values().iterator().next();
            List<DeviceEvent> events = oldest.decide(record, present, nowMs);
            if (!events.isEmpty()) {
                return Optional.of(new Write(events, committedMs -> onJournalled(oldest)));
            }
            waiting.remove(oldest.subject());
            oldest.onUnchanged(record.report());
        }
        return Optional.empty();
    }

    private boolean hasFinding() {
        return waiting.values().stream().anyMatch(Observation.Found.class::isInstance);
    }

    private Write auditsWrite() {
        Map<String, Long> written = new TreeMap<>(cleanMs);
        return new Write(List.of(new DeviceEvent.Audited(written)), committedMs -> {
            written.forEach((device, atMs) -> cleanMs.remove(device, atMs));
            auditsWrittenMs = committedMs;
        });
    }

    /** An observation that arrived during the write stays, even if it equals the written one. */
    @SuppressWarnings("ReferenceEquality")
    private void onJournalled(Observation written) {
        if (waiting.get(written.subject()) == written) {
            waiting.remove(written.subject());
        }
        written.onJournalled();
    }
}
