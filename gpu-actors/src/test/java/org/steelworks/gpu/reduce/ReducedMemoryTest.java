package org.steelworks.gpu.reduce;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.BitSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.TinyModels;

class ReducedMemoryTest {
    private static final LeafTree.Node ROOT = new LeafTree.Node(0, 0);
    private static final int BUCKET = 1;

    private final ParameterTable table = TinyModels.smallDenseTable();
    private final BucketPlan buckets = BucketPlan.of(table);
    private final FakeSharedMemory source = new FakeSharedMemory();
    private final RootMemory roots = new RootMemory(buckets, DType.F32, source);
    private final ReducedMemory reduced = new ReducedMemory(buckets, roots, source);

    @BeforeEach
    void addLocalRoot() {
        roots.putLocal(ROOT, roots.newGradient(table));
        roots.local(BUCKET, ROOT).putFloat(0, 1);
    }

    private static BitSet bucket(int bucket) {
        BitSet set = new BitSet();
        set.set(bucket);
        return set;
    }

    @Test
    void shouldReuseTheFirstLocalRootForUnsharedBuckets() {
        reduced.reductionBuffer(BUCKET).putFloat(0, 2);

        assertThat(reduced.bytes(BUCKET).getFloat(0)).isEqualTo(2);
        assertThat(roots.local(BUCKET, ROOT).getFloat(0)).isEqualTo(2);
        assertThat(reduced.take(BUCKET).isValid(BUCKET)).isTrue();
    }

    @Test
    void shouldKeepASharedBucketUntilItsNextReduction() {
        reduced.enterGeneration(bucket(BUCKET));
        reduced.reductionBuffer(BUCKET).putFloat(0, 2);
        FakeSharedMemory.SentBuffer sent = source.send(reduced.bytes(BUCKET));

        reduced.releaseAll();
        roots.dropLocal();
        roots.putLocal(ROOT, roots.newGradient(table));
        roots.local(BUCKET, ROOT).putFloat(0, 3);
        assertThat(sent.open().intact()).isTrue();
        assertThat(sent.open().bytes().getFloat(0)).isEqualTo(2);
        reduced.reductionBuffer(0);
        assertThat(sent.open().intact()).isTrue();

        reduced.reductionBuffer(BUCKET);
        assertThat(sent.open().intact()).isFalse();
    }

    @Test
    void shouldNotOverwriteASharedBufferInAGenerationWithoutReaders() {
        reduced.enterGeneration(bucket(BUCKET));
        reduced.reductionBuffer(BUCKET).putFloat(0, 2);
        FakeSharedMemory.SentBuffer sent = source.send(reduced.bytes(BUCKET));

        reduced.enterGeneration(new BitSet());
        assertThat(reduced.bytes(BUCKET).getFloat(0)).isEqualTo(2);
        reduced.releaseAll();
        reduced.reductionBuffer(BUCKET).putFloat(0, 4);

        assertThat(reduced.bytes(BUCKET).getFloat(0)).isEqualTo(4);
        assertThat(sent.open().intact()).isTrue();
        assertThat(sent.open().bytes().getFloat(0)).isEqualTo(2);
    }

    @Test
    void shouldUseNoSharedMemoryUnlessAllBucketsFit() {
        BitSet bothBuckets = bucket(BUCKET);
        bothBuckets.set(0);
        long totalBytes = (buckets.bucket(0).length() + buckets.bucket(BUCKET).length()) * (long) Float.BYTES;
        int allocationsBefore = source.allocationCount();
        source.capacity = totalBytes - 1;
        reduced.enterGeneration(bothBuckets);

        reduced.reductionBuffer(BUCKET).putFloat(0, 2);

        assertThat(source.allocationCount()).isEqualTo(allocationsBefore);
        assertThat(reduced.bytes(BUCKET).getFloat(0)).isEqualTo(2);
        // The result goes to a private buffer, which is sent by copy. Other workers would read the shared gradient
        // buffer in place.
        assertThat(source.isShared(reduced.bytes(BUCKET))).isFalse();
        assertThat(roots.local(BUCKET, ROOT).getFloat(0)).isEqualTo(1);
    }

    @Test
    void shouldUseSharedMemoryIfAllBucketsFit() {
        BitSet bothBuckets = bucket(BUCKET);
        bothBuckets.set(0);
        int allocationsBefore = source.allocationCount();
        source.capacity = (buckets.bucket(0).length() + buckets.bucket(BUCKET).length()) * (long) Float.BYTES;
        reduced.enterGeneration(bothBuckets);

        reduced.reductionBuffer(BUCKET);
        source.capacity = 0;
        reduced.reductionBuffer(0);

        assertThat(source.allocationCount()).isEqualTo(allocationsBefore + 2);
        assertThat(source.isShared(reduced.bytes(0))).isTrue();
    }

    @Test
    void shouldAllocateNothingIfRootsArePrivate() {
        RootMemory privateRoots = new RootMemory(buckets, DType.F32, BufferSource.PRIVATE);
        privateRoots.putLocal(ROOT, privateRoots.newGradient(table));
        ReducedMemory privateReduced = new ReducedMemory(buckets, privateRoots, BufferSource.PRIVATE);
        privateReduced.enterGeneration(bucket(BUCKET));

        privateReduced.reductionBuffer(BUCKET).putFloat(0, 2);

        assertThat(privateRoots.local(BUCKET, ROOT).getFloat(0)).isEqualTo(2);
    }

    @Test
    void shouldReadARemoteBucketInPlaceAndCloseItOnDrop() {
        ByteBuffer remote = source.allocate(buckets.bucket(BUCKET).length() * (long) Float.BYTES);
        remote.putFloat(0, 5);
        FakeSharedMemory.SentBuffer sent = source.send(remote);

        assertThat(reduced.attachRemote(BUCKET, sent)).isTrue();
        assertThat(reduced.bytes(BUCKET).getFloat(0)).isEqualTo(5);
        assertThat(sent.open).isOne();

        reduced.releaseAll();
        assertThat(sent.open).isZero();
        assertThat(reduced.bytes(BUCKET).getFloat(0)).isEqualTo(1);
    }

    @Test
    void shouldKeepTakenBucketsReadableAfterTheNextStepHasBegun() {
        ByteBuffer remote = source.allocate(buckets.bucket(0).length() * (long) Float.BYTES);
        remote.putFloat(0, 5);
        FakeSharedMemory.SentBuffer sent = source.send(remote);
        reduced.attachRemote(0, sent);
        reduced.reductionBuffer(BUCKET).putFloat(0, 2);

        try (ReducedGradient gradient = reduced.take(0, BUCKET)) {
            reduced.releaseAll();
            roots.dropLocal();
            roots.putLocal(ROOT, roots.newGradient(table));

            assertThat(sent.open).isOne();
            assertThat(gradient.bytes(0).getFloat(0)).isEqualTo(5);
            assertThat(gradient.bytes(BUCKET).getFloat(0)).isEqualTo(2);
            assertThat(gradient.isValid(0)).isTrue();
            source.invalidate(remote);
            assertThat(gradient.isValid(0)).isFalse();
        }
        assertThat(sent.open).isZero();
    }

    @Test
    void shouldRejectAnInvalidatedRemoteBucket() {
        ByteBuffer remote = source.allocate(buckets.bucket(BUCKET).length() * (long) Float.BYTES);
        FakeSharedMemory.SentBuffer sent = source.send(remote);
        source.invalidate(remote);

        assertThat(reduced.attachRemote(BUCKET, sent)).isFalse();
        assertThat(reduced.attachRemote(BUCKET, () -> null)).isFalse();

        assertThat(sent.open).isZero();
        assertThat(reduced.bytes(BUCKET).getFloat(0)).isEqualTo(1);
    }

    @Test
    void shouldReplaceARemoteViewWithReceivedBytes() {
        ByteBuffer remote = source.allocate(buckets.bucket(BUCKET).length() * (long) Float.BYTES);
        FakeSharedMemory.SentBuffer sent = source.send(remote);
        reduced.attachRemote(BUCKET, sent);

        reduced.receiveBuffer(BUCKET).putFloat(0, 6);

        assertThat(sent.open).isZero();
        assertThat(reduced.bytes(BUCKET).getFloat(0)).isEqualTo(6);
    }
}
