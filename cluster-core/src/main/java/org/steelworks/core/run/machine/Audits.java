package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.device.Names;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditPlan.Mode;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

/**
 * The coordinator's part in audits. It chooses each generation's {@link AuditPlan}, collects the results for
 * {@link AuditRule}, and keeps the {@link AuditRecord}. The {@link CoordinatorMachine} carries out the returned actions.
 */
final class Audits {
    sealed interface Action {}

    /** @param leaving the workers that have waited for this audit, each with its reason to leave */
    record Regroup(Reason reason, Map<Member, Reason> leaving) implements Action {}

    record RollBack(PendingRollback rollback) implements Action {}

    private final RunPlanSettings run;
    private final AuditSettings settings;
    private final CoordinatorPort port;
    private final Generations generations;
    private final Notices notices;
    private final Rollbacks rollbacks;
    private final List<AuditRule.Attempt> attempts = new ArrayList<>();
    private final Map<Member, Reason> leaving = new TreeMap<>();
    private AuditRecord stored = AuditRecord.EMPTY;
    private AuditCoverage coverage = new AuditCoverage(stored, 0);
    private long dueStep;
    private long previousBaseStep;

    /** The newest step whose result was handled in this generation. Every member reports it. */
    private long reportedStep;

    /** A step whose audit blamed nobody, and which is therefore decided without one. */
    private long waivedStep;

    /** Whether a vote is due as soon as there are enough members. */
    private boolean voteDue;

    Audits(RunPlanSettings run, CoordinatorPort port, Generations generations, Notices notices, Rollbacks rollbacks) {
        this.run = run;
        this.settings = run.audit();
        this.port = port;
        this.generations = generations;
        this.notices = notices;
        this.rollbacks = rollbacks;
        this.dueStep = firstDueAfter(0);
    }

    private long firstDueAfter(long step) {
        return settings.enabled() ? AuditPlan.stepAfter(step, settings.every(), 0) : Long.MAX_VALUE;
    }

    void recover(AuditRecord record, long lastRecordedStep) {
        stored = record.withDevices(DeviceHistory.EMPTY);
        coverage = new AuditCoverage(record, generations.number());
        generations.closeChapterAt(coverage.toRecord().supersededGeneration());
        dueStep = firstDueAfter(record.lastCleanStep());
        voteDue = !record.disputed().isEmpty();
        if (!settings.enabled()) {
            reportUnverified(coverage.closeUnchecked(lastRecordedStep));
        } else if (generations.plan() != null) {
            // The coordinator may have died after it journaled the plan, and before it stored the record.
            noteReturnedState();
            coverage.addMembers(
                    workers(),
                    Math.min(lastRecordedStep, generations.plan().base().step()));
        }
        if (voteDue && record.rollback() == null) {
            reportDispute(lastRecordedStep);
        }
        store();
    }

    private List<WorkerId> workers() {
        return generations.members().stream().map(Member::worker).toList();
    }

    private void store() {
        AuditRecord record = coverage.toRecord();
        if (!record.equals(stored)) {
            stored = record;
            port.storeAudits(record);
        }
    }

    // ---- planning

    AuditPlan plan(List<Member> members, long baseStep, long lastStep) {
        Mode mode = mode(members.size(), baseStep, lastStep);
        return mode == Mode.NONE
                ? AuditPlan.NONE
                : new AuditPlan(
                        mode, mode.pausesTraining() ? baseStep + 1 : Math.max(baseStep + 1, dueStep), settings.every());
    }

    private Mode mode(int members, long baseStep, long lastStep) {
        if (!settings.enabled() || members < 2 || baseStep >= lastStep) {
            return Mode.NONE;
        } else if (voteDue && members >= AuditRule.QUORUM) {
            return Mode.VOTE;
        } else if (!leaving.isEmpty()) {
            return Mode.CHECK;
        }
        return waivedStep == lastStep && baseStep == lastStep - 1 ? Mode.NONE : Mode.PERIODIC;
    }

    /** Whether the running generation must give way to one that audits at once. */
    boolean needsGeneration(long decidedStep) {
        GenerationPlan plan = generations.plan();
        return !plan.audit().mode().pausesTraining()
                && mode(generations.size(), decidedStep, plan.lastStep()).pausesTraining();
    }

    void onGeneration() {
        Base base = generations.plan().base();
        reportedStep = 0;
        if (base.source() != Base.Source.MEMBERS) {
            dueStep = Math.min(dueStep, firstDueAfter(base.step()));
        }
        if (settings.enabled()) {
            noteReturnedState();
            coverage.onMembers(workers(), base.step());
            store();
        }
    }

    private void noteReturnedState() {
        GenerationPlan plan = generations.plan();
        boolean skipsAGeneration = plan.decidedIn() > 0 && plan.decidedIn() < generations.number() - 1;
        if (plan.base().source() == Base.Source.MEMBERS
                && skipsAGeneration
                && plan.base().step() > previousBaseStep) {
            coverage.onStateReturned(workers(), plan.base().step());
        }
        previousBaseStep = plan.base().step();
    }

    void onChapter(long step) {
        coverage.onChapter(step, generations.number());
        attempts.clear();
        leaving.clear();

        voteDue = false;
        waivedStep = 0;
        dueStep = firstDueAfter(step);
        store();
    }

    /** Called when the run has completed its last step. */
    void onCompleted(long step) {
        if (!attempts.isEmpty()) {
            reportDispute(step);
        }
        reportUnverified(coverage.closeUnchecked(step));
        store();
    }

    /** Whether a dispute waits for a vote, for which the run may borrow a worker. Every member needs a leaf. */
    boolean wantsVoter() {
        return voteDue && settings.enabled() && !stored.disputed().isEmpty() && run.leaves() >= AuditRule.QUORUM;
    }

    // ---- workers that leave

    /** Whether the current members can still audit a step. */
    boolean isPossible(long decidedStep) {
        return settings.enabled()
                && generations.plan() != null
                && generations.size() > 1
                && decidedStep < run.haltStep();
    }

    void holdUntilAudited(Member member, Reason reason) {
        leaving.put(member, reason);
    }

    void cancelLeaving(ReasonCode cause) {
        leaving.values().removeIf(reason -> reason.is(cause));
    }

    Map<Member, Reason> takeLeaving() {
        Map<Member, Reason> taken = new TreeMap<>(leaving);
        leaving.clear();
        return taken;
    }

    boolean isFaulty(WorkerId worker) {
        return coverage.isFaulty(worker);
    }

    int faultyCount() {
        return stored.faulty().size();
    }

    void refuse(WorkerId worker) {
        coverage.refuse(worker);
        store();
    }

    void admit(WorkerId worker) {
        coverage.admit(worker);
        store();
    }

    // ---- results

    /** Handles a clean periodic audit, which counts even if its generation is being stopped. */
    void onPeriodicClean(StepNotice.Audited notice) {
        if (notice.step() > reportedStep && rollbacks.deferred() == null) {
            reportedStep = notice.step();
            if (!attempts.isEmpty()) {
                reportDispute(notice.step());
                attempts.clear();
            }
            dueStep = notice.nextStep();
            boolean covered = settings.coversOwnStep() || notice.step() == run.lastStep();
            vouch(notice.step(), covered ? notice.step() : notice.step() - 1);
        }
    }

    private void vouch(long auditStep, long vouchedStep) {
        reportUnverified(coverage.onClean(workers(), auditStep, vouchedStep));
        port.onCleanAudit(vouchedStep);
        store();
        notices.emit(Type.AUDITED, auditStep, ReasonCode.AUDIT_CLEAN.of(generations.size(), auditStep));
    }

    /** Handles an audit after which the members wait. */
    Action onPaused(StepNotice.Audited notice) {
        long step = notice.step();
        AuditResult result = notice.result();
        List<WorkerId> workers = workers();
        attempts.add(new AuditRule.Attempt(workers, result));
        result.involved().forEach(member -> coverage.dispute(workers.get(member), step));
        if (!result.otherWeights().isEmpty() && rollbacks.deferred() == null) {
            deferRollback(differingWeights(step - 1, result.otherWeights()));
        }
        AuditRule.Verdict verdict = AuditRule.decide(attempts);
        if (verdict instanceof AuditRule.FaultyDevice faulty) {
            return new RollBack(blame(faulty.worker(), step));
        }
        store();
        if (verdict instanceof AuditRule.Repeat) {
            voteDue = true;
            return new Regroup(ReasonCode.AUDIT_REPEATED.of(step), Map.of());
        }
        attempts.clear();
        if (verdict instanceof AuditRule.Unexplained) {
            waivedStep = step;
            voteDue = true;
            reportDispute(step);
        } else if (rollbacks.deferred() == null) {
            vouch(step, step - 1);
        }
        voteDue &= workers.size() < AuditRule.QUORUM;
        dueStep = notice.nextStep();
        return rollbacks.deferred() != null
                ? new RollBack(rollbacks.deferred())
                : new Regroup(ReasonCode.TRAINING_RESUMES.of(step - 1), takeLeaving());
    }

    /**
     * Handles an audit whose generation is being stopped. The run may end or shrink before it can repeat the audit, so a
     * disagreement is recorded now. A result that another member has already reported changes nothing.
     */
    void onInterrupted(StepNotice.Audited notice) {
        List<AuditRecord.Span> known = stored.disputed();
        for (int member : notice.result().involved()) {
            coverage.dispute(generations.members().get(member).worker(), notice.step());
        }
        if (!notice.result().otherWeights().isEmpty() && !hasStoredRollback()) {
            deferRollback(differingWeights(notice.step() - 1, notice.result().otherWeights()));
        }
        store();
        if (!stored.disputed().equals(known)) {
            voteDue = true;
            reportDispute(notice.step());
        }
    }

    private PendingRollback differingWeights(long step, List<Integer> members) {
        List<Member> suspects = members.stream().map(generations.members()::get).toList();
        Reason reason = ReasonCode.AUDIT_WEIGHTS_DIFFER.of(
                Names.of(suspects.stream().map(Member::worker).toList()), step);
        notices.emitForMember(Type.DIFFERS, suspects.get(0), reason);
        return new PendingRollback(Math.max(0, step - run.weightsDigestEvery() - 1), reason, suspects);
    }

    private PendingRollback blame(WorkerId worker, long step) {
        long lastGoodStep = Math.min(
                coverage.lastGoodStep(worker, step),
                rollbacks.deferred() == null ? step : rollbacks.deferred().lastGoodStep());
        PendingRollback rollback =
                new PendingRollback(lastGoodStep, ReasonCode.AUDIT_FAULTY.of(worker, step, lastGoodStep), List.of());
        port.onFinding(worker, rollback.reason());
        coverage.blame(worker, lastGoodStep, step - 1);
        return storeRollback(rollback);
    }

    /** Stores the rollback of steps that another job's finding concerns, or that a repair computes again. */
    PendingRollback onDoubt(PendingRollback rollback, List<String> workers, long lastStep) {
        workers.forEach(worker -> coverage.supersede(worker, rollback.lastGoodStep(), lastStep));
        return storeRollback(rollback);
    }

    private PendingRollback storeRollback(PendingRollback rollback) {
        coverage.beginRollback(rollback);
        store();
        return rollback;
    }

    /** A late report must not replace a stored rollback, which may be an earlier coordinator's and return further. */
    boolean hasStoredRollback() {
        return stored.rollback() != null;
    }

    /** Keeps a rollback for differing replicas until a vote has ended, and returns whether a vote is possible. */
    boolean deferRollback(PendingRollback rollback) {
        rollbacks.deferUntilVote(storeRollback(rollback));
        voteDue = true;
        return settings.enabled() && generations.size() >= AuditRule.QUORUM;
    }

    /**
     * Handles a replayed step that differs from the ledger. A device may have recorded it wrongly before an audit could
     * find that, and then no replay will ever match. Returns the rollback that supersedes the unaudited steps, or null if
     * audits do not cover this run.
     */
    PendingRollback onReplayMismatch(Reason mismatch) {
        if (!settings.enabled() || !settings.repeatable() || !stored.hadQuorum()) {
            return null;
        }
        long lastGoodStep = Math.min(
                AuditRecord.stepBefore(stored.unchecked()).orElse(0),
                rollbacks.deferred() == null
                        ? Long.MAX_VALUE
                        : rollbacks.deferred().lastGoodStep());
        Reason reason = ReasonCode.AUDIT_REPLAY_DIFFERS.of(mismatch, lastGoodStep);
        notices.emit(Type.DISPUTED, lastGoodStep, reason);
        return storeRollback(new PendingRollback(lastGoodStep, reason, List.of()));
    }

    private void reportDispute(long step) {
        notices.emit(Type.DISPUTED, step, dispute(stored));
    }

    AuditRecord record() {
        return stored;
    }

    /** Empty unless results have differed without a device to blame. */
    static Reason dispute(AuditRecord record) {
        return record.disputed().isEmpty()
                ? Reason.NONE
                : ReasonCode.AUDIT_DISPUTED.of(
                        Names.of(record.disputed().stream()
                                .map(AuditRecord.Span::worker)
                                .toList()),
                        AuditRecord.stepBefore(record.disputed()).orElseThrow());
    }

    private void reportUnverified(List<AuditRecord.Span> spans) {
        for (AuditRecord.Span span : spans) {
            notices.emitForWorker(
                    Type.UNVERIFIED,
                    span.worker(),
                    span.to(),
                    ReasonCode.AUDIT_MISSED.of(span.from(), span.to(), span.worker()));
        }
    }
}
