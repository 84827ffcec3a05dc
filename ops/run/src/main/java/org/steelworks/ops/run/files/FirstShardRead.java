package org.steelworks.ops.run.files;

import org.steelworks.core.ledger.BlockTable;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.data.order.SampleOrder;

/** Finds the step in which a run next reads a shard. Pure. */
final class FirstShardRead {
    /** Limits the search to about a second. Stopping early is safe: the run only rolls back further than necessary. */
    private static final long MAX_SEARCHED_SAMPLES = 1 << 22;

    private FirstShardRead() {}

    /**
     * Returns the last step before the run first reads the shard after step {@code afterStep}. The result may be too low,
     * but is never too high.
     */
    static long stepBefore(
            String sha256, long afterStep, DataLedger ledger, DataSpec.Order orderKind, long seed, int globalBatch) {
        if (orderKind == DataSpec.Order.ORIGINAL) {
            // Steel-LLM's sample order keeps a whole epoch in memory, which is too much for a control node.
            return afterStep;
        }
        BlockTable table = new BlockTable(ledger);
        int shard = table.shards().stream().map(ShardEntry::sha256).toList().indexOf(sha256);
        SampleOrder order = SampleOrder.of(orderKind, seed, ledger);
        long sample = afterStep * globalBatch;
        long end = sample + MAX_SEARCHED_SAMPLES;
        while (sample < end && table.locate(order.blockOf(sample)).shard() != shard) {
            sample++;
        }
        return sample / globalBatch;
    }
}
