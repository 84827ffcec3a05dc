package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.steelworks.core.aeron.RemoteItem;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTraffic;
import org.steelworks.gpu.tensor.PartThreads;

/**
 * Reduces a gradient bucket: adds all members' partial sums (subtree roots) in leaf tree order, then divides once by
 * the number of leaves. It works in cache-sized chunks. Roots are not modified, except that the result may overwrite
 * this member's first root.
 *
 * <p>Only one thread may call it at a time. It parallelizes the work internally.
 */
public final class BucketReducer implements AutoCloseable {
    /** The sum of squares and the digest of a reduced bucket. */
    public record Reduced(double sumOfSquares, Digest128 digest) {}

    private final LeafTree tree;
    private final RootMemory roots;
    private final ReducedMemory reduced;
    private final SumArithmetic arithmetic;
    private final int partBytes;
    private final PartThreads pool;
    /** Per-thread scratch buffers for partial sums. A thread's working set fits its L2 cache. */
    private final ThreadLocal<Deque<ByteBuffer>> scratchBuffers = ThreadLocal.withInitial(ArrayDeque::new);

    /**
     * @param reduced the destination of the results
     * @param threads the number of threads per bucket, including the caller. It does not affect the results.
     */
    public BucketReducer(LeafTree tree, RootMemory roots, ReducedMemory reduced, int threads) {
        this.tree = tree;
        this.roots = roots;
        this.reduced = reduced;
        this.arithmetic =
                roots.dtype() == DType.BF16 ? new Bfloat16Mean(tree.leaves()) : new GradientMean(tree.leaves());
        this.partBytes = GradientMean.PART_ELEMENTS * roots.dtype().bytes();
        this.pool = new PartThreads("steel-reduce", threads);
    }

    /**
     * Reduces a bucket into {@link ReducedMemory}.
     *
     * @param gathered roots that together cover all leaves
     * @param selfIndex this member's index
     * @return empty if another member's root became invalid before it was added. This member's roots of the bucket may
     *     then be corrupted.
     */
    public Optional<Reduced> reduce(int bucket, List<ExchangePlan.Root> gathered, int selfIndex) {
        return withRoots(
                bucket, gathered, selfIndex, rootBuffers -> reduce(rootBuffers, reduced.reductionBuffer(bucket)));
    }

    /**
     * Sums roots of this machine's members. The result is available from {@link RootMemory#outgoing}.
     *
     * @return false if another member's root became invalid before it was added
     */
    public boolean sum(int bucket, ExchangePlan.Sum sum, int selfIndex) {
        return withRoots(bucket, sum.parts(), selfIndex, rootBuffers -> {
                    ByteBuffer out = roots.sumBuffer(bucket, sum.node());
                    pool.run(parts(out), part -> sumPart(sum.node(), rootBuffers, out, part), part -> {});
                    return sum;
                })
                .isPresent();
    }

    private <T> Optional<T> withRoots(
            int bucket,
            List<ExchangePlan.Root> gathered,
            int selfIndex,
            Function<Map<LeafTree.Node, ByteBuffer>, T> work) {
        Map<LeafTree.Node, ByteBuffer> rootBuffers = new HashMap<>();
        List<RemoteItem.View> views = new ArrayList<>();
        try {
            for (ExchangePlan.Root root : gathered) {
                LeafTree.Node node = root.node();
                RemoteItem remote = root.from() == selfIndex ? null : roots.remote(bucket, node);
                if (remote == null) {
                    rootBuffers.put(
                            node, root.from() == selfIndex ? roots.local(bucket, node) : roots.inbox(bucket, node));
                    continue;
                }
                RemoteItem.View view = remote.open();
                if (view == null) {
                    return Optional.empty();
                }
                views.add(view);
                rootBuffers.put(node, view.bytes());
            }
            T result = work.apply(rootBuffers);
            HostTraffic.count(HostTraffic.Pass.SUM, bucket, (rootBuffers.size() + 1L) * roots.bytesOf(bucket));
            return views.stream().allMatch(RemoteItem.View::intact) ? Optional.of(result) : Optional.empty();
        } finally {
            views.forEach(RemoteItem.View::close);
        }
    }

    private Reduced reduce(Map<LeafTree.Node, ByteBuffer> rootBuffers, ByteBuffer out) {
        int parts = parts(out);
        double[] sumOfSquaresByPart = new double[parts];
        DigestStream digest = new DigestStream();
        pool.run(
                parts,
                part -> sumOfSquaresByPart[part] = reducePart(rootBuffers, out, part),
                part -> digest.put(part(out, part)));
        double sumOfSquares = 0;
        for (double partSumOfSquares : sumOfSquaresByPart) {
            sumOfSquares += partSumOfSquares;
        }
        return new Reduced(sumOfSquares, digest.digest());
    }

    private int parts(ByteBuffer bucket) {
        return (bucket.capacity() + partBytes - 1) / partBytes;
    }

    private double reducePart(Map<LeafTree.Node, ByteBuffer> rootBuffers, ByteBuffer out, int part) {
        return addPart(
                tree.root(),
                rootBuffers,
                part,
                (sum, lastAddend) -> arithmetic.meanInto(part(out, part), sum, lastAddend, 0));
    }

    private void sumPart(LeafTree.Node node, Map<LeafTree.Node, ByteBuffer> rootBuffers, ByteBuffer out, int part) {
        addPart(node, rootBuffers, part, (sum, lastAddend) -> {
            arithmetic.add(part(out, part), sum, lastAddend);
            return out;
        });
    }

    /** @param lastAddition performs the last addition, of the sums of the two children of {@code node} */
    private <T> T addPart(
            LeafTree.Node node,
            Map<LeafTree.Node, ByteBuffer> rootBuffers,
            int part,
            BiFunction<ByteBuffer, ByteBuffer, T> lastAddition) {
        Map<LeafTree.Node, ByteBuffer> parts = new HashMap<>();
        rootBuffers.forEach((root, value) -> parts.put(root, part(value, part)));
        Additions additions = new Additions(parts.size() - 1, scratchBuffers.get());
        try {
            ByteBuffer sum = tree.sum(node, parts, additions::add);
            return lastAddition.apply(sum, additions.lastAddend);
        } finally {
            additions.releaseAll();
        }
    }

    private ByteBuffer part(ByteBuffer whole, int part) {
        int from = part * partBytes;
        return whole.slice(from, Math.min(partBytes, whole.capacity() - from)).order(whole.order());
    }

    @Override
    public void close() {
        pool.close();
    }

    /** Performs all additions of a part except the last, which is fused with the division. */
    private final class Additions {
        /** Free scratch buffers. */
        private final Deque<ByteBuffer> freeBuffers;
        /** Maps each live sum to its scratch buffer, by identity. */
        private final Map<ByteBuffer, ByteBuffer> sums = new IdentityHashMap<>();

        private int remaining;
        /** Right side of the last addition. */
        private ByteBuffer lastAddend = GradientMean.NO_ADDEND;

        Additions(int count, Deque<ByteBuffer> freeBuffers) {
            this.remaining = count;
            this.freeBuffers = freeBuffers;
        }

        ByteBuffer add(ByteBuffer value, ByteBuffer addend) {
            remaining--;
            if (remaining == 0) {
                lastAddend = addend;
                return value;
            }
            ByteBuffer sum = sums.containsKey(value) ? value : acquire(value.remaining());
            arithmetic.add(sum, value, addend);
            release(addend);
            return sum;
        }

        private ByteBuffer acquire(int bytes) {
            ByteBuffer memory = freeBuffers.isEmpty() ? AlignedBuffers.allocate(partBytes) : freeBuffers.pop();
            ByteBuffer sum = memory.slice(0, bytes).order(memory.order());
            sums.put(sum, memory);
            return sum;
        }

        private void release(ByteBuffer sum) {
            ByteBuffer memory = sums.remove(sum);
            if (memory != null) {
                freeBuffers.push(memory);
            }
        }

        void releaseAll() {
            sums.values().forEach(freeBuffers::push);
        }
    }
}
