package org.steelworks.gpu.kernel;

import ai.djl.pytorch.engine.PtSymbolBlock;
import ai.djl.pytorch.jni.JniUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.source.KernelArchive;
import org.steelworks.gpu.kernel.source.KernelSource;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Placement;

/** The loaded TorchScript kernels of a device thread. Also owns the device's memory. */
public final class KernelLibrary implements AutoCloseable {
    /** Files of the resource folder {@code kernels}. */
    static final List<String> FILES = List.of(
            "adamw.ts",
            "arithmetic.ts",
            "attention.ts",
            "embedding.ts",
            "feed_forward.ts",
            "flash.ts",
            "head.ts",
            "kv_pool.ts",
            "layer.ts",
            "layout.ts",
            "lora.ts",
            "memory.ts",
            "muon.ts",
            "objective.ts",
            "timing.ts");

    private final DeviceMemory memory;
    private final PtSymbolBlock module;
    private final KernelSource source;
    private final Map<String, Kernel> kernels = new HashMap<>();
    private final DeviceTensor overwriteMode;
    private final DeviceTensor accumulateMode;
    /** A one-element tensor that selects the target device of {@code copy_like}. */
    private final DeviceTensor deviceTemplate;

    private KernelLibrary(DeviceMemory memory, PtSymbolBlock module, KernelSource source) {
        this.memory = memory;
        this.module = module;
        this.source = source;
        this.overwriteMode = memory.integers(0);
        this.accumulateMode = memory.integers(1);
        this.deviceTemplate = memory.zeros(1);
    }

    /** Opens the kernels for the CPU, which works directly on Java's buffers. See {@link #open(Placement)}. */
    public static KernelLibrary open() {
        return open(Placement.HOST);
    }

    /**
     * Packs the kernel resources and loads them. Call on the device thread, which alone may use the library.
     *
     * @throws DeviceMissingException when there is no such device
     * @throws IllegalStateException when libtorch does not accept the kernels
     */
    public static KernelLibrary open(Placement placement) {
        return open(placement, kernelSource());
    }

    /** Opens a library with the given source instead of the bundled kernels. */
    public static KernelLibrary open(Placement placement, KernelSource source) {
        DeviceMemory memory = DeviceMemory.of(placement);
        try {
            PtSymbolBlock module = JniUtils.loadModule(
                    memory.manager(), new ByteArrayInputStream(KernelArchive.bytes(source)), true, false);
            return new KernelLibrary(memory, module, source);
        } catch (IOException | RuntimeException e) {
            memory.close();
            throw new IllegalStateException("libtorch does not accept the kernels " + FILES + ": " + e.getMessage(), e);
        }
    }

    /** The kernel resources. */
    public static KernelSource kernelSource() {
        Map<String, String> files = new HashMap<>();
        for (String file : FILES) {
            files.put(file, read(file));
        }
        return KernelSource.of(files);
    }

    private static String read(String file) {
        try (InputStream in = KernelLibrary.class.getResourceAsStream("/kernels/" + file)) {
            if (in == null) {
                throw new IllegalStateException("resource kernels/" + file + " is missing from the class path");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("resource kernels/" + file + " cannot be read", e);
        }
    }

    /** Returns the named kernel. An unknown name is detected only when the kernel is called. */
    public Kernel kernel(String name) {
        return kernels.computeIfAbsent(name, n -> new Kernel(n, memory, module));
    }

    /** Returns a zero-copy host tensor over the buffer, which must outlive the tensor. */
    public DeviceTensor view(ByteBuffer buffer, DType dtype, long... shape) {
        if (dtype != DType.BF16) {
            return memory.view(buffer, dtype, shape);
        }
        try (DeviceTensor words = memory.viewBf16Bits(buffer, shape)) {
            return kernel("words_as_bf16").call(words);
        }
    }

    /** Returns the buffer as a device tensor: a view if the device shares host memory, otherwise a copy. */
    public DeviceTensor toDevice(ByteBuffer buffer, DType dtype, long... shape) {
        DeviceTensor view = view(buffer, dtype, shape);
        if (memory.placement().sharesHostMemory()) {
            return view;
        }
        try (view) {
            return kernel("copy_like").call(view, deviceTemplate);
        }
    }

    /** Returns a tensor that tells a kernel which device to use. The library owns it. */
    public DeviceTensor deviceTemplate() {
        return deviceTemplate;
    }

    public DeviceMemory memory() {
        return memory;
    }

    /** The number of intra-op threads. Device thread only. */
    public int threads() {
        return JniUtils.getNumThreads();
    }

    public KernelSource source() {
        return source;
    }

    /** Returns the mode argument for kernels that write a gradient. True accumulates, and false overwrites. */
    public DeviceTensor gradientMode(boolean accumulate) {
        return accumulate ? accumulateMode : overwriteMode;
    }

    @Override
    public void close() {
        module.close();
        memory.close();
    }
}
