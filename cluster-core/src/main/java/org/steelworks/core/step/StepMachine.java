package org.steelworks.core.step;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafRange;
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

    /** Steps whose blocks are asked for ahead of the one being computed. */
    public static final int BLOCKS_AHEAD = 2;

    /** Time between heartbeats. */
    public static final long HEARTBEAT_NS = 250_000_000L;

    private static final long RESEND_STABLE_NS = 1_000_000_000L;
    /** Steps between two words of how fast this member is. */
    private static final int SPEED_SAID_EVERY = 4;

    private final Member self;
    private final LeafTree tree;
    private final StepSpec science;
    private final OutcomeRule outcomes;
    private final StepPort port;
    private final RepairTimer repair = new RepairTimer();
    private final BucketVersions buckets;
    private final UnrecordedSteps unrecorded = new UnrecordedSteps();
    /** Leaves whose tokens are in memory, by step; never beyond {@link #BLOCKS_AHEAD}. */
    private final NavigableMap<Long, BitSet> blocks = new TreeMap<>();

    private Phase phase = Phase.IDLE;
    private long stoppedThrough;
    private GenerationPlan plan;
    /** Which way roots and weights go in the plan's generation. */
    private ExchangePlan exchange;

    private int me = -1;
    private long decided = -1;
    private long appliedSteps;
    private long decidedIn;
    private long prepared = -1;
    private long preparedIn;
    /** Number of the newest generation whose base was taken; 0 before the first. */
    private long enteredIn;

    private Decision decision;
    private StepState current;
    private StepState next;
    private Prepared lastPrepared;
    /** The least that the leaves of a step took since that was last said. */
    private long leavesNs = Long.MAX_VALUE;

    private final WeightDigests digests = new WeightDigests();
    private final ValidationTurn validation = new ValidationTurn();
    private final SnapshotTurn snapshots = new SnapshotTurn();
    /** What this member is to hold and gets while it takes part. */
    private final LateState late = new LateState();

    private final EarlyAsks earlyAsks = new EarlyAsks();
    /** Reductions under way on the device, which sum in the memory of the roots that arrived. */
    private int reductions;
    /** Those of them that belong to older generations: until they have ended no root may come in. */
    private int staleReductions;

    private long stepStartNs;
    private long stableSentNs;
    private long nextHeartbeatNs = Long.MIN_VALUE;
    /** The checkpoint or beginning that buckets were last loaded from, or null. */
    private Base loadedFrom;

    /**
     * @param self this life of this worker
     * @param science what the run's recipe says about steps
     */
    public StepMachine(Member self, StepSpec science, StepPort port) {
        this.self = self;
        this.science = science;
        this.tree = new LeafTree(science.leaves());
        this.outcomes = new OutcomeRule(science);
        this.port = port;
        this.buckets = new BucketVersions(science.buckets());
    }

    public Phase phase() {
        return phase;
    }

    public long decided() {
        return decided;
    }

    /** Number of the generation this member is in or was last in; 0 before the first. */
    public long generation() {
        return plan == null ? 0 : plan.generation().number();
    }

    /** This member's index in its generation, or -1. */
    public int index() {
        return me;
    }

    /** The plan in force, or null. */
    public GenerationPlan plan() {
        return plan;
    }

    /** Version of a bucket's compute weights; -1 while they are being replaced. */
    public long weightVersion(int bucket) {
        return buckets.weights(bucket);
    }

    // ---- inputs from the coordinator

    /** Ends generation {@code number} and older ones at this member; idempotent. */
    public StopReport onStop(long number) {
        stoppedThrough = Math.max(stoppedThrough, number);
        if (phase != Phase.IDLE && generation() <= stoppedThrough && phase != Phase.STOPPED) {
            phase = Phase.STOPPED;
            port.cancelCompute();
        }
        return report();
    }

    private StopReport report() {
        return new StopReport(
                decided,
                appliedSteps,
                decidedIn,
                prepared,
                preparedIn,
                held(),
                decided < 0 ? new BitSet() : buckets.weightsSoonOf(decided),
                enteredIn,
                decision,
                unrecorded.decisions());
    }

    /** Buckets whose state this member has as of its decided step, once updates and loads under way are done. */
    BitSet held() {
        return decided < 0 ? new BitSet() : buckets.statesSoonOf(decided);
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
        boolean outdated = newPlan.data().outdates(report());
        staleReductions = reductions;
        plan = newPlan;
        earlyAsks.clear();
        exchange = new ExchangePlan(newPlan.generation(), tree);
        me = newPlan.generation().indexOf(self);
        if (computing) {
            port.cancelCompute();
        }
        if (me < 0) {
            phase = Phase.IDLE;
            return;
        }
        adoptBase(outdated);
        snapshots.generation();
        if (snapshots.isStale(newPlan.savesSince())) {
            port.cancelSnapshot();
        }
        late.enter(newPlan, me, held()::get);
        onRecorded(newPlan.recordedThrough());
        current = new StepState(decided + 1, members());
        next = new StepState(decided + 2, members());
        lastPrepared = null;
        leavesNs = Long.MAX_VALUE;
        blocks.clear();
        phase = Phase.CATCHING_UP;
        repair.reset(nowNs);
        fetchMissing(nowNs, true);
        checkCaughtUp(nowNs);
    }

    /** Ledger and metrics have all steps up to {@code step}. */
    public void onRecorded(long step) {
        unrecorded.recorded(step);
    }

    /** The coordinator names the step of a timed checkpoint. If that comes too late, this member's heartbeats show it. */
    public void onSave(long generation, long step) {
        if (generation == generation() && step > decided && (step > prepared || !snapshots.isWriting())) {
            snapshots.name(step);
        }
    }

    /** @param outdated whether this member's state comes of samples that the run has no more */
    private void adoptBase(boolean outdated) {
        Base base = plan.base();
        long target = base.step();
        boolean fromMembers = base.source() == Base.Source.MEMBERS;
        Decision known = plan.decision();
        boolean behind = !outdated && decided == target - 1 && prepared == target && preparedIn == plan.decidedIn();
        if (fromMembers && behind && known != null) {
            applyDecision(StableStep.unmeasured(known), buckets.statesOf(decided));
            decidedIn = plan.decidedIn();
        } else if (!fromMembers || decided != target || outdated) {
            // what an earlier generation loaded from the same checkpoint, or is still loading, stays valid
            if (decided != target || outdated || !base.equals(loadedFrom)) {
                buckets.forgetAll();
                validation.forget();
            }
            loadedFrom = fromMembers ? null : base;
            decision = known;
            decidedIn = plan.decidedIn();
            unrecorded.clear();
        }
        decided = target;
        prepared = target;
        enteredIn = generation();
        appliedSteps = base.appliedSteps();
        digests.clear();
        validation.want(null);
        if (known != null && target > plan.recordedThrough() && unrecorded.last() < target) {
            decision = known;
            decidedIn = plan.decidedIn();
            unrecorded.add(StableStep.unmeasured(known));
        }
    }

    // ---- catching up

    private void fetchMissing(long nowNs, boolean first) {
        if (buckets.isDraining()) {
            return;
        }
        List<Integer> loadStates = new ArrayList<>();
        List<Integer> loadWeights = new ArrayList<>();
        MissingItems missing = new MissingItems(members());
        for (int b = 0; b < buckets.count(); b++) {
            int source = plan.sources()[b];
            if (buckets.isUpdating(b) || (source >= 0 && buckets.isLoading(b))) {
                continue;
            }
            if (keeps(b)) {
                if (!buckets.hasState(b, decided)) {
                    pick(source, b, loadStates, missing, Item.state(decided, b));
                }
            } else if (!buckets.hasWeights(b, decided)) {
                pick(source, b, loadWeights, missing, Item.weights(decided, b));
            }
        }
        if (first) {
            loadStates.removeIf(b -> !buckets.startLoad(b, true));
            loadWeights.removeIf(b -> !buckets.startLoad(b, false));
            if (!loadStates.isEmpty() || !loadWeights.isEmpty()) {
                port.load(generation(), plan.base(), loadStates, loadWeights);
            }
        }
        missing.ask(port);
        repair.asked(nowNs);
    }

    private static void pick(int source, int bucket, List<Integer> loads, MissingItems missing, Item item) {
        if (source < 0) {
            loads.add(bucket);
        } else {
            missing.add(source, item);
        }
    }

    private void checkCaughtUp(long nowNs) {
        if (phase != Phase.CATCHING_UP || buckets.isUpdating() || buckets.isLoading()) {
            return;
        }
        if (!weightsAtDecided() || !statesAtDecided() || waitsForSnapshot()) {
            return;
        }
        phase = decided >= plan.lastStep() ? Phase.FINISHING : Phase.STEPPING;
        port.report(new StepNotice.Ready(generation()));
        // whoever has come copies state: what there is of it has to be equal first
        boolean shared = plan.base().source() == Base.Source.MEMBERS && members() > 1 && phase == Phase.STEPPING;
        digest(isDigested() || shared);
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
            reportFinished();
        } else {
            beginStep(nowNs);
        }
    }

    private boolean mustSaveBase() {
        return plan.snapshotBase() && !snapshots.has(decided, plan.savesSince());
    }

    private boolean savesAfter(long step) {
        return science.snapshotDue().test(step) || snapshots.isNamed(step);
    }

    /** Whether this member cannot continue, or the run cannot end, until the snapshot under way has ended. */
    private boolean waitsForSnapshot() {
        return snapshots.isWriting()
                && switch (phase) {
                    case CATCHING_UP -> mustSaveBase();
                    case STEPPING -> savesAfter(current.step);
                    case FINISHING -> true;
                    case IDLE, STOPPED -> false;
                };
    }

    private void snapshot() {
        int[] own = plan.generation().primaryOf(me);
        if (own.length > 0) {
            snapshots.begin(decided, generation());
            port.snapshot(generation(), decided, appliedSteps, own);
        }
    }

    /** The snapshot is written or has failed, and the coordinator was told. */
    public void onSnapshotEnded(long nowNs) {
        snapshots.end();
        checkCaughtUp(nowNs);
        tryPrepare(nowNs);
    }

    private void wantValidation(boolean unrecorded) {
        boolean due = unrecorded && science.validationDue().test(decided);
        validation.want(due ? ValidationLosses.share(science.validationBatches(), me, members()) : null);
    }

    /** As soon as all weights are those of the decided step. */
    private void tryValidate() {
        boolean ready = phase == Phase.STEPPING || phase == Phase.FINISHING;
        if (ready && validation.due() && !buckets.isUpdating() && weightsAtDecided()) {
            port.validate(generation(), decided, validation.begin());
        }
    }

    /** The loss of the weights of {@code step} on one of this member's batches of the validation sets. */
    public void onValidated(long generation, long step, int batch, double loss, long nowNs) {
        if (generation != generation() || step != decided || !validation.done(batch, loss)) {
            return;
        }
        repair.reset(nowNs);
        tryValidate();
        if (phase == Phase.FINISHING) {
            reportFinished();
        } else if (phase == Phase.STEPPING) {
            stepStartNs = nowNs;
            tryCompute(nowNs);
        }
    }

    /** Before anything overwrites them: the weights of every n-th step are digested for the ledger, and copies are compared. */
    private void digestIfDue() {
        digest(isDigested());
    }

    /** Whether the ledger has a digest of the weights after the last decided step. */
    private boolean isDigested() {
        return decided > 0 && decided % science.weightsDigestEvery() == 0;
    }

    private void digest(boolean due) {
        if (!due) {
            digests.clear();
            return;
        }
        IntStream copies =
                buckets.statesOf(decided).stream().filter(b -> plan.generation().primary(b) != me);
        port.digestWeights(
                generation(), decided, digests.begin(plan.generation().primaryOf(me), copies));
    }

    /** Digests of the weights after {@code step}, of the buckets that were asked for. */
    public void onDigested(long generation, long step, Digest128[] made, long nowNs) {
        if (generation != generation() || step != decided || !digests.outstanding()) {
            return;
        }
        digests.made(made);
        if (phase == Phase.FINISHING) {
            reportFinished();
        } else {
            tryPrepare(nowNs);
        }
    }

    private boolean weightsAtDecided() {
        return awaitedWeights().isEmpty();
    }

    /** Buckets whose weights of the decided step their primaries have yet to send. */
    private BitSet awaitedWeights() {
        return buckets.withoutWeightsOf(decided);
    }

    /** Whether this member updates a bucket itself, or will once its state has been copied. */
    private boolean keeps(int bucket) {
        return plan.generation().holds(me, bucket) && !late.lacks(bucket);
    }

    private boolean statesAtDecided() {
        for (int b = 0; b < buckets.count(); b++) {
            if (keeps(b) && !buckets.hasState(b, decided)) {
                return false;
            }
        }
        return true;
    }

    /** A bucket came from the base's source. That may have been asked for in an earlier generation with the same base. */
    public void onLoaded(int bucket, boolean state, long nowNs) {
        if (endWrite(nowNs)) {
            return;
        }
        buckets.loaded(bucket, state, decided);
        if (state) {
            late.arrived(bucket);
        }
        checkCaughtUp(nowNs);
    }

    /** Counts a write's end; true where what it wrote was given up meanwhile. */
    private boolean endWrite(long nowNs) {
        boolean givenUp = buckets.isDraining();
        if (buckets.writeEnded() && phase == Phase.CATCHING_UP) {
            fetchMissing(nowNs, true);
            checkCaughtUp(nowNs);
        }
        return givenUp;
    }

    // ---- one step

    private void beginStep(long nowNs) {
        stepStartNs = nowNs;
        repair.reset(nowNs);
        wantBlocks();
        tryCompute(nowNs);
        tryAddAll();
    }

    private void wantBlocks() {
        long last = Math.min(plan.lastStep(), current.step + BLOCKS_AHEAD);
        port.wantBlocks(generation(), current.step, last, range());
    }

    /** The tokens of one leaf are in memory. */
    public void onBlock(long step, int leaf, long nowNs) {
        if (phase != Phase.STEPPING && phase != Phase.CATCHING_UP) {
            return;
        }
        if (step >= current.step && step <= current.step + BLOCKS_AHEAD) {
            blocks.computeIfAbsent(step, s -> new BitSet()).set(leaf);
            tryCompute(nowNs);
        }
    }

    private boolean blocksPresent() {
        BitSet present = blocks.get(current.step);
        return present != null && present.nextClearBit(range().from()) >= range().to();
    }

    private void tryCompute(long nowNs) {
        tryValidate();
        boolean free = phase == Phase.STEPPING
                && !current.computing
                && !validation.outstanding()
                && !buckets.isUpdating()
                && !unrecorded.isFull()
                && current.step <= plan.lastStep();
        if (free && blocksPresent()) {
            current.computing = true;
            current.computingNs = nowNs;
            current.blocksWaitNs = current.blocksMissedNs < 0 ? 0 : nowNs - current.blocksMissedNs;
            port.compute(generation(), current.step, range(), awaitedWeights());
        } else if (free && current.blocksMissedNs < 0) {
            current.blocksMissedNs = nowNs;
        }
    }

    /** One subtree root of this member's leaves is in its partial-sum memory. */
    public void onRootReady(long generation, long step, int bucket, LeafTree.Node node) {
        if (generation != generation() || phase != Phase.STEPPING || step != current.step) {
            return;
        }
        Item item = Item.gradient(step, bucket, node);
        current.ownRoots.add(item);
        int receiver = exchange.receiver(me, bucket, node);
        if (receiver == me) {
            current.roots.computeIfAbsent(bucket, b -> new HashSet<>()).add(node);
            tryAdd(bucket);
        } else {
            port.send(receiver, item);
        }
    }

    /** All leaves of this member are computed. */
    public void onLeavesDone(long generation, long step, LeafSums leaves, long nowNs) {
        if (generation != generation() || phase != Phase.STEPPING || step != current.step) {
            return;
        }
        current.leaves = leaves;
        sayHowFast(nowNs - current.computingNs);
        repair.reset(nowNs);
        tryPrepare(nowNs);
    }

    private void sayHowFast(long durationNs) {
        leavesNs = Math.min(leavesNs, durationNs);
        if (members() > 1 && current.step % SPEED_SAID_EVERY == 0) {
            port.report(new StepNotice.Computed(generation(), current.step, leavesNs));
            leavesNs = Long.MAX_VALUE;
        }
    }

    private void tryAddAll() {
        for (int b = 0; b < buckets.count(); b++) {
            tryAdd(b);
        }
    }

    /** Finishes a bucket's tree as its primary, or adds up what leaves this machine as its relay, once the roots are here. */
    private void tryAdd(int bucket) {
        Set<LeafTree.Node> present = current.roots.get(bucket);
        if (phase != Phase.STEPPING || present == null) {
            return;
        }
        if (plan.generation().primary(bucket) != me) {
            trySum(bucket, present);
        } else if (!current.reducing.get(bucket) && hasAll(present, exchange.gathered(bucket))) {
            current.reducing.set(bucket);
            reductions++;
            port.reduce(generation(), current.step, bucket, exchange.gathered(bucket));
        }
    }

    private void trySum(int bucket, Set<LeafTree.Node> present) {
        for (ExchangePlan.Sum sum : exchange.sums(me, bucket)) {
            if (hasAll(present, sum.parts()) && current.summing.add(Item.gradient(current.step, bucket, sum.node()))) {
                reductions++;
                port.sum(generation(), current.step, bucket, sum);
            }
        }
    }

    private static boolean hasAll(Set<LeafTree.Node> present, List<ExchangePlan.Root> roots) {
        return roots.stream().allMatch(root -> present.contains(root.node()));
    }

    /** Roots of this machine are added up and can leave it. */
    public void onSummed(long generation, long step, int bucket, LeafTree.Node node) {
        endReduction();
        if (generation == generation() && phase == Phase.STEPPING && step == current.step) {
            Item item = Item.gradient(step, bucket, node);
            current.ownRoots.add(item);
            port.send(plan.generation().primary(bucket), item);
        }
    }

    private void endReduction() {
        reductions--;
        staleReductions = Math.min(staleReductions, reductions);
    }

    /** A bucket this member is primary of is reduced. */
    public void onReduced(long generation, long step, int bucket, double square, Digest128 digest, long nowNs) {
        endReduction();
        if (generation != generation() || phase != Phase.STEPPING || step != current.step) {
            return;
        }
        current.reduced.set(bucket);
        current.squares.put(bucket, square);
        current.digests.put(bucket, digest);
        sendReduced(step, bucket);
        tryPrepare(nowNs);
    }

    private void sendReduced(long step, int bucket) {
        for (int peer : exchange.reducedTo(me, bucket)) {
            port.send(peer, Item.reduced(step, bucket));
        }
    }

    /**
     * A reduction or a sum ended without a result, because another member's root was gone from its memory. That member is dead or in a
     * newer generation, so this generation is over: the bucket, whose roots are spoilt, waits for the next one.
     */
    public void onReductionLost() {
        endReduction();
    }

    private void tryPrepare(long nowNs) {
        if (phase != Phase.STEPPING
                || current.leaves == null
                || digests.outstanding()
                || current.preparedBy(me)
                || late.holdsUp()
                || waitsForSnapshot()) {
            return;
        }
        for (int b = 0; b < buckets.count(); b++) {
            if (plan.generation().holds(me, b) && !current.reduced.get(b)) {
                return;
            }
        }
        int[] mine = plan.generation().primaryOf(me);
        double[] squares = new double[mine.length];
        Digest128[] gradients = new Digest128[mine.length];
        for (int i = 0; i < mine.length; i++) {
            squares[i] = current.squares.get(mine[i]);
            gradients[i] = current.digests.get(mine[i]);
        }
        Prepared share = new Prepared(
                current.step,
                mine,
                squares,
                gradients,
                range().from(),
                current.leaves,
                digests.own(),
                validation.losses());
        current.prepared[me] = share;
        lastPrepared = share;
        giveUpOthersState();
        prepared = current.step;
        preparedIn = generation();
        repair.reset(nowNs);
        for (int peer = 0; peer < members(); peer++) {
            if (peer != me) {
                port.sendPrepared(peer, share);
            }
        }
        late.askWeights(plan, current.step, port);
        tryDecide(nowNs);
    }

    /**
     * From here on this member may have to apply the step from the reduced gradients of the buckets it holds: what it
     * has of other buckets from an older generation must not count as held.
     */
    private void giveUpOthersState() {
        for (int b = 0; b < buckets.count(); b++) {
            if (!plan.generation().holds(me, b)) {
                buckets.forgetState(b);
            }
        }
    }

    private void tryDecide(long nowNs) {
        if (phase != Phase.STEPPING || !current.allPrepared()) {
            return;
        }
        List<Prepared> shares = Arrays.asList(current.prepared);
        if (copyDiffers(shares)) {
            return;
        }
        OutcomeRule.Outcome outcome =
                outcomes.decide(current.step, appliedSteps, plan.skipStep() == current.step, shares);
        if (!outcome.finite() && plan.skipStep() != current.step) {
            reportNonFinite(outcome);
            return;
        }
        Double validationLoss =
                ValidationLosses.mean(shares.stream().map(Prepared::validation).toList());
        unrecorded.measured(decided, isDigested() ? outcomes.weightsDigest(shares) : null, validationLoss);
        Decision outcomeDecision =
                decided == 0 ? outcome.decision().withValidationLossBefore(validationLoss) : outcome.decision();
        long durationNs = nowNs - stepStartNs;
        decided = current.step;
        decidedIn = generation();
        sendStable(decided - 1);
        appliedSteps = outcomeDecision.appliedSteps();
        BitSet held = new BitSet();
        for (int b = 0; b < buckets.count(); b++) {
            held.set(b, keeps(b));
        }
        late.decided();
        applyDecision(new StableStep(outcomeDecision, durationNs, current.blocksWaitNs), held);
        // now, not with the update: a member that holds nothing has none to wait for and would begin the next step
        // first
        wantValidation(true);
        advance(nowNs);
    }

    /** Compares this member's copies with their primaries', where the step before was digested. */
    private boolean copyDiffers(List<Prepared> shares) {
        for (int peer = 0; peer < shares.size(); peer++) {
            int bucket = digests.differing(shares.get(peer));
            if (bucket >= 0) {
                port.report(new StepNotice.Differs(generation(), decided, bucket, peer));
                return true;
            }
        }
        return false;
    }

    private void reportNonFinite(OutcomeRule.Outcome outcome) {
        if (!current.reportedNonFinite) {
            current.reportedNonFinite = true;
            port.report(new StepNotice.NonFinite(
                    generation(), current.step, outcome.decision().gradientDigest(), outcome.reason()));
        }
    }

    /** Reports what is stable: all Prepared of the following step are in, so it can never be lost any more. */
    private void sendStable(long through) {
        if (me != 0) {
            return;
        }
        port.report(new StepNotice.Stable(generation(), decided, unrecorded.through(through)));
    }

    private void applyDecision(StableStep step, BitSet of) {
        decision = step.decision();
        validation.forget();
        unrecorded.add(step);
        port.apply(decision, buckets.update(of));
    }

    private void advance(long nowNs) {
        current = next;
        next = new StepState(current.step + 1, members());
        blocks.headMap(current.step).clear();
        stepStartNs = nowNs;
        repair.reset(nowNs);
        if (current.step <= plan.lastStep()) {
            wantBlocks();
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
        earlyAsks.applied(step, this::sendIfThere);
        if (phase == Phase.CATCHING_UP) {
            fetchMissing(nowNs, false);
            checkCaughtUp(nowNs);
        } else if (phase == Phase.STEPPING && step == decided && lost.isEmpty()) {
            afterUpdate(step, nowNs);
        }
    }

    private void afterUpdate(long step, long nowNs) {
        digestIfDue();
        sendWeights(step);
        if (savesAfter(step)) {
            snapshot();
        }
        if (decided >= plan.lastStep()) {
            phase = Phase.FINISHING;
            tryValidate();
            reportFinished();
            return;
        }
        if (late.settled()) {
            port.report(new StepNotice.Settled(generation()));
        }
        tryCompute(nowNs);
        tryAddAll();
    }

    private void sendWeights(long step) {
        for (int b = 0; b < buckets.count(); b++) {
            if (keeps(b)) {
                sendWeights(step, b);
            }
        }
    }

    private void sendWeights(long step, int bucket) {
        for (int peer : exchange.weightsTo(me, bucket)) {
            port.send(peer, Item.weights(step, bucket));
        }
    }

    private void reportFinished() {
        if (digests.outstanding() || validation.outstanding()) {
            return;
        }
        sendStable(decided - 1);
        boolean known = decision != null && decision.step() == decided;
        StableStep last = known ? unrecorded.lastOr(decided, decision).of(decision) : null;
        port.report(new StepNotice.Finished(
                generation(),
                decided,
                last,
                Arrays.stream(plan.generation().primaryOf(me)).boxed().toList(),
                isDigested() ? List.of(digests.own()) : List.of(),
                validation.losses()));
    }

    // ---- frames of peers

    /** Whether this member has use for an item; the memory it goes to counts as being replaced from now on. */
    public boolean wants(int peer, Item item) {
        if (!takes(item)) {
            return false;
        }
        int b = item.bucket();
        boolean ahead = item.step() == current.step || (item.step() == next.step && current.preparedBy(me));
        return switch (item.kind()) {
            case GRADIENT ->
                ahead && staleReductions == 0 && exchange.receiver(peer, b, item.node()) == me && !hasRoot(item);
            case REDUCED ->
                item.step() == current.step
                        && !buckets.isWritten()
                        && exchange.comesFrom(me, b) == peer
                        && plan.generation().holds(me, b)
                        && !current.reduced.get(b);
            case WEIGHTS -> wantsWeights(item);
            case STATE -> wantsState(item);
            case PREPARED -> {
                StepState state = item.step() == current.step ? current : next;
                yield state.step == item.step() && !state.preparedBy(peer);
            }
        };
    }

    private boolean wantsState(Item item) {
        int b = item.bucket();
        if (phase == Phase.STEPPING) {
            return late.lacks(b) && item.step() == decided && buckets.hasWeights(b, decided);
        }
        boolean wanted = phase == Phase.CATCHING_UP
                && !buckets.isDraining()
                && item.step() == decided
                && keeps(b)
                && !buckets.isUpdating(b)
                && !buckets.isLoading(b)
                && !buckets.hasState(b, decided);
        if (wanted) {
            buckets.forget(b);
        }
        return wanted;
    }

    /** The weights of the last step are of use where they are still to be validated. */
    private boolean takes(Item item) {
        return switch (phase) {
            case STEPPING, CATCHING_UP -> true;
            case FINISHING -> item.kind() == ItemKind.WEIGHTS && validation.due();
            case IDLE, STOPPED -> false;
        };
    }

    private boolean hasRoot(Item item) {
        StepState state = item.step() == current.step ? current : next;
        Set<LeafTree.Node> present = state.roots.get(item.bucket());
        return present != null && present.contains(item.node());
    }

    private boolean wantsWeights(Item item) {
        int b = item.bucket();
        // those of the next step may be there already, and on their way to others: what comes twice must not replace
        // them
        boolean lacks = phase == Phase.CATCHING_UP ? !buckets.hasWeights(b, decided) : buckets.weights(b) < decided;
        // an update under way makes them, and would change these once more
        boolean now = item.step() == decided && lacks && !buckets.isUpdating(b) && !buckets.isLoading(b);
        boolean soon = item.step() == current.step && current.preparedBy(me) && !buckets.hasWeights(b, item.step());
        boolean wanted = !buckets.isDraining() && (now || soon) && !keeps(b);
        if (wanted) {
            buckets.forget(b);
        }
        return wanted;
    }

    /** Items are on their way: what is missing will come without being asked for. */
    public void onArriving(long nowNs) {
        // late state says nothing of what a step needs
        if (phase != Phase.STEPPING || late.isComplete()) {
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
                StepState state = item.step() == current.step ? current : next;
                if (state.step == item.step()) {
                    state.roots.computeIfAbsent(b, k -> new HashSet<>()).add(item.node());
                    tryAdd(b);
                }
            }
            case REDUCED -> {
                if (item.step() == current.step) {
                    current.reduced.set(b);
                    sendReduced(item.step(), b);
                    tryPrepare(nowNs);
                }
            }
            case WEIGHTS -> {
                buckets.weightsAreOf(b, item.step());
                if (item.step() == decided) {
                    port.weightsArrived(b);
                }
                sendWeights(item.step(), b);
                checkCaughtUp(nowNs);
                tryCompute(nowNs);
            }
            case STATE -> {
                buckets.stateIsOf(b, item.step());
                late.arrived(b);
                checkCaughtUp(nowNs);
                tryPrepare(nowNs);
            }
            case PREPARED -> throw new IllegalArgumentException("Prepared comes in by onPrepared");
        }
    }

    /** A peer's Prepared. */
    public void onPrepared(int peer, Prepared share, long nowNs) {
        if (!wants(peer, Item.prepared(share.step()))) {
            return;
        }
        StepState state = share.step() == current.step ? current : next;
        state.prepared[peer] = share;
        repair.progress(nowNs);
        tryDecide(nowNs);
    }

    /** A peer lacks items: those this member has are sent again. */
    public void onAsked(int peer, List<Item> missing) {
        if (phase == Phase.IDLE || phase == Phase.STOPPED) {
            return;
        }
        for (Item item : missing) {
            if (item.kind() == ItemKind.PREPARED) {
                if (lastPrepared != null && lastPrepared.step() == item.step()) {
                    port.sendPrepared(peer, lastPrepared);
                }
            } else if (!sendIfThere(peer, item) && item.step() >= decided) {
                earlyAsks.add(peer, item);
            }
        }
    }

    private boolean sendIfThere(int peer, Item item) {
        boolean there = has(item);
        if (there) {
            port.send(peer, item);
        }
        return there;
    }

    private boolean has(Item item) {
        int b = item.bucket();
        if (b < 0 || b >= buckets.count()) {
            return false;
        }
        return switch (item.kind()) {
            case GRADIENT -> current.ownRoots.contains(item);
            case REDUCED -> item.step() == current.step && current.reduced.get(b);
            case WEIGHTS -> buckets.hasWeights(b, item.step()) && !buckets.isUpdating(b);
            case STATE -> buckets.hasState(b, item.step()) && !buckets.isUpdating(b);
            case PREPARED -> false;
        };
    }

    // ---- time

    /** Repairs what is missing for long and sends heartbeats. Call every few milliseconds. */
    public void onTick(long nowNs) {
        if (nowNs >= nextHeartbeatNs) {
            nextHeartbeatNs = nowNs + HEARTBEAT_NS;
            port.report(heartbeat());
        }
        if (phase == Phase.CATCHING_UP && repair.due(nowNs)) {
            fetchMissing(nowNs, false);
        } else if (phase == Phase.STEPPING) {
            tickStepping(nowNs);
        } else if (phase == Phase.FINISHING && repair.due(nowNs)) {
            repair.asked(nowNs);
            if (validation.due()) {
                missing().ask(port);
            }
            reportFinished();
        } else if (phase == Phase.STOPPED && repair.due(nowNs)) {
            // A coordinator that died after saying Stop leaves a successor that takes this generation for a running
            // one.
            repair.asked(nowNs);
            port.report(new StepNotice.Overdue(generation(), current.step, List.of()));
        }
    }

    private StepNotice.Heartbeat heartbeat() {
        Progress progress = port.progress();
        boolean stepping = phase == Phase.STEPPING && current.step <= plan.lastStep();
        if (progress.activity() == Activity.IDLE && waitsForSnapshot()) {
            progress = progress.withActivity(Activity.SAVING);
        } else if (progress.activity() == Activity.IDLE && stepping && !blocksPresent()) {
            progress = progress.withActivity(Activity.WAITING_FOR_DATA);
        }
        boolean inGeneration = phase == Phase.STEPPING || phase == Phase.FINISHING;
        long savedThrough = inGeneration ? snapshots.savedThrough(buckets.isUpdating() ? decided - 1 : decided) : -1;
        boolean waits = inGeneration && !progress.activity().isWork() && (stepping || validation.due());
        return new StepNotice.Heartbeat(
                generation(), progress, savedThrough, waits ? missing().peers() : List.of());
    }

    private void tickStepping(long nowNs) {
        if (current.step > plan.lastStep()) {
            return;
        }
        if (repair.due(nowNs)) {
            repair.asked(nowNs);
            missing().ask(port);
            if (!blocksPresent()) {
                wantBlocks();
            }
        }
        if (nowNs - stableSentNs > RESEND_STABLE_NS) {
            stableSentNs = nowNs;
            sendStable(decided - 1);
        }
        tryCompute(nowNs);
        if (!current.preparedBy(me)) {
            late.askStates(plan, decided, b -> buckets.hasWeights(b, decided), port, nowNs);
        }
    }

    /** What this member waits for from each peer right now. */
    private MissingItems missing() {
        MissingItems missing = new MissingItems(members());
        Generation generation = plan.generation();
        for (int b = 0; b < buckets.count(); b++) {
            int primary = generation.primary(b);
            if (!keeps(b) && !buckets.hasWeights(b, decided) && !soonHas(b)) {
                missing.add(late.lacks(b) ? primary : exchange.comesFrom(me, b), Item.weights(decided, b));
            }
            if (current.leaves == null) {
                continue;
            }
            if (primary == me && !current.reducing.get(b)) {
                addMissing(missing, b, exchange.gathered(b));
            }
            for (ExchangePlan.Sum sum : exchange.sums(me, b)) {
                addMissing(missing, b, sum.parts());
            }
            if (primary != me && generation.holds(me, b) && !current.reduced.get(b)) {
                missing.add(exchange.comesFrom(me, b), Item.reduced(current.step, b));
            }
        }
        if (current.preparedBy(me)) {
            for (int peer = 0; peer < members(); peer++) {
                if (!current.preparedBy(peer)) {
                    missing.add(peer, Item.prepared(current.step));
                }
            }
        }
        return missing;
    }

    private boolean soonHas(int bucket) {
        return current.preparedBy(me) && buckets.hasWeights(bucket, current.step);
    }

    private void addMissing(MissingItems missing, int bucket, List<ExchangePlan.Root> roots) {
        Set<LeafTree.Node> present = current.roots.getOrDefault(bucket, Set.of());
        for (ExchangePlan.Root root : roots) {
            if (root.from() != me && !present.contains(root.node())) {
                missing.add(root.from(), Item.gradient(current.step, bucket, root.node()));
            }
        }
    }

    private int members() {
        return plan.generation().members().size();
    }

    private LeafRange range() {
        return plan.generation().ranges().get(me);
    }
}
