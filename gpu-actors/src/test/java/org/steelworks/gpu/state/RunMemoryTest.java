package org.steelworks.gpu.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.TinyModels;

class RunMemoryTest {
    @ParameterizedTest
    @EnumSource(TrainSpec.Precision.class)
    void shouldReleaseTheStateOfUnownedBucketsOnceAndKeepComputeWeights(TrainSpec.Precision precision) {
        RunMemory memory = new RunMemory(
                TinyModels.table("raw_raw_gqa2"), BucketPlan.of(TinyModels.table("raw_raw_gqa2")), precision);
        int buckets = memory.buckets().size();
        for (int bucket = 0; bucket < buckets; bucket++) {
            memory.weight(bucket).putInt(0, bucket);
            memory.firstMoment(bucket).putInt(0, bucket);
            memory.secondMoment(bucket).putInt(0, bucket);
            memory.computeWeight(bucket).putInt(0, -1);
        }
        BitSet ownedBuckets = new BitSet();
        ownedBuckets.set(0, 2);
        int releasedMasterWeightCount =
                (int) IntStream.range(2, buckets).filter(memory::hasBf16Copy).count();

        List<ByteBuffer> unused = memory.retain(ownedBuckets);

        assertThat(unused)
                .hasSize(2 * (buckets - 2) + releasedMasterWeightCount)
                .allMatch(buffer -> buffer.getInt(0) >= 2);
        assertThat(memory.firstMoment(1).getInt(0)).isOne();
        assertThat(memory.retain(ownedBuckets)).isEmpty();
    }
}
