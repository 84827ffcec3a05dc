package org.steelworks.core.simulation.invariant;

import java.util.BitSet;
import java.util.List;
import org.steelworks.core.simulation.SimWorker;

/** A machine fetches only the buckets that its workers hold, so they load no other part of a checkpoint. */
final class WorkersLoadOnlyFetchedBuckets implements Invariant {
    @Override
    public void onCheckpointLoad(SimWorker worker, List<Integer> buckets) {
        BitSet fetched = worker.machine().plan().generation().heldOn(worker.id.node());
        require(
                buckets.stream().allMatch(fetched::get),
                () -> worker.id + " loads a bucket that its machine did not fetch");
    }
}
