package org.steelworks.gpu.reduce;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.tensor.FlatVectors;

class RootMemoryTest {
    private static final LeafTree.Node LEFT = new LeafTree.Node(0, 0);
    private static final LeafTree.Node RIGHT = new LeafTree.Node(0, 1);

    private final ParameterTable table = TinyModels.smallDenseTable();
    private final FakeSharedMemory source = new FakeSharedMemory();
    private final RootMemory roots = new RootMemory(BucketPlan.of(table), DType.F32, source);

    @Test
    void shouldAllocateOnlyGradientsInSharedMemory() {
        roots.putLocal(LEFT, roots.newGradient(table));
        roots.inbox(0, RIGHT);

        assertThat(source.allocationCount()).isEqualTo(table.vectors().size());
    }

    @Test
    void shouldInvalidateLocalRootsBeforeReuse() {
        FlatVectors gradient = roots.newGradient(table);
        roots.putLocal(LEFT, gradient);
        FakeSharedMemory.SentBuffer sent = source.send(roots.local(0, LEFT));
        assertThat(sent.open().intact()).isTrue();

        roots.dropLocal();

        assertThat(sent.open().intact()).isFalse();
    }

    @Test
    void shouldInvalidateSentRootsAndFreeUnusedOnesInANewGeneration() {
        roots.putLocal(LEFT, roots.newGradient(table));
        FakeSharedMemory.SentBuffer sent = source.send(roots.local(0, LEFT));
        ByteBuffer left = roots.inbox(0, LEFT);
        ByteBuffer right = roots.inbox(0, RIGHT);
        left.putFloat(0, 3);
        right.putFloat(0, 4);

        roots.enterGeneration(Set.of(LEFT));

        assertThat(sent.open().intact()).isFalse();
        assertThat(roots.inbox(0, LEFT).getFloat(0)).isEqualTo(3);
        assertThat(roots.inbox(0, RIGHT).getFloat(0)).isZero();
    }
}
