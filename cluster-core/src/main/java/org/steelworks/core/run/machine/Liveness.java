package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
    static final long SILENT_NS = 3_500_000_000L;
    /** The heartbeat timeout if all workers are silent and run on the coordinator's machine. */
    static final long ALL_LOCAL_SILENT_NS = 5_000_000_000L;
    /**
     * The heartbeat timeout if all workers are silent and some are remote. It is longer because the coordinator may be
     * the one that is cut off, and the workers have the newest state.
     */
    static final long ALL_SILENT_NS = 10_000_000_000L;
    /** The minimum stall timeout for a device thread that uses no CPU, once the worker has completed a step. */
    static final long BLOCKED_NS = 4_000_000_000L;
    /**
     * Replaces {@link #BLOCKED_NS} while the thread may be waiting for a disk: when loading weights, and before its
     * first step completes.
     */
    static final long READING_NS = 60_000_000_000L;
    /**
     * The minimum stall timeout for a device thread that uses the CPU, as it does in a kernel call of unknown length.
     */
    static final long BUSY_NS = 300_000_000_000L;

    /** A worker counts as responsive for this long after a message. */
    private static final long RECENT_NS = 1_000_000_000L;
    /**
     * Allocating memory can pause a whole JVM, so each byte of training state adds this much to the heartbeat timeouts.
     */
    private static final long PAUSE_NS_PER_BYTE = 1;

    /** A worker that has to be replaced, and the reason. */
    record Verdict(Member member, long sinceNs, Reason reason) {}

    private static final class Worker {
        private long silentNs;
        /** The part of {@link #silentNs} during which another worker was responsive. */
        private long silentAloneNs;

        private Progress last = Progress.NONE;
        private long beatNs = -1;
        private long stalledNs;
        /** The part of {@link #stalledNs} since the device thread last used the CPU. */
        private long blockedNs;

        private boolean completedStep;
    }

    private final Map<Member, Worker> workers = new TreeMap<>();
    private final StallLimit stalls = new StallLimit();
    private final long pauseNs;

    /** @param stateBytes size of weights and optimizer state */
    Liveness(long stateBytes) {
        this.pauseNs = stateBytes * PAUSE_NS_PER_BYTE;
    }

    void add(Member member) {
        workers.put(member, new Worker());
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
    Progress onHeartbeat(Member member, Progress now, long nowNs) {
        Worker worker = workers.get(member);
        if (worker == null) {
            return now;
        }
        Progress before = worker.last;
        long elapsedNs = worker.beatNs < 0 ? 0 : Math.min(RECENT_NS, nowNs - worker.beatNs);
        if (now.activity().onDevice() && before.activity().onDevice() && now.done() == before.done()) {
            worker.stalledNs += elapsedNs;
            worker.blockedNs = now.cpuNs() == before.cpuNs() ? worker.blockedNs + elapsedNs : 0;
        } else {
            stalls.measured(worker.stalledNs);
            worker.stalledNs = 0;
            worker.blockedNs = 0;
        }
        worker.last = now;
        worker.beatNs = nowNs;
        return before;
    }

    /** Marks all members as alive, since deciding a step requires every member. */
    void stepDecided(List<Member> members) {
        stalls.completed();
        for (Member member : members) {
            markAlive(member);
            workers.computeIfPresent(member, (key, worker) -> {
                worker.completedStep = true;
                return worker;
            });
        }
    }

    /** Advances the silence timers by time during which the coordinator was able to receive messages. */
    void elapsed(long ns) {
        boolean anyResponsive = workers.values().stream().anyMatch(worker -> worker.silentNs < RECENT_NS);
        for (Worker worker : workers.values()) {
            worker.silentNs += ns;
            worker.silentAloneNs += anyResponsive ? ns : 0;
        }
    }

    /** Returns the heartbeat timeout for one worker while others are responsive. */
    long silenceLimitNs() {
        return SILENT_NS + pauseNs;
    }

    boolean isSilent(Member member) {
        return workers.get(member).silentNs >= silenceLimitNs();
    }

    boolean allResponsive(Collection<Member> members) {
        return members.stream().map(workers::get).allMatch(worker -> worker != null && worker.silentNs < RECENT_NS);
    }

    /** Returns the activity in a worker's latest heartbeat. */
    Activity activity(Member member) {
        Worker worker = workers.get(member);
        return worker == null ? Activity.IDLE : worker.last.activity();
    }

    /**
     * Returns a verdict for each dead or hung member. The caller must replace those members.
     *
     * @param allLocal whether all members run on the coordinator's machine
     */
    List<Verdict> verdicts(List<Member> members, boolean allLocal, long nowNs) {
        long allSilentNs = (allLocal ? ALL_LOCAL_SILENT_NS : ALL_SILENT_NS) + pauseNs;
        List<Verdict> verdicts = new ArrayList<>();
        boolean anyHung = false;
        for (Member member : members) {
            Worker worker = workers.get(member);
            if (worker.silentAloneNs >= silenceLimitNs() || worker.silentNs >= allSilentNs) {
                verdicts.add(new Verdict(
                        member, nowNs - worker.silentNs, ReasonCode.NO_HEARTBEAT.of(seconds(worker.silentNs))));
            } else if (isHung(worker)) {
                anyHung = true;
                Reason reason = ReasonCode.NO_PROGRESS.of(
                        seconds(worker.stalledNs), worker.last.activity().reason());
                verdicts.add(new Verdict(member, nowNs - worker.stalledNs, reason));
            }
        }
        if (anyHung) {
            stalls.exceeded();
        }
        return verdicts;
    }

    private boolean isHung(Worker worker) {
        boolean mayBeReading = !worker.completedStep || worker.last.activity() == Activity.LOADING;
        return worker.stalledNs >= stalls.limitNs(BUSY_NS)
                || worker.blockedNs >= stalls.limitNs(mayBeReading ? READING_NS : BLOCKED_NS);
    }

    static long seconds(long ns) {
        return Math.round(ns / 1e9);
    }
}
