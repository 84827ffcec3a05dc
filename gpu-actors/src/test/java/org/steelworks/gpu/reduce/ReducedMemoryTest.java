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
    private static final int B = 1;

    private final ParameterTable table = TinyModels.raw();
    private final BucketPlan buckets = BucketPlan.of(table);
    private final ReadableSource source = new ReadableSource();
    private final RootMemory roots = new RootMemory(buckets, DType.F32, source);
    private final ReducedMemory reduced = new ReducedMemory(buckets, roots, source);

    @BeforeEach
    void keepRoot() {
        roots.putLocal(ROOT, roots.newGradient(table));
        roots.local(B, ROOT).putFloat(0, 1);
    }

    private static BitSet bucket(int bucket) {
        BitSet set = new BitSet();
        set.set(bucket);
        return set;
    }

    @Test
    void shouldReuseTheFirstLocalRootForUnsharedBuckets() {
        reduced.reductionBuffer(B).putFloat(0, 2);

        assertThat(reduced.bytes(B).getFloat(0)).isEqualTo(2);
        assertThat(roots.local(B, ROOT).getFloat(0)).isEqualTo(2);
        assertThat(reduced.isValid(B)).isTrue();
    }

    @Test
    void shouldKeepASharedBucketUntilItsNextReduction() {
        reduced.enterGeneration(bucket(B));
        reduced.reductionBuffer(B).putFloat(0, 2);
        ReadableSource.Sent sent = source.send(reduced.bytes(B));

        reduced.releaseAll();
        roots.dropLocal();
        roots.putLocal(ROOT, roots.newGradient(table));
        roots.local(B, ROOT).putFloat(0, 3);
        assertThat(sent.open().intact()).isTrue();
        assertThat(sent.open().bytes().getFloat(0)).isEqualTo(2);
        reduced.reductionBuffer(0);
        assertThat(sent.open().intact()).isTrue();

        reduced.reductionBuffer(B);
        assertThat(sent.open().intact()).isFalse();
    }

    @Test
    void shouldNotOverwriteASharedBufferInAGenerationWithoutReaders() {
        reduced.enterGeneration(bucket(B));
        reduced.reductionBuffer(B).putFloat(0, 2);
        ReadableSource.Sent sent = source.send(reduced.bytes(B));

        reduced.enterGeneration(new BitSet());
        assertThat(reduced.bytes(B).getFloat(0)).isEqualTo(2);
        reduced.releaseAll();
        reduced.reductionBuffer(B).putFloat(0, 4);

        assertThat(reduced.bytes(B).getFloat(0)).isEqualTo(4);
        assertThat(sent.open().intact()).isTrue();
        assertThat(sent.open().bytes().getFloat(0)).isEqualTo(2);
    }

    @Test
    void shouldUseNoSharedMemoryUnlessAllBucketsFit() {
        BitSet both = bucket(B);
        both.set(0);
        long totalBytes = (buckets.bucket(0).length() + buckets.bucket(B).length()) * (long) Float.BYTES;
        int before = source.count();
        source.capacity = totalBytes - 1;
        reduced.enterGeneration(both);

        reduced.reductionBuffer(B).putFloat(0, 2);

        assertThat(source.count()).isEqualTo(before);
        assertThat(reduced.bytes(B).getFloat(0)).isEqualTo(2);
        // The result goes to a private buffer, which is sent by copy. Other workers would read the shared gradient
        // buffer in place.
        assertThat(source.isShared(reduced.bytes(B))).isFalse();
        assertThat(roots.local(B, ROOT).getFloat(0)).isEqualTo(1);
    }

    @Test
    void shouldUseSharedMemoryIfAllBucketsFit() {
        BitSet both = bucket(B);
        both.set(0);
        int before = source.count();
        source.capacity = (buckets.bucket(0).length() + buckets.bucket(B).length()) * (long) Float.BYTES;
        reduced.enterGeneration(both);

        reduced.reductionBuffer(B);
        source.capacity = 0;
        reduced.reductionBuffer(0);

        assertThat(source.count()).isEqualTo(before + 2);
        assertThat(source.isShared(reduced.bytes(0))).isTrue();
    }

    @Test
    void shouldAllocateNothingIfRootsArePrivate() {
        RootMemory privateRoots = new RootMemory(buckets, DType.F32, BufferSource.PRIVATE);
        privateRoots.putLocal(ROOT, privateRoots.newGradient(table));
        ReducedMemory privateReduced = new ReducedMemory(buckets, privateRoots, BufferSource.PRIVATE);
        privateReduced.enterGeneration(bucket(B));

        privateReduced.reductionBuffer(B).putFloat(0, 2);

        assertThat(privateRoots.local(B, ROOT).getFloat(0)).isEqualTo(2);
    }

    @Test
    void shouldReadARemoteBucketInPlaceAndCloseItOnDrop() {
        ByteBuffer remote = source.allocate(buckets.bucket(B).length() * (long) Float.BYTES);
        remote.putFloat(0, 5);
        ReadableSource.Sent sent = source.send(remote);

        assertThat(reduced.attachRemote(B, sent)).isTrue();
        assertThat(reduced.bytes(B).getFloat(0)).isEqualTo(5);
        assertThat(reduced.isValid(B)).isTrue();
        assertThat(sent.open).isOne();
        source.invalidate(remote);
        assertThat(reduced.isValid(B)).isFalse();

        reduced.releaseAll();
        assertThat(sent.open).isZero();
        assertThat(reduced.bytes(B).getFloat(0)).isEqualTo(1);
    }

    @Test
    void shouldRejectAnInvalidatedRemoteBucket() {
        ByteBuffer remote = source.allocate(buckets.bucket(B).length() * (long) Float.BYTES);
        ReadableSource.Sent sent = source.send(remote);
        source.invalidate(remote);

        assertThat(reduced.attachRemote(B, sent)).isFalse();
        assertThat(reduced.attachRemote(B, () -> null)).isFalse();

        assertThat(sent.open).isZero();
        assertThat(reduced.bytes(B).getFloat(0)).isEqualTo(1);
    }

    @Test
    void shouldReplaceARemoteViewWithReceivedBytes() {
        ByteBuffer remote = source.allocate(buckets.bucket(B).length() * (long) Float.BYTES);
        ReadableSource.Sent sent = source.send(remote);
        reduced.attachRemote(B, sent);

        reduced.receiveBuffer(B).putFloat(0, 6);

        assertThat(sent.open).isZero();
        assertThat(reduced.bytes(B).getFloat(0)).isEqualTo(6);
    }
}
