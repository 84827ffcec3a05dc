package org.steelworks.core.run.machine;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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
    private final RunSaves saves;
    private final LastStep last;
    private final Notices notices;
    private final Standstill standstill = new Standstill();
    private final Complaints complaints = new Complaints();
    private final RepeatedGenerations repeats = new RepeatedGenerations();
    /** The newest heartbeat of each member of the newest generation. */
    private final Map<Member, StepNotice.Heartbeat> heartbeats = new TreeMap<>();

    /** The nodes already reported as unreachable over TCP, so that each is reported only once. */
    private final Set<String> withoutTcp = new HashSet<>();

    private StragglerRule stragglers = new StragglerRule();
    /** Last step that the newest generation is known to have decided. */
    private long decided;
    /** When the newest generation began or last decided a step. */
    private long decidedNs;

    private long reportWorkNs;
    /** The start time of the unrecovered fault, or -1 if there is none. */
    private long faultNs = -1;
    /** Whether the current generation change follows a step timeout whose faulty member is yet to be identified. */
    private boolean blaming;
    /** Crashes of workers since the last decided step. */
    private int crashes;

    ProgressWatch(
            CoordinatorPort port,
            Generations generations,
            Membership workers,
            Liveness liveness,
            RunSaves saves,
            LastStep last,
            Notices notices) {
        this.port = port;
        this.generations = generations;
        this.workers = workers;
        this.liveness = liveness;
        this.saves = saves;
        this.last = last;
        this.notices = notices;
    }

    long decided() {
        return decided;
    }

    void recover(long decidedStep) {
        decided = decidedStep;
    }

    /** Resets the detector for a new generation. */
    void onGeneration(Reason reason, long nowNs) {
        stragglers = new StragglerRule();
        decided = generations.plan().base().step();
        start(nowNs);
        Reason repeating = repeats.formed(reason);
        if (!repeating.isEmpty()) {
            notices.at(Type.REPEATING, decided, repeating);
        }
    }

    /** Starts to watch the progress of the newest generation. */
    void start(long nowNs) {
        heartbeats.clear();
        standstill.onGeneration(generations.members());
        decidedNs = nowNs;
        reportWorkNs = nowNs + REPORT_WORK_NS;
    }

    void onAllReady() {
        standstill.formed();
    }

    void onGenerationEnds() {
        complaints.clear();
    }

    void elapsed(long ns) {
        liveness.elapsed(ns);
        standstill.elapsed(ns);
    }

    /** Excludes a pause of the coordinator's process from the complaint collection window. */
    void paused(long ns) {
        complaints.paused(ns);
    }

    // ---- progress

    void markAlive(Member member) {
        liveness.markAlive(member);
    }

    /**
     * Marks the sender as alive, and handles heartbeats, timing reports and TCP outage reports.
     *
     * @param current whether the notice belongs to the active generation
     */
    void onNotice(Member member, StepNotice notice, boolean current, long nowNs) {
        markAlive(member);
        if (notice instanceof StepNotice.Heartbeat beat) {
            onHeartbeat(member, beat, current, nowNs);
        } else if (current && notice instanceof StepNotice.Computed computed) {
            onComputed(member, computed);
        } else if (current && notice instanceof StepNotice.WithoutTcp blocked) {
            Member peer = generations.members().get(blocked.peer());
            if (withoutTcp.add(peer.worker().node())) {
                notices.about(Type.NETWORK, peer, blocked.reason());
            }
        }
    }

    /**
     * @param current whether the sender has entered the newest generation. Until then, its node may be copying files
     *     for it
     */
    private void onHeartbeat(Member member, StepNotice.Heartbeat beat, boolean current, long nowNs) {
        Progress before = liveness.onHeartbeat(member, beat.progress(), nowNs);
        if (generations.includes(member)) {
            standstill.onHeartbeat(before, beat.progress());
        }
        if (current) {
            heartbeats.put(member, beat);
            saves.onSavedThrough(member, beat.savedThrough(), nowNs);
        }
    }

    private void onComputed(Member member, StepNotice.Computed computed) {
        StragglerRule.Finding finding = stragglers.onReport(member, computed.leavesNs(), generations.size());
        if (finding != null) {
            notices.about(finding.slow() ? Type.SLOW : Type.STEADY, member, computed.step(), finding.reason());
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

    void stepsDecided(long through, long nowNs) {
        liveness.stepDecided(generations.members());
        workers.missing().clear();
        standstill.stepsDecided(through - decided);
        saves.stepsDecided(through - decided);
        repeats.decided(through);
        decided = through;
        decidedNs = nowNs;
        reportWorkNs = nowNs + REPORT_WORK_NS;
    }

    void reportLongWork(long nowNs) {
        if (nowNs < reportWorkNs) {
            return;
        }
        reportWorkNs = nowNs + 2 * REPORT_WORK_NS;
        Activity busiest = saves.isPublishing() && last.isFinishedBy(generations.size())
                ? Activity.SAVING
                : generations.members().stream()
                        .map(liveness::activity)
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
        Reason activityReason = busiest == Activity.IDLE ? ReasonCode.ACTIVITY_TRANSFERRING.of() : busiest.reason();
        if (busiest.isWork() || standstill.idleNs() < Standstill.STEP_NS) {
            Reason reason = ReasonCode.WORKING.of(Liveness.seconds(nowNs - decidedNs), activityReason);
            notices.at(Type.WORKING, decided, reason);
        }
    }

    // ---- faults

    /** Starts to measure the time to recovery, unless an earlier fault has done so. */
    void faultAt(long sinceNs) {
        if (faultNs < 0) {
            faultNs = sinceNs;
        }
    }

    void recovered(long step, long nowNs) {
        if (faultNs >= 0) {
            notices.recovered(step, (nowNs - faultNs) / 1e9);
            faultNs = -1;
        }
    }

    /** Counts a crash, and returns how many there were since the last decided step. */
    int crashed() {
        return ++crashes;
    }

    void forgetCrashes() {
        crashes = 0;
    }

    Optional<Reason> expelDeadOrHung(long nowNs) {
        List<Member> members = generations.members();
        List<Liveness.Verdict> verdicts =
                liveness.verdicts(members, members.stream().allMatch(port::isLocal), nowNs);
        if (verdicts.isEmpty()) {
            return Optional.empty();
        }
        Liveness.Verdict first = verdicts.get(0);
        faultAt(first.sinceNs());
        verdicts.forEach(verdict -> workers.expel(verdict.member(), verdict.reason()));
        return Optional.of(ReasonCode.WORKER_LOST.of(first.member().worker(), first.reason()));
    }

    /** Returns a reason to abandon the generation if all members send heartbeats but some do not become ready. */
    Optional<Reason> checkForming() {
        if (!standstill.formingStalls() || !liveness.allResponsive(generations.members())) {
            return Optional.empty();
        }
        List<Member> late = generations.notReady();
        if (standstill.formingFailed(late.size() == generations.size())) {
            Reason reason = ReasonCode.NEVER_READY.of(Liveness.seconds(standstill.idleNs()));
            // members whose node cannot fetch its files never enter the generation, and the others wait for their
            // weights
            List<Member> notEntered = late.stream()
                    .filter(member -> !heartbeats.containsKey(member))
                    .toList();
            (notEntered.isEmpty() ? late : notEntered).forEach(member -> workers.expel(member, reason));
        }
        return Optional.of(
                ReasonCode.NOT_READY.of(late.stream().map(Member::worker).toList()));
    }

    /**
     * Returns a reason to abandon the generation if its step has timed out: members have reported it overdue, or all
     * are waiting for each other.
     */
    Optional<Reason> checkStep(boolean finished, long nowNs) {
        if (complaints.due(nowNs)) {
            return Optional.of(endLateStep());
        }
        if (finished || !isStalled()) {
            return Optional.empty();
        }
        faultAt(nowNs - standstill.idleNs());
        // Each heartbeat lists the peers that the member is waiting for.
        for (Member member : generations.members()) {
            StepNotice.Heartbeat beat = heartbeats.get(member);
            complain(
                    member,
                    new StepNotice.Overdue(
                            generations.number(), decided + 1, beat == null ? List.of() : beat.missing()),
                    nowNs);
        }
        return Optional.of(endLateStep());
    }

    /** Whether the step has stalled. False while a member is silent, because its liveness verdict takes precedence. */
    private boolean isStalled() {
        List<Member> members = generations.members();
        return liveness.allResponsive(members)
                && standstill.stepStalls(
                        members.stream().map(liveness::activity).toList());
    }

    /**
     * Records a complaint. Returns a reason to abandon the generation at once if all other members report the same
     * member missing.
     */
    Optional<Reason> onOverdue(Member member, StepNotice.Overdue overdue, long nowNs) {
        complain(member, overdue, nowNs);
        return silent().isPresent() ? Optional.of(endLateStep()) : Optional.empty();
    }

    private void complain(Member member, StepNotice.Overdue overdue, long nowNs) {
        complaints.received(generations.plan().generation().indexOf(member), overdue, nowNs);
        notices.about(
                Type.OVERDUE,
                member,
                ReasonCode.STEP_OVERDUE.of(overdue.step()).with(ReasonCode.DATA_MISSING.of(overdue.missing())));
    }

    /**
     * Returns the member that all others report missing. It is expelled even if it answers Stop, so the run does not
     * wait for its answer.
     */
    private Optional<Member> silent() {
        List<Member> members = generations.members();
        return complaints.silent(members.size()).map(members::get);
    }

    private Reason endLateStep() {
        blaming = true;
        faultAt(complaints.sinceNs());
        silent().ifPresent(member -> workers.expel(member, ReasonCode.FRAMES_MISSING.of(complaints.step())));
        complaints.endRound();
        return ReasonCode.STEP_LATE.of(complaints.step());
    }

    /**
     * Cancels the search for a faulty member, because a worker that did not answer Stop already explains the step
     * timeout.
     */
    void dropBlame() {
        blaming = false;
    }

    /**
     * After a step timeout, expels the member that the complaints identify, if others can replace it. Returns an
     * explanation of the decision.
     */
    Reason blame(StopRound round) {
        if (!blaming || generations.plan() == null) {
            return Reason.NONE;
        }
        blaming = false;
        Generation generation = generations.plan().generation();
        BlameRule rule = complaints.verdict(generation.members().size());
        Optional<Member> excluded = rule.excluded().map(generation.members()::get);
        if (excluded.isPresent() && round.canSpare(excluded.get())) {
            workers.expel(excluded.get(), rule.reason());
        }
        return rule.reason();
    }
}
