package org.steelworks.gpu.tensor;

import ai.djl.Device;
import ai.djl.engine.Engine;
import ai.djl.engine.EngineException;
import ai.djl.ndarray.types.DataType;
import ai.djl.ndarray.types.Shape;
import ai.djl.ndarray.types.SparseFormat;
import ai.djl.pytorch.engine.PtNDArray;
import ai.djl.pytorch.engine.PtNDManager;
import ai.djl.pytorch.jni.JniUtils;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;

/**
 * Creates all {@link DeviceTensor}s of one device that are not kernel results, including views of host memory. It
 * counts open tensors to detect leaks. Device thread only.
 */
public final class DeviceMemory implements AutoCloseable {
    private final Placement placement;
    private final PtNDManager manager;
    private long openCount;

    private DeviceMemory(Placement placement, PtNDManager manager) {
        this.placement = placement;
        this.manager = manager;
    }

    /**
     * Opens a device, loading libtorch if necessary.
     *
     * @throws DeviceMissingException if this libtorch build or this machine has no such device
     */
    public static DeviceMemory of(Placement placement) {
        Libtorch.choose(placement);
        Engine engine = Libtorch.load();
        if (placement != Placement.CUDA) {
            return new DeviceMemory(placement, (PtNDManager) engine.newBaseManager(Device.cpu()));
        }
        CudaLibtorch.prepare(engine);
        ExclusiveGpu.acquire();
        return new DeviceMemory(placement, (PtNDManager) engine.newBaseManager(Device.gpu(0)));
    }

    public Placement placement() {
        return placement;
    }

    /**
     * Returns a zero-copy fp32 host tensor over the buffer. The tensor keeps the buffer reachable.
     *
     * @param buffer a direct, little-endian buffer, used from position to limit
     */
    public DeviceTensor view(ByteBuffer buffer, long... shape) {
        return view(buffer, DType.F32, shape);
    }

    /** As {@link #view(ByteBuffer, long...)}, of the given type; for bf16 see {@link #viewBf16Bits}. */
    public DeviceTensor view(ByteBuffer buffer, DType dtype, long... shape) {
        return view(buffer, dtype.bytes(), dataType(dtype), new Shape(shape));
    }

    /**
     * Returns a zero-copy tensor of 16-bit elements for a kernel to reinterpret as bf16, because DJL aborts on that
     * type.
     */
    public DeviceTensor viewBf16Bits(ByteBuffer buffer, long... shape) {
        return view(buffer, Short.BYTES, DataType.FLOAT16, new Shape(shape));
    }

    private DeviceTensor view(ByteBuffer buffer, int bytes, DataType dtype, Shape extents) {
        if (!buffer.isDirect() || buffer.order() != ByteOrder.LITTLE_ENDIAN) {
            throw new IllegalArgumentException("a tensor view needs a direct little-endian buffer, not " + buffer);
        }
        if (extents.size() * bytes != buffer.remaining()) {
            throw new IllegalArgumentException("a " + dtype + " tensor of shape " + extents + " needs "
                    + extents.size() * bytes + " bytes, the buffer has " + buffer.remaining());
        }
        ByteBuffer exact = buffer.slice().order(ByteOrder.LITTLE_ENDIAN);
        return adopt(JniUtils.createNdFromByteBuffer(manager, exact, extents, dtype, SparseFormat.DENSE, Device.cpu()));
    }

    /** Creates an int64 host vector, as used for kernel settings. */
    public DeviceTensor integers(long... values) {
        ByteBuffer buffer = AlignedBuffers.allocate(DType.I64, values.length);
        buffer.asLongBuffer().put(values);
        return view(buffer, DType.I64, values.length);
    }

    /** A vector of fp64 numbers in the host's memory. */
    public DeviceTensor doubles(double... values) {
        ByteBuffer buffer = AlignedBuffers.allocate(DType.F64, values.length);
        buffer.asDoubleBuffer().put(values);
        return view(buffer, DType.F64, values.length);
    }

    /** A vector of fp32 numbers in the host's memory. */
    public DeviceTensor floats(float... values) {
        ByteBuffer buffer = AlignedBuffers.allocate(DType.F32, values.length);
        buffer.asFloatBuffer().put(values);
        return view(buffer, DType.F32, values.length);
    }

    /** Allocates a zeroed fp32 tensor on the device. */
    public DeviceTensor zeros(long... shape) {
        return adopt((PtNDArray) manager.zeros(new Shape(shape), DataType.FLOAT32));
    }

    /**
     * Allocates an uninitialized fp32 tensor on the device. On the host, a large tensor uses physical memory only for
     * written pages.
     */
    public DeviceTensor empty(long... shape) {
        return adopt((PtNDArray) manager.create(new Shape(shape), DataType.FLOAT32));
    }

    /** Takes ownership of an array returned by a kernel. */
    public DeviceTensor adopt(PtNDArray array) {
        openCount++;
        return new DeviceTensor(this, array);
    }

    /** The GPU's free memory in bytes, or unlimited for a CPU. */
    public long freeBytes() {
        return placement == Placement.CUDA ? CudaDriver.freeBytes() : Long.MAX_VALUE;
    }

    /** The number of tensors that are not closed yet. */
    public long openTensors() {
        return openCount;
    }

    /** DJL's owner of native memory, for the kernel package. */
    public PtNDManager manager() {
        return manager;
    }

    void onTensorClosed() {
        openCount--;
    }

    /** Frees every tensor still open. A GPU's unused memory goes back to the driver, for other processes. */
    @Override
    public void close() {
        manager.close();
        emptyCache();
    }

    /** Releases libtorch's cached GPU memory, like {@code torch.cuda.empty_cache()}. */
    public void emptyCache() {
        if (placement == Placement.CUDA) {
            try {
                JniUtils.emptyCudaCache();
            } catch (EngineException e) {
                DeviceFault.recordIfFatal(e);
            }
        }
    }

    private static DataType dataType(DType dtype) {
        return switch (dtype) {
            case F32 -> DataType.FLOAT32;
            case F64 -> DataType.FLOAT64;
            case I64 -> DataType.INT64;
            case I32 -> DataType.INT32;
            case BF16 ->
                throw new IllegalArgumentException(
                        "bf16 tensors cannot be transferred directly: a kernel must build them from integer words");
        };
    }
}
