package org.steelworks.core.schedule;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** The first half of {@link ShareRule}: which jobs get their minimum, and which are paused for that. */
final class MinimumPlan {
    private final Capacity capacity;
    private final Grants grants;
    private final Budget minimums;

    /** The running jobs that continue, the first to give way first. */
    private final List<Demand> running = new ArrayList<>();

    private final List<Turn> queue = new ArrayList<>();

    enum Standing {
        /** The job starts as soon as its workers are free. */
        ADMITTED,
        /** The job waits for other jobs to end. */
        BLOCKED,
        /** The job exceeds the cluster or its owner's quota, so it holds up no other owner. */
        INELIGIBLE
    }

    /** @param job has one kind if it is admitted */
    record Turn(Demand job, Standing standing) {}

    /** @param grants receives the pauses, and the reasons of the jobs that are not admitted */
    MinimumPlan(List<Demand> jobs, Capacity capacity, Grants grants) {
        this.capacity = capacity;
        this.grants = grants;
        this.minimums = new Budget(capacity);
        jobs.stream()
                .filter(job -> !job.waits() && !job.is(Demand.Phase.LEAVING))
                .sorted(Demand.BY_PRIORITY_AND_AGE.reversed())
                .forEach(running::add);
        reserveForRunningJobs();
        admitInTurn(jobs);
    }

    Budget minimums() {
        return minimums.copy();
    }

    /** The waiting jobs in the order of their turns. */
    List<Turn> queue() {
        return queue;
    }

    /** The jobs that run once this plan has been carried out, by priority and age. */
    List<Demand> jobs() {
        return Stream.concat(
                        running.stream(),
                        queue.stream()
                                .filter(turn -> turn.standing() == Standing.ADMITTED)
                                .map(Turn::job))
                .sorted(Demand.BY_PRIORITY_AND_AGE)
                .toList();
    }

    private void reserveForRunningJobs() {
        for (Demand job : running) {
            int min = job.granted() == 0 ? 0 : job.size().min();
            minimums.set(
                    job,
                    job.is(Demand.Phase.PINNED)
                            ? Math.min(job.run().held(), job.size().max())
                            : min);
        }
        coverLostWorkers();
        // An evaluation that follows a run has no worker between checkpoints.
        for (Demand job : running) {
            if (minimums.of(job) == 0) {
                minimums.set(job, Math.min(job.size().min(), minimums.room(job)));
            }
        }
    }

    /** Lets the lowest priority bear a loss of workers. Its runs continue below their minimum for as long as they can. */
    private void coverLostWorkers() {
        for (int priority : running.stream().map(Demand::priority).distinct().toList()) {
            List<Demand> tier = running.stream()
                    .filter(job -> job.priority() == priority && minimums.of(job) > 0 && !job.is(Demand.Phase.PINNED))
                    .toList();
            tier.forEach(job -> minimums.set(job, Math.max(1, minimums.of(job) + Math.min(0, minimums.free(job)))));
            for (Demand job : tier) {
                if (minimums.free(job) < 0 && mayPause(job)) {
                    running.stream()
                            .filter(other -> other.priority() > priority
                                    && other.competesWith(job)
                                    && minimums.of(other) > 0
                                    && minimums.free(other) < 0
                                    && total(other) > 0)
                            .findFirst()
                            .ifPresent(other -> pause(job, other));
                }
            }
        }
    }

    private void admitInTurn(List<Demand> jobs) {
        Budget owned = Budget.held(jobs, capacity);
        // Jobs that start together spread over the kinds.
        Budget expected = owned.copy();
        Comparator<Demand> byPlace =
                Comparator.comparingInt(Demand::priority).reversed().thenComparingLong(Demand::place);
        Comparator<Demand> byTurn = byPlace.thenComparingInt(owned::ofOwner).thenComparingLong(Demand::order);
        PriorityQueue<Deque<Demand>> owners = new PriorityQueue<>(Comparator.comparing(Deque::getFirst, byTurn));
        owners.addAll(jobs.stream()
                .filter(Demand::waits)
                .sorted(byPlace.thenComparingLong(Demand::order))
                .collect(Collectors.groupingBy(job -> job.owner().name(), Collectors.toCollection(ArrayDeque::new)))
                .values());
        while (!owners.isEmpty()) {
            Deque<Demand> ownJobs = owners.remove();
            Demand undecided = ownJobs.removeFirst();
            Demand job = onSoonestKind(undecided, expected);
            Standing standing = admit(job);
            queue.add(new Turn(standing == Standing.ADMITTED ? job : undecided, standing));
            if (standing == Standing.ADMITTED) {
                minimums.set(job, job.size().min());
                owned.set(job, job.size().min());
                expected.set(job, Math.max(job.size().min(), Math.min(job.size().max(), expected.room(job))));
            }
            if (!ownJobs.isEmpty()) {
                owners.add(ownJobs);
            }
        }
    }

    /** Prefers idle workers, then those that other runs give up by shrinking, and then those of runs that pause. */
    private Demand onSoonestKind(Demand job, Budget expected) {
        if (job.size().kinds().size() == 1) {
            return job;
        }
        Budget without = minimums.copy();
        running.stream().filter(other -> yields(other, job)).forEach(without::remove);
        return job.onBestKind(expected, minimums, without, new Budget(capacity));
    }

    private int total(Demand job) {
        return capacity.workers(job.kind());
    }

    static Reason tooSmall(Demand job, Capacity capacity) {
        return (job.kind().hasGpu() ? ReasonCode.TOO_FEW_GPUS : ReasonCode.CLUSTER_TOO_SMALL)
                .of(job.size().min(), capacity.workers(job.kind()));
    }

    private Standing admit(Demand job) {
        int min = job.size().min();
        if (min > total(job)) {
            return refuse(job, Standing.INELIGIBLE, tooSmall(job, capacity));
        }
        Optional<Demand> ahead = job.exempt()
                ? queue.stream()
                        .filter(turn -> turn.standing() != Standing.ADMITTED && holdsUp(turn, job))
                        .map(Turn::job)
                        .findFirst()
                : Optional.empty();
        if (ahead.isPresent()) {
            return refuse(
                    job,
                    Standing.BLOCKED,
                    ReasonCode.QUEUED_AFTER.of(ahead.get().job(), ahead.get().priority()));
        }
        if (minimums.admits(job)) {
            return Standing.ADMITTED;
        }
        List<Demand> yielding =
                running.stream().filter(other -> yields(other, job)).toList();
        Budget without = yielding.isEmpty() ? minimums : minimums.copy();
        yielding.forEach(without::remove);
        if (without.admits(job)) {
            pauseAsFewAsNeeded(yielding, without, job);
            return Standing.ADMITTED;
        } else if (min > without.quotaLeft(job)) {
            return refuse(
                    job,
                    Standing.INELIGIBLE,
                    ReasonCode.TOKEN_LIMIT.of(job.owner().name(), job.owner().quota()));
        } else if (without.isAtRunLimit()) {
            return refuse(job, Standing.BLOCKED, ReasonCode.TOO_MANY_RUNS.of(capacity.maxRunning()));
        }
        Reason holders = JobNames.of(running.stream()
                .filter(other -> without.of(other) > 0 && other.competesWith(job))
                .toList());
        return refuse(
                job,
                Standing.BLOCKED,
                ReasonCode.WORKERS_BUSY
                        .of(min, without.room(job), total(job))
                        .and(holders.isEmpty() ? holders : ReasonCode.WAITS_FOR_JOBS.of(holders)));
    }

    /** Whether a job overtakes an earlier one by starting while that one waits. */
    static boolean holdsUp(Turn earlier, Demand job) {
        return earlier.job().competesWith(job)
                && (earlier.standing() != Standing.INELIGIBLE
                        || earlier.job().place() != Demand.NO_PLACE
                        || (earlier.job().hasOwnerOf(job) && job.owner().quota() > 0));
    }

    private Standing refuse(Demand job, Standing standing, Reason reason) {
        grants.reasons().put(job.job(), reason);
        return standing;
    }

    static boolean mayPause(Demand job) {
        return !job.exempt() && job.size().countsAsRun() && !job.is(Demand.Phase.PINNED);
    }

    /** An overtaken job must be certain of its turn. Otherwise, the paused job could take the same workers again. */
    private static boolean yields(Demand job, Demand waiting) {
        boolean overtook = job.priority() == waiting.priority()
                && job.run().overtaken().contains(waiting.job())
                && (waiting.place() != Demand.NO_PLACE
                        || (waiting.hasOwnerOf(job) && job.owner().quota() > 0));
        return mayPause(job) && (job.priority() < waiting.priority() || overtook);
    }

    private void pauseAsFewAsNeeded(List<Demand> yielding, Budget without, Demand waiting) {
        for (int i = yielding.size() - 1; i >= 0; i--) {
            Demand job = yielding.get(i);
            without.set(job, minimums.of(job));
            if (!without.admits(waiting)) {
                without.remove(job);
                pause(job, waiting);
            }
        }
    }

    private void pause(Demand job, Demand other) {
        running.remove(job);
        minimums.remove(job);
        grants.paused().add(job.job());
        Reason name = JobNames.of(List.of(other));
        grants.reasons()
                .put(
                        job.job(),
                        other.priority() > job.priority()
                                ? ReasonCode.PAUSED_FOR_PRIORITY.of(name, other.priority())
                                : ReasonCode.PAUSED_FOR_EARLIER.of(name));
    }
}
