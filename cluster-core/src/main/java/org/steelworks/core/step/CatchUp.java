package org.steelworks.core.step;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;

/** Brings a member's buckets to the base of a new generation: loads them from the checkpoint, or asks peers for them. */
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

    /** @param startLoads whether to start loads too; requests to peers are repeated, loads are not */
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

    /** A machine fetches only the buckets of a checkpoint that it holds. The other weights take the same route as after a step. */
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

    /** Whether all weights, and the state of all buckets that this member keeps, are those of the base. */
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
