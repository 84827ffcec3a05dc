package org.steelworks.core.schedule;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.core.id.JobId;

/** Records when each owner had how many workers. The record outlives deleted jobs. */
public final class WorkerHours {
    private record Span(String owner, int workers, long fromMs, long toMs) {
        Span during(long from, long to) {
            return new Span(owner, workers, from, to);
        }
    }

    private final List<Span> closed = new ArrayList<>();
    private final Map<JobId, Span> open = new HashMap<>();

    public void set(JobId job, String owner, int workers, long atMs) {
        Span current = open.get(job);
        if (current != null && current.workers() != workers) {
            closed.add(open.remove(job).during(current.fromMs(), atMs));
        }
        if (workers > 0) {
            open.putIfAbsent(job, new Span(owner, workers, atMs, Long.MAX_VALUE));
        }
    }

    /** Leaves out a period in which the cluster was down. */
    public void skip(long fromMs, long toMs) {
        open.values().forEach(span -> closed.add(span.during(span.fromMs(), fromMs)));
        open.replaceAll((job, span) -> span.during(toMs, Long.MAX_VALUE));
    }

    /** @param toMs not in the future */
    public Map<String, Double> hoursByOwner(long fromMs, long toMs) {
        Map<String, Double> hours = new TreeMap<>();
        Stream.concat(closed.stream(), open.values().stream()).forEach(span -> {
            long ms = Math.min(toMs, span.toMs()) - Math.max(fromMs, span.fromMs());
            if (ms > 0) {
                hours.merge(span.owner(), span.workers() * (ms / 3_600_000.0), Double::sum);
            }
        });
        return hours;
    }
}
