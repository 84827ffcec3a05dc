package org.steelworks.gpu.train;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.agrona.BufferUtil;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.step.LeafSums;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.tensor.PinnedMemory;
import org.steelworks.gpu.tensor.Placement;

/** Hashes the fp32 gradients of a range's leaves, and passes the other hooks on. Device thread only. */
final class GradientDigester implements RootListener, AutoCloseable {
    private final RootListener listener;
    private DigestStream stream = new DigestStream();

    /** Receives one vector at a time from a device with separate memory. */
    private ByteBuffer staging = ByteBuffer.allocateDirect(0);

    private PinnedMemory pinned = PinnedMemory.of(Placement.HOST);

    GradientDigester(RootListener listener) {
        this.listener = listener;
    }

    @Override
    public void onLeafGradient(DeviceVectors gradient, int section) {
        gradient.read(section, bytes -> staging(bytes, gradient.placement()), stream::put);
    }

    private ByteBuffer staging(int bytes, Placement placement) {
        if (staging.capacity() < bytes) {
            close();
            staging = ByteBuffer.allocateDirect(bytes);
            pinned = PinnedMemory.of(placement);
            pinned.pin(staging);
        }
        return staging.slice(0, bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns the digest of the range that was just computed, and starts the next one. */
    Digest128 finish(LeafSums sums) {
        ByteBuffer losses = ByteBuffer.allocate(sums.losses().length * Double.BYTES);
        losses.asDoubleBuffer().put(sums.losses());
        Digest128 digest = stream.put(losses).digest();
        stream = new DigestStream();
        return digest;
    }

    @Override
    public void onRoot(LeafTree.Node root, int section) {
        listener.onRoot(root, section);
    }

    @Override
    public void beforeForward(int section) {
        listener.beforeForward(section);
    }

    @Override
    public void beforeHostGradients() {
        listener.beforeHostGradients();
    }

    @Override
    public void close() {
        pinned.close();
        BufferUtil.free(staging);
    }
}
