package org.steelworks.core.step;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;

/**
 * Synchronizes a member's weights and optimizer state to a new generation's starting step, by loading them from the
 * checkpoint or requesting them from peers.
 */
final class CatchUp {
    private final MemberContext context;
    private final StepProgress progress;
    private final BucketVersions buckets;
    private final ResendTimer resendTimer;
    private final StepPort port;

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
                loadOrRequest(source, b, loadWeights, missing, Item.weights(progress.decidedStep(), b));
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
