package org.steelworks.gpu.train;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.IntPredicate;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientSumTransfer;
import org.steelworks.gpu.model.SteelDecoder;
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
    private final GradientSumTransfer transfer;
    private final IntPredicate sumsOnHost;
    /** Whether the device computes in the host's memory. */
    private final boolean sharesHostMemory;
    /** All sum buffers. Those that a step did not use are released at its end. */
    private final List<DeviceVectors> allSums = new ArrayList<>();
    /** A stack of free sum buffers. The last {@code untouched} entries have not been used in this step. */
    private final Deque<DeviceVectors> freeSums = new ArrayDeque<>();

    private int unusedCount;
    /**
     * Free host buffers for copies from the device. They stay pinned until the run ends, so they are kept for later
     * generations.
     */
    private final Deque<FlatVectors> freeHostBuffers = new ArrayDeque<>();
    /** The host copies of this step's roots. */
    private final List<FlatVectors> rootHostBuffers = new ArrayList<>();

    private boolean onHost;
    /** The gradient buffer shared by all leaves, or null if leaves are computed in sum buffers. */
    private DeviceVectors sharedLeafBuffer;

    /**
     * @param sumsOnHost decides, from the number of leaves, whether a device with separate memory keeps its sums on the
     *     host
     */
    GradientPool(SteelDecoder decoder, RootMemory roots, GradientSumTransfer transfer, IntPredicate sumsOnHost) {
        this.decoder = decoder;
        this.roots = roots;
        this.transfer = transfer;
        this.sumsOnHost = sumsOnHost;
        this.sharesHostMemory = decoder.placement().sharesHostMemory();
    }

    /**
     * Preallocates one leaf and its root. On a CPU it also preallocates a second leaf, because touching new pages is
     * slow.
     */
    void reserve(int leaves) {
        beginStep(1);
        hostBufferFor(sumFor(takeLeaf()));
        if (sharesHostMemory && leaves > 1) {
            takeLeaf();
        }
    }

    /** Makes all buffers reusable. The previous step's roots must have been delivered. */
    void beginStep(int leaves) {
        rootHostBuffers.forEach(freeHostBuffers::push);
        rootHostBuffers.clear();
        boolean useHost = sharesHostMemory || sumsOnHost.test(leaves);
        if (useHost != onHost) {
            releaseAll();
            onHost = useHost;
        }
        boolean inPlace = roots.dtype() == DType.F32 && (sharesHostMemory || !onHost);
        if (!inPlace && sharedLeafBuffer == null) {
            sharedLeafBuffer = decoder.deviceOnlyGradient();
        }
        freeSums.clear();
        freeSums.addAll(allSums);
        unusedCount = allSums.size();
    }

    /** Returns an uninitialized buffer for a leaf's gradient. */
    DeviceVectors takeLeaf() {
        return sharedLeafBuffer != null ? sharedLeafBuffer : takeSum();
    }

    /** Returns the buffer for a partial sum whose first term is this leaf gradient. */
    DeviceVectors sumFor(DeviceVectors gradient) {
        return sharedLeafBuffer != null ? takeSum() : gradient;
    }

    /**
     * Adds one section of a leaf gradient to {@code sum} if {@code accumulate} is set. Otherwise stores it in
     * {@code sum}, which must come from {@link #sumFor}.
     */
    void move(DeviceVectors gradient, DeviceVectors sum, int section, boolean accumulate) {
        if (sharedLeafBuffer != null) {
            transfer.transfer(gradient, sum, section, accumulate);
        } else if (accumulate) {
            sum.add(gradient, section);
        }
    }

    private DeviceVectors takeSum() {
        DeviceVectors sum = freeSums.poll();
        if (sum == null) {
            sum = newSum();
            allSums.add(sum);
        }
        unusedCount = Math.min(unusedCount, freeSums.size());
        return sum;
    }

    private DeviceVectors newSum() {
        if (onHost) {
            return transfer.sumOnHost(takeHostBuffer());
        }
        return sharedLeafBuffer == null ? decoder.deviceOnlyGradient() : transfer.bf16SumLike(sharedLeafBuffer);
    }

    private FlatVectors takeHostBuffer() {
        return freeHostBuffers.isEmpty() ? roots.newGradient(decoder.table()) : freeHostBuffers.pop();
    }

    /** Returns a leaf's or a sum's buffer to the pool. */
    void recycle(DeviceVectors gradient) {
        if (gradient != sharedLeafBuffer) {
            freeSums.push(gradient);
        }
    }

    /** Returns the host buffer from which a root is sent in this step. Call it once per root. */
    FlatVectors hostBufferFor(DeviceVectors root) {
        if (onHost) {
            return root.host();
        }
        FlatVectors copy = takeHostBuffer();
        rootHostBuffers.add(copy);
        return copy;
    }

    /** Releases the sum buffers that this step did not use. */
    void endStep() {
        for (; unusedCount > 0; unusedCount--) {
            release(freeSums.removeLast());
        }
    }

    private void release(DeviceVectors sum) {
        allSums.remove(sum);
        sum.close();
        if (onHost && !sharesHostMemory) {
            freeHostBuffers.push(sum.host());
        }
    }

    private void releaseAll() {
        List.copyOf(allSums).forEach(this::release);
        if (sharedLeafBuffer != null) {
            sharedLeafBuffer.close();
            sharedLeafBuffer = null;
        }
    }

    @Override
    public void close() {
        releaseAll();
    }
}
