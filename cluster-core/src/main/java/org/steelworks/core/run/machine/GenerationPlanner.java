package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.HolderPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.generation.RecoveryPlan;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Plans the next generation from the workers' stop reports: its members, its starting state, and the assignment of
 * leaves and buckets to members.
 */
final class GenerationPlanner {
    /** Where the next generation starts, or why there is none. */
    sealed interface Start {}

    record FromMembers(RecoveryPlan recovery) implements Start {}

    record FromCheckpoint(Reason why) implements Start {}

    /** Missing workers may hold recorded steps that no registered worker has. */
    record AwaitHolders() implements Start {}

    /** The run is ending, and no worker has state newer than the newest checkpoint. */
    record AlreadySaved() implements Start {}

    private final CoordinatorParts run;
    private final NonFiniteAttempts nonFinite = new NonFiniteAttempts();
    /**
     * The target placement of buckets. Not journalled, because a restarted coordinator computes its own balanced
     * placement.
     */
    private final Map<Member, BitSet> placement = new HashMap<>();

    /** Why the next generation is formed. */
    private Reason reason = ReasonCode.RUN_STARTS.of();

    private List<Member> selectedMembers = List.of();
    private long skipStep = -1;

    GenerationPlanner(CoordinatorParts run) {
        this.run = run;
    }

    Reason reason() {
        return reason;
    }

    void setReason(Reason newReason) {
        reason = newReason;
    }

    void addReasonDetail(Reason detail) {
        reason = reason.withDetail(detail);
    }

    boolean hasChosen(Member member) {
        return selectedMembers.contains(member);
    }

    /**
     * Chooses the members and finds the newest state among them. Also records decisions that so far exist only in their
     * reports.
     */
    Start choose(StopRound round) {
        selectedMembers = round.selectMembers(
                run.workers.maxMembers(),
                run.generations.plan() == null ? null : run.generations.plan().generation());
        List<StopReport> reports = round.reports(selectedMembers);
        Decision knownDecision =
                run.generations.plan() == null ? null : run.generations.plan().decision();
        RecoveryPlan recovery = RecoveryPlan.of(
                reports,
                knownDecision,
                run.generations.plan() == null ? 0 : run.generations.plan().decidedIn(),
                run.settings.bucketElements().length);
        if ((!run.stopIntent.isEnding() || run.stopIntent.canWait())
                && !run.workers.missing().isEmpty()
                && Math.max(recovery.step(), run.history.lastCheckpointStep()) < run.history.lastAcceptedStep()) {
            return new AwaitHolders();
        }
        if (run.stopIntent.isEnding() && recovery.step() <= run.history.lastCheckpointStep()) {
            return new AlreadySaved();
        }
        // workers that return after a long absence may have state that is older than the newest checkpoint
        boolean outdated = recovery.step() >= 0
                && recovery.step() < run.history.lastAcceptedStep()
                && reports.stream()
                        .noneMatch(report -> report.decided() == recovery.step()
                                && report.enteredIn() >= run.generations.journalled())
                && !isBaseOfUnstartedPlan(recovery.step(), reports);
        if (recovery.step() < 0 || outdated) {
            return new FromCheckpoint(
                    outdated ? ReasonCode.STEP_LOST.of(run.history.lastAcceptedStep()) : recovery.reason());
        }
        run.recorder.recordReported(reports, recovery.step());
        boolean decisionUnknown = recovery.decision() == null && !run.history.contains(recovery.step());
        if (decisionUnknown || run.history.lastAcceptedStep() < recovery.step() - 1) {
            return new FromCheckpoint(
                    run.history.lostRecordsReason(decisionUnknown ? recovery.step() : recovery.step() - 1));
        }
        return new FromMembers(run.stopIntent.isEnding() ? restrictToMembersWithState(recovery) : recovery);
    }

    /** Whether the journalled generation starts from its members' state of this step, and one of them never entered it. */
    private boolean isBaseOfUnstartedPlan(long step, List<StopReport> reports) {
        GenerationPlan plan = run.generations.plan();
        return plan != null
                && plan.base().source() == Base.Source.MEMBERS
                && plan.base().step() == step
                && IntStream.range(0, reports.size())
                        .anyMatch(i -> run.generations.includes(selectedMembers.get(i))
                                && reports.get(i).decided() == step);
    }

    /** Restricts a save-only generation to the members that have state. The others would have to copy it first. */
    private RecoveryPlan restrictToMembersWithState(RecoveryPlan recovery) {
        List<Member> members = new ArrayList<>();
        List<BitSet> heldBuckets = new ArrayList<>();
        for (int i = 0; i < selectedMembers.size(); i++) {
            if (!recovery.bucketsByMember().get(i).isEmpty()) {
                members.add(selectedMembers.get(i));
                heldBuckets.add(recovery.bucketsByMember().get(i));
            }
        }
        selectedMembers = members;
        return new RecoveryPlan(
                recovery.step(),
                recovery.appliedSteps(),
                recovery.decision(),
                recovery.decisionGeneration(),
                heldBuckets,
                recovery.reason());
    }

    /** Journals a generation that starts from the state of its members. */
    void form(FromMembers start) {
        RecoveryPlan recovery = start.recovery();
        Base base = new Base(recovery.step(), recovery.appliedSteps(), Base.Source.MEMBERS, "");
        form(base, recovery, recovery.step() - 1);
    }

    /** Journals a generation that starts from a checkpoint or from the initial weights. */
    void form(Base base, Reason baseReason) {
        List<BitSet> noHeldBuckets =
                selectedMembers.stream().map(m -> new BitSet()).toList();
        addReasonDetail(baseReason);
        run.history.resumeFrom(base.step());
        form(base, new RecoveryPlan(base.step(), base.appliedSteps(), null, 0, noHeldBuckets, baseReason), base.step());
    }

    private void form(Base base, RecoveryPlan recovery, long recordedThrough) {
        List<BitSet> heldBuckets = recovery.bucketsByMember();
        if (run.history.lastAcceptedStep() < 0) {
            run.history.resumeFrom(recordedThrough);
        }
        run.generations.nextNumber();
        Machines machines = Machines.of(selectedMembers);
        RankPlan ranks = run.balance.plan(selectedMembers);
        long inspectStep = nonFinite.stepToInspect(base.step());
        int rotation = inspectStep > 0 ? nonFinite.rotation(machines) : 0;
        if (rotation > 0) {
            ranks = ranks.rotated(rotation);
        }
        Generation generation = new Generation(
                run.generations.number(), selectedMembers, ranks.ranges(), holders(base, machines, heldBuckets));
        run.workers.expectStateTransfers(recovery.membersNeedingCopies(generation));
        BaseValidation validation = baseValidation(base);
        long lastStep = validation == BaseValidation.AS_DUE
                ? Math.max(run.settings.haltStep(), Math.min(base.step(), run.settings.lastStep()))
                : Math.min(base.step(), run.settings.lastStep());
        CheckpointScheduler.SavePlan savePlan = run.saves.plan(generation, base, heldBuckets, lastStep);
        run.pendingData.feedMoved(false);
        // A restarted coordinator only accepts a data position whose generation directly follows the newest journalled
        // plan.
        boolean appliesDataChange =
                run.pendingData.hasPending() && run.generations.number() == run.generations.journalled() + 1;
        if (appliesDataChange) {
            run.pendingData.applyPending(
                    Math.max(base.step(), run.history.highestAccepted()), run.generations.number());
            // Later steps no longer use the samples that gave the non-finite result.
            nonFinite.reset();
            skipStep = skipStep > run.pendingData.position().step() ? -1 : skipStep;
        }
        Reason planReason = reason.withDetail(ranks.reason()).withDetail(memoryShortage(ranks, machines));
        GenerationPlan pending = new GenerationPlan(
                generation,
                base,
                recovery.decision(),
                recovery.decisionGeneration(),
                GenerationPlan.sources(base, generation, heldBuckets),
                lastStep,
                savePlan.snapshotBase(),
                skipStep,
                recordedThrough,
                run.pendingData.position(),
                savePlan.oldestValidGeneration(),
                validation,
                planReason.english(),
                inspectStep,
                run.audits.plan(selectedMembers, base.step(), lastStep));
        run.generations.propose(pending, planReason);
        if (appliesDataChange) {
            run.port.persistDataChangePoint(run.pendingData.position());
        }
        run.port.journal(pending);
    }

    private Reason memoryShortage(RankPlan ranks, Machines machines) {
        RankPlan.MachineMemory fullest = ranks.fullestMachine();
        String node = selectedMembers
                .get(machines.members(fullest.machine())[0])
                .worker()
                .node();
        return ranks.fits()
                ? Reason.NONE
                : ReasonCode.RANGES_TOO_LARGE.of(node, fullest.neededBytes() >> 20, fullest.limitBytes() >> 20);
    }

    private List<int[]> holders(Base base, Machines machines, List<BitSet> heldBuckets) {
        if (run.stopIntent.isEnding() && base.source() == Base.Source.MEMBERS) {
            return HolderPlan.forCheckpointOnly(run.settings.units(), run.settings.bucketElements(), heldBuckets);
        }
        List<BitSet> previous = selectedMembers.stream()
                .map(member -> placement.getOrDefault(member, new BitSet()))
                .toList();
        HolderPlan plan = HolderPlan.ofUnits(
                run.settings.units(),
                run.settings.bucketElements(),
                machines,
                run.settings.replicas(),
                heldBuckets,
                previous);
        placement.clear();
        for (int member = 0; member < selectedMembers.size(); member++) {
            placement.put(selectedMembers.get(member), plan.placement().get(member));
        }
        return plan.holders();
    }

    /**
     * A run that is ending skips validation. On resume, a dedicated generation runs the skipped validation. A run that
     * starts at its halt validates again, because the members' result is its score.
     */
    private BaseValidation baseValidation(Base base) {
        if (run.stopIntent.isEnding()) {
            return BaseValidation.SKIP;
        }
        return run.recorder.lacksValidation(base.step()) || run.settings.haltsAt(base.step())
                ? BaseValidation.MAKE_UP
                : BaseValidation.AS_DUE;
    }

    // ---- non-finite steps

    NonFiniteAttempts nonFinite() {
        return nonFinite;
    }

    /** @param step the step whose update later generations skip, or -1 for none */
    void skip(long step) {
        skipStep = step;
        nonFinite.reset();
    }

    /**
     * Restores the state of data changes. A change newer than every journalled plan gives later steps different
     * samples, so it cancels a planned skip of such a step.
     */
    void recoverData(DataPlace current, boolean hasPending) {
        run.pendingData.recover(current, hasPending, run.generations.number());
        if (run.pendingData.position().generation() > run.generations.number()
                && skipStep > run.pendingData.position().step()) {
            skipStep = -1;
        }
    }

    void beginChapter() {
        skipStep = -1;
        nonFinite.reset();
    }
}
