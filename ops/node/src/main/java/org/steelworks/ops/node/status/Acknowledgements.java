package org.steelworks.ops.node.status;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.job.SchedulerNotice;

/**
 * Applies the journal's acknowledgements to a board's alerts, and finds those that must end, so that they hide no later
 * occurrence. Confined to the board's thread.
 *
 * <p>An acknowledgement ends when this board has seen its alert go. After a start or a failover, alerts take time to appear
 * again, so their absence proves nothing at first. One that appears only after that time is a new occurrence. An alert that
 * this board never has ends nothing, because another board may have it.
 */
final class Acknowledgements {
    /** Covers the delay of most alerts, and the time until a job's run waits for the same thing again. */
    static final long RETURN_WITHIN_MS = 180_000;
    /** After a failover, the board has the previous scheduler's views of jobs for a moment. */
    static final long STALE_VIEWS_MS = 10_000;

    private final Map<Acknowledgement, Long> knownSinceMs = new LinkedHashMap<>();
    private final Set<Acknowledgement> seen = new HashSet<>();
    private final Set<Acknowledgement> overdue = new HashSet<>();
    private final Set<Acknowledgement> ended = new LinkedHashSet<>();
    private String term = "";
    private long currentFromMs;

    /** Returns whether the acknowledgements have changed. */
    boolean onNotice(SchedulerNotice notice, long nowMs) {
        String noticeTerm = notice.node() + " " + notice.sinceMs();
        if (!noticeTerm.equals(term)) {
            currentFromMs = term.isEmpty() ? nowMs : nowMs + STALE_VIEWS_MS;
            term = noticeTerm;
            Stream.of(seen, ended).forEach(Set::clear);
            knownSinceMs.replaceAll((each, sinceMs) -> nowMs);
        }
        if (notice.acknowledgements() == null) {
            return false;
        }
        Set<Acknowledgement> current = Set.copyOf(notice.acknowledgements());
        boolean changed = !current.equals(knownSinceMs.keySet());
        Stream.of(knownSinceMs.keySet(), seen, overdue, ended).forEach(each -> each.retainAll(current));
        current.forEach(each -> knownSinceMs.putIfAbsent(each, nowMs));
        return changed;
    }

    /** @param hasScheduler whether a scheduler accepts changes. Without one, the alerts are out of date */
    List<Alert> apply(List<Alert> alerts, boolean hasScheduler, long nowMs) {
        if (knownSinceMs.isEmpty()) {
            return alerts;
        }
        if (hasScheduler && nowMs >= currentFromMs) {
            Set<String> present = alerts.stream().map(Alert::id).collect(Collectors.toSet());
            knownSinceMs.forEach((each, sinceMs) -> observe(each, present.contains(each.alert()), nowMs - sinceMs));
        }
        Map<String, Acknowledgement> valid = knownSinceMs.keySet().stream()
                .filter(each -> !ended.contains(each) && !overdue.contains(each))
                .collect(Collectors.toMap(Acknowledgement::alert, each -> each));
        return alerts.stream().map(alert -> alert.with(valid.get(alert.id()))).toList();
    }

    private void observe(Acknowledgement acknowledgement, boolean isPresent, long knownForMs) {
        if (isPresent) {
            (overdue.contains(acknowledgement) ? ended : seen).add(acknowledgement);
        } else if (seen.contains(acknowledgement)) {
            ended.add(acknowledgement);
        } else if (knownForMs >= RETURN_WITHIN_MS) {
            overdue.add(acknowledgement);
        }
    }

    /** The acknowledgements that have ended, and that the journal still has. */
    List<Acknowledgement> ended() {
        return List.copyOf(ended);
    }
}
