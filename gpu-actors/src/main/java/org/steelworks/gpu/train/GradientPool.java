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
 * Memory of gradients from step to step. Leaves are computed on the device in fp32, and roots are sent from the host. The partial sums
 * between them are on either side. With fp32 sums on the device, a leaf is computed in the memory of a sum. Otherwise all leaves
 * share one gradient. Device thread only.
 */
final class GradientPool implements AutoCloseable {
    private final SteelDecoder decoder;
    private final RootMemory roots;
    private final SumTransfer transfer;
    private final IntPredicate sumsOnHost;
    /** Whether the device computes in the host's memory. */
    private final boolean shared;
    /** All sums there are; those a step had no use for are given up at its end. */
    private final List<DeviceVectors> all = new ArrayList<>();
    /** Taken from the front and given back to the front: the last {@code untouched} were never taken in this step. */
    private final Deque<DeviceVectors> spare = new ArrayDeque<>();

    private int untouched;
    /**
     * Memory that a device of its own memory copies into. It is locked until the run ends, so it is kept for the next
     * generation that needs as much.
     */
    private final Deque<FlatVectors> spareHosts = new ArrayDeque<>();
    /** The copies of this step's roots. */
    private final List<FlatVectors> hosts = new ArrayList<>();

    private boolean onHost;
    /** The gradient that all leaves share; null if they are computed in the memory of sums. */
    private DeviceVectors leaf;

    /** @param sumsOnHost whether a device with memory of its own keeps the sums of so many leaves on the host */
    GradientPool(SteelDecoder decoder, RootMemory roots, SumTransfer transfer, IntPredicate sumsOnHost) {
        this.decoder = decoder;
        this.roots = roots;
        this.transfer = transfer;
        this.sumsOnHost = sumsOnHost;
        this.shared = decoder.placement().shared();
    }

    /** Takes the memory for one leaf and its root. A CPU also takes that for a second leaf, because new pages are slow. */
    void reserve(int leaves) {
        beginStep(1);
        host(sumFor(takeLeaf()));
        if (shared && leaves > 1) {
            takeLeaf();
        }
    }

    /** Everything may be written again: whoever was to be sent a root has it. */
    void beginStep(int leaves) {
        hosts.forEach(spareHosts::push);
        hosts.clear();
        boolean wanted = shared || sumsOnHost.test(leaves);
        if (wanted != onHost) {
            releaseAll();
            onHost = wanted;
        }
        boolean inPlace = roots.dtype() == DType.F32 && (shared || !onHost);
        if (!inPlace && leaf == null) {
            leaf = decoder.gradientAlone();
        }
        spare.clear();
        spare.addAll(all);
        untouched = all.size();
    }

    /** Memory for a leaf's gradient; its values are undefined. */
    DeviceVectors takeLeaf() {
        return leaf != null ? leaf : takeSum();
    }

    /** Memory for a sum that starts with this leaf. */
    DeviceVectors sumFor(DeviceVectors gradient) {
        return leaf != null ? takeSum() : gradient;
    }

    /** Adds a section of a leaf to a sum, or else puts it into the memory that {@link #sumFor} gave. */
    void move(DeviceVectors gradient, DeviceVectors sum, int section, boolean adding) {
        if (leaf != null) {
            transfer.move(gradient, sum, section, adding);
        } else if (adding) {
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
        return leaf == null ? decoder.gradientAlone() : transfer.narrowSumLike(leaf);
    }

    private FlatVectors takeHost() {
        return spareHosts.isEmpty() ? roots.newGradient(decoder.table()) : spareHosts.pop();
    }

    /** The values of a leaf or a sum are no longer needed in this memory. */
    void giveBack(DeviceVectors gradient) {
        if (gradient != leaf) {
            spare.push(gradient);
        }
    }

    /** Where a sum that is a root is sent from in this step. Call once for each root. */
    FlatVectors host(DeviceVectors root) {
        if (onHost) {
            return root.host();
        }
        FlatVectors copy = takeHost();
        hosts.add(copy);
        return copy;
    }

    /** Gives up the sums that this step did not need. */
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
