package org.steelworks.core.step;

import java.util.List;
import java.util.Set;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafTree;

/**
 * A member's part in the gradient reduction of the current step. It routes the roots of its own subtrees, adds up roots as its machine's
 * relay, finishes the tree of each bucket whose primary it is, and forwards reduced buckets to their holders.
 */
final class Reductions {
    private final Seat seat;
    private final int buckets;
    private final StepPort port;
    /** The number of reductions running on the device. They sum in place in the buffers of received roots. */
    private int running;
    /** The number of running reductions from older generations. No root may be accepted until they finish. */
    private int stale;

    Reductions(Seat seat, int buckets, StepPort port) {
        this.seat = seat;
        this.buckets = buckets;
        this.port = port;
    }

    void generationEnded() {
        stale = running;
    }

    /** A reduction or a sum has ended on the device, with or without a result. */
    void ended() {
        running--;
        stale = Math.min(stale, running);
    }

    /** Whether a peer's root is for this member, is still missing, and can be stored now. */
    boolean acceptsRoot(int peer, Item item) {
        return stale == 0
                && seat.exchange().receiver(peer, item.bucket(), item.node()) == seat.index()
                && !seat.stateFor(item.step()).hasRoot(item.bucket(), item.node());
    }

    void onOwnRoot(int bucket, LeafTree.Node node) {
        Item item = Item.gradient(seat.current().step, bucket, node);
        seat.current().ownRoots.add(item);
        int receiver = seat.exchange().receiver(seat.index(), bucket, node);
        if (receiver == seat.index()) {
            seat.current().addRoot(bucket, node);
            tryAdd(bucket);
        } else {
            port.send(receiver, item);
        }
    }

    void tryAddAll() {
        for (int b = 0; b < buckets; b++) {
            tryAdd(b);
        }
    }

    /**
     * Starts a sum once its roots have arrived: the final reduction if this member is the bucket's primary, or the
     * machine's partial sum if it is the relay.
     */
    void tryAdd(int bucket) {
        Set<LeafTree.Node> present = seat.current().roots.get(bucket);
        if (present == null) {
            return;
        }
        if (seat.primary(bucket) != seat.index()) {
            trySum(bucket, present);
        } else if (!seat.current().reducing.get(bucket)
                && hasAll(present, seat.exchange().gathered(bucket))) {
            seat.current().reducing.set(bucket);
            running++;
            port.reduce(
                    seat.generation(),
                    seat.current().step,
                    bucket,
                    seat.exchange().gathered(bucket));
        }
    }

    private void trySum(int bucket, Set<LeafTree.Node> present) {
        for (ExchangePlan.Sum sum : seat.exchange().sums(seat.index(), bucket)) {
            if (hasAll(present, sum.parts())
                    && seat.current().summing.add(Item.gradient(seat.current().step, bucket, sum.node()))) {
                running++;
                port.sum(seat.generation(), seat.current().step, bucket, sum);
            }
        }
    }

    private static boolean hasAll(Set<LeafTree.Node> present, List<ExchangePlan.Root> roots) {
        return roots.stream().allMatch(root -> present.contains(root.node()));
    }

    void onSummed(int bucket, LeafTree.Node node) {
        Item item = Item.gradient(seat.current().step, bucket, node);
        seat.current().ownRoots.add(item);
        port.send(seat.primary(bucket), item);
    }

    /** This member has reduced a bucket as its primary. */
    void onReduced(int bucket, double square, Digest128 digest) {
        seat.current().squares.put(bucket, square);
        seat.current().digests.put(bucket, digest);
        forward(bucket);
    }

    /** Marks a bucket as reduced and sends it to the holders that get it from this member. */
    void forward(int bucket) {
        seat.current().reduced.set(bucket);
        for (int peer : seat.exchange().reducedTo(seat.index(), bucket)) {
            port.send(peer, Item.reduced(seat.current().step, bucket));
        }
    }

    /** Whether this member has the reduced gradient of each bucket that it holds. */
    boolean isComplete() {
        for (int b = 0; b < buckets; b++) {
            if (seat.holds(b) && !seat.current().reduced.get(b)) {
                return false;
            }
        }
        return true;
    }

    /** This member's Prepared for the current step. */
    Prepared share(Digest128[] weightDigests, ValidationLosses validationLosses) {
        StepState state = seat.current();
        int[] mine = seat.primaryBuckets();
        double[] squares = new double[mine.length];
        Digest128[] gradients = new Digest128[mine.length];
        for (int i = 0; i < mine.length; i++) {
            squares[i] = state.squares.get(mine[i]);
            gradients[i] = state.digests.get(mine[i]);
        }
        return new Prepared(
                state.step,
                mine,
                squares,
                gradients,
                seat.range().from(),
                state.leaves,
                weightDigests,
                validationLosses);
    }

    /** Adds the roots and the reduced gradient of a bucket that have not arrived yet. */
    void addMissing(MissingItems missing, int bucket) {
        boolean primary = seat.primary(bucket) == seat.index();
        if (primary && !seat.current().reducing.get(bucket)) {
            addMissing(missing, bucket, seat.exchange().gathered(bucket));
        }
        for (ExchangePlan.Sum sum : seat.exchange().sums(seat.index(), bucket)) {
            addMissing(missing, bucket, sum.parts());
        }
        if (!primary && seat.holds(bucket) && !seat.current().reduced.get(bucket)) {
            missing.add(seat.exchange().comesFrom(seat.index(), bucket), Item.reduced(seat.current().step, bucket));
        }
    }

    private void addMissing(MissingItems missing, int bucket, List<ExchangePlan.Root> roots) {
        for (ExchangePlan.Root root : roots) {
            if (root.from() != seat.index() && !seat.current().hasRoot(bucket, root.node())) {
                missing.add(root.from(), Item.gradient(seat.current().step, bucket, root.node()));
            }
        }
    }
}
