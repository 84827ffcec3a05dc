package org.steelworks.ops.run.files;

import org.steelworks.core.ledger.BlockTable;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.data.order.SampleOrder;

/** Finds the step in which a run next reads a shard. Pure. */
final class FirstRead {
    /** The search takes about a second at most. Ending it early only makes a rollback longer. */
    private static final long SEARCHED_SAMPLES = 1 << 22;

    private FirstRead() {}

    /** Returns a step s such that no step in ({@code after}, s] reads the shard. */
    static long stepBefore(String sha256, long after, DataLedger ledger, DataSpec.Order kind, long seed, int batch) {
        if (kind == DataSpec.Order.ORIGINAL) {
            // that order holds an epoch in memory, which a control node cannot spare
            return after;
        }
        BlockTable table = new BlockTable(ledger);
        int shard = table.shards().stream().map(ShardEntry::sha256).toList().indexOf(sha256);
        SampleOrder order = SampleOrder.of(kind, seed, ledger);
        long sample = after * batch;
        long end = sample + SEARCHED_SAMPLES;
        while (sample < end && table.locate(order.blockOf(sample)).shard() != shard) {
            sample++;
        }
        return sample / batch;
    }
}
