package org.steelworks.core.step;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;

/**
 * Synchronizes a member's weights and optimizer state to a new generation's starting step, by loading them from the
 * checkpoint or requesting them from peers.
 *
 * <p>Weights come through the machine's relay for each bucket, so they cross the network once per machine. A relay that
 * is cut off would keep its whole machine from becoming ready, and the coordinator would expel all those workers. After
 * a generation in which catching up stalled, a member therefore asks the sources itself until it has caught up.
 */
final class CatchUp {
    /**
     * This many requests without any result take over 2 s, which is well below the timeout for forming a generation.
     */
    private static final int STALLED_REQUESTS = 8;

    private final MemberContext context;
    private final StepProgress progress;
    private final BucketVersions buckets;
    private final ResendTimer resendTimer;
    private final StepPort port;

    private boolean usesRelays = true;
    private int missingWeights;
    /** The number of requests since {@link #missingWeights} last changed. */
    private int unansweredRequests;

    CatchUp(
            MemberContext context,
            StepProgress progress,
            BucketVersions buckets,
            ResendTimer resendTimer,
            StepPort port) {
        this.context = context;
        this.progress = progress;
        this.buckets = buckets;
        this.resendTimer = resendTimer;
        this.port = port;
    }

    void enterGeneration() {
        usesRelays &= unansweredRequests < STALLED_REQUESTS;
        unansweredRequests = 0;
    }

    void onComplete() {
        usesRelays = true;
        unansweredRequests = 0;
    }

    /**
     * Requests missing weights and optimizer state from peers.
     *
     * @param startLoads whether to also start local loads, which do not need to be retried
     */
    void fetchMissing(long nowNs, boolean startLoads) {
        if (buckets.isDraining()) {
            return;
        }
        List<Integer> loadStates = new ArrayList<>();
        List<Integer> loadWeights = new ArrayList<>();
        MissingItems missing = new MissingItems(context.memberCount());
        BitSet remoteBuckets = remoteBuckets();
        for (int b = 0; b < buckets.count(); b++) {
            int source = remoteBuckets.get(b)
                    ? context.exchange().sender(context.index(), b)
                    : context.plan().sources()[b];
            if (buckets.isUpdating(b) || (source >= 0 && buckets.isLoading(b))) {
                continue;
            }
            if (context.updatesLocally(b)) {
                if (!buckets.hasState(b, progress.decidedStep())) {
                    loadOrRequest(source, b, loadStates, missing, Item.state(progress.decidedStep(), b));
                }
            } else if (!buckets.hasWeights(b, progress.decidedStep())) {
                loadOrRequest(
                        weightsSource(source, b), b, loadWeights, missing, Item.weights(progress.decidedStep(), b));
            }
        }
        if (startLoads) {
            loadStates.removeIf(b -> !buckets.startLoad(b, true));
            loadWeights.removeIf(b -> !buckets.startLoad(b, false));
            if (!loadStates.isEmpty() || !loadWeights.isEmpty()) {
                port.load(context.generation(), context.plan().base(), loadStates, loadWeights);
            }
        }
        missing.sendRequests(port);
        resendTimer.onRequestSent(nowNs);
        int stillMissing =
                buckets.bucketsWithoutWeightsAt(progress.decidedStep()).cardinality();
        unansweredRequests = stillMissing == missingWeights ? unansweredRequests + 1 : 0;
        missingWeights = stillMissing;
    }

    /** @param source the member that has the bucket, or -1 if this member loads it */
    private int weightsSource(int source, int bucket) {
        int relay = context.exchange().localRelay(context.index(), bucket);
        return source >= 0 && usesRelays && relay != context.index() ? relay : source;
    }

    /**
     * Returns the checkpoint buckets that this machine does not download, because none of its members holds them. Their
     * weights come from peers, as they do after an optimizer step.
     */
    private BitSet remoteBuckets() {
        if (context.plan().base().source() != Base.Source.CHECKPOINT) {
            return new BitSet();
        }
        Generation generation = context.plan().generation();
        BitSet others = generation.heldOn(
                generation.members().get(context.index()).worker().node());
        others.flip(0, buckets.count());
        return others;
    }

    private static void loadOrRequest(int source, int bucket, List<Integer> loads, MissingItems missing, Item item) {
        if (source < 0) {
            loads.add(bucket);
        } else {
            missing.add(source, item);
        }
    }

    /**
     * Whether all weights, and the optimizer state of all locally updated buckets, are at the generation's starting
     * step.
     */
    boolean isComplete() {
        return !buckets.isUpdating()
                && !buckets.isLoading()
                && buckets.bucketsWithoutWeightsAt(progress.decidedStep()).isEmpty()
                && hasAllOptimizerState();
    }

    private boolean hasAllOptimizerState() {
        for (int b = 0; b < buckets.count(); b++) {
            if (context.updatesLocally(b) && !buckets.hasState(b, progress.decidedStep())) {
                return false;
            }
        }
        return true;
    }
}
