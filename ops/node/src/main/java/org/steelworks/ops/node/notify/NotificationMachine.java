package org.steelworks.ops.node.notify;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.remote.webhook.Notification;

/**
 * Decides which changes of alerts and jobs a control node sends. Every control node follows them, and one is the
 * sender. The others keep the recent events, because the sender may crash before it has delivered them.
 */
final class NotificationMachine {
    /** An alert must be absent this long to clear, so that a value near its threshold does not flood the chat. */
    private static final long CLEAR_AFTER_MS = 15_000;
    /** Covers the longest burst and the time to detect the sender's crash. */
    private static final long STANDBY_KEEPS_MS = 60_000;
    /** The time for a starting node to find the other control nodes and the scheduler. */
    private static final long STARTUP_GRACE_MS = 60_000;

    private record Key(Alert.Kind kind, String subject) {}

    /** @param ownedHere whether this node was the sender while the alert was present */
    private record Active(Alert alert, long seenMs, boolean ownedHere) {}

    private final long startMs;
    private final Consumer<Notification> out;
    private final Map<Key, Active> active = new LinkedHashMap<>();
    private final Map<JobId, Long> endedMs = new HashMap<>();
    private final Deque<Notification> held = new ArrayDeque<>();
    private boolean sender;

    /** @param startMs jobs that ended before this time are not reported */
    NotificationMachine(long startMs, Consumer<Notification> out) {
        this.startMs = startMs;
        this.out = out;
    }

    /** Call this every few seconds, and before each update. */
    void role(boolean isSender, long nowMs) {
        sender = isSender;
        held.removeIf(event -> nowMs - event.timeMs() > STANDBY_KEEPS_MS);
        while (sender && !held.isEmpty()) {
            out.accept(held.removeFirst());
        }
    }

    /** Takes a job's view, which the scheduler may repeat. */
    void job(JobView job) {
        if (job.deleted() || !job.state().ended()) {
            endedMs.remove(job.id());
        } else if (job.changedMs() >= startMs) {
            Long previous = endedMs.put(job.id(), job.changedMs());
            if (previous == null || previous != job.changedMs()) {
                emit(Notifications.jobEnded(job), sender);
            }
        }
    }

    /** Takes all current alerts. Several of one kind and subject count as one, which is open while any of them is. */
    void alerts(List<Alert> alerts, long nowMs) {
        Map<Key, Alert> current = new LinkedHashMap<>();
        alerts.forEach(alert -> current.merge(
                new Key(alert.kind(), alert.subject()), alert, (first, other) -> first.isOpen() ? first : other));
        for (Alert alert : current.values()) {
            boolean normalAtStart =
                    alert.kind() == Alert.Kind.NO_SCHEDULER || alert.kind() == Alert.Kind.CONTROL_NODES_MISSING;
            if (normalAtStart && nowMs - startMs < STARTUP_GRACE_MS) {
                continue;
            }
            Key key = new Key(alert.kind(), alert.subject());
            Active before = active.get(key);
            active.put(key, new Active(alert, nowMs, sender || (before != null && before.ownedHere())));
            boolean oldFailure = alert.kind() == Alert.Kind.JOB_FAILED && alert.sinceMs() < startMs;
            if (alert.isOpen()
                    && (before == null ? !oldFailure : !before.alert().isOpen())) {
                emit(Notifications.raised(alert, nowMs), sender);
            } else if (!alert.isOpen() && before != null && before.alert().isOpen()) {
                emit(Notifications.acknowledged(alert, nowMs), sender);
            }
        }
        for (var entries = active.values().iterator(); entries.hasNext(); ) {
            Active entry = entries.next();
            if (nowMs - entry.seenMs() >= CLEAR_AFTER_MS) {
                entries.remove();
                // After a partition, the new sender does not know the alerts that this node raised.
                emit(Notifications.cleared(entry.alert(), nowMs), sender || entry.ownedHere());
            }
        }
    }

    private void emit(Notification event, boolean send) {
        if (send) {
            out.accept(event);
        } else {
            held.addLast(event);
        }
    }
}
