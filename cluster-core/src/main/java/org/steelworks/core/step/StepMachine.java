package org.steelworks.core.step;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditDigests;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.LeafEffort;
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
 * change generations. On a worker, {@code StepEngine} implements the port and calls this class on the agent thread.
 *
 * <p>Transitions: IDLE → CATCHING_UP (a plan includes this member) → STEPPING (the weights are at the base step) →
 * FINISHING (the last step is applied). Any active phase → STOPPED (the coordinator stops the generation) → CATCHING_UP
 * (the next plan). A member whose base is the last step goes from CATCHING_UP straight to FINISHING. A newer plan may
 * also arrive without a stop. It leads from any phase to CATCHING_UP, or to IDLE if it omits this member. Frames from
 * other generations are dropped before they reach this class.
 *
 * <p>Optimizer state that a member needs only as a replica may still arrive while it is STEPPING; see
 * {@link BackgroundStateFetcher}.
 *
 * <p>No member can be two decided steps ahead of another: step t + 1 needs every member's Prepared(t + 1), which is
 * sent only after deciding t. Two {@link StepState}s therefore suffice. Once it has sent Prepared(t), a member
 * accepts the gradient roots of step t + 1 and the weights after step t.
 *
 * <p>This class sequences a step: compute, reduce, prepare, decide, apply. {@link CatchUp} fetches the base,
 * {@link Reductions} sums gradients, {@link ItemAdmission} and {@link ItemSender} exchange items with peers,
 * {@link StepProgress} tracks decisions, and {@link StepReporter} reports to the coordinator.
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

    /** A member with this many unrecorded steps pauses until the coordinator records some. */
    public static final int MAX_UNRECORDED_STEPS = 4096;

    private final Member self;
    private final LeafTree tree;
    private final StepSpec spec;
    private final OutcomeRule outcomeRule;
    private final StepPort port;
    private final MemberContext context = new MemberContext();
    private final ResendTimer resendTimer;
    private final UnrecordedSteps unrecorded = new UnrecordedSteps();
    private final WeightDigests digests = new WeightDigests();
    private final ValidationTracker validation = new ValidationTracker();
    private final SnapshotTracker snapshots = new SnapshotTracker();
    private final BucketVersions buckets;
    private final StepProgress progress;
    private final CatchUp catchUp;
    private final MemberAudit audit;
    private final BlockWindow blocks;
    private final Reductions reductions;
    private final WeightSharing sharing;
    private final ItemAdmission admission;
    private final ItemSender sender;
    private final StepReporter reports;

    private Phase phase = Phase.IDLE;
    /** The member never enters this generation or an earlier one, even if the plan arrives after the stop. */
    private long lastStoppedGeneration;
    /** The start of the current step's duration. A validation batch restarts it, so that validation does not count. */
    private long stepStartNs;

    private long nextHeartbeatNs = Long.MIN_VALUE;

    /** The newest failure, or null. */
    private StepNotice.Failed failure;

    /**
     * @param self this worker's current incarnation
     * @param spec the step settings from the recipe
     */
    public StepMachine(Member self, StepSpec spec, StepPort port) {
        this.self = self;
        this.spec = spec;
        this.tree = new LeafTree(spec.leaves());
        this.outcomeRule = new OutcomeRule(spec);
        this.port = port;
        this.resendTimer = new ResendTimer(port::roundTripNs);
        this.buckets = new BucketVersions(spec.units());
        this.progress = new StepProgress(buckets, unrecorded, validation, port);
        this.catchUp = new CatchUp(context, progress, buckets, resendTimer, port);
        this.audit = new MemberAudit(context, port);
        this.blocks = new BlockWindow(context, audit, port);
        this.reductions = new Reductions(context, buckets.count(), port);
        this.sharing = new WeightSharing(context, progress, buckets, port);
        this.admission = new ItemAdmission(context, progress, buckets, reductions, sharing);
        this.sender = new ItemSender(context, progress, buckets, sharing, port);
        this.reports = new StepReporter(spec, context, progress, unrecorded, digests, validation, audit, port);
    }

    public Phase phase() {
        return phase;
    }

    public long decided() {
        return progress.decidedStep();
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

    /** The step of a bucket's compute weights, or -1 if they are invalid. A running update leaves it unchanged. */
    public long weightVersion(int bucket) {
        return buckets.weightsVersion(bucket);
    }

    /** Whether the last decided step's weights are read from the machine's shared copy. */
    public boolean usesSharedWeights() {
        return sharing.isInUse();
    }

    /**
     * Whether a forward pass waits for this member's update of a bucket. None does if another member writes the bucket
     * into the shared copy.
     */
    public boolean isUpdateAwaited(int bucket) {
        return !sharing.isInUse() || sharing.writes(bucket);
    }

    /** The only place where the phase changes. */
    private void setPhase(Phase next) {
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

    /** Stops this member's work in generation {@code generationNumber} and earlier. Idempotent. */
    public StopReport onStop(long generationNumber) {
        lastStoppedGeneration = Math.max(lastStoppedGeneration, generationNumber);
        if (phase != Phase.IDLE && generation() <= lastStoppedGeneration && phase != Phase.STOPPED) {
            setPhase(Phase.STOPPED);
            audit.report();
        }
        return progress.stopReport();
    }

    /** The buckets whose state is at the last decided step, or will be once pending updates and loads finish. */
    public BitSet heldBuckets() {
        return progress.heldBuckets();
    }

    /** Whether {@link #onPlan} enters a generation, instead of ignoring its plan. */
    public boolean wouldEnter(long generationNumber) {
        return generationNumber > generation() && generationNumber > lastStoppedGeneration;
    }

    /** Enters the plan's generation; idempotent, older plans are ignored. */
    public void onPlan(GenerationPlan newPlan, long nowNs) {
        long generationNumber = newPlan.generation().number();
        if (generationNumber == generation() && (phase == Phase.STEPPING || phase == Phase.FINISHING)) {
            port.report(new StepNotice.Ready(generationNumber));
            return;
        }
        if (!wouldEnter(generationNumber)) {
            return;
        }
        boolean computing = phase == Phase.STEPPING;
        boolean outdated = newPlan.data().outdates(progress.stopReport());
        reductions.onGenerationEnded();
        sender.onGenerationEnded();
        context.enterGeneration(newPlan, self, tree);
        sharing.enterGeneration();
        if (computing) {
            port.cancelCompute();
        }
        if (context.index() < 0) {
            setPhase(Phase.IDLE);
            return;
        }
        progress.adoptBase(newPlan, outdated);
        digests.clear();
        validation.assign(null);
        snapshots.generation();
        if (snapshots.isStale(newPlan.savesSince())) {
            port.cancelSnapshot();
        }
        context.stateFetcher().enterGeneration(newPlan, context.index(), heldBuckets()::get);
        context.startAfter(progress.decidedStep());
        reports.onGenerationStarted();
        audit.enterGeneration();
        blocks.clear();
        setPhase(Phase.CATCHING_UP);
        resendTimer.reset(nowNs);
        catchUp.enterGeneration();
        loadAndRequestBase(nowNs);
        checkCaughtUp(nowNs);
    }

    /** Called when the coordinator has written all steps through {@code step} to the ledger and metrics. */
    public void onRecorded(long step) {
        unrecorded.markRecorded(step);
    }

    /**
     * Handles the coordinator's request for a timed or retried checkpoint at {@code step}. A late request is ignored, which the
     * coordinator can see from the heartbeats.
     */
    public void onSave(long generation, long step) {
        if (generation == generation()
                && step > progress.decidedStep()
                && (step > progress.preparedStep() || !snapshots.isWriting())) {
            snapshots.request(step);
        }
    }

    // ---- catching up

    /** Starts the local loads of the base, and requests the rest from peers. */
    private void loadAndRequestBase(long nowNs) {
        catchUp.fetchMissing(nowNs, true);
    }

    /** Only asks the peers. A local load cannot be lost, so it is not repeated. */
    private void requestBase(long nowNs) {
        catchUp.fetchMissing(nowNs, false);
    }

    private void checkCaughtUp(long nowNs) {
        if (phase != Phase.CATCHING_UP || !catchUp.isComplete() || isBlockedOnSnapshot()) {
            return;
        }
        catchUp.onComplete();
        GenerationPlan plan = context.plan();
        long decided = progress.decidedStep();
        setPhase(decided >= plan.lastStep() ? Phase.FINISHING : Phase.STEPPING);
        port.report(new StepNotice.Ready(generation()));
        // Joining members copy state from their peers, so check that the existing replicas agree.
        boolean compareReplicas =
                plan.base().source() == Base.Source.MEMBERS && context.memberCount() > 1 && phase == Phase.STEPPING;
        digest(progress.isWeightsDigestDue(spec) || compareReplicas);
        // A recorded step was already validated. The initial weights count as validated once step 1 is recorded.
        boolean unrecordedBase = decided == 0
                ? plan.recordedThrough() <= 0
                : plan.decision() != null && decided > plan.recordedThrough();
        scheduleValidation(unrecordedBase || plan.validation() == BaseValidation.MAKE_UP);
        if (plan.validation() == BaseValidation.SKIP) {
            validation.skipRest();
        }
        if (mustSaveBase()) {
            startSnapshot();
        }
        tryValidate();
        if (phase == Phase.FINISHING) {
            reports.reportFinished();
        } else {
            beginStep(nowNs);
        }
    }

    private boolean mustSaveBase() {
        return context.plan().snapshotBase()
                && !snapshots.has(progress.decidedStep(), context.plan().savesSince());
    }

    private boolean isSnapshotDue(long step) {
        return spec.snapshotDue().test(step) || snapshots.isRequested(step);
    }

    /** Whether this member is blocked until the running snapshot finishes. */
    private boolean isBlockedOnSnapshot() {
        return snapshots.isWriting()
                && switch (phase) {
                    case CATCHING_UP -> mustSaveBase();
                    case STEPPING -> isSnapshotDue(context.current().step);
                    case FINISHING -> true;
                    case IDLE, STOPPED -> false;
                };
    }

    private void startSnapshot() {
        int[] primaryBuckets = context.primaryBuckets();
        if (primaryBuckets.length > 0) {
            snapshots.begin(progress.decidedStep(), generation());
            port.snapshot(generation(), progress.decidedStep(), progress.appliedSteps(), primaryBuckets);
        }
    }

    /** Called after a snapshot has succeeded or failed and the result was reported to the coordinator. */
    public void onSnapshotEnded(long nowNs) {
        snapshots.end();
        checkCaughtUp(nowNs);
        tryPrepare(nowNs);
    }

    private void scheduleValidation(boolean unrecorded) {
        boolean due = unrecorded && spec.validationDue().test(progress.decidedStep());
        validation.assign(
                due
                        ? ValidationLosses.batchRange(spec.validationBatches(), context.index(), context.memberCount())
                        : null);
    }

    /** Starts a due validation once all weights are at the decided step. */
    private void tryValidate() {
        boolean ready = phase == Phase.STEPPING || phase == Phase.FINISHING;
        if (ready
                && validation.canStart()
                && !buckets.isUpdating()
                && awaitedWeights().isEmpty()) {
            port.validate(generation(), progress.decidedStep(), validation.begin());
        }
    }

    /** Handles the loss of one validation batch, computed with the weights of {@code step}. */
    public void onValidated(long generation, long step, int batch, ValidationLosses.Batch loss, long nowNs) {
        if (generation != generation() || step != progress.decidedStep() || !validation.recordLoss(batch, loss)) {
            return;
        }
        resendTimer.reset(nowNs);
        tryValidate();
        if (phase == Phase.FINISHING) {
            reports.reportFinished();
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
        IntStream replicaBuckets = buckets.bucketsWithStateAt(progress.decidedStep()).stream()
                .filter(b -> context.primary(b) != context.index());
        port.digestWeights(
                generation(), progress.decidedStep(), digests.begin(context.primaryBuckets(), replicaBuckets));
    }

    /** Handles the requested bucket digests of the weights after {@code step}. */
    public void onDigested(long generation, long step, Digest128[] bucketDigests, long nowNs) {
        if (generation != generation() || step != progress.decidedStep() || !digests.isPending()) {
            return;
        }
        digests.complete(bucketDigests);
        if (phase == Phase.FINISHING) {
            reports.reportFinished();
        } else {
            tryPrepare(nowNs);
        }
    }

    /** Returns the buckets whose weights for the decided step have not arrived yet. */
    private BitSet awaitedWeights() {
        return sharing.isInUse() ? sharing.bucketsNotReady() : buckets.bucketsWithoutWeightsAt(progress.decidedStep());
    }

    /** Called when a bucket's weights of the decided step have reached this member's own copy or the shared one. */
    private void onWeightsArrived(int bucket) {
        if (!sharing.isInUse() || sharing.isReady(bucket)) {
            port.weightsArrived(bucket);
        }
    }

    /** Handles a bucket loaded from the base. An earlier generation with the same base may have requested it. */
    public void onLoaded(int bucket, boolean withState, long nowNs) {
        if (endWrite(nowNs)) {
            return;
        }
        buckets.finishLoad(bucket, withState, progress.decidedStep());
        if (withState) {
            onStateArrived(bucket);
        }
        checkCaughtUp(nowNs);
    }

    /** A member starts to update a unit once it has the same step's state of all its buckets. */
    private void onStateArrived(int bucket) {
        int unit = spec.units().unitOf(bucket);
        if (spec.units().bucketsOf(unit).allMatch(b -> buckets.hasState(b, progress.decidedStep()))) {
            spec.units().bucketsOf(unit).forEach(context.stateFetcher()::onStateArrived);
        }
    }

    /**
     * Records the end of a load or an update on the device. Returns true if its buckets were invalidated in the
     * meantime, so that the caller must ignore its result.
     */
    private boolean endWrite(long nowNs) {
        boolean invalidated = buckets.isDraining();
        if (buckets.finishWrite() && phase == Phase.CATCHING_UP) {
            loadAndRequestBase(nowNs);
            checkCaughtUp(nowNs);
        }
        return invalidated;
    }

    // ---- one step

    private void beginStep(long nowNs) {
        stepStartNs = nowNs;
        resendTimer.reset(nowNs);
        blocks.request();
        tryCompute(nowNs);
        tryReduceAll();
    }

    /** Called when a leaf's tokens have arrived. */
    public void onBlock(long step, int leaf, long nowNs) {
        if ((phase == Phase.STEPPING || phase == Phase.CATCHING_UP) && blocks.add(step, leaf, nowNs)) {
            tryCompute(nowNs);
        }
    }

    private void tryCompute(long nowNs) {
        tryValidate();
        StepState current = context.current();
        boolean canCompute = phase == Phase.STEPPING
                && !current.computing
                && !validation.hasPendingBatches()
                && (!buckets.isUpdating() || port.overlapsUpdates())
                && !unrecorded.isFull()
                && current.step <= context.plan().lastStep();
        if (canCompute && blocks.hasCurrentStep()) {
            current.computing = true;

            current.dataWaitNs = current.waitingForDataSinceNs < 0 ? 0 : nowNs - current.waitingForDataSinceNs;
            port.compute(generation(), current.step, context.leafRange(), awaitedWeights(), audit.task());
        } else if (canCompute && !buckets.isUpdating() && current.waitingForDataSinceNs < 0) {
            current.waitingForDataSinceNs = nowNs;
        }
    }

    /** Called when a bucket's partial gradient sum over one subtree of this member's leaves is ready. */
    public void onRootReady(long generation, long step, int bucket, LeafTree.Node node) {
        if (isComputing(generation, step)) {
            reductions.onLocalRoot(bucket, node);
        }
    }

    public void onAuditComputed(long generation, long step, AuditDigests auditDigests) {
        if (isComputing(generation, step)) {
            audit.onComputed(auditDigests);
        }
    }

    /** Called when the forward and backward passes of all this member's leaves have finished. */
    public void onLeavesDone(
            long generation, long step, LeafSums leaves, LeafEffort effort, long rewardWaitNs, long nowNs) {
        if (!isComputing(generation, step)) {
            return;
        }
        context.current().leafResults = leaves;
        context.current().effort = effort;
        context.current().rewardWaitNs = rewardWaitNs;
        reports.reportDataWait();
        resendTimer.reset(nowNs);
        tryPrepare(nowNs);
    }

    /**
     * Called when a computation has failed in a way that would recur on any worker. The coordinator may be away, so the
     * report is repeated until it stops the generation. This call does not stop the member.
     */
    public void onFailed(String reason) {
        failure = new StepNotice.Failed(generation(), reason);
        port.report(failure);
    }

    private void tryReduceAll() {
        if (phase == Phase.STEPPING) {
            reductions.tryReduceAll();
        }
    }

    /** Called when this relay has summed its machine's roots, so the sum can be sent to the primary. */
    public void onSummed(long generation, long step, int bucket, LeafTree.Node node) {
        reductions.onReductionEnded();
        if (isComputing(generation, step)) {
            reductions.onSummed(bucket, node);
        }
    }

    /** Called when one of this member's primary buckets has been reduced. */
    public void onReduced(long generation, long step, int bucket, double squaredNorm, Digest128 digest, long nowNs) {
        reductions.onReductionEnded();
        if (!isComputing(generation, step)) {
            return;
        }
        reductions.onReduced(bucket, squaredNorm, digest);
        tryPrepare(nowNs);
    }

    /**
     * Called when a reduction or sum fails because a peer's root is no longer in that peer's memory. The peer is dead
     * or in a newer generation, so this generation is over. The bucket's roots are now corrupt, and it waits for the
     * next generation.
     */
    public void onReductionLost() {
        reductions.onReductionEnded();
    }

    private void tryPrepare(long nowNs) {
        if (phase != Phase.STEPPING
                || context.current().leafResults == null
                || digests.isPending()
                || context.isPrepared()
                || context.stateFetcher().blocksDecision()
                || isBlockedOnSnapshot()
                || !reductions.isComplete()) {
            return;
        }
        Prepared prepared = reductions.buildPrepared(
                digests.primaryDigests(), validation.losses(), audit.contribution(nowNs - stepStartNs));
        context.current().prepared[context.index()] = prepared;
        // Only held buckets will be updated, so drop other optimizer state left over from older generations.
        buckets.retainState(context::holds);
        if (progress.decidedStep() == context.plan().base().step()) {
            port.retainState(context.plan().generation().heldBy(context.index()));
        }
        progress.markPrepared(context.current().step, generation());
        resendTimer.reset(nowNs);
        sender.sendPrepared(prepared);
        context.stateFetcher().requestWeights(context.plan(), context.current().step, port);
        tryDecide(nowNs);
    }

    private void tryDecide(long nowNs) {
        if (phase != Phase.STEPPING || !context.current().allPrepared()) {
            return;
        }
        StepState current = context.current();
        List<Prepared> preparedMessages = Arrays.asList(current.prepared);

        boolean skipped = context.plan().skipStep() == current.step;
        OutcomeRule.Outcome outcome =
                outcomeRule.decide(current.step, progress.appliedSteps(), skipped, preparedMessages);
        if (audit.blocksDecision(preparedMessages, outcome.finite())
                || reports.reportReplicaMismatch(preparedMessages)) {
            return;
        }
        if (!outcome.finite() && !skipped) {
            reports.reportNonFinite(outcome);
            return;
        }
        Optional<String> refusal = spec.refusal().apply(outcome.decision());
        if (refusal.isPresent()) {
            onFailed(refusal.get());
            return;
        }
        Double validationLoss = ValidationLosses.mean(
                preparedMessages.stream().map(Prepared::validation).toList());
        unrecorded.addMeasurements(
                progress.decidedStep(),
                progress.isWeightsDigestDue(spec) ? outcomeRule.weightsDigest(preparedMessages) : null,
                validationLoss);
        Decision outcomeDecision = progress.decidedStep() == 0
                ? outcome.decision().withValidationLossBefore(validationLoss)
                : outcome.decision();
        long durationNs = nowNs - stepStartNs;
        audit.onDecided(durationNs);
        reports.reportSpeed(durationNs);
        progress.markDecided(current.step, generation(), outcomeDecision);
        reports.reportStable();
        context.stateFetcher().onDecided();
        progress.apply(
                new StableStep(outcomeDecision, durationNs, current.dataWaitNs), context.locallyUpdatedBuckets());
        // Request validation now, not after the update. A member without buckets has no update and would start the next
        // step first.
        scheduleValidation(true);
        advance(nowNs);
        if (port.overlapsUpdates()) {
            tryCompute(nowNs);
        }
    }

    private void advance(long nowNs) {
        context.advance();
        blocks.dropOld();
        stepStartNs = nowNs;
        resendTimer.reset(nowNs);
        if (context.current().step <= context.plan().lastStep()) {
            blocks.request();
        }
    }

    /**
     * Called when one bucket has been updated successfully. Its weights are sent and used while the other buckets are
     * still updating.
     */
    public void onUpdated(long step, int bucket) {
        if (phase == Phase.STEPPING && step == progress.decidedStep()) {
            sender.onUpdated(step, bucket);
            onWeightsArrived(bucket);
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
        buckets.finishUpdate(updated, lost, step);
        sender.onApplied(step);
        if (phase == Phase.CATCHING_UP) {
            requestBase(nowNs);
            checkCaughtUp(nowNs);
        } else if (phase == Phase.STEPPING && step == progress.decidedStep() && lost.isEmpty()) {
            // A computation that started during the update also awaits the buckets that were already updated.
            Arrays.stream(updated).forEach(this::onWeightsArrived);
            afterUpdate(step, nowNs);
        }
    }

    private void afterUpdate(long step, long nowNs) {
        // Digest the weights before they are overwritten.
        digest(progress.isWeightsDigestDue(spec));
        if (isSnapshotDue(step)) {
            startSnapshot();
        }
        if (progress.decidedStep() >= context.plan().lastStep()) {
            setPhase(Phase.FINISHING);
            tryValidate();
            reports.reportFinished();
            return;
        }
        if (context.stateFetcher().hasCaughtUp()) {
            port.report(new StepNotice.Settled(generation()));
        }
        tryCompute(nowNs);
        tryReduceAll();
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
            case FINISHING ->
                (item.kind() == ItemKind.WEIGHTS || item.kind() == ItemKind.SHARED) && validation.isScheduled();
            case IDLE, STOPPED -> false;
        };
    }

    /** Called while items are arriving, to postpone resend requests. */
    public void onArriving(long nowNs) {
        // A background state transfer does not show that the step's own items are arriving.
        if (phase != Phase.STEPPING || context.stateFetcher().isComplete()) {
            resendTimer.onProgress(nowNs);
        }
    }

    /** Called when a claimed item has arrived in full. */
    public void onItem(int peer, Item item, long nowNs) {
        if (!phaseAccepts(item)) {
            return;
        }
        int b = item.bucket();
        if (item.kind() != ItemKind.STATE || phase == Phase.CATCHING_UP) {
            resendTimer.onProgress(nowNs);
        }
        switch (item.kind()) {
            case GRADIENT -> {
                StepState state = context.stateFor(item.step());
                if (state.step == item.step()) {
                    state.addRoot(b, item.node());
                    if (phase == Phase.STEPPING) {
                        reductions.tryReduce(b);
                    }
                }
            }
            case REDUCED -> {
                if (item.step() == context.current().step) {
                    reductions.forward(b);
                    tryPrepare(nowNs);
                }
            }
            case WEIGHTS, SHARED -> {
                if (item.kind() == ItemKind.SHARED) {
                    sharing.onWritten(item.step(), b);
                } else {
                    buckets.setWeightsVersion(b, item.step());
                    sender.sendWeights(item.step(), b);
                }
                if (item.step() == progress.decidedStep()) {
                    onWeightsArrived(b);
                }
                checkCaughtUp(nowNs);
                tryCompute(nowNs);
            }
            case STATE -> {
                buckets.setStateVersion(b, item.step());
                onStateArrived(b);
                checkCaughtUp(nowNs);
                tryPrepare(nowNs);
            }
            case PREPARED -> throw new IllegalArgumentException("a Prepared item must be passed to onPrepared");
        }
    }

    public void onPrepared(int peer, Prepared prepared, long nowNs) {
        if (!claim(peer, Item.prepared(prepared.step()))) {
            return;
        }
        context.stateFor(prepared.step()).prepared[peer] = prepared;
        resendTimer.onProgress(nowNs);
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
            if (failure != null && failure.generation() == generation() && phase != Phase.STOPPED) {
                port.report(failure);
            }
        }
        if (phase == Phase.CATCHING_UP && resendTimer.isDue(nowNs)) {
            requestBase(nowNs);
        } else if (phase == Phase.STEPPING) {
            tickStepping(nowNs);
        } else if (phase == Phase.FINISHING && resendTimer.isDue(nowNs)) {
            resendTimer.onRequestSent(nowNs);
            if (validation.isScheduled()) {
                admission.missing().sendRequests(port);
            }
            reports.reportFinished();
        } else if (phase == Phase.STOPPED && resendTimer.isDue(nowNs)) {
            // If the coordinator died after sending Stop, the new coordinator still treats this generation as running.
            resendTimer.onRequestSent(nowNs);
            port.report(new StepNotice.Overdue(generation(), context.current().step, List.of()));
        }
    }

    private StepNotice.Heartbeat heartbeat() {
        Progress deviceProgress = port.progress();
        boolean stepping = phase == Phase.STEPPING
                && context.current().step <= context.plan().lastStep();
        if (deviceProgress.activity() == Activity.IDLE && isBlockedOnSnapshot()) {
            deviceProgress = deviceProgress.withActivity(Activity.SAVING);
        } else if (deviceProgress.activity() == Activity.IDLE && stepping && !blocks.hasCurrentStep()) {
            deviceProgress = deviceProgress.withActivity(Activity.WAITING_FOR_DATA);
        }
        boolean inGeneration = phase == Phase.STEPPING || phase == Phase.FINISHING;
        long savedThrough = inGeneration
                ? snapshots.savedThrough(buckets.isUpdating() ? progress.decidedStep() - 1 : progress.decidedStep())
                : -1;
        boolean isWaitingForPeers =
                inGeneration && !deviceProgress.activity().isWork() && (stepping || validation.canStart());
        return new StepNotice.Heartbeat(
                generation(),
                deviceProgress,
                savedThrough,
                isWaitingForPeers ? admission.missing().peers() : List.of());
    }

    private void tickStepping(long nowNs) {
        if (context.current().step > context.plan().lastStep()) {
            return;
        }
        if (resendTimer.isDue(nowNs)) {
            resendTimer.onRequestSent(nowNs);
            admission.missing().sendRequests(port);
            blocks.requestAgain(nowNs);
        }
        reports.resendStable(nowNs);
        audit.onTick(nowNs);
        tryCompute(nowNs);
        if (!context.isPrepared()) {
            long decided = progress.decidedStep();
            context.stateFetcher()
                    .requestStates(
                            context.plan(),
                            decided,
                            b -> buckets.hasWeights(b, decided) && !buckets.hasState(b, decided),
                            port,
                            nowNs);
        }
    }
}
