package org.steelworks.gpu.train;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.IntPredicate;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.model.SumTransfer;
import org.steelworks.gpu.reduce.RootMemory;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Reuses gradient buffers across steps. Gradients are summed in a reduction tree. Its leaves are computed on the device
 * in fp32, and this worker's subtree sums (roots) are sent from host memory.
 *
 * <p>Partial sums may be on the device or the host. If they are fp32 and on the device, each leaf is computed directly
 * in a sum buffer. Otherwise all leaves share one gradient buffer. Device thread only.
 */
final class GradientPool implements AutoCloseable {
    private final SteelDecoder decoder;
    private final RootMemory roots;
    private final SumTransfer transfer;
    private final IntPredicate sumsOnHost;
    /** Whether the device computes in the host's memory. */
    private final boolean shared;
    /** All sum buffers. Those that a step did not use are released at its end. */
    private final List<DeviceVectors> all = new ArrayList<>();
    /** A stack of free sum buffers. The last {@code untouched} entries have not been used in this step. */
    private final Deque<DeviceVectors> spare = new ArrayDeque<>();

    private int untouched;
    /**
     * Free host buffers for copies from the device. They stay pinned until the run ends, so they are kept for later
     * generations.
     */
    private final Deque<FlatVectors> spareHosts = new ArrayDeque<>();
    /** The host copies of this step's roots. */
    private final List<FlatVectors> hosts = new ArrayList<>();

    private boolean onHost;
    /** The gradient buffer shared by all leaves, or null if leaves are computed in sum buffers. */
    private DeviceVectors leaf;

    /**
     * @param sumsOnHost decides, from the number of leaves, whether a device with separate memory keeps its sums on the
     *     host
     */
    GradientPool(SteelDecoder decoder, RootMemory roots, SumTransfer transfer, IntPredicate sumsOnHost) {
        this.decoder = decoder;
        this.roots = roots;
        this.transfer = transfer;
        this.sumsOnHost = sumsOnHost;
        this.shared = decoder.placement().shared();
    }

    /**
     * Preallocates one leaf and its root. On a CPU it also preallocates a second leaf, because touching new pages is
     * slow.
     */
    void reserve(int leaves) {
        beginStep(1);
        host(sumFor(takeLeaf()));
        if (shared && leaves > 1) {
            takeLeaf();
        }
    }

    /** Makes all buffers reusable. The previous step's roots must have been delivered. */
    void beginStep(int leaves) {
        hosts.forEach(spareHosts::push);
        hosts.clear();
        boolean useHost = shared || sumsOnHost.test(leaves);
        if (useHost != onHost) {
            releaseAll();
            onHost = useHost;
        }
        boolean inPlace = roots.dtype() == DType.F32 && (shared || !onHost);
        if (!inPlace && leaf == null) {
            leaf = decoder.deviceOnlyGradient();
        }
        spare.clear();
        spare.addAll(all);
        untouched = all.size();
    }

    /** Returns an uninitialized buffer for a leaf's gradient. */
    DeviceVectors takeLeaf() {
        return leaf != null ? leaf : takeSum();
    }

    /** Returns the buffer for a partial sum whose first term is this leaf gradient. */
    DeviceVectors sumFor(DeviceVectors gradient) {
        return leaf != null ? takeSum() : gradient;
    }

    /**
     * Adds one section of a leaf gradient to {@code sum} if {@code accumulate} is set. Otherwise stores it in
     * {@code sum}, which must come from {@link #sumFor}.
     */
    void move(DeviceVectors gradient, DeviceVectors sum, int section, boolean accumulate) {
        if (leaf != null) {
            transfer.move(gradient, sum, section, accumulate);
        } else if (accumulate) {
            sum.add(gradient, section);
        }
    }

    private DeviceVectors takeSum() {
        DeviceVectors free = spare.poll();
        if (free == null) {
            free = newSum();
            all.add(free);
        }
        untouched = Math.min(untouched, spare.size());
        return free;
    }

    private DeviceVectors newSum() {
        if (onHost) {
            return transfer.sumOnHost(takeHost());
        }
        return leaf == null ? decoder.deviceOnlyGradient() : transfer.bf16SumLike(leaf);
    }

    private FlatVectors takeHost() {
        return spareHosts.isEmpty() ? roots.newGradient(decoder.table()) : spareHosts.pop();
    }

    /** Returns a leaf's or a sum's buffer to the pool. */
    void recycle(DeviceVectors gradient) {
        if (gradient != leaf) {
            spare.push(gradient);
        }
    }

    /** Returns the host buffer from which a root is sent in this step. Call it once per root. */
    FlatVectors host(DeviceVectors root) {
        if (onHost) {
            return root.host();
        }
        FlatVectors copy = takeHost();
        hosts.add(copy);
        return copy;
    }

    /** Releases the sum buffers that this step did not use. */
    void endStep() {
        for (; untouched > 0; untouched--) {
            release(spare.removeLast());
        }
    }

    private void release(DeviceVectors sum) {
        all.remove(sum);
        sum.close();
        if (onHost && !shared) {
            spareHosts.push(sum.host());
        }
    }

    private void releaseAll() {
        List.copyOf(all).forEach(this::release);
        if (leaf != null) {
            leaf.close();
            leaf = null;
        }
    }

    @Override
    public void close() {
        releaseAll();
    }
}
