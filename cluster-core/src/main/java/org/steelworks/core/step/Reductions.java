package org.steelworks.core.step;

import java.util.List;
import java.util.Set;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafTree;

/**
 * Runs a member's part of the current step's gradient reduction. A root is a partial gradient sum over a subtree of
 * leaves.
 *
 * <p>The member sends its own roots to their receivers. As a relay, it sums the roots of its machine. As a bucket's
 * primary, it computes the final sum. It also forwards reduced gradients to the other replica holders.
 */
final class Reductions {
    private final MemberContext context;
    private final int bucketCount;
    private final StepPort port;
    /** The number of reductions running on the device. They sum in place in the buffers of received roots. */
    private int runningCount;
    /** The number of running reductions from older generations. No root may be accepted until they finish. */
    private int staleCount;

    Reductions(MemberContext context, int bucketCount, StepPort port) {
        this.context = context;
        this.bucketCount = bucketCount;
        this.port = port;
    }

    void onGenerationEnded() {
        staleCount = runningCount;
    }

    /** Records that a reduction or partial sum has finished on the device, successfully or not. */
    void onReductionEnded() {
        runningCount--;
        staleCount = Math.min(staleCount, runningCount);
    }

    /** Whether a peer's root is for this member, is still missing, and can be stored now. */
    boolean acceptsRoot(int peer, Item item) {
        return staleCount == 0
                && context.exchange().receiver(peer, item.bucket(), item.node()) == context.index()
                && !context.stateFor(item.step()).hasRoot(item.bucket(), item.node());
    }

    void onLocalRoot(int bucket, LeafTree.Node node) {
        Item item = Item.gradient(context.current().step, bucket, node);
        context.current().localRoots.add(item);
        int receiver = context.exchange().receiver(context.index(), bucket, node);
        if (receiver == context.index()) {
            context.current().addRoot(bucket, node);
            tryReduce(bucket);
        } else {
            port.send(receiver, item);
        }
    }

    void tryReduceAll() {
        for (int b = 0; b < bucketCount; b++) {
            tryReduce(b);
        }
    }

    /**
     * Starts a sum once its roots have arrived: the final reduction if this member is the bucket's primary, or the
     * machine's partial sum if it is the relay.
     */
    void tryReduce(int bucket) {
        Set<LeafTree.Node> present = context.current().roots.get(bucket);
        if (present == null) {
            return;
        }
        if (context.primary(bucket) != context.index()) {
            tryRelaySum(bucket, present);
        } else if (!context.current().reducing.get(bucket)
                && hasAll(present, context.exchange().primaryInputs(bucket))) {
            context.current().reducing.set(bucket);
            runningCount++;
            port.reduce(
                    context.generation(),
                    context.current().step,
                    bucket,
                    context.exchange().primaryInputs(bucket));
        }
    }

    private void tryRelaySum(int bucket, Set<LeafTree.Node> present) {
        for (ExchangePlan.Sum sum : context.exchange().relaySums(context.index(), bucket)) {
            if (hasAll(present, sum.parts())
                    && context.current()
                            .startedRelaySums
                            .add(Item.gradient(context.current().step, bucket, sum.node()))) {
                runningCount++;
                port.sum(context.generation(), context.current().step, bucket, sum);
            }
        }
    }

    private static boolean hasAll(Set<LeafTree.Node> present, List<ExchangePlan.Root> roots) {
        return roots.stream().allMatch(root -> present.contains(root.node()));
    }

    void onSummed(int bucket, LeafTree.Node node) {
        Item item = Item.gradient(context.current().step, bucket, node);
        context.current().localRoots.add(item);
        port.send(context.primary(bucket), item);
    }

    /** Records the squared norm and digest of a primary bucket's reduced gradient, and forwards the gradient. */
    void onReduced(int bucket, double squaredNorm, Digest128 digest) {
        context.current().gradSquaredNormByBucket.put(bucket, squaredNorm);
        context.current().gradientDigestByBucket.put(bucket, digest);
        forward(bucket);
    }

    /** Marks a bucket as reduced and sends it to the holders that get it from this member. */
    void forward(int bucket) {
        context.current().reduced.set(bucket);
        for (int peer : context.exchange().reducedGradientReceivers(context.index(), bucket)) {
            port.send(peer, Item.reduced(context.current().step, bucket));
        }
    }

    /** Whether this member has the reduced gradient of each bucket that it holds. */
    boolean isComplete() {
        for (int b = 0; b < bucketCount; b++) {
            if (context.holds(b) && !context.current().reduced.get(b)) {
                return false;
            }
        }
        return true;
    }

    /** Builds this member's Prepared message for the current step. */
    Prepared buildPrepared(Digest128[] weightDigests, ValidationLosses validationLosses, Prepared.Audit audit) {
        StepState state = context.current();
        int[] primaryBuckets = context.primaryBuckets();
        double[] gradSquaredNorms = new double[primaryBuckets.length];
        Digest128[] gradientDigests = new Digest128[primaryBuckets.length];
        for (int i = 0; i < primaryBuckets.length; i++) {
            gradSquaredNorms[i] = state.gradSquaredNormByBucket.get(primaryBuckets[i]);
            gradientDigests[i] = state.gradientDigestByBucket.get(primaryBuckets[i]);
        }
        return new Prepared(
                state.step,
                primaryBuckets,
                gradSquaredNorms,
                gradientDigests,
                context.leafRange().from(),
                state.leafResults,
                weightDigests,
                validationLosses,
                audit);
    }

    /** Adds the roots and the reduced gradient of a bucket that have not arrived yet. */
    void addMissing(MissingItems missing, int bucket) {
        boolean primary = context.primary(bucket) == context.index();
        if (primary && !context.current().reducing.get(bucket)) {
            addMissing(missing, bucket, context.exchange().primaryInputs(bucket));
        }
        for (ExchangePlan.Sum sum : context.exchange().relaySums(context.index(), bucket)) {
            addMissing(missing, bucket, sum.parts());
        }
        if (!primary && context.holds(bucket) && !context.current().reduced.get(bucket)) {
            missing.add(
                    context.exchange().sender(context.index(), bucket), Item.reduced(context.current().step, bucket));
        }
    }

    private void addMissing(MissingItems missing, int bucket, List<ExchangePlan.Root> roots) {
        for (ExchangePlan.Root root : roots) {
            if (root.from() != context.index() && !context.current().hasRoot(bucket, root.node())) {
                missing.add(root.from(), Item.gradient(context.current().step, bucket, root.node()));
            }
        }
    }
}
