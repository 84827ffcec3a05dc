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
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.fused.FusedOperators;
import org.steelworks.gpu.kernel.fused.FusedSource;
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
            "block.ts",
            "capped.ts",
            "carried.ts",
            "cores.ts",
            "distill.ts",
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
            "nf4.ts",
            "objective.ts",
            "spans.ts",
            "state_pool.ts",
            "timing.ts");

    /** The file of that folder with the functions that differ in runs without {@link Arithmetic#batchesSpans}. */
    static final String UNBATCHED_FILE = "unbatched.ts";

    private static final String UNBATCHED_PREFIX = "unbatched_";

    /** The kernels that call these functions. */
    private static final List<String> UNBATCHED_KERNELS = List.of("block_forward", "block_backward");

    /** The prefix of a head's kernel for a model with a cap on its logits. See {@code kernels/capped.ts}. */
    public static final String CAPPED = "capped_";

    private static final List<String> KERNELS_WITH_LOGITS = List.of(
            "fused_head_chunk",
            "fused_head_loss",
            "fused_head_seen",
            "fused_head_weighted",
            "head_alternatives",
            "head_chunk",
            "head_distill",
            "head_distill_ends",
            "head_log_probs",
            "head_logits",
            "head_loss",
            "head_seen",
            "head_weighted");

    /** The TorchScript files of the resource folder {@code fused}. */
    static final List<String> FUSED_FILES =
            List.of("head.ts", "known_answers.ts", "layer.ts", "lora.ts", "operators.ts");

    /** The stock kernels that the fused set replaces, with the names of their replacements. */
    private static final Map<String, String> FUSED_NAMES = Map.ofEntries(
            Map.entry("added", "add_residual"),
            Map.entry("apart_backward", "fused_attention_backward"),
            Map.entry("apart_forward", "fused_attention_forward"),
            Map.entry("attention_backward", "fused_attention_backward"),
            Map.entry("attention_forward", "fused_attention_forward"),
            Map.entry("dense_backward", "fused_dense_backward"),
            Map.entry("dense_forward", "fused_dense_forward"),
            Map.entry("head_chunk", "fused_head_chunk"),
            Map.entry("head_loss", "fused_head_loss"),
            Map.entry("head_norm", "fused_head_norm"),
            Map.entry("head_norm_backward", "fused_head_norm_backward"),
            Map.entry("head_seen", "fused_head_seen"),
            Map.entry("head_weighted", "fused_head_weighted"),
            Map.entry("lora_backward", "fused_lora_backward"),
            Map.entry("lora_forward", "fused_lora_forward"),
            Map.entry("mixture_forward", "fused_mixture_forward"));

    private static final Logger LOG = LoggerFactory.getLogger(KernelLibrary.class);

    private final DeviceMemory memory;
    /** Null for the stock kernels. */
    private final FusedOperators operators;

    private final PtSymbolBlock module;
    private final KernelSource source;
    private final Map<String, Kernel> kernels = new HashMap<>();
    private final DeviceTensor overwriteMode;
    private final DeviceTensor accumulateMode;
    /** A one-element tensor that selects the target device of {@code copy_like}. */
    private final DeviceTensor deviceTemplate;

    /** The source of the kernel for NF4, until {@link #nf4Kernel} tries it. Null if it is not allowed. */
    private FusedSource untriedNf4Source;

    private Optional<Nf4Kernel> nf4Kernel = Optional.empty();
    private Optional<String> nf4KernelFailure = Optional.empty();

    private final Bfloat16Matmuls matmuls;

    private KernelLibrary(DeviceMemory memory, PtSymbolBlock module, KernelSource source, FusedOperators operators) {
        this.operators = operators;
        this.memory = memory;
        this.module = module;
        this.source = source;
        this.overwriteMode = memory.integers(0);
        this.accumulateMode = memory.integers(1);
        this.deviceTemplate = memory.zeros(1);
        this.matmuls = Bfloat16Matmuls.BY_CPU_AND_SHAPE;
    }

    /** A view has no kernel for NF4. */
    private KernelLibrary(KernelLibrary loaded, Bfloat16Matmuls matmuls) {
        this.operators = loaded.operators;
        this.memory = loaded.memory;
        this.module = loaded.module;
        this.source = loaded.source;
        this.overwriteMode = loaded.overwriteMode;
        this.accumulateMode = loaded.accumulateMode;
        this.deviceTemplate = loaded.deviceTemplate;
        this.matmuls = matmuls;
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
        return open(DeviceMemory.of(placement), source, null);
    }

    /**
     * Compiles the fused kernels for the GPU, and loads them beside the stock kernels that they do not replace.
     *
     * @throws DeviceMissingException if there is no GPU, or the kernels cannot be compiled or loaded
     */
    public static KernelLibrary openFused() {
        return openFused(fusedKernelSource(), fusedSource());
    }

    /** Opens a library with the given sources instead of the bundled kernels. */
    public static KernelLibrary openFused(KernelSource source, FusedSource cuda) {
        DeviceMemory memory = DeviceMemory.of(Placement.CUDA);
        FusedOperators operators;
        try {
            // The first use of the GPU gives this thread its context.
            memory.zeros(1).close();
            operators = new FusedOperators(cuda);
        } catch (RuntimeException | LinkageError e) {
            memory.close();
            throw e;
        }
        KernelLibrary library = open(memory, source, operators);
        library.allowNf4Kernel();
        return library;
    }

    private static KernelLibrary open(DeviceMemory memory, KernelSource source, FusedOperators operators) {
        try {
            return new KernelLibrary(memory, load(memory, source), source, operators);
        } catch (RuntimeException e) {
            if (operators != null) {
                operators.close();
            }
            memory.close();
            throw new IllegalStateException("libtorch does not accept the kernels " + FILES + ": " + e.getMessage(), e);
        }
    }

    static PtSymbolBlock load(DeviceMemory memory, KernelSource source) {
        try {
            return JniUtils.loadModule(
                    memory.manager(), new ByteArrayInputStream(KernelArchive.bytes(source)), true, false);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /** The kernel resources. */
    public static KernelSource kernelSource() {
        return withVariants(KernelSource.of(stockFiles()));
    }

    /** The kernel resources with those of the fused set. */
    public static KernelSource fusedKernelSource() {
        Map<String, String> files = stockFiles();
        FUSED_FILES.forEach(file -> files.put("fused/" + file, read("fused/" + file)));
        return withVariants(KernelSource.of(files)).replacing("fused/block.ts", read("fused/block.ts"));
    }

    private static KernelSource withVariants(KernelSource source) {
        KernelSource unbatched = source.replacing(UNBATCHED_FILE, read("kernels/" + UNBATCHED_FILE));
        return source.withVariant(UNBATCHED_PREFIX, unbatched, UNBATCHED_KERNELS)
                .withRedirectedCopies(CAPPED, KERNELS_WITH_LOGITS);
    }

    /** The CUDA resources of the fused set. */
    public static FusedSource fusedSource() {
        return new FusedSource(read("fused/device.cu") + read("fused/kernels.cu"));
    }

    private static Map<String, String> stockFiles() {
        Map<String, String> files = new HashMap<>();
        FILES.forEach(file -> files.put(file, read("kernels/" + file)));
        return files;
    }

    /** Reads a resource of the kernels. */
    public static String read(String file) {
        try (InputStream in = KernelLibrary.class.getResourceAsStream("/" + file)) {
            if (in == null) {
                throw new IllegalStateException("resource " + file + " is missing from the class path");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("resource " + file + " cannot be read", e);
        }
    }

    /** Returns the named kernel, or its fused replacement. An unknown name is detected only when the kernel is called. */
    public Kernel kernel(String name) {
        return kernels.computeIfAbsent(name, n -> new Kernel(resolve(n), memory, module, operators));
    }

    /** Returns the named kernel as a run of the given arithmetic calls it. */
    public Kernel kernel(String name, Arithmetic arithmetic) {
        return kernel(arithmetic.batchesSpans() || !UNBATCHED_KERNELS.contains(name) ? name : UNBATCHED_PREFIX + name);
    }

    /** Returns the name of the method that computes a kernel in this library. */
    public String resolve(String name) {
        return operators == null ? name : fusedName(name);
    }

    /** Returns the name of the method that computes a kernel in the fused set. */
    static String fusedName(String name) {
        return name.startsWith(CAPPED)
                ? CAPPED + fusedName(name.substring(CAPPED.length()))
                : FUSED_NAMES.getOrDefault(name, name);
    }

    /** The source of the fused kernels, or empty if this library has the stock kernels. */
    public Optional<FusedSource> fused() {
        return Optional.ofNullable(operators).map(FusedOperators::source);
    }

    /** Lets a GPU with the stock kernels use {@link Nf4Kernel}. The fused set always allows it, and a CPU ignores this. */
    public void allowNf4Kernel() {
        allowNf4Kernel(Nf4Kernel.source());
    }

    /** Allows the kernel for NF4, with the given source instead of the bundled one. */
    public void allowNf4Kernel(FusedSource cuda) {
        if (memory.placement() == Placement.CUDA && nf4Kernel.isEmpty()) {
            untriedNf4Source = cuda;
        }
    }

    /**
     * Returns the fused kernel for NF4 if it is allowed and works. The first call compiles and tests it.
     *
     * @throws IllegalStateException if the GPU reports a fault in that test
     */
    public Optional<Nf4Kernel> nf4Kernel() {
        if (untriedNf4Source != null && Nf4Kernel.isOn(System.getenv().getOrDefault(Nf4Kernel.VARIABLE, ""))) {
            nf4Kernel = Nf4Kernel.open(this, untriedNf4Source, this::dropNf4Kernel);
        }
        untriedNf4Source = null;
        return nf4Kernel;
    }

    /** Leaves NF4 to libtorch's operators, and logs a warning. No base that was loaded with the kernel may be in use. */
    public void dropNf4Kernel(String failure) {
        LOG.warn(
                "libtorch's operators expand NF4, which is slower and gives the same results, because the fused"
                        + " kernels failed: {}",
                failure);
        nf4Kernel.ifPresent(Nf4Kernel::close);
        nf4Kernel = Optional.empty();
        nf4KernelFailure = Optional.of(failure);
    }

    /** Why the kernel for NF4 was dropped, or empty. */
    public Optional<String> nf4KernelFailure() {
        return nf4KernelFailure;
    }

    /** Returns a view of this library that expands NF4 with libtorch's operators. Do not close it. */
    public KernelLibrary withoutNf4Kernel() {
        return new KernelLibrary(this, matmuls);
    }

    /** The set that this library has: FUSED or STOCK. */
    public TrainSpec.Kernels set() {
        return operators == null ? TrainSpec.Kernels.STOCK : TrainSpec.Kernels.FUSED;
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

    /** Returns a view of a CPU's library whose models compute their bf16 matmuls in the given way. Close only one of them. */
    public KernelLibrary with(Bfloat16Matmuls other) {
        return new KernelLibrary(this, other);
    }

    /** Whether a model's bf16 matmuls run on fp32 copies of their operands. */
    public boolean upcastsMatmuls(ParameterTable table) {
        return matmuls.upcasts(table, memory.placement());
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

    /** The source that a run of the given arithmetic computes with. */
    public KernelSource source(Arithmetic arithmetic) {
        return arithmetic.batchesSpans() ? source : source.variant(UNBATCHED_PREFIX);
    }

    /** Returns the mode argument for kernels that write a gradient. True accumulates, and false overwrites. */
    public DeviceTensor gradientMode(boolean accumulate) {
        return accumulate ? accumulateMode : overwriteMode;
    }

    @Override
    public void close() {
        nf4Kernel.ifPresent(Nf4Kernel::close);
        module.close();
        if (operators != null) {
            operators.close();
        }
        memory.close();
    }
}
