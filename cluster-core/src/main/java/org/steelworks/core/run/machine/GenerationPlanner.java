package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    private final RunPlanSettings settings;
    private final CoordinatorPort port;
    private final Generations generations;
    private final RunHistory history;
    private final RunSaves saves;
    private final StepRecorder recorder;
    private final Membership workers;
    private final PendingData data;
    private final StopIntent intent;
    private final NonFiniteTries nonFinite = new NonFiniteTries();
    /**
     * The target placement of buckets. Not journalled, because a restarted coordinator computes its own balanced
     * placement.
     */
    private final Map<Member, BitSet> placement = new HashMap<>();

    /** Why the next generation is formed. */
    private Reason reason = ReasonCode.RUN_STARTS.of();

    private List<Member> chosen = List.of();
    /**
     * The offset by which leaf ranges are rotated among members, so that a non-finite step is recomputed on different
     * workers.
     */
    private int rotation;

    private long skipStep = -1;

    GenerationPlanner(
            RunPlanSettings settings,
            CoordinatorPort port,
            Generations generations,
            RunHistory history,
            RunSaves saves,
            StepRecorder recorder,
            Membership workers,
            PendingData data,
            StopIntent intent) {
        this.settings = settings;
        this.port = port;
        this.generations = generations;
        this.history = history;
        this.saves = saves;
        this.recorder = recorder;
        this.workers = workers;
        this.data = data;
        this.intent = intent;
    }

    Reason reason() {
        return reason;
    }

    void setReason(Reason newReason) {
        reason = newReason;
    }

    void addReasonDetail(Reason detail) {
        reason = reason.with(detail);
    }

    boolean hasChosen(Member member) {
        return chosen.contains(member);
    }

    /**
     * Chooses the members and finds the newest state among them. Also records decisions that so far exist only in their
     * reports.
     */
    Start choose(StopRound round) {
        chosen = round.selectMembers(
                workers.maxMembers(),
                generations.plan() == null ? null : generations.plan().generation());
        List<StopReport> reports = round.answers(chosen);
        Decision knownDecision =
                generations.plan() == null ? null : generations.plan().decision();
        RecoveryPlan recovery = RecoveryPlan.of(
                reports,
                knownDecision,
                generations.plan() == null ? 0 : generations.plan().decidedIn(),
                settings.bucketElements().length);
        if (intent.isEnding() && recovery.step() <= history.published()) {
            return new AlreadySaved();
        }
        if (!intent.isEnding()
                && !workers.missing().isEmpty()
                && Math.max(recovery.step(), history.published()) < history.accepted()) {
            return new AwaitHolders();
        }
        // workers that return after a long absence may have state that is older than the newest checkpoint
        boolean outdated = recovery.step() >= 0
                && recovery.step() < history.accepted()
                && reports.stream()
                        .noneMatch(report ->
                                report.decided() == recovery.step() && report.enteredIn() >= generations.journalled());
        if (recovery.step() < 0 || outdated) {
            return new FromCheckpoint(outdated ? ReasonCode.STEP_LOST.of(history.accepted()) : recovery.reason());
        }
        recorder.record(history.accept(reports, recovery.step()));
        boolean unknown = recovery.decision() == null && !history.contains(recovery.step());
        if (unknown || history.accepted() < recovery.step() - 1) {
            return new FromCheckpoint(history.lostRecordsReason(unknown ? recovery.step() : recovery.step() - 1));
        }
        return new FromMembers(intent.isEnding() ? withState(recovery) : recovery);
    }

    /** Restricts a save-only generation to the members that have state. The others would have to copy it first. */
    private RecoveryPlan withState(RecoveryPlan recovery) {
        List<Member> members = new ArrayList<>();
        List<BitSet> heldBuckets = new ArrayList<>();
        for (int i = 0; i < chosen.size(); i++) {
            if (!recovery.has().get(i).isEmpty()) {
                members.add(chosen.get(i));
                heldBuckets.add(recovery.has().get(i));
            }
        }
        chosen = members;
        return new RecoveryPlan(
                recovery.step(),
                recovery.appliedSteps(),
                recovery.decision(),
                recovery.decidedIn(),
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
        List<BitSet> none = chosen.stream().map(m -> new BitSet()).toList();
        addReasonDetail(baseReason);
        history.resumeFrom(base.step());
        form(base, new RecoveryPlan(base.step(), base.appliedSteps(), null, 0, none, baseReason), base.step());
    }

    private void form(Base base, RecoveryPlan recovery, long recordedThrough) {
        List<BitSet> heldBuckets = recovery.has();
        if (history.accepted() < 0) {
            history.resumeFrom(recordedThrough);
        }
        generations.nextNumber();
        Machines machines = Machines.of(chosen);
        RankPlan ranks = RankPlan.of(settings.leaves(), machines);
        if (rotation > 0) {
            ranks = ranks.rotated(rotation % chosen.size());
        }
        Generation generation =
                new Generation(generations.number(), chosen, ranks.ranges(), holders(base, machines, heldBuckets));
        workers.expectSettling(recovery.membersNeedingCopies(generation));
        BaseValidation validation = baseValidation(base);
        long lastStep =
                validation == BaseValidation.AS_DUE ? settings.lastStep() : Math.min(base.step(), settings.lastStep());
        RunSaves.Start saving = saves.plan(generation, base, heldBuckets, lastStep);
        data.feedMoved(false);
        // A restarted coordinator only accepts a data position whose generation directly follows the newest journalled
        // plan.
        boolean appliesDataChange = data.hasPending() && generations.number() == generations.journalled() + 1;
        if (appliesDataChange) {
            data.takeEffect(Math.max(base.step(), history.highestAccepted()), generations.number());
            // Later steps no longer use the samples that gave the non-finite result.
            nonFinite.forget();
            skipStep = skipStep > data.position().step() ? -1 : skipStep;
        }
        Reason why = reason.with(ranks.reason());
        GenerationPlan pending = new GenerationPlan(
                generation,
                base,
                recovery.decision(),
                recovery.decidedIn(),
                GenerationPlan.sources(base, generation, heldBuckets),
                lastStep,
                saving.snapshotBase(),
                skipStep,
                recordedThrough,
                data.position(),
                saving.since(),
                validation,
                why.english());
        generations.propose(pending, why);
        if (appliesDataChange) {
            port.placeData(data.position());
        }
        port.journal(pending);
    }

    private List<int[]> holders(Base base, Machines machines, List<BitSet> heldBuckets) {
        if (intent.isEnding() && base.source() == Base.Source.MEMBERS) {
            return HolderPlan.forSaving(settings.bucketElements(), heldBuckets);
        }
        List<BitSet> previous = chosen.stream()
                .map(member -> placement.getOrDefault(member, new BitSet()))
                .toList();
        HolderPlan plan =
                HolderPlan.of(settings.bucketElements(), machines, settings.replicas(), heldBuckets, previous);
        placement.clear();
        for (int member = 0; member < chosen.size(); member++) {
            placement.put(chosen.get(member), plan.placement().get(member));
        }
        return plan.holders();
    }

    /** A run that is ending skips validation. On resume, a dedicated generation runs the skipped validation. */
    private BaseValidation baseValidation(Base base) {
        if (intent.isEnding()) {
            return BaseValidation.SKIP;
        }
        return recorder.lacksValidation(base.step()) ? BaseValidation.MAKE_UP : BaseValidation.AS_DUE;
    }

    // ---- non-finite steps

    NonFiniteTries nonFinite() {
        return nonFinite;
    }

    void rotate() {
        rotation++;
    }

    /** @param step the step whose update later generations skip, or -1 for none */
    void skip(long step) {
        skipStep = step;
    }

    /**
     * Restores the state of data changes. A change newer than every journalled plan gives later steps different
     * samples, so it cancels a planned skip of such a step.
     */
    void recoverData(DataPlace current, boolean hasPending) {
        data.recover(current, hasPending, generations.number());
        if (data.position().generation() > generations.number()
                && skipStep > data.position().step()) {
            skipStep = -1;
        }
    }

    void beginChapter() {
        skipStep = -1;
        nonFinite.forget();
    }
}
