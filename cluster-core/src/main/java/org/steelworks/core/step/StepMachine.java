package org.steelworks.core.step;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;

/**
 * A member's half of the step protocol: pure, single-threaded, driven by inputs with a time and acting through a
 * {@link StepPort}. Members decide steps among themselves; the coordinator is heard only when a generation ends.
 *
 * <p>Legal transitions: IDLE → CATCHING_UP (a plan names this member) → STEPPING (all state is of the base) →
 * FINISHING (the last step is applied); from any of these → STOPPED (the coordinator stops the generation) →
 * CATCHING_UP (the next plan). Whatever arrives from another generation is dropped before it gets here.
 *
 * <p>Nobody can be two decided steps ahead of anybody, because step t + 1 needs everyone's Prepared(t + 1), sent after
 * deciding t: so two {@link StepState}s suffice, and a buffer of step t may be reused once Prepared(t) was sent.
 *
 * <p>This class orders a step: compute, reduce, prepare, decide, apply. {@link CatchUp} fetches the base, {@link Reductions} sums
 * gradients, {@link ItemAdmission} and {@link ItemSender} exchange items with peers, {@link StepProgress} remembers what was decided, and
 * {@link StepReports} tells the coordinator.
 */
public final class StepMachine {
    /** Phases of a member. */
    public enum Phase {
        IDLE,
        CATCHING_UP,
        STEPPING,
        FINISHING,
        STOPPED
    }

    /** Time between heartbeats. */
    public static final long HEARTBEAT_NS = 250_000_000L;

    private final Member self;
    private final LeafTree tree;
    private final StepSpec spec;
    private final OutcomeRule outcomes;
    private final StepPort port;
    private final Seat seat = new Seat();
    private final RepairTimer repair = new RepairTimer();
    private final UnrecordedSteps unrecorded = new UnrecordedSteps();
    private final WeightDigests digests = new WeightDigests();
    private final ValidationTurn validation = new ValidationTurn();
    private final SnapshotTurn snapshots = new SnapshotTurn();
    private final BucketVersions buckets;
    private final StepProgress progress;
    private final CatchUp catchUp;
    private final BlockWindow blocks;
    private final Reductions reductions;
    private final ItemAdmission admission;
    private final ItemSender sender;
    private final StepReports reports;

    private Phase phase = Phase.IDLE;
    private long stoppedThrough;
    private long stepStartNs;
    private long nextHeartbeatNs = Long.MIN_VALUE;

    /**
     * @param self this life of this worker
     * @param spec what the run's recipe says about steps
     */
    public StepMachine(Member self, StepSpec spec, StepPort port) {
        this.self = self;
        this.spec = spec;
        this.tree = new LeafTree(spec.leaves());
        this.outcomes = new OutcomeRule(spec);
        this.port = port;
        this.buckets = new BucketVersions(spec.buckets());
        this.progress = new StepProgress(buckets, unrecorded, validation, port);
        this.catchUp = new CatchUp(seat, progress, buckets, repair, port);
        this.blocks = new BlockWindow(seat, port);
        this.reductions = new Reductions(seat, buckets.count(), port);
        this.admission = new ItemAdmission(seat, progress, buckets, reductions);
        this.sender = new ItemSender(seat, progress, buckets, port);
        this.reports = new StepReports(spec, seat, progress, unrecorded, digests, validation, port);
    }

    public Phase phase() {
        return phase;
    }

    public long decided() {
        return progress.decided();
    }

    /** Number of the generation this member is in or was last in; 0 before the first. */
    public long generation() {
        return seat.generation();
    }

    /** This member's index in its generation, or -1. */
    public int index() {
        return seat.index();
    }

    /** The plan in force, or null. */
    public GenerationPlan plan() {
        return seat.plan();
    }

    /** Version of a bucket's compute weights; -1 while they are being replaced. */
    public long weightVersion(int bucket) {
        return buckets.weights(bucket);
    }

    /** The only place where the phase changes. */
    private void enter(Phase next) {
        phase = next;
        if (next == Phase.STOPPED) {
            port.cancelCompute();
        }
    }

    /** Whether a result from the device belongs to the step in progress. */
    private boolean isComputing(long generation, long step) {
        return generation == generation() && phase == Phase.STEPPING && step == seat.current().step;
    }

    // ---- inputs from the coordinator

    /** Ends generation {@code number} and older ones at this member; idempotent. */
    public StopReport onStop(long number) {
        stoppedThrough = Math.max(stoppedThrough, number);
        if (phase != Phase.IDLE && generation() <= stoppedThrough && phase != Phase.STOPPED) {
            enter(Phase.STOPPED);
        }
        return progress.report();
    }

    BitSet held() {
        return progress.held();
    }

    /** Enters the plan's generation; idempotent, older plans are ignored. */
    public void onPlan(GenerationPlan newPlan, long nowNs) {
        long number = newPlan.generation().number();
        if (number == generation() && (phase == Phase.STEPPING || phase == Phase.FINISHING)) {
            port.report(new StepNotice.Ready(number));
            return;
        }
        if (number <= generation() || number <= stoppedThrough) {
            return;
        }
        boolean computing = phase == Phase.STEPPING;
        boolean outdated = newPlan.data().outdates(progress.report());
        reductions.generationEnded();
        sender.generationEnded();
        seat.enter(newPlan, self, tree);
        if (computing) {
            port.cancelCompute();
        }
        if (seat.index() < 0) {
            enter(Phase.IDLE);
            return;
        }
        progress.adoptBase(newPlan, outdated);
        digests.clear();
        validation.want(null);
        snapshots.generation();
        if (snapshots.isStale(newPlan.savesSince())) {
            port.cancelSnapshot();
        }
        seat.late().enter(newPlan, seat.index(), held()::get);
        onRecorded(newPlan.recordedThrough());
        seat.startAfter(progress.decided());
        reports.generationBegins();
        blocks.clear();
        enter(Phase.CATCHING_UP);
        repair.reset(nowNs);
        catchUp.fetchMissing(nowNs, true);
        checkCaughtUp(nowNs);
    }

    /** Ledger and metrics have all steps up to {@code step}. */
    public void onRecorded(long step) {
        unrecorded.recorded(step);
    }

    /** The coordinator names the step of a timed checkpoint. If that comes too late, this member's heartbeats show it. */
    public void onSave(long generation, long step) {
        if (generation == generation()
                && step > progress.decided()
                && (step > progress.prepared() || !snapshots.isWriting())) {
            snapshots.name(step);
        }
    }

    // ---- catching up

    private void checkCaughtUp(long nowNs) {
        if (phase != Phase.CATCHING_UP || !catchUp.isComplete() || waitsForSnapshot()) {
            return;
        }
        GenerationPlan plan = seat.plan();
        long decided = progress.decided();
        enter(decided >= plan.lastStep() ? Phase.FINISHING : Phase.STEPPING);
        port.report(new StepNotice.Ready(generation()));
        // whoever has come copies state: what there is of it has to be equal first
        boolean shared = plan.base().source() == Base.Source.MEMBERS && seat.members() > 1 && phase == Phase.STEPPING;
        digest(progress.isDigested(spec) || shared);
        // what is recorded already was validated before, and the beginning once the first step is recorded
        boolean unrecordedBase = decided == 0
                ? plan.recordedThrough() <= 0
                : plan.decision() != null && decided > plan.recordedThrough();
        wantValidation(unrecordedBase || plan.validation() == BaseValidation.MAKE_UP);
        if (plan.validation() == BaseValidation.SKIP) {
            validation.skipRest();
        }
        if (mustSaveBase()) {
            snapshot();
        }
        tryValidate();
        if (phase == Phase.FINISHING) {
            reports.finished();
        } else {
            beginStep(nowNs);
        }
    }

    private boolean mustSaveBase() {
        return seat.plan().snapshotBase()
                && !snapshots.has(progress.decided(), seat.plan().savesSince());
    }

    private boolean savesAfter(long step) {
        return spec.snapshotDue().test(step) || snapshots.isNamed(step);
    }

    /** Whether this member cannot continue, or the run cannot end, until the snapshot under way has ended. */
    private boolean waitsForSnapshot() {
        return snapshots.isWriting()
                && switch (phase) {
                    case CATCHING_UP -> mustSaveBase();
                    case STEPPING -> savesAfter(seat.current().step);
                    case FINISHING -> true;
                    case IDLE, STOPPED -> false;
                };
    }

    private void snapshot() {
        int[] own = seat.primaryBuckets();
        if (own.length > 0) {
            snapshots.begin(progress.decided(), generation());
            port.snapshot(generation(), progress.decided(), progress.appliedSteps(), own);
        }
    }

    /** The snapshot is written or has failed, and the coordinator was told. */
    public void onSnapshotEnded(long nowNs) {
        snapshots.end();
        checkCaughtUp(nowNs);
        tryPrepare(nowNs);
    }

    private void wantValidation(boolean unrecorded) {
        boolean due = unrecorded && spec.validationDue().test(progress.decided());
        validation.want(due ? ValidationLosses.share(spec.validationBatches(), seat.index(), seat.members()) : null);
    }

    /** As soon as all weights are those of the decided step. */
    private void tryValidate() {
        boolean ready = phase == Phase.STEPPING || phase == Phase.FINISHING;
        if (ready
                && validation.due()
                && !buckets.isUpdating()
                && awaitedWeights().isEmpty()) {
            port.validate(generation(), progress.decided(), validation.begin());
        }
    }

    /** The loss of the weights of {@code step} on one of this member's batches of the validation sets. */
    public void onValidated(long generation, long step, int batch, double loss, long nowNs) {
        if (generation != generation() || step != progress.decided() || !validation.done(batch, loss)) {
            return;
        }
        repair.reset(nowNs);
        tryValidate();
        if (phase == Phase.FINISHING) {
            reports.finished();
        } else if (phase == Phase.STEPPING) {
            stepStartNs = nowNs;
            tryCompute(nowNs);
        }
    }

    private void digest(boolean due) {
        if (!due) {
            digests.clear();
            return;
        }
        IntStream copies = buckets.statesOf(progress.decided()).stream().filter(b -> seat.primary(b) != seat.index());
        port.digestWeights(generation(), progress.decided(), digests.begin(seat.primaryBuckets(), copies));
    }

    /** Digests of the weights after {@code step}, of the buckets that were asked for. */
    public void onDigested(long generation, long step, Digest128[] made, long nowNs) {
        if (generation != generation() || step != progress.decided() || !digests.outstanding()) {
            return;
        }
        digests.made(made);
        if (phase == Phase.FINISHING) {
            reports.finished();
        } else {
            tryPrepare(nowNs);
        }
    }

    /** Buckets whose weights of the decided step their primaries have yet to send. */
    private BitSet awaitedWeights() {
        return buckets.withoutWeightsOf(progress.decided());
    }

    /** A bucket came from the base's source. That may have been asked for in an earlier generation with the same base. */
    public void onLoaded(int bucket, boolean state, long nowNs) {
        if (endWrite(nowNs)) {
            return;
        }
        buckets.loaded(bucket, state, progress.decided());
        if (state) {
            seat.late().arrived(bucket);
        }
        checkCaughtUp(nowNs);
    }

    /** Counts a write's end; true where what it wrote was given up meanwhile. */
    private boolean endWrite(long nowNs) {
        boolean givenUp = buckets.isDraining();
        if (buckets.writeEnded() && phase == Phase.CATCHING_UP) {
            catchUp.fetchMissing(nowNs, true);
            checkCaughtUp(nowNs);
        }
        return givenUp;
    }

    // ---- one step

    private void beginStep(long nowNs) {
        stepStartNs = nowNs;
        repair.reset(nowNs);
        blocks.request();
        tryCompute(nowNs);
        tryAddAll();
    }

    /** The tokens of one leaf are in memory. */
    public void onBlock(long step, int leaf, long nowNs) {
        if ((phase == Phase.STEPPING || phase == Phase.CATCHING_UP) && blocks.add(step, leaf)) {
            tryCompute(nowNs);
        }
    }

    private void tryCompute(long nowNs) {
        tryValidate();
        StepState current = seat.current();
        boolean free = phase == Phase.STEPPING
                && !current.computing
                && !validation.outstanding()
                && !buckets.isUpdating()
                && !unrecorded.isFull()
                && current.step <= seat.plan().lastStep();
        if (free && blocks.arePresent()) {
            current.computing = true;
            current.computingNs = nowNs;
            current.blocksWaitNs = current.blocksMissedNs < 0 ? 0 : nowNs - current.blocksMissedNs;
            port.compute(generation(), current.step, seat.range(), awaitedWeights());
        } else if (free && current.blocksMissedNs < 0) {
            current.blocksMissedNs = nowNs;
        }
    }

    /** One subtree root of this member's leaves is in its partial-sum memory. */
    public void onRootReady(long generation, long step, int bucket, LeafTree.Node node) {
        if (isComputing(generation, step)) {
            reductions.onOwnRoot(bucket, node);
        }
    }

    /** All leaves of this member are computed. */
    public void onLeavesDone(long generation, long step, LeafSums leaves, long nowNs) {
        if (!isComputing(generation, step)) {
            return;
        }
        seat.current().leaves = leaves;
        reports.computed(nowNs - seat.current().computingNs);
        repair.reset(nowNs);
        tryPrepare(nowNs);
    }

    private void tryAddAll() {
        if (phase == Phase.STEPPING) {
            reductions.tryAddAll();
        }
    }

    /** Roots of this machine are added up and can leave it. */
    public void onSummed(long generation, long step, int bucket, LeafTree.Node node) {
        reductions.ended();
        if (isComputing(generation, step)) {
            reductions.onSummed(bucket, node);
        }
    }

    /** A bucket this member is primary of is reduced. */
    public void onReduced(long generation, long step, int bucket, double square, Digest128 digest, long nowNs) {
        reductions.ended();
        if (!isComputing(generation, step)) {
            return;
        }
        reductions.onReduced(bucket, square, digest);
        tryPrepare(nowNs);
    }

    /**
     * A reduction or a sum ended without a result, because another member's root was gone from its memory. That member is dead or in a
     * newer generation, so this generation is over: the bucket, whose roots are spoilt, waits for the next one.
     */
    public void onReductionLost() {
        reductions.ended();
    }

    private void tryPrepare(long nowNs) {
        if (phase != Phase.STEPPING
                || seat.current().leaves == null
                || digests.outstanding()
                || seat.isPrepared()
                || seat.late().holdsUp()
                || waitsForSnapshot()
                || !reductions.isComplete()) {
            return;
        }
        Prepared share = reductions.share(digests.own(), validation.losses());
        seat.current().prepared[seat.index()] = share;
        // the step can be applied only to the held buckets, so other state from older generations is of no use
        buckets.keepStateOf(seat::holds);
        if (progress.decided() == seat.plan().base().step()) {
            port.retainState(seat.plan().generation().heldBy(seat.index()));
        }
        progress.prepare(seat.current().step, generation());
        repair.reset(nowNs);
        sender.sendPrepared(share);
        seat.late().askWeights(seat.plan(), seat.current().step, port);
        tryDecide(nowNs);
    }

    private void tryDecide(long nowNs) {
        if (phase != Phase.STEPPING || !seat.current().allPrepared()) {
            return;
        }
        StepState current = seat.current();
        List<Prepared> shares = Arrays.asList(current.prepared);
        if (reports.copyDiffers(shares)) {
            return;
        }
        boolean skipped = seat.plan().skipStep() == current.step;
        OutcomeRule.Outcome outcome = outcomes.decide(current.step, progress.appliedSteps(), skipped, shares);
        if (!outcome.finite() && !skipped) {
            reports.nonFinite(outcome);
            return;
        }
        Double validationLoss =
                ValidationLosses.mean(shares.stream().map(Prepared::validation).toList());
        unrecorded.measured(
                progress.decided(), progress.isDigested(spec) ? outcomes.weightsDigest(shares) : null, validationLoss);
        Decision outcomeDecision = progress.decided() == 0
                ? outcome.decision().withValidationLossBefore(validationLoss)
                : outcome.decision();
        long durationNs = nowNs - stepStartNs;
        progress.decide(current.step, generation(), outcomeDecision);
        reports.stable();
        seat.late().decided();
        progress.apply(new StableStep(outcomeDecision, durationNs, current.blocksWaitNs), seat.keptBuckets());
        // not after the update: a member that holds nothing has no update, and would begin the next step first
        wantValidation(true);
        advance(nowNs);
    }

    private void advance(long nowNs) {
        seat.advance();
        blocks.dropOld();
        stepStartNs = nowNs;
        repair.reset(nowNs);
        if (seat.current().step <= seat.plan().lastStep()) {
            blocks.request();
        }
    }

    /** One bucket of the running update is in place, and was not lost. Its weights leave while the others are updated. */
    public void onUpdated(long step, int bucket) {
        if (phase == Phase.STEPPING && step == progress.decided()) {
            sender.onUpdated(step, bucket);
        }
    }

    /**
     * The update of {@code step} is in place in the buckets it was asked for.
     *
     * @param lost those of them whose reduced gradient was gone from its primary's memory before it was read. That primary is in a
     *     newer generation without this member, so this generation is over: the next one brings the state again
     */
    public void onApplied(long step, int[] updated, BitSet lost, long nowNs) {
        if (endWrite(nowNs)) {
            return;
        }
        buckets.updated(updated, lost, step);
        sender.onApplied(step);
        if (phase == Phase.CATCHING_UP) {
            catchUp.fetchMissing(nowNs, false);
            checkCaughtUp(nowNs);
        } else if (phase == Phase.STEPPING && step == progress.decided() && lost.isEmpty()) {
            afterUpdate(step, nowNs);
        }
    }

    private void afterUpdate(long step, long nowNs) {
        // before anything overwrites the weights
        digest(progress.isDigested(spec));
        if (savesAfter(step)) {
            snapshot();
        }
        if (progress.decided() >= seat.plan().lastStep()) {
            enter(Phase.FINISHING);
            tryValidate();
            reports.finished();
            return;
        }
        if (seat.late().settled()) {
            port.report(new StepNotice.Settled(generation()));
        }
        tryCompute(nowNs);
        tryAddAll();
    }

    // ---- frames of peers

    /** Whether this member needs an item. If so, the memory that it goes to is invalid until the item has arrived. */
    public boolean claim(int peer, Item item) {
        return takes(item) && admission.claim(peer, item, phase);
    }

    /** The weights of the last step are needed for its validation, by this member or by those to which it relays them. */
    private boolean takes(Item item) {
        return switch (phase) {
            case STEPPING, CATCHING_UP -> true;
            case FINISHING -> item.kind() == ItemKind.WEIGHTS && validation.isWanted();
            case IDLE, STOPPED -> false;
        };
    }

    /** Items are on their way: what is missing will come without being asked for. */
    public void onArriving(long nowNs) {
        // late state says nothing of what a step needs
        if (phase != Phase.STEPPING || seat.late().isComplete()) {
            repair.progress(nowNs);
        }
    }

    /** All bytes of an item this member wanted are in place. */
    public void onItem(int peer, Item item, long nowNs) {
        if (!takes(item)) {
            return;
        }
        int b = item.bucket();
        if (item.kind() != ItemKind.STATE || phase == Phase.CATCHING_UP) {
            repair.progress(nowNs);
        }
        switch (item.kind()) {
            case GRADIENT -> {
                StepState state = seat.stateFor(item.step());
                if (state.step == item.step()) {
                    state.addRoot(b, item.node());
                    if (phase == Phase.STEPPING) {
                        reductions.tryAdd(b);
                    }
                }
            }
            case REDUCED -> {
                if (item.step() == seat.current().step) {
                    reductions.forward(b);
                    tryPrepare(nowNs);
                }
            }
            case WEIGHTS -> {
                buckets.weightsAreOf(b, item.step());
                if (item.step() == progress.decided()) {
                    port.weightsArrived(b);
                }
                sender.sendWeights(item.step(), b);
                checkCaughtUp(nowNs);
                tryCompute(nowNs);
            }
            case STATE -> {
                buckets.stateIsOf(b, item.step());
                seat.late().arrived(b);
                checkCaughtUp(nowNs);
                tryPrepare(nowNs);
            }
            case PREPARED -> throw new IllegalArgumentException("a Prepared item must be passed to onPrepared");
        }
    }

    /** A peer's Prepared. */
    public void onPrepared(int peer, Prepared share, long nowNs) {
        if (!claim(peer, Item.prepared(share.step()))) {
            return;
        }
        seat.stateFor(share.step()).prepared[peer] = share;
        repair.progress(nowNs);
        tryDecide(nowNs);
    }

    /** A peer lacks items: those this member has are sent again. */
    public void onAsked(int peer, List<Item> missing) {
        if (phase != Phase.IDLE && phase != Phase.STOPPED) {
            sender.resend(peer, missing);
        }
    }

    // ---- time

    /** Repairs what is missing for long and sends heartbeats. Call every few milliseconds. */
    public void onTick(long nowNs) {
        if (nowNs >= nextHeartbeatNs) {
            nextHeartbeatNs = nowNs + HEARTBEAT_NS;
            port.report(heartbeat());
        }
        if (phase == Phase.CATCHING_UP && repair.due(nowNs)) {
            catchUp.fetchMissing(nowNs, false);
        } else if (phase == Phase.STEPPING) {
            tickStepping(nowNs);
        } else if (phase == Phase.FINISHING && repair.due(nowNs)) {
            repair.asked(nowNs);
            if (validation.isWanted()) {
                admission.missing().ask(port);
            }
            reports.finished();
        } else if (phase == Phase.STOPPED && repair.due(nowNs)) {
            // if the coordinator died after sending Stop, its successor believes that this generation still runs
            repair.asked(nowNs);
            port.report(new StepNotice.Overdue(generation(), seat.current().step, List.of()));
        }
    }

    private StepNotice.Heartbeat heartbeat() {
        Progress device = port.progress();
        boolean stepping =
                phase == Phase.STEPPING && seat.current().step <= seat.plan().lastStep();
        if (device.activity() == Activity.IDLE && waitsForSnapshot()) {
            device = device.withActivity(Activity.SAVING);
        } else if (device.activity() == Activity.IDLE && stepping && !blocks.arePresent()) {
            device = device.withActivity(Activity.WAITING_FOR_DATA);
        }
        boolean inGeneration = phase == Phase.STEPPING || phase == Phase.FINISHING;
        long savedThrough = inGeneration
                ? snapshots.savedThrough(buckets.isUpdating() ? progress.decided() - 1 : progress.decided())
                : -1;
        boolean waits = inGeneration && !device.activity().isWork() && (stepping || validation.due());
        return new StepNotice.Heartbeat(
                generation(), device, savedThrough, waits ? admission.missing().peers() : List.of());
    }

    private void tickStepping(long nowNs) {
        if (seat.current().step > seat.plan().lastStep()) {
            return;
        }
        if (repair.due(nowNs)) {
            repair.asked(nowNs);
            admission.missing().ask(port);
            if (!blocks.arePresent()) {
                blocks.request();
            }
        }
        reports.repeatStable(nowNs);
        tryCompute(nowNs);
        if (!seat.isPrepared()) {
            long decided = progress.decided();
            seat.late().askStates(seat.plan(), decided, b -> buckets.hasWeights(b, decided), port, nowNs);
        }
    }
}
