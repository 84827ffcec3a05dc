package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.steelworks.core.generation.Member;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.progress.StallLimit;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Detects dead and hung workers from their heartbeats. A worker is dead if its heartbeats stop. It is hung if a device
 * operation does not advance its progress counter. Timers advance only on ticks and heartbeats, so a pause of the
 * coordinator does not time out any worker.
 */
final class Liveness {
    /** The heartbeat timeout for one worker while others still send heartbeats. */
    static final long HEARTBEAT_TIMEOUT_NS = 3_500_000_000L;
    /** The heartbeat timeout if all workers are silent and run on the coordinator's machine. */
    static final long ALL_LOCAL_SILENT_TIMEOUT_NS = 5_000_000_000L;
    /**
     * The heartbeat timeout if all workers are silent and some are remote. It is longer because the coordinator may be
     * the one that is cut off, and the workers have the newest state.
     */
    static final long ALL_SILENT_TIMEOUT_NS = 10_000_000_000L;
    /** The minimum stall timeout for a device thread that uses no CPU, once the worker has completed a step. */
    static final long BLOCKED_TIMEOUT_NS = 4_000_000_000L;
    /**
     * Replaces {@link #BLOCKED_TIMEOUT_NS} while the thread may be waiting for a disk: when loading weights, and before its
     * first step completes.
     */
    static final long DISK_READ_TIMEOUT_NS = 60_000_000_000L;
    /**
     * The minimum stall timeout for a device thread that uses the CPU, as it does in a kernel call of unknown length.
     */
    static final long BUSY_TIMEOUT_NS = 300_000_000_000L;

    /** A worker counts as responsive for this long after a message. */
    private static final long RESPONSIVE_WINDOW_NS = 1_000_000_000L;
    /** Allocating memory can pause a whole JVM, so each byte that a worker may allocate extends its heartbeat timeouts. */
    private static final long PAUSE_NS_PER_BYTE = 1;
    /**
     * What a worker may allocate at once after a generation's first step, for example for an audit. It is twice the
     * largest possible buffer.
     */
    private static final long LATER_ALLOCATION_BYTES = 4L << 30;

    /** A worker that has to be replaced, and the reason. */
    record WorkerFailure(Member member, long sinceNs, Reason reason) {}

    private static final class Worker {
        private long silentNs;
        /** The part of {@link #silentNs} during which another worker was responsive. */
        private long silentAloneNs;

        private Progress lastProgress = Progress.NONE;
        private long lastHeartbeatNs = -1;
        private long stalledNs;
        /** The part of {@link #stalledNs} since the device thread last used the CPU. */
        private long blockedNs;

        private boolean completedStep;
        /** Whether the worker has a plan whose first step is undecided. It allocates its state and gradients then. */
        private boolean allocating;
    }

    private final Map<Member, Worker> workers = new HashMap<>();
    private final StallLimit stallLimit = new StallLimit();
    private final long stateBytes;

    /** @param stateBytes size of weights and optimizer state */
    Liveness(long stateBytes) {
        this.stateBytes = stateBytes;
    }

    /** @param hasPlan whether the worker may be in a generation that an earlier coordinator formed */
    void add(Member member, boolean hasPlan) {
        Worker worker = new Worker();
        worker.allocating = hasPlan;
        workers.put(member, worker);
    }

    /** Called when the members are sent a plan. */
    void onGeneration(List<Member> members) {
        members.stream().map(workers::get).filter(Objects::nonNull).forEach(worker -> worker.allocating = true);
    }

    void remove(Member member) {
        workers.remove(member);
    }

    /** Resets a worker's heartbeat timers. Called for every message from the worker. */
    void markAlive(Member member) {
        Worker worker = workers.get(member);
        if (worker != null) {
            worker.silentNs = 0;
            worker.silentAloneNs = 0;
        }
    }

    /** Records a heartbeat and returns the counters of the previous one. */
    Progress onHeartbeat(Member member, Progress progress, long nowNs) {
        Worker worker = workers.get(member);
        if (worker == null) {
            return progress;
        }
        Progress previousProgress = worker.lastProgress;
        long elapsedNs =
                worker.lastHeartbeatNs < 0 ? 0 : Math.min(RESPONSIVE_WINDOW_NS, nowNs - worker.lastHeartbeatNs);
        if (progress.activity().onDevice()
                && previousProgress.activity().onDevice()
                && progress.done() == previousProgress.done()) {
            worker.stalledNs += elapsedNs;
            worker.blockedNs = progress.cpuNs() == previousProgress.cpuNs() ? worker.blockedNs + elapsedNs : 0;
        } else {
            stallLimit.recordInterval(worker.stalledNs);
            worker.stalledNs = 0;
            worker.blockedNs = 0;
        }
        worker.lastProgress = progress;
        worker.lastHeartbeatNs = nowNs;
        return previousProgress;
    }

    /** Marks all members as alive, since deciding a step requires every member. */
    void stepDecided(List<Member> members) {
        stallLimit.recordCompletion();
        for (Member member : members) {
            markAlive(member);
            workers.computeIfPresent(member, (key, worker) -> {
                worker.completedStep = true;
                worker.allocating = false;
                return worker;
            });
        }
    }

    /** Advances the silence timers by time during which the coordinator was able to receive messages. */
    void elapsed(long ns) {
        boolean anyResponsive = workers.values().stream().anyMatch(worker -> worker.silentNs < RESPONSIVE_WINDOW_NS);
        for (Worker worker : workers.values()) {
            worker.silentNs += ns;
            worker.silentAloneNs += anyResponsive ? ns : 0;
        }
    }

    /** Returns the heartbeat timeout for one worker while others are responsive. */
    long heartbeatTimeoutNs(Member member) {
        return HEARTBEAT_TIMEOUT_NS + pauseAllowanceNs(workers.get(member));
    }

    private long pauseAllowanceNs(Worker worker) {
        return PAUSE_NS_PER_BYTE * (worker.allocating ? stateBytes : Math.min(stateBytes, LATER_ALLOCATION_BYTES));
    }

    boolean isSilent(Member member) {
        return workers.get(member).silentNs >= heartbeatTimeoutNs(member);
    }

    boolean allResponsive(Collection<Member> members) {
        return members.stream()
                .map(workers::get)
                .allMatch(worker -> worker != null && worker.silentNs < RESPONSIVE_WINDOW_NS);
    }

    /** Returns the activity in a worker's latest heartbeat. */
    Activity activity(Member member) {
        Worker worker = workers.get(member);
        return worker == null ? Activity.IDLE : worker.lastProgress.activity();
    }

    /**
     * Returns a verdict for each dead or hung member. The caller must replace those members.
     *
     * @param allLocal whether all members run on the coordinator's machine
     */
    List<WorkerFailure> failedWorkers(List<Member> members, boolean allLocal, long nowNs) {
        long allSilentNs = allLocal ? ALL_LOCAL_SILENT_TIMEOUT_NS : ALL_SILENT_TIMEOUT_NS;
        List<WorkerFailure> failedWorkers = new ArrayList<>();
        boolean anyHung = false;
        for (Member member : members) {
            Worker worker = workers.get(member);
            long allowanceNs = pauseAllowanceNs(worker);
            if (worker.silentAloneNs >= HEARTBEAT_TIMEOUT_NS + allowanceNs
                    || worker.silentNs >= allSilentNs + allowanceNs) {
                failedWorkers.add(new WorkerFailure(
                        member, nowNs - worker.silentNs, ReasonCode.NO_HEARTBEAT.of(seconds(worker.silentNs))));
            } else if (isHung(worker)) {
                anyHung = true;
                Reason reason = ReasonCode.NO_PROGRESS.of(
                        seconds(worker.stalledNs),
                        worker.lastProgress.activity().reason());
                failedWorkers.add(new WorkerFailure(member, nowNs - worker.stalledNs, reason));
            }
        }
        if (anyHung) {
            stallLimit.recordTimeout();
        }
        return failedWorkers;
    }

    private boolean isHung(Worker worker) {
        boolean mayBeReading = !worker.completedStep || worker.lastProgress.activity() == Activity.LOADING;
        return worker.stalledNs >= stallLimit.limitNs(BUSY_TIMEOUT_NS)
                || worker.blockedNs >= stallLimit.limitNs(mayBeReading ? DISK_READ_TIMEOUT_NS : BLOCKED_TIMEOUT_NS);
    }

    static long seconds(long ns) {
        return Math.round(ns / 1e9);
    }
}
