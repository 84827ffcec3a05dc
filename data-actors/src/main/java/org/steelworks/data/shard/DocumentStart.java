package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.LoggerFactory;

/** Finds the token with which the documents of a folder of shards begin. Blocks on disk I/O. */
public final class DocumentStart {
    /** The documents begin with their own text. */
    public static final int TEXT = -1;

    /** The index does not say, and no shard could be read. */
    public static final int UNKNOWN = -2;

    /** The first, a middle and the last shard are sampled, because a folder may hold several sources. */
    private static final int SAMPLE_IDS = 1 << 15;

    private DocumentStart() {}

    /** Returns the token that the index records, or else the one that begins most documents of a sample. */
    static int of(Path folder, ShardIndex index) {
        List<Integer> prefix = index.documentPrefix();
        if (prefix != null) {
            return prefix.isEmpty() ? TEXT : prefix.get(0);
        }
        Map<Integer, Integer> counts = new HashMap<>();
        int shards = index.shards().size();
        for (int shard = 0; shard < shards; shard += Math.max(1, (shards - 1) / 2)) {
            int[] ids = sample(folder, index.shards().get(shard));
            for (int i = 0; i < ids.length; i++) {
                boolean begins = i == 0 ? shard == 0 : ids[i - 1] == index.eosId();
                if (begins && ids[i] != index.eosId()) {
                    counts.merge(ids[i], 1, Integer::sum);
                }
            }
        }
        int documents = counts.values().stream().mapToInt(Integer::intValue).sum();
        return counts.entrySet().stream()
                .filter(start -> 2 * start.getValue() > documents)
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(documents == 0 ? UNKNOWN : TEXT);
    }

    /** A shard that is missing or damaged is reported when it is opened. */
    private static int[] sample(Path folder, ShardIndex.Shard shard) {
        try {
            return Files.isRegularFile(folder.resolve(shard.file())) && shard.tokens() > 0
                    ? shard.ids(folder).readUnchecked(0, (int) Math.min(shard.tokens(), SAMPLE_IDS))
                    : new int[0];
        } catch (IOException e) {
            LoggerFactory.getLogger(DocumentStart.class).debug("{} cannot be sampled", shard.file(), e);
            return new int[0];
        }
    }
}
