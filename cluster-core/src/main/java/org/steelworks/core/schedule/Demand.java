package org.steelworks.core.schedule;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;

/**
 * An unfinished job, as the scheduler's rules see it.
 *
 * @param order the submission number
 * @param exempt whether the job is never paused, and therefore never overtakes
 * @param place orders the waiting jobs that have been first in the queue; {@link #NO_PLACE} for all others
 * @param run null while the job waits
 */
@RecordBuilder
public record Demand(JobId job, Owner owner, int priority, long order, Size size, boolean exempt, long place, Run run)
        implements DemandBuilder.With {
    public static final long NO_PLACE = Long.MAX_VALUE;

    static final Comparator<Demand> BY_PRIORITY_AND_AGE =
            Comparator.comparingInt(Demand::priority).reversed().thenComparingLong(Demand::order);

    /** @param quota the most workers that all its jobs may have, or 0 for no limit */
    public record Owner(String name, int quota) {}

    /**
     * The workers that a job can use.
     *
     * @param kinds the kinds of device from which one is chosen. A running job has one
     * @param countsAsRun whether the job counts towards {@link Capacity#maxRunning}
     */
    public record Size(int min, int max, List<DeviceKind> kinds, boolean countsAsRun) {
        public Size(int min, int max, DeviceKind kind, boolean countsAsRun) {
            this(min, max, List.of(kind), countsAsRun);
        }
    }

    /**
     * A job that has started.
     *
     * @param held at least {@code granted}; more until the run has released the workers that it must give up
     * @param overtaken the jobs that were ahead of it when it started, and still wait
     */
    public record Run(int granted, int held, Phase phase, Set<JobId> overtaken) {}

    public enum Phase {
        /** The grant may change. */
        ELASTIC,
        /** The grant changes only if another job needs its minimum. See {@link GrantHold}. */
        HOLDING,
        /** The run cannot save, so it keeps its workers. */
        PINNED,
        /** The run is stopping or pausing. */
        LEAVING
    }

    /** A paused job returns to the front of the queue, in order of age, unless a job that it overtook still waits. */
    public static long placeAfterPause(long order, Set<JobId> overtaken) {
        return overtaken.isEmpty() ? Long.MIN_VALUE + order : NO_PLACE;
    }

    boolean waits() {
        return run == null;
    }

    boolean is(Phase phase) {
        return run != null && run.phase() == phase;
    }

    int granted() {
        return run == null ? 0 : run.granted();
    }

    boolean hasOwnerOf(Demand other) {
        return owner.name().equals(other.owner.name());
    }

    /** The job's kind, once it has only one. */
    public DeviceKind kind() {
        return size.kinds().get(0);
    }

    public Demand on(List<DeviceKind> kinds) {
        return withSize(new Size(size.min(), size.max(), kinds, size.countsAsRun()));
    }

    /** Chooses the kind on which the first budget gives the job the most workers. Later budgets break ties. */
    Demand onBestKind(Budget... budgets) {
        Comparator<Demand> byRoom = Stream.of(budgets)
                .map(budget -> Comparator.<Demand>comparingInt(
                        option -> budget.room(option) < size.min() ? 0 : -Math.min(size.max(), budget.room(option))))
                .reduce(Comparator::thenComparing)
                .orElseThrow();
        return size.kinds().stream().map(kind -> on(List.of(kind))).min(byRoom).orElseThrow();
    }

    /** Whether one job can keep workers from the other, through their kind or through a quota. */
    boolean competesWith(Demand other) {
        return (hasOwnerOf(other) && owner.quota() > 0)
                || size.kinds().equals(other.size.kinds())
                || size.kinds().stream()
                        .anyMatch(kind -> !other.size.kinds().stream().allMatch(kind::excludes));
    }
}
