package org.steelworks.data.shard;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.steelworks.core.ledger.BlockAddress;
import org.steelworks.core.ledger.BlockTable;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.data.order.SampleOrder;
import org.steelworks.data.plan.SampleRange;
import org.steelworks.data.shard.format.InvalidShard;

/** Reads the token IDs of a run's samples. Thread-safe if callers do not share output arrays. */
public final class BlockSource {
    /** Disables the ID range check, for samples that hold more than plain token IDs. */
    public static final int NO_ID_LIMIT = Integer.MAX_VALUE;

    private final BlockTable table;
    private final SampleOrder order;
    private final List<ShardSet.Member> shards = new ArrayList<>();
    private final int blockLength;
    private final int idLimit;

    /**
     * Connects a ledger with the files that hold its shards.
     *
     * @param order the sample order for the same ledger
     * @param idLimit the number of embedding rows, which token IDs must stay below, or {@link #NO_ID_LIMIT}
     * @throws InvalidShard if a shard of the ledger is missing from its set
     */
    public BlockSource(ShardMixture files, DataLedger ledger, SampleOrder order, int idLimit) throws InvalidShard {
        if (files.sets().size() != ledger.sets().size()) {
            throw new InvalidShard(
                    "data.train names " + files.sets().size() + " shard sets, but the run's data ledger has "
                            + ledger.sets().size() + ": resume with the sets that the run began with");
        }
        this.table = new BlockTable(ledger);
        this.order = order;
        this.idLimit = idLimit;
        List<ShardEntry> entries = table.shards();
        for (int i = 0; i < entries.size(); i++) {
            shards.add(files.sets().get(table.setOf(i)).find(entries.get(i)));
        }
        if (shards.isEmpty()) {
            throw new IllegalArgumentException("the data ledger lists no shard");
        }
        this.blockLength = shards.get(0).shard().blockLength();
    }

    /** The number of tokens per sample. */
    public int blockLength() {
        return blockLength;
    }

    /** Returns the location of a sample. */
    public BlockAddress address(long sample) {
        return table.locate(order.blockOf(sample));
    }

    /**
     * Copies a sample's token IDs to {@code destination}, starting at {@code offset}.
     *
     * @throws InvalidShard if the shard was changed or removed, or contains IDs outside the model's vocabulary
     */
    public void read(long sample, int[] destination, int offset) throws IOException {
        System.arraycopy(read(List.of(address(sample))), 0, destination, offset, blockLength);
    }

    /** Returns the locations of consecutive samples. */
    public List<BlockAddress> addresses(SampleRange samples) {
        return LongStream.range(samples.first(), samples.end())
                .mapToObj(this::address)
                .toList();
    }

    /** Returns the concatenated token IDs of the blocks. Each shard is opened once. */
    public int[] read(List<BlockAddress> blocks) throws IOException {
        Map<Integer, List<ShardFile.BlockRead>> byShard = new HashMap<>();
        for (int i = 0; i < blocks.size(); i++) {
            byShard.computeIfAbsent(blocks.get(i).shard(), shard -> new ArrayList<>())
                    .add(new ShardFile.BlockRead(blocks.get(i).block(), i * blockLength));
        }
        int[] ids = new int[blocks.size() * blockLength];
        for (Map.Entry<Integer, List<ShardFile.BlockRead>> reads : byShard.entrySet()) {
            shards.get(reads.getKey()).shard().read(reads.getValue(), ids);
        }
        for (int i = 0; i < blocks.size(); i++) {
            checkIdRange(blocks.get(i), ids, i * blockLength);
        }
        return ids;
    }

    private void checkIdRange(BlockAddress address, int[] ids, int offset) throws IOException {
        for (int i = 0; i < blockLength && idLimit != NO_ID_LIMIT; i++) {
            int id = ids[offset + i];
            if (id < 0 || id >= idLimit) {
                ShardSet.Member shard = shards.get(address.shard());
                // the cause may be damage that the background check has not reached yet
                shard.shard().verify(bytes -> {});
                throw new InvalidShard(shard.name() + ", block " + address.block() + ", token " + i + ": id " + id
                        + " is not below the model's vocab_size " + idLimit
                        + "; train with the vocabulary size of the tokenizer that packed the shards");
            }
        }
    }
}
