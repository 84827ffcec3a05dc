package org.steelworks.ops.node.http;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.StatusChange;

/**
 * What a token sees of the reasons of other tokens' jobs. An error or a warning can quote a job's data, so its free text
 * is hidden. Pure.
 */
public record Visibility(Tokens.Principal caller) {
    public static Visibility of(Call call) {
        return new Visibility(call.principal());
    }

    /** Whether the caller sees all of a job without a check of its paths. */
    public boolean isOpen(JobView job) {
        return !caller.owner().confined() || caller.owner().owns(job);
    }

    JobView shown(JobView job) {
        return isOpen(job) ? job : job.withCause(job.cause().withoutFreeText());
    }

    public ClusterSnapshot shown(ClusterSnapshot snapshot) {
        if (!caller.owner().confined()) {
            return snapshot;
        }
        Set<String> closed = snapshot.jobs().stream()
                .filter(job -> !isOpen(job))
                .map(job -> job.id().value())
                .collect(Collectors.toSet());
        Set<String> open = openJobs(snapshot);
        return snapshot.with()
                .jobs(snapshot.jobs().stream().map(this::shown).toList())
                .events(snapshot.events().stream()
                        .map(event -> shown(event, open))
                        .toList())
                .alerts(snapshot.alerts().stream()
                        .map(alert -> closed.contains(alert.subject()) ? hidden(alert) : alert)
                        .toList())
                .build();
    }

    /** The ids of the jobs that the caller sees in full. */
    Set<String> openJobs(ClusterSnapshot snapshot) {
        return snapshot.jobs().stream()
                .filter(this::isOpen)
                .map(job -> job.id().value())
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** @param open see {@link #openJobs}. A change that adds a job of the caller adds to it */
    StatusChange shown(StatusChange change, Set<String> open) {
        if (!caller.owner().confined()) {
            return change;
        }
        Object value = switch (change.value()) {
            case JobView job -> {
                if (isOpen(job)) {
                    open.add(job.id().value());
                }
                yield shown(job);
            }
            case RunEvent event -> shown(event, open);
            case List<?> all ->
                all.stream()
                        .map(item ->
                                item instanceof Alert alert && !open.contains(alert.subject()) ? hidden(alert) : item)
                        .toList();
            case null, default -> change.value();
        };
        return new StatusChange(change.id(), change.subject(), change.name(), value);
    }

    private static RunEvent shown(RunEvent event, Set<String> open) {
        return event.job() == null || open.contains(event.job()) ? event : event.withoutFreeText();
    }

    private static Alert hidden(Alert alert) {
        return new Alert(
                alert.kind(),
                alert.subject(),
                alert.sinceMs(),
                alert.arguments(),
                alert.detail().withoutFreeText(),
                alert.variant(),
                alert.jobs(),
                alert.acknowledgement());
    }
}
