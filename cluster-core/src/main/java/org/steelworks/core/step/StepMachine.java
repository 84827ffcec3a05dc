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
 * The member's side of the step protocol, as a pure, single-threaded state machine. Inputs carry the current time, and
 * all effects go through a {@link StepPort}. Members decide steps among themselves and need the coordinator only to
 * change generations.
 *
 * <p>Transitions: IDLE → CATCHING_UP (a plan includes this member) → STEPPING (all state is at the base step) →
 * FINISHING (the last step is applied). Any active phase → STOPPED (the coordinator stops the generation) → CATCHING_UP
 * (the next plan). Frames from other generations are dropped before they reach this class.
 *
 * <p>No member can be two decided steps ahead of another: step t + 1 needs every member's Prepared(t + 1), which is
 * sent only after deciding t. Two {@link StepState}s therefore suffice, and a buffer of step t may be reused once
 * Prepared(t) is sent.
 *
 * <p>This class sequences a step: compute, reduce, prepare, decide, apply. {@link CatchUp} fetches the base,
 * {@link Reductions} sums gradients, {@link ItemAdmission} and {@link ItemSender} exchange items with peers,
 * {@link StepProgress} tracks decisions, and {@link StepReports} reports to the coordinator.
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
    private final MemberContext context = new MemberContext();
    private final RepairTimer repair = new RepairTimer();
    private final UnrecordedSteps unrecorded = new UnrecordedSteps();
    private final WeightDigests digests = new WeightDigests();
    private final ValidationTracker validation = new ValidationTracker();
    private final SnapshotTracker snapshots = new SnapshotTracker();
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
     * @param self this worker's current incarnation
     * @param spec the step settings from the recipe
     */
    public StepMachine(Member self, StepSpec spec, StepPort port) {
        this.self = self;
        this.spec = spec;
        this.tree = new LeafTree(spec.leaves());
        this.outcomes = new OutcomeRule(spec);
        this.port = port;
        this.buckets = new BucketVersions(spec.buckets());
        this.progress = new StepProgress(buckets, unrecorded, validation, port);
        this.catchUp = new CatchUp(context, progress, buckets, repair, port);
        this.blocks = new BlockWindow(context, port);
        this.reductions = new Reductions(context, buckets.count(), port);
        this.admission = new ItemAdmission(context, progress, buckets, reductions);
        this.sender = new ItemSender(context, progress, buckets, port);
        this.reports = new StepReports(spec, context, progress, unrecorded, digests, validation, port);
    }

    public Phase phase() {
        return phase;
    }

    public long decided() {
        return progress.decided();
    }

    /** Number of the generation this member is in or was last in; 0 before the first. */
    public long generation() {
        return context.generation();
    }

    /** This member's index in its generation, or -1. */
    public int index() {
        return context.index();
    }

    /** Returns the current plan, or null. */
    public GenerationPlan plan() {
        return context.plan();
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
        return generation == generation() && phase == Phase.STEPPING && step == context.current().step;
    }

    // ---- inputs from the coordinator

    /** Stops this member's work in generation {@code number} and earlier. Idempotent. */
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
        context.enter(newPlan, self, tree);
        if (computing) {
            port.cancelCompute();
        }
        if (context.index() < 0) {
            enter(Phase.IDLE);
            return;
        }
        progress.adoptBase(newPlan, outdated);
        digests.clear();
        validation.assign(null);
        snapshots.generation();
        if (snapshots.isStale(newPlan.savesSince())) {
            port.cancelSnapshot();
        }
        context.late().enter(newPlan, context.index(), held()::get);
        onRecorded(newPlan.recordedThrough());
        context.startAfter(progress.decided());
        reports.generationBegins();
        blocks.clear();
        enter(Phase.CATCHING_UP);
        repair.reset(nowNs);
        catchUp.fetchMissing(nowNs, true);
        checkCaughtUp(nowNs);
    }

    /** Called when the coordinator has written all steps through {@code step} to the ledger and metrics. */
    public void onRecorded(long step) {
        unrecorded.recorded(step);
    }

    /**
     * Handles the coordinator's request for a timed checkpoint at {@code step}. A late request is ignored, which the
     * coordinator can see from the heartbeats.
     */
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
        GenerationPlan plan = context.plan();
        long decided = progress.decided();
        enter(decided >= plan.lastStep() ? Phase.FINISHING : Phase.STEPPING);
        port.report(new StepNotice.Ready(generation()));
        // Joining members copy state from their peers, so check that the existing replicas agree.
        boolean compareReplicas =
                plan.base().source() == Base.Source.MEMBERS && context.members() > 1 && phase == Phase.STEPPING;
        digest(progress.isDigested(spec) || compareReplicas);
        // A recorded step was already validated. The initial weights count as validated once step 1 is recorded.
        boolean unrecordedBase = decided == 0
                ? plan.recordedThrough() <= 0
                : plan.decision() != null && decided > plan.recordedThrough();
        scheduleValidation(unrecordedBase || plan.validation() == BaseValidation.MAKE_UP);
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
        return context.plan().snapshotBase()
                && !snapshots.has(progress.decided(), context.plan().savesSince());
    }

    private boolean savesAfter(long step) {
        return spec.snapshotDue().test(step) || snapshots.isRequested(step);
    }

    /** Whether this member is blocked until the running snapshot finishes. */
    private boolean waitsForSnapshot() {
        return snapshots.isWriting()
                && switch (phase) {
                    case CATCHING_UP -> mustSaveBase();
                    case STEPPING -> savesAfter(context.current().step);
                    case FINISHING -> true;
                    case IDLE, STOPPED -> false;
                };
    }

    private void snapshot() {
        int[] primaryBuckets = context.primaryBuckets();
        if (primaryBuckets.length > 0) {
            snapshots.begin(progress.decided(), generation());
            port.snapshot(generation(), progress.decided(), progress.appliedSteps(), primaryBuckets);
        }
    }

    /** Called after a snapshot has succeeded or failed and the result was reported to the coordinator. */
    public void onSnapshotEnded(long nowNs) {
        snapshots.end();
        checkCaughtUp(nowNs);
        tryPrepare(nowNs);
    }

    private void scheduleValidation(boolean unrecorded) {
        boolean due = unrecorded && spec.validationDue().test(progress.decided());
        validation.assign(
                due ? ValidationLosses.share(spec.validationBatches(), context.index(), context.members()) : null);
    }

    /** Starts a due validation once all weights are at the decided step. */
    private void tryValidate() {
        boolean ready = phase == Phase.STEPPING || phase == Phase.FINISHING;
        if (ready
                && validation.due()
                && !buckets.isUpdating()
                && awaitedWeights().isEmpty()) {
            port.validate(generation(), progress.decided(), validation.begin());
        }
    }

    /** Handles the loss of one validation batch, computed with the weights of {@code step}. */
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
        IntStream copies =
                buckets.statesOf(progress.decided()).stream().filter(b -> context.primary(b) != context.index());
        port.digestWeights(generation(), progress.decided(), digests.begin(context.primaryBuckets(), copies));
    }

    /** Handles the requested bucket digests of the weights after {@code step}. */
    public void onDigested(long generation, long step, Digest128[] bucketDigests, long nowNs) {
        if (generation != generation() || step != progress.decided() || !digests.outstanding()) {
            return;
        }
        digests.complete(bucketDigests);
        if (phase == Phase.FINISHING) {
            reports.finished();
        } else {
            tryPrepare(nowNs);
        }
    }

    /** Returns the buckets whose weights for the decided step have not arrived yet. */
    private BitSet awaitedWeights() {
        return buckets.withoutWeightsOf(progress.decided());
    }

    /** Handles a bucket loaded from the base. An earlier generation with the same base may have requested it. */
    public void onLoaded(int bucket, boolean state, long nowNs) {
        if (endWrite(nowNs)) {
            return;
        }
        buckets.loaded(bucket, state, progress.decided());
        if (state) {
            context.late().arrived(bucket);
        }
        checkCaughtUp(nowNs);
    }

    /** Records the end of a write. Returns true if its result was invalidated in the meantime. */
    private boolean endWrite(long nowNs) {
        boolean invalidated = buckets.isDraining();
        if (buckets.writeEnded() && phase == Phase.CATCHING_UP) {
            catchUp.fetchMissing(nowNs, true);
            checkCaughtUp(nowNs);
        }
        return invalidated;
    }

    // ---- one step

    private void beginStep(long nowNs) {
        stepStartNs = nowNs;
        repair.reset(nowNs);
        blocks.request();
        tryCompute(nowNs);
        tryAddAll();
    }

    /** Called when a leaf's tokens have arrived. */
    public void onBlock(long step, int leaf, long nowNs) {
        if ((phase == Phase.STEPPING || phase == Phase.CATCHING_UP) && blocks.add(step, leaf)) {
            tryCompute(nowNs);
        }
    }

    private void tryCompute(long nowNs) {
        tryValidate();
        StepState current = context.current();
        boolean canCompute = phase == Phase.STEPPING
                && !current.computing
                && !validation.outstanding()
                && !buckets.isUpdating()
                && !unrecorded.isFull()
                && current.step <= context.plan().lastStep();
        if (canCompute && blocks.arePresent()) {
            current.computing = true;
            current.computingNs = nowNs;
            current.blocksWaitNs = current.blocksMissedNs < 0 ? 0 : nowNs - current.blocksMissedNs;
            port.compute(generation(), current.step, context.range(), awaitedWeights());
        } else if (canCompute && current.blocksMissedNs < 0) {
            current.blocksMissedNs = nowNs;
        }
    }

    /** Called when a bucket's partial gradient sum over one subtree of this member's leaves is ready. */
    public void onRootReady(long generation, long step, int bucket, LeafTree.Node node) {
        if (isComputing(generation, step)) {
            reductions.onOwnRoot(bucket, node);
        }
    }

    /** Called when the forward and backward passes of all this member's leaves have finished. */
    public void onLeavesDone(long generation, long step, LeafSums leaves, long nowNs) {
        if (!isComputing(generation, step)) {
            return;
        }
        context.current().leaves = leaves;
        reports.computed(nowNs - context.current().computingNs);
        repair.reset(nowNs);
        tryPrepare(nowNs);
    }

    private void tryAddAll() {
        if (phase == Phase.STEPPING) {
            reductions.tryAddAll();
        }
    }

    /** Called when this relay has summed its machine's roots, so the sum can be sent to the primary. */
    public void onSummed(long generation, long step, int bucket, LeafTree.Node node) {
        reductions.ended();
        if (isComputing(generation, step)) {
            reductions.onSummed(bucket, node);
        }
    }

    /** Called when one of this member's primary buckets has been reduced. */
    public void onReduced(long generation, long step, int bucket, double square, Digest128 digest, long nowNs) {
        reductions.ended();
        if (!isComputing(generation, step)) {
            return;
        }
        reductions.onReduced(bucket, square, digest);
        tryPrepare(nowNs);
    }

    /**
     * Called when a reduction or sum fails because a peer's root is no longer in that peer's memory. The peer is dead
     * or in a newer generation, so this generation is over. The bucket's roots are now corrupt, and it waits for the
     * next generation.
     */
    public void onReductionLost() {
        reductions.ended();
    }

    private void tryPrepare(long nowNs) {
        if (phase != Phase.STEPPING
                || context.current().leaves == null
                || digests.outstanding()
                || context.isPrepared()
                || context.late().blocksDecision()
                || waitsForSnapshot()
                || !reductions.isComplete()) {
            return;
        }
        Prepared share = reductions.buildPrepared(digests.primaryDigests(), validation.losses());
        context.current().prepared[context.index()] = share;
        // Only held buckets will be updated, so drop other optimizer state left over from older generations.
        buckets.keepStateOf(context::holds);
        if (progress.decided() == context.plan().base().step()) {
            port.retainState(context.plan().generation().heldBy(context.index()));
        }
        progress.prepare(context.current().step, generation());
        repair.reset(nowNs);
        sender.sendPrepared(share);
        context.late().requestWeights(context.plan(), context.current().step, port);
        tryDecide(nowNs);
    }

    private void tryDecide(long nowNs) {
        if (phase != Phase.STEPPING || !context.current().allPrepared()) {
            return;
        }
        StepState current = context.current();
        List<Prepared> shares = Arrays.asList(current.prepared);
        if (reports.copyDiffers(shares)) {
            return;
        }
        boolean skipped = context.plan().skipStep() == current.step;
        OutcomeRule.Outcome outcome = outcomes.decide(current.step, progress.appliedSteps(), skipped, shares);
        if (!outcome.finite() && !skipped) {
            reports.nonFinite(outcome);
            return;
        }
        Double validationLoss =
                ValidationLosses.mean(shares.stream().map(Prepared::validation).toList());
        unrecorded.addMeasurements(
                progress.decided(), progress.isDigested(spec) ? outcomes.weightsDigest(shares) : null, validationLoss);
        Decision outcomeDecision = progress.decided() == 0
                ? outcome.decision().withValidationLossBefore(validationLoss)
                : outcome.decision();
        long durationNs = nowNs - stepStartNs;
        progress.decide(current.step, generation(), outcomeDecision);
        reports.stable();
        context.late().decided();
        progress.apply(new StableStep(outcomeDecision, durationNs, current.blocksWaitNs), context.keptBuckets());
        // Request validation now, not after the update. A member without buckets has no update and would start the next
        // step first.
        scheduleValidation(true);
        advance(nowNs);
    }

    private void advance(long nowNs) {
        context.advance();
        blocks.dropOld();
        stepStartNs = nowNs;
        repair.reset(nowNs);
        if (context.current().step <= context.plan().lastStep()) {
            blocks.request();
        }
    }

    /**
     * Called when one bucket has been updated successfully. Its weights are sent while the other buckets are still
     * updating.
     */
    public void onUpdated(long step, int bucket) {
        if (phase == Phase.STEPPING && step == progress.decided()) {
            sender.onUpdated(step, bucket);
        }
    }

    /**
     * Called when the optimizer update of {@code step} has finished for the requested buckets.
     *
     * @param lost the buckets whose primary released the reduced gradient before this member read it. That primary has
     *     moved to a newer generation without this member, so this generation is over and the next one restores the
     *     state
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
        // Digest the weights before they are overwritten.
        digest(progress.isDigested(spec));
        if (savesAfter(step)) {
            snapshot();
        }
        if (progress.decided() >= context.plan().lastStep()) {
            enter(Phase.FINISHING);
            tryValidate();
            reports.finished();
            return;
        }
        if (context.late().settled()) {
            port.report(new StepNotice.Settled(generation()));
        }
        tryCompute(nowNs);
        tryAddAll();
    }

    // ---- frames from peers

    /**
     * Returns whether this member needs an item. If so, the destination buffer is invalid until the item has arrived.
     */
    public boolean claim(int peer, Item item) {
        return phaseAccepts(item) && admission.claim(peer, item, phase);
    }

    /**
     * Returns whether the current phase accepts the item. A finishing member still accepts weights, which it or the
     * peers that it relays to need for the final validation.
     */
    private boolean phaseAccepts(Item item) {
        return switch (phase) {
            case STEPPING, CATCHING_UP -> true;
            case FINISHING -> item.kind() == ItemKind.WEIGHTS && validation.isScheduled();
            case IDLE, STOPPED -> false;
        };
    }

    /** Called while items are arriving, to postpone resend requests. */
    public void onArriving(long nowNs) {
        // A background state transfer does not show that the step's own items are arriving.
        if (phase != Phase.STEPPING || context.late().isComplete()) {
            repair.progress(nowNs);
        }
    }

    /** Called when a claimed item has arrived in full. */
    public void onItem(int peer, Item item, long nowNs) {
        if (!phaseAccepts(item)) {
            return;
        }
        int b = item.bucket();
        if (item.kind() != ItemKind.STATE || phase == Phase.CATCHING_UP) {
            repair.progress(nowNs);
        }
        switch (item.kind()) {
            case GRADIENT -> {
                StepState state = context.stateFor(item.step());
                if (state.step == item.step()) {
                    state.addRoot(b, item.node());
                    if (phase == Phase.STEPPING) {
                        reductions.tryAdd(b);
                    }
                }
            }
            case REDUCED -> {
                if (item.step() == context.current().step) {
                    reductions.forward(b);
                    tryPrepare(nowNs);
                }
            }
            case WEIGHTS -> {
                buckets.setWeightsVersion(b, item.step());
                if (item.step() == progress.decided()) {
                    port.weightsArrived(b);
                }
                sender.sendWeights(item.step(), b);
                checkCaughtUp(nowNs);
                tryCompute(nowNs);
            }
            case STATE -> {
                buckets.setStateVersion(b, item.step());
                context.late().arrived(b);
                checkCaughtUp(nowNs);
                tryPrepare(nowNs);
            }
            case PREPARED -> throw new IllegalArgumentException("a Prepared item must be passed to onPrepared");
        }
    }

    public void onPrepared(int peer, Prepared share, long nowNs) {
        if (!claim(peer, Item.prepared(share.step()))) {
            return;
        }
        context.stateFor(share.step()).prepared[peer] = share;
        repair.progress(nowNs);
        tryDecide(nowNs);
    }

    /** Handles a peer's resend request by sending the items that this member has. */
    public void onResendRequest(int peer, List<Item> missing) {
        if (phase != Phase.IDLE && phase != Phase.STOPPED) {
            sender.resend(peer, missing);
        }
    }

    // ---- time

    /** Requests overdue items and sends heartbeats. Call every few milliseconds. */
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
            repair.onRequestSent(nowNs);
            if (validation.isScheduled()) {
                admission.missing().ask(port);
            }
            reports.finished();
        } else if (phase == Phase.STOPPED && repair.due(nowNs)) {
            // If the coordinator died after sending Stop, the new coordinator still treats this generation as running.
            repair.onRequestSent(nowNs);
            port.report(new StepNotice.Overdue(generation(), context.current().step, List.of()));
        }
    }

    private StepNotice.Heartbeat heartbeat() {
        Progress device = port.progress();
        boolean stepping = phase == Phase.STEPPING
                && context.current().step <= context.plan().lastStep();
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
        if (context.current().step > context.plan().lastStep()) {
            return;
        }
        if (repair.due(nowNs)) {
            repair.onRequestSent(nowNs);
            admission.missing().ask(port);
            if (!blocks.arePresent()) {
                blocks.request();
            }
        }
        reports.repeatStable(nowNs);
        tryCompute(nowNs);
        if (!context.isPrepared()) {
            long decided = progress.decided();
            context.late().requestStates(context.plan(), decided, b -> buckets.hasWeights(b, decided), port, nowNs);
        }
    }
}
