package org.steelworks.gpu.kernel;

import ai.djl.pytorch.engine.PtSymbolBlock;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.gpu.kernel.fused.FusedOperators;
import org.steelworks.gpu.kernel.fused.FusedSource;
import org.steelworks.gpu.kernel.source.KernelSource;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The fused kernel that expands NF4 on a GPU. It has the bits of the stock kernel {@code nf4_expand}. It therefore
 * belongs to neither set of kernels and to no fingerprint, and each process chooses it by itself. Device thread only.
 */
public final class Nf4Kernel implements AutoCloseable {
    /** The environment variable that turns the kernel on or off. */
    public static final String VARIABLE = "STEEL_GPU_NF4_KERNEL";

    /** The most values of one launch. A fused kernel counts columns in 32 bits. */
    public static final long CHUNK_ELEMENTS = 1 << 30;

    private static final Logger LOG = LoggerFactory.getLogger(Nf4Kernel.class);

    /** The blocks of the known answers, which contain every word. */
    private static final int TEST_BLOCKS = 4096;

    /**
     * The parts of the known answers: length, whether it is quantized, and first block or kept value. The matrices end
     * with a block, within a block and within a quad. The last one does not start at a quad.
     */
    private static final long[][] TEST_PARTS = {
        {TEST_BLOCKS * Nf4.BLOCK, 1, 0}, {4, 0, 3}, {2252, 1, 7}, {2277, 1, 90}, {4400, 1, 201}
    };

    private final KernelLibrary library;
    private final FusedOperators operators;
    private final PtSymbolBlock module;

    private Nf4Kernel(KernelLibrary library, FusedSource source) {
        this.library = library;
        this.operators = new FusedOperators(source);
        try {
            this.module = KernelLibrary.load(library.memory(), script(library));
        } catch (RuntimeException e) {
            operators.close();
            throw e;
        }
    }

    /** The CUDA resources of the kernel. */
    public static FusedSource source() {
        return new FusedSource(KernelLibrary.read("fused/device.cu") + KernelLibrary.read("fused/nf4.cu"));
    }

    private static KernelSource script(KernelLibrary library) {
        String stock =
                String.join("", library.source().kernels(List.of("nf4_expand")).values());
        return KernelSource.of(Map.of("stock.ts", stock, "fused/nf4.ts", KernelLibrary.read("fused/nf4.ts")));
    }

    /**
     * Whether a value of {@link #VARIABLE} allows the kernel.
     *
     * @throws DeviceMissingException if the value is unknown
     */
    static boolean isOn(String setting) {
        return switch (setting) {
            case "on", "" -> true;
            case "off" -> false;
            default -> throw new DeviceMissingException(VARIABLE + " must be on or off: correct it, or unset it");
        };
    }

    /**
     * Compiles and tests the kernel. If either fails, this reports why and returns empty.
     *
     * @throws IllegalStateException if the GPU reports a fault, or has too little memory
     */
    static Optional<Nf4Kernel> open(KernelLibrary library, FusedSource source, Consumer<String> failure) {
        try {
            Nf4Kernel kernel = new Nf4Kernel(library, source);
            try {
                kernel.requireKnownAnswers();
            } catch (RuntimeException e) {
                kernel.close();
                throw e;
            }
            return Optional.of(kernel);
        } catch (RuntimeException | LinkageError e) {
            rethrowFault(e);
            failure.accept(String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
            return Optional.empty();
        }
    }

    /**
     * Handles an error from a test of the kernel.
     *
     * @throws IllegalStateException if the error is a fault of the GPU. A crash then blames the fused kernels.
     */
    public static void rethrowFault(Throwable error) {
        DeviceFault.of(error).map(DeviceFault::blamingFusedKernels).ifPresent(fault -> {
            if (fault.blamesFusedKernels()) {
                LOG.error("the fused kernel for NF4 crashed in its test: set {}=off to do without it", VARIABLE);
            }
            throw new IllegalStateException(fault.text(), error);
        });
    }

    /** The answers are those of the stock kernel on this GPU, because stored runs have its bits. */
    private void requireKnownAnswers() {
        ByteBuffer levelsMemory = Nf4Levels.memory();
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor levels = scope.own(Nf4Levels.table(library, levelsMemory));
            DeviceTensor scales = scope.own(library.toDevice(testScales(), DType.F32, TEST_BLOCKS, 1));
            DeviceTensor steps = scope.own(library.memory().integers(testSteps()));
            for (DType type : List.of(DType.F32, DType.BF16)) {
                DeviceTensor isBf16 = scope.own(library.memory().integers(type == DType.BF16 ? 1 : 0));
                List<DeviceTensor> results = kernel("nf4_known_answers").callAll(scope, scales, levels, steps, isBf16);
                int wrong = Arrays.mismatch(
                        HostCopy.floats(library, results.get(0)), HostCopy.floats(library, results.get(1)));
                if (wrong >= 0) {
                    throw new DeviceMissingException(
                            "the kernel nf4 does not give its known answer (value " + wrong + " in " + type + ")");
                }
            }
        }
    }

    /** Scales with every finite exponent. Every third is halfway between two bf16 values, and the first is zero. */
    private static ByteBuffer testScales() {
        Random random = new Random(1);
        ByteBuffer scales = AlignedBuffers.allocate(DType.F32, TEST_BLOCKS);
        for (int block = 1; block < TEST_BLOCKS; block++) {
            int fraction = block % 3 == 0 ? (random.nextInt(1 << 7) << 16) | 0x8000 : random.nextInt(1 << 23);
            scales.putInt(block * Float.BYTES, ((block % 255) << 23) | fraction);
        }
        return scales;
    }

    private static long[] testSteps() {
        LongStream.Builder steps = LongStream.builder();
        long offset = 0;
        for (long[] part : TEST_PARTS) {
            steps.add(offset).add(part[0]).add(part[1]).add(part[2]);
            offset += part[0];
        }
        return steps.build().toArray();
    }

    /** Returns the replacement of {@code nf4_expand}. A step has at most {@link #CHUNK_ELEMENTS} values. */
    public Kernel expansion() {
        return kernel("fused_nf4_expand");
    }

    private Kernel kernel(String name) {
        return new Kernel(name, library.memory(), module, operators);
    }

    @Override
    public void close() {
        module.close();
        operators.close();
    }
}
