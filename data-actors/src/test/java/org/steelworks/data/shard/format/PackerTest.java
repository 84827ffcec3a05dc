package org.steelworks.data.shard.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PackerTest {
    private final List<List<Integer>> completedShards = new ArrayList<>();
    private List<Integer> currentShard = new ArrayList<>();

    private final Packer.ShardSink inMemorySink = new Packer.ShardSink() {
        @Override
        public void tokens(int[] ids, int from, int to) {
            IntStream.range(from, to).forEach(i -> currentShard.add(ids[i]));
        }

        @Override
        public void seal(long used) {
            assertThat(currentShard).hasSize((int) used);
            completedShards.add(currentShard);
            currentShard = new ArrayList<>();
        }
    };

    @Test
    void shouldContinueDocumentsAcrossShards() {
        Packer packer = new Packer(4, inMemorySink);
        packer.append(new int[] {1, 2, 3});
        packer.append(IntStream.rangeClosed(4, 13).toArray());
        packer.finish(RemainderRule.KEEP_ONCE, false);
        assertThat(completedShards)
                .containsExactly(List.of(1, 2, 3, 4), List.of(5, 6, 7, 8), List.of(9, 10, 11, 12), List.of(13));
        assertThat(packer.tokens()).isEqualTo(13);
        assertThat(packer.sealed()).isEqualTo(4);
    }

    @Test
    void shouldWriteLeftoverTokensAsOneFinalShard() {
        assertThat(shardLengths(RemainderRule.KEEP_ONCE, false, 100, 101)).containsExactly(100, 1);
        assertThat(shardLengths(RemainderRule.KEEP_ONCE, false, 100, 100)).containsExactly(100);
        assertThat(shardLengths(RemainderRule.KEEP_ONCE, false, 100, 0)).isEmpty();
    }

    @Test
    void shouldHandleTheRemainderLikeSteelLlm() {
        assertThat(shardLengths(RemainderRule.ORIGINAL_MULTIPLE, false, 100, 105))
                .containsExactly(100);
        assertThat(shardLengths(RemainderRule.ORIGINAL_MULTIPLE, false, 100, 106))
                .containsExactly(100, 6);
        assertThat(shardLengths(RemainderRule.ORIGINAL_MULTIPLE, true, 100, 150))
                .containsExactly(100);
        assertThat(shardLengths(RemainderRule.ORIGINAL_MULTIPLE, false, 100, 200))
                .containsExactly(100, 100);
        assertThat(shardLengths(RemainderRule.ORIGINAL_MULTIPLE, true, 100, 200))
                .as("a full shard is written only when another token arrives")
                .containsExactly(100);
        assertThat(shardLengths(RemainderRule.ORIGINAL_SINGLE, false, 100, 106)).containsExactly(100, 6, 0);
        assertThat(shardLengths(RemainderRule.ORIGINAL_SINGLE, false, 100, 105)).containsExactly(100, 5);
        assertThat(shardLengths(RemainderRule.ORIGINAL_SINGLE, true, 100, 150)).containsExactly(100, 50);
    }

    private List<Integer> shardLengths(RemainderRule rule, boolean stopped, int shardCapacity, int tokens) {
        completedShards.clear();
        Packer packer = new Packer(shardCapacity, inMemorySink);
        for (int i = 0; i < tokens; i++) {
            packer.append(new int[] {i});
        }
        packer.finish(rule, stopped);
        currentShard = new ArrayList<>();
        return completedShards.stream().map(List::size).toList();
    }
}
