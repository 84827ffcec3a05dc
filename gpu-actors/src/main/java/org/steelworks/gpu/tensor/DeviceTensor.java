package org.steelworks.gpu.tensor;

import ai.djl.pytorch.engine.PtNDArray;
import java.nio.ByteBuffer;

/**
 * A handle to a device tensor. Its owner must close it, and closing is idempotent. Closing the last handle of an
 * autograd graph frees the graph. Device thread only.
 */
public final class DeviceTensor implements AutoCloseable {
    private final DeviceMemory memory;
    private final PtNDArray array;
    private boolean closed;

    DeviceTensor(DeviceMemory memory, PtNDArray array) {
        this.memory = memory;
        this.array = array;
    }

    /** The dimensions, outermost first. */
    public long[] shape() {
        return array.getShape().getShape();
    }

    /** The memory of a contiguous host tensor, without a copy. It is valid until the tensor is closed. */
    public ByteBuffer hostBytes() {
        return array().toByteBuffer(true);
    }

    /** DJL's handle, for the kernel package. */
    public PtNDArray array() {
        if (closed) {
            throw new IllegalStateException("this tensor is closed: it was used after its owner released it");
        }
        return array;
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            array.close();
            memory.onTensorClosed();
        }
    }
}
