package org.steelworks.data.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.data.growth.ListedShard;

class ListingRuleTest {
    private static List<ListedShard> shards(int count, int nameBytes) {
        ListedShard shard = new ListedShard("钢".repeat(nameBytes / 3), new ShardEntry("ab".repeat(32), 1));
        return Collections.nCopies(count, shard);
    }

    @Test
    void shouldAcceptAHundredThousandShardsWithLongNames() {
        // 100,000 × (48 + 99) = 14.7 million bytes, below the limit of 15.7 million.
        assertThat(ListingRule.sizeError(List.of(shards(100_000, 99)))).isEmpty();
    }

    @Test
    void shouldCountTheShardsOfAllSets() {
        // 2 × 60,000 × (48 + 99) = 17.64 million
        assertThat(ListingRule.sizeError(List.of(shards(60_000, 99), shards(60_000, 99))))
                .contains("120000 shards")
                .contains("17640000 bytes")
                .contains("--blocks-per-shard");
    }

    @Test
    void shouldTruncateAListTo20ItemsAndCountTheRest() {
        List<String> items = IntStream.range(0, 23).mapToObj(Integer::toString).toList();

        assertThat(ListingRule.truncate(items.subList(0, 20))).isEqualTo(items.subList(0, 20));
        assertThat(ListingRule.truncate(items)).hasSize(21).startsWith("0").endsWith("19", "and 3 more of this sort");
    }
}
