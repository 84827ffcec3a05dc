package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.aeron.RemoteItem;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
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

    /** The value of a tree node: either a root's buffer, or the sum of two terms. The other components are null. */
    private record Term(ByteBuffer root, Term left, Term right) {
        boolean isSum() {
            return root == null;
        }
    }

    private final LeafTree tree;
    private final RootMemory roots;
    private final ReducedMemory reduced;
    private final SumArithmetic arithmetic;
    private final int partBytes;
    private final PartThreads pool;
    /** Per-thread scratch buffers for partial sums. A thread's working set fits its L2 cache. */
    private final ThreadLocal<List<ByteBuffer>> scratchBuffers = ThreadLocal.withInitial(ArrayList::new);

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
        try (OpenRoots open = new OpenRoots(bucket)) {
            if (!open.addAll(gathered, selfIndex)) {
                return Optional.empty();
            }
            Reduced result = mean(open.term(tree.root()), reduced.reductionBuffer(bucket));
            return open.isIntact() ? Optional.of(result) : Optional.empty();
        }
    }

    /**
     * Sums roots of this machine's members. The result is available from {@link RootMemory#outgoing}.
     *
     * @return false if another member's root became invalid before it was added
     */
    public boolean sum(int bucket, ExchangePlan.Sum sum, int selfIndex) {
        try (OpenRoots open = new OpenRoots(bucket)) {
            if (!open.addAll(sum.parts(), selfIndex)) {
                return false;
            }
            Term total = open.term(sum.node());
            ByteBuffer out = roots.sumBuffer(bucket, sum.node());
            pool.run(
                    parts(out),
                    part -> arithmetic.add(
                            part(out, part), value(total.left, part, 0), value(total.right, part, rightSlot(total, 0))),
                    part -> {});
            return open.isIntact();
        }
    }

    private Reduced mean(Term total, ByteBuffer out) {
        int parts = parts(out);
        double[] sumOfSquaresByPart = new double[parts];
        DigestStream digest = new DigestStream();
        pool.run(
                parts,
                part -> sumOfSquaresByPart[part] = meanOfPart(total, out, part),
                part -> digest.put(part(out, part)));
        double sumOfSquares = 0;
        for (double partSumOfSquares : sumOfSquaresByPart) {
            sumOfSquares += partSumOfSquares;
        }
        return new Reduced(sumOfSquares, digest.digest());
    }

    /** Fuses the last addition with the division, and returns the part's sum of squares. */
    private double meanOfPart(Term total, ByteBuffer out, int part) {
        ByteBuffer left = value(total.isSum() ? total.left : total, part, 0);
        ByteBuffer right = total.isSum() ? value(total.right, part, rightSlot(total, 0)) : GradientMean.NO_ADDEND;
        return arithmetic.meanInto(part(out, part), left, right, 0);
    }

    /** Computes one part of a term. A sum goes into the scratch buffer {@code slot}, and may overwrite later ones. */
    private ByteBuffer value(Term term, int part, int slot) {
        if (!term.isSum()) {
            return part(term.root, part);
        }
        ByteBuffer left = value(term.left, part, slot);
        ByteBuffer right = value(term.right, part, rightSlot(term, slot));
        ByteBuffer sum = term.left.isSum() ? left : scratch(slot, left.remaining());
        arithmetic.add(sum, left, right);
        return sum;
    }

    /** The first scratch buffer that the left operand leaves free. A root needs none. */
    private static int rightSlot(Term sum, int slot) {
        return sum.left.isSum() ? slot + 1 : slot;
    }

    private ByteBuffer scratch(int slot, int bytes) {
        List<ByteBuffer> buffers = scratchBuffers.get();
        if (slot == buffers.size()) {
            buffers.add(AlignedBuffers.allocate(partBytes));
        }
        return buffers.get(slot).slice(0, bytes).order(buffers.get(slot).order());
    }

    private int parts(ByteBuffer bucket) {
        return (bucket.capacity() + partBytes - 1) / partBytes;
    }

    private ByteBuffer part(ByteBuffer whole, int part) {
        int from = part * partBytes;
        return whole.slice(from, Math.min(partBytes, whole.capacity() - from)).order(whole.order());
    }

    @Override
    public void close() {
        pool.close();
    }

    /** The roots of one bucket. Those in other members' memory stay open until this object is closed. */
    private final class OpenRoots implements AutoCloseable {
        private final int bucket;
        private final Map<LeafTree.Node, Term> terms = new HashMap<>();
        private final List<RemoteItem.View> views = new ArrayList<>();

        OpenRoots(int bucket) {
            this.bucket = bucket;
        }

        /** Returns false if another member's root is already invalid. */
        boolean addAll(List<ExchangePlan.Root> gathered, int selfIndex) {
            for (ExchangePlan.Root root : gathered) {
                ByteBuffer bytes = root.from() == selfIndex ? roots.local(bucket, root.node()) : received(root.node());
                if (bytes == null) {
                    return false;
                }
                terms.put(root.node(), new Term(bytes, null, null));
            }
            return true;
        }

        /** Returns another member's root, or null if it is invalid. */
        private ByteBuffer received(LeafTree.Node node) {
            RemoteItem remote = roots.remote(bucket, node);
            if (remote == null) {
                return roots.inbox(bucket, node);
            }
            RemoteItem.View view = remote.open();
            if (view == null) {
                return null;
            }
            views.add(view);
            return view.bytes();
        }

        /** The additions that compute a node, in the tree's order. */
        Term term(LeafTree.Node node) {
            return tree.sum(node, terms, (left, right) -> new Term(null, left, right));
        }

        /** Whether every root stayed valid. */
        boolean isIntact() {
            return views.stream().allMatch(RemoteItem.View::intact);
        }

        @Override
        public void close() {
            views.forEach(RemoteItem.View::close);
        }
    }
}
