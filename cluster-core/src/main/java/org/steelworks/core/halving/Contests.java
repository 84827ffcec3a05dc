package org.steelworks.core.halving;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** The points of all sweeps with halving, as a part of the scheduler's table of jobs. Not thread-safe. */
public final class Contests {
    /**
     * A submitted point. Journals store it for a deleted job, so that the sweep does not wait for its submission.
     *
     * @param order the job's submission number, or for a deleted job the newest one at its deletion
     */
    public record Entry(String group, long order, SweepPoint point) {
        private Key key() {
            return new Key(group, point.sweep());
        }
    }

    private record Key(String group, String sweep) {}

    private record Contest(Map<JobId, Contender> jobs, Map<JobId, Entry> deleted) {}

    private final Map<JobId, Entry> entries = new HashMap<>();
    private final Map<Key, Contest> contests = new LinkedHashMap<>();

    private final Predicate<JobId> isStopped;

    public Contests(Predicate<JobId> isStopped) {
        this.isStopped = isStopped;
    }

    /** Returns null if the job was deleted, or is in no such sweep. */
    public @Nullable Contender find(JobId job) {
        Entry entry = entries.get(job);
        return entry == null ? null : contest(entry).jobs().get(job);
    }

    /** Returns what must remain of a job that is deleted now, or null if it is in no such sweep. */
    public @Nullable Entry remains(JobId job, long newestOrder) {
        Entry entry = entries.get(job);
        return entry == null ? null : new Entry(entry.group(), newestOrder, entry.point());
    }

    /** The points of a sweep that have a job. */
    public List<SweepPoint> points(String group, String sweep) {
        Contest contest = contests.get(new Key(group, sweep));
        return contest == null
                ? List.of()
                : contest.jobs().values().stream().map(Contender::point).toList();
    }

    public void put(JobId job, String group, long order, Contender contender) {
        add(job, new Entry(group, order, contender.point())).jobs().put(job, contender);
    }

    public void putDeleted(JobId job, Entry entry) {
        add(job, entry).deleted().put(job, entry);
    }

    private Contest add(JobId job, Entry entry) {
        forget(job);
        entries.put(job, entry);
        return contest(entry);
    }

    public void forget(JobId job) {
        Entry entry = entries.remove(job);
        if (entry != null) {
            contest(entry).jobs().remove(job);
            contest(entry).deleted().remove(job);
        }
    }

    /** Does nothing if the job is in no such sweep. */
    public void change(JobId job, UnaryOperator<Contender> change) {
        Contender before = find(job);
        if (before != null) {
            contest(Objects.requireNonNull(entries.get(job))).jobs().put(job, change.apply(before));
        }
    }

    /** Whether the job's sweep lacks points that were never submitted. */
    public boolean isIncomplete(JobId job) {
        Entry entry = entries.get(job);
        return entry != null
                && HalvingRule.unsubmitted(contest(entry).jobs().values(), deletedPoints(contest(entry))) > 0;
    }

    /** Returns the points of the job's sweep that compete, but have not reached the round in which it waits. */
    public List<JobId> behind(JobId job) {
        Contender ahead = find(job);
        if (ahead == null || !ahead.waits()) {
            return List.of();
        }
        return contest(Objects.requireNonNull(entries.get(job))).jobs().entrySet().stream()
                .filter(other ->
                        other.getValue().competes() && other.getValue().costs().size() <= ahead.round())
                .map(Map.Entry::getKey)
                .toList();
    }

    private Contest contest(Entry entry) {
        return contests.computeIfAbsent(entry.key(), key -> new Contest(new LinkedHashMap<>(), new HashMap<>()));
    }

    /** A repeated command submits the missing points again, in order. Those that it has yet to reach are left out. */
    private List<SweepPoint> deletedPoints(Contest contest) {
        List<Entry> live = contest.jobs().keySet().stream().map(entries::get).toList();
        return contest.deleted().values().stream()
                .filter(gone -> live.stream()
                        .noneMatch(other -> other.order() > gone.order()
                                && other.point().index() <= gone.point().index()))
                .map(Entry::point)
                .toList();
    }

    /** Returns the decisions of all sweeps. */
    public HalvingRule.Decision decide() {
        HalvingRule.Decision all = new HalvingRule.Decision(new LinkedHashMap<>(), new HashMap<>());
        for (Contest contest : contests.values()) {
            if (contest.jobs().values().stream().noneMatch(Contender::waits)) {
                continue;
            }
            HalvingRule.Decision one = HalvingRule.decide(contest.jobs(), deletedPoints(contest));
            all.verdicts().putAll(one.verdicts());
            Reason undecided = contest.jobs().entrySet().stream()
                    .filter(job -> job.getValue().status() == Contender.Status.TRAINING && isStopped.test(job.getKey()))
                    .findFirst()
                    .map(job -> ReasonCode.HALVING_UNDECIDED.of(job.getKey().value()))
                    .orElse(Reason.NONE);
            one.waits().forEach((job, reason) -> all.waits().put(job, undecided.isEmpty() ? reason : undecided));
        }
        return all;
    }
}
