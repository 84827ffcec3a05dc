package org.steelworks.core.schedule;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.id.JobId;

/** Records when each job had how many workers. The record outlives deleted jobs. */
public final class WorkerHours {
    /** Above this many spans of one job, the older half is merged in pairs. That keeps the job's total. */
    private static final int MAX_SPANS = 2000;

    private static final long OPEN = Long.MAX_VALUE;

    /** @param workers the mean number of workers */
    public record Span(double workers, long fromMs, long toMs) {
        private double workerMs(long from, long to) {
            return workers * Math.max(0, Math.min(to, toMs) - Math.max(from, fromMs));
        }
    }

    /** The usage of one job, oldest first. Only its last span can be open. */
    public record Account(String owner, List<Span> spans) {}

    private final Map<JobId, Account> accounts = new HashMap<>();
    private final Map<JobId, List<Span>> open = new HashMap<>();

    public void set(JobId job, String owner, int workers, long atMs) {
        List<Span> current = open.get(job);
        if (current != null && last(current).workers() != workers) {
            close(open.remove(job), atMs);
        }
        if (workers > 0 && !open.containsKey(job)) {
            List<Span> spans = accounts.computeIfAbsent(job, id -> new Account(owner, new ArrayList<>()))
                    .spans();
            spans.add(new Span(workers, atMs, OPEN));
            open.put(job, spans);
        }
    }

    private static Span last(List<Span> spans) {
        return spans.get(spans.size() - 1);
    }

    private static void close(List<Span> spans, long atMs) {
        spans.set(spans.size() - 1, new Span(last(spans).workers(), last(spans).fromMs(), atMs));
        for (int i = 0, pairs = spans.size() > MAX_SPANS ? MAX_SPANS / 4 : 0; i < pairs; i++) {
            Span first = spans.get(i);
            Span second = spans.remove(i + 1);
            long toMs = Math.max(first.fromMs() + 1, second.toMs());
            double workerMs = first.workerMs(0, OPEN) + second.workerMs(0, OPEN);
            spans.set(i, new Span(workerMs / (toMs - first.fromMs()), first.fromMs(), toMs));
        }
    }

    /** Leaves out a period in which the cluster was down. */
    public void skip(long fromMs, long toMs) {
        for (List<Span> spans : open.values()) {
            Span current = last(spans);
            if (current.fromMs() < toMs) {
                close(spans, fromMs);
                spans.add(new Span(current.workers(), toMs, OPEN));
            }
        }
    }

    /** Returns a copy of a job's account, or null if the job never had workers. */
    public Account account(JobId job) {
        Account account = accounts.get(job);
        return account == null ? null : new Account(account.owner(), List.copyOf(account.spans()));
    }

    /** @param account see {@link #account} */
    public void restore(JobId job, Account account) {
        accounts.remove(job);
        open.remove(job);
        if (account != null) {
            List<Span> spans = new ArrayList<>(account.spans());
            accounts.put(job, new Account(account.owner(), spans));
            if (last(spans).toMs() == OPEN) {
                open.put(job, spans);
            }
        }
    }

    /** @param toMs not in the future */
    public Map<String, Double> hoursByOwner(long fromMs, long toMs) {
        Map<String, Double> hours = new TreeMap<>();
        for (Account account : accounts.values()) {
            double workerMs = account.spans().stream()
                    .mapToDouble(span -> span.workerMs(fromMs, toMs))
                    .sum();
            if (workerMs > 0) {
                hours.merge(account.owner(), workerMs / 3_600_000.0, Double::sum);
            }
        }
        return hours;
    }
}
