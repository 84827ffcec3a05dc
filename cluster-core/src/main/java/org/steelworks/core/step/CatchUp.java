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
    private final RepairTimer repair;
    private final StepPort port;

    CatchUp(MemberContext context, StepProgress progress, BucketVersions buckets, RepairTimer repair, StepPort port) {
        this.context = context;
        this.progress = progress;
        this.buckets = buckets;
        this.repair = repair;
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
        MissingItems missing = new MissingItems(context.members());
        BitSet notFetched = notFetched();
        for (int b = 0; b < buckets.count(); b++) {
            int source = notFetched.get(b)
                    ? context.exchange().sender(context.index(), b)
                    : context.plan().sources()[b];
            if (buckets.isUpdating(b) || (source >= 0 && buckets.isLoading(b))) {
                continue;
            }
            if (context.keeps(b)) {
                if (!buckets.hasState(b, progress.decided())) {
                    loadOrRequest(source, b, loadStates, missing, Item.state(progress.decided(), b));
                }
            } else if (!buckets.hasWeights(b, progress.decided())) {
                loadOrRequest(source, b, loadWeights, missing, Item.weights(progress.decided(), b));
            }
        }
        if (startLoads) {
            loadStates.removeIf(b -> !buckets.startLoad(b, true));
            loadWeights.removeIf(b -> !buckets.startLoad(b, false));
            if (!loadStates.isEmpty() || !loadWeights.isEmpty()) {
                port.load(context.generation(), context.plan().base(), loadStates, loadWeights);
            }
        }
        missing.ask(port);
        repair.onRequestSent(nowNs);
    }

    /**
     * Returns the checkpoint buckets that this machine does not download, because none of its members holds them. Their
     * weights come from peers, as they do after an optimizer step.
     */
    private BitSet notFetched() {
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
                && buckets.withoutWeightsOf(progress.decided()).isEmpty()
                && statesAtDecided();
    }

    private boolean statesAtDecided() {
        for (int b = 0; b < buckets.count(); b++) {
            if (context.keeps(b) && !buckets.hasState(b, progress.decided())) {
                return false;
            }
        }
        return true;
    }
}
