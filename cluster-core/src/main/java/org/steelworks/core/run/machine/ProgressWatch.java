package org.steelworks.core.run.machine;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.generation.BlameRule;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.Member;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

/**
 * The failure detector of a generation. It follows heartbeats, decided steps and complaints, and expels members that are dead, hung or
 * blamed by their peers. It returns the reason for a new generation, which the {@link CoordinatorMachine} then forms.
 */
final class ProgressWatch {
    /**
     * The time without a decided step before a "still working" event is emitted. The event then repeats at twice this
     * interval.
     */
    private static final long REPORT_WORK_NS = 30_000_000_000L;

    private final CoordinatorPort port;
    private final Generations generations;
    private final Membership workers;
    private final Liveness liveness;
    private final CheckpointScheduler saves;
    private final LastStepReports lastStepReports;
    private final Notices notices;
    private final StallDetector stallDetector = new StallDetector();
    private final Complaints complaints = new Complaints();
    private final RepeatedGenerations repeats = new RepeatedGenerations();
    /** The newest heartbeat of each member of the newest generation. */
    private final Map<Member, StepNotice.Heartbeat> heartbeats = new HashMap<>();

    /** The nodes already reported as unreachable over TCP, so that each is reported only once. */
    private final Set<String> nodesWithoutTcp = new HashSet<>();

    /** Last step that the newest generation is known to have decided. */
    private long lastDecidedStep;
    /** When the newest generation began or last decided a step. */
    private long lastDecidedAtNs;

    private long nextWorkReportNs;
    /** The start time of the unrecovered fault, or -1 if there is none. */
    private long faultSinceNs = -1;
    /** Whether the current generation change follows a step timeout whose faulty member is yet to be identified. */
    private boolean blamePending;
    /** Crashes of workers since the last decided step. */
    private int crashes;

    ProgressWatch(
            CoordinatorPort port,
            Generations generations,
            Membership workers,
            Liveness liveness,
            CheckpointScheduler saves,
            LastStepReports lastStepReports,
            Notices notices) {
        this.port = port;
        this.generations = generations;
        this.workers = workers;
        this.liveness = liveness;
        this.saves = saves;
        this.lastStepReports = lastStepReports;
        this.notices = notices;
    }

    long lastDecidedStep() {
        return lastDecidedStep;
    }

    void recover(long decidedStep) {
        lastDecidedStep = decidedStep;
    }

    /** Resets the detector for a new generation. */
    void onGeneration(Reason reason, long nowNs) {
        liveness.onGeneration(generations.members());
        lastDecidedStep = generations.plan().base().step();
        start(nowNs);
        Reason repeating = repeats.onGenerationFormed(reason);
        if (!repeating.isEmpty()) {
            notices.emit(Type.REPEATING, lastDecidedStep, repeating);
        }
    }

    /** Starts to watch the progress of the newest generation. */
    void start(long nowNs) {
        heartbeats.clear();
        stallDetector.onGeneration(generations.members());
        lastDecidedAtNs = nowNs;
        nextWorkReportNs = nowNs + REPORT_WORK_NS;
    }

    void onAllReady() {
        stallDetector.onFormed();
    }

    void onGenerationEnds() {
        complaints.clear();
    }

    void elapsed(long ns) {
        liveness.elapsed(ns);
        stallDetector.advance(ns);
    }

    /** Excludes a pause of the coordinator's process from the complaint collection window. */
    void paused(long ns) {
        complaints.onPause(ns);
    }

    // ---- progress

    void markAlive(Member member) {
        liveness.markAlive(member);
    }

    /**
     * Marks the sender as alive, and handles heartbeats and TCP outage reports.
     *
     * @param current whether the notice belongs to the active generation
     */
    void onNotice(Member member, StepNotice notice, boolean current, long nowNs) {
        markAlive(member);
        if (notice instanceof StepNotice.Heartbeat heartbeat) {
            onHeartbeat(member, heartbeat, current, nowNs);

        } else if (current && notice instanceof StepNotice.WithoutTcp blocked) {
            Member peer = generations.members().get(blocked.peer());
            if (nodesWithoutTcp.add(peer.worker().node())) {
                notices.emitForMember(Type.NETWORK, peer, blocked.reason());
            }
        }
    }

    /**
     * @param current whether the sender has entered the newest generation. Until then, its node may be copying files
     *     for it
     */
    private void onHeartbeat(Member member, StepNotice.Heartbeat heartbeat, boolean current, long nowNs) {
        Progress before = liveness.onHeartbeat(member, heartbeat.progress(), nowNs);
        if (generations.includes(member)) {
            stallDetector.onHeartbeat(before, heartbeat.progress(), workers::hasOnlyCopyOnOneMachine);
        }
        if (current) {
            heartbeats.put(member, heartbeat);
            saves.onSavedThrough(member, heartbeat.savedThrough(), nowNs);
        }
    }

    /** Handles a decided step, which resolves earlier faults and complaints. */
    void onStable(long step, long nowNs) {
        if (step > generations.plan().base().step()) {
            recovered(step, nowNs);
            crashes = 0;
        }
        complaints.decided(step);
    }

    void stepsDecided(long newestStep, long nowNs) {
        liveness.stepDecided(generations.members());
        workers.missing().clear();
        stallDetector.onStepsDecided(newestStep - lastDecidedStep);
        saves.onStepsDecided(newestStep - lastDecidedStep);
        repeats.onStepDecided(newestStep);
        lastDecidedStep = newestStep;
        lastDecidedAtNs = nowNs;
        nextWorkReportNs = nowNs + REPORT_WORK_NS;
    }

    /** Excuses members that pause until their steps are recorded. They are neither stalled nor working. */
    void onWaitingForDisk(long nowNs) {
        stallDetector.resetIdleTimers();
        nextWorkReportNs = nowNs + REPORT_WORK_NS;
    }

    void reportLongWork(long nowNs) {
        if (nowNs < nextWorkReportNs) {
            return;
        }
        nextWorkReportNs = nowNs + 2 * REPORT_WORK_NS;
        Activity busiest = saves.isPublishing() && lastStepReports.isFinishedBy(generations.size())
                ? Activity.SAVING
                : generations.members().stream()
                        .map(liveness::activity)
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
        Reason activityReason = busiest == Activity.IDLE ? ReasonCode.ACTIVITY_TRANSFERRING.of() : busiest.reason();
        if (busiest.isWork() || stallDetector.idleNs() < StallDetector.MIN_STEP_TIMEOUT_NS) {
            Reason reason = ReasonCode.WORKING.of(Liveness.seconds(nowNs - lastDecidedAtNs), activityReason);
            notices.emit(Type.WORKING, lastDecidedStep, reason);
        }
    }

    // ---- faults

    /** Starts to measure the time to recovery, unless an earlier fault has done so. */
    void recordFault(long sinceNs) {
        if (faultSinceNs < 0) {
            faultSinceNs = sinceNs;
        }
    }

    void recovered(long step, long nowNs) {
        if (faultSinceNs >= 0) {
            notices.emitRecovered(step, (nowNs - faultSinceNs) / 1e9);
            faultSinceNs = -1;
        }
    }

    /** Counts a crash, and returns how many there were since the last decided step. */
    int recordCrash() {
        return ++crashes;
    }

    void resetCrashCount() {
        crashes = 0;
    }

    Optional<Reason> expelDeadOrHung(long nowNs) {
        List<Member> members = generations.members();
        List<Liveness.WorkerFailure> verdicts =
                liveness.failedWorkers(members, members.stream().allMatch(port::isLocal), nowNs);
        if (verdicts.isEmpty()) {
            return Optional.empty();
        }
        Liveness.WorkerFailure first = verdicts.get(0);
        recordFault(first.sinceNs());
        verdicts.forEach(verdict -> workers.expel(verdict.member(), verdict.reason()));
        return Optional.of(ReasonCode.WORKER_LOST.of(first.member().worker(), first.reason()));
    }

    /** Returns a reason to abandon the generation if all members send heartbeats but some do not become ready. */
    Optional<Reason> checkForming() {
        if (!stallDetector.isFormingStalled() || !liveness.allResponsive(generations.members())) {
            return Optional.empty();
        }
        List<Member> notReady = generations.notReady();
        if (stallDetector.onFormingFailed(notReady.size() == generations.size())) {
            Reason reason = ReasonCode.NEVER_READY.of(Liveness.seconds(stallDetector.idleNs()));
            // members whose node cannot fetch its files never enter the generation, and the others wait for their
            // weights
            List<Member> notEntered = notReady.stream()
                    .filter(member -> !heartbeats.containsKey(member))
                    .toList();
            (notEntered.isEmpty() ? notReady : notEntered).forEach(member -> workers.expel(member, reason));
        }
        return Optional.of(
                ReasonCode.NOT_READY.of(notReady.stream().map(Member::worker).toList()));
    }

    /**
     * Returns a reason to abandon the generation if its step has timed out: members have reported it overdue, or all
     * are waiting for each other.
     */
    Optional<Reason> checkStep(boolean finished, long nowNs) {
        if (complaints.isCollectionOver(nowNs)) {
            return Optional.of(handleStepTimeout());
        }
        if (finished || !isStalled()) {
            return Optional.empty();
        }
        recordFault(nowNs - stallDetector.idleNs());
        // Each heartbeat lists the peers that the member is waiting for.
        for (Member member : generations.members()) {
            StepNotice.Heartbeat heartbeat = heartbeats.get(member);
            recordComplaint(
                    member,
                    new StepNotice.Overdue(
                            generations.number(),
                            lastDecidedStep + 1,
                            heartbeat == null ? List.of() : heartbeat.missing()),
                    nowNs);
        }
        return Optional.of(handleStepTimeout());
    }

    /** Whether the step has stalled. False while a member is silent, because its liveness verdict takes precedence. */
    private boolean isStalled() {
        List<Member> members = generations.members();
        return liveness.allResponsive(members)
                && stallDetector.checkStepStalled(
                        members.stream().map(liveness::activity).toList());
    }

    /**
     * Records a complaint. Returns a reason to abandon the generation at once if all other members report the same
     * member missing.
     */
    Optional<Reason> onOverdue(Member member, StepNotice.Overdue overdue, long nowNs) {
        recordComplaint(member, overdue, nowNs);
        return missedByAll().isPresent() ? Optional.of(handleStepTimeout()) : Optional.empty();
    }

    private void recordComplaint(Member member, StepNotice.Overdue overdue, long nowNs) {
        complaints.received(generations.plan().generation().indexOf(member), overdue, nowNs);
        notices.emitForMember(
                Type.OVERDUE,
                member,
                ReasonCode.STEP_OVERDUE.of(overdue.step()).withDetail(ReasonCode.DATA_MISSING.of(overdue.missing())));
    }

    /**
     * Returns the member that all others report missing. It is expelled even if it answers Stop, so the run does not
     * wait for its answer.
     */
    private Optional<Member> missedByAll() {
        List<Member> members = generations.members();
        return complaints.missedByAll(members.size()).map(members::get);
    }

    private Reason handleStepTimeout() {
        blamePending = true;
        recordFault(complaints.sinceNs());
        missedByAll().ifPresent(member -> workers.expel(member, ReasonCode.FRAMES_MISSING.of(complaints.step())));
        complaints.endRound();
        return ReasonCode.STEP_LATE.of(complaints.step());
    }

    /**
     * Cancels the search for a faulty member, because a worker that did not answer Stop already explains the step
     * timeout.
     */
    void dropBlame() {
        blamePending = false;
    }

    /**
     * After a step timeout, expels the member that the complaints identify, if others can replace it. Returns an
     * explanation of the decision.
     */
    Reason blame(StopRound round) {
        if (!blamePending || generations.plan() == null) {
            return Reason.NONE;
        }
        blamePending = false;
        Generation generation = generations.plan().generation();
        BlameRule rule = complaints.verdict(generation.members().size());
        Optional<Member> excluded = rule.excluded().map(generation.members()::get);
        if (excluded.isPresent() && round.canSpare(excluded.get())) {
            workers.expel(excluded.get(), rule.reason());
        }
        return rule.reason();
    }
}
