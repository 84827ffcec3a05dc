package org.steelworks.gpu.vector;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.io.InputStream;
import java.lang.constant.ConstantDescs;
import java.lang.invoke.MethodHandles;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.function.IntUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;

/**
 * Selects between the scalar and SIMD kernels. The Vector API is slower than a plain loop until the C2 JIT compiler has
 * compiled it, so the scalar kernels are used while a background thread warms up the SIMD kernels. Both give
 * bit-identical results. Thread-safe.
 */
public final class KernelChoice {
    private static final Logger LOG = LoggerFactory.getLogger(KernelChoice.class);
    private static final String MODULE = "jdk.incubator.vector";
    /** The number of warm-up rounds after which the JIT is assumed unable to vectorize the kernels. */
    private static final int MAX_ROUNDS = 4000;

    private static final int CALLS_PER_ROUND = 100;
    /**
     * By this many rounds, compilation has been requested. The warm-up then sleeps between rounds to leave the core to
     * the compiler.
     */
    private static final int BUSY_ROUNDS = 200;

    private static final ExecutorService WARM_UP_EXECUTOR =
            Executors.newSingleThreadExecutor(Daemons.named("steel-warm-up"));
    private static final Map<WeightFormat, CompletableFuture<Kernels>> SIMD_KERNELS = new ConcurrentHashMap<>();

    private KernelChoice() {}

    /**
     * Returns whether the CPU has fused multiply-add (FMA) instructions. Without them, the kernels would be a thousand
     * times slower.
     */
    public static boolean hasFma() {
        return isOn("UseFMA");
    }

    private static boolean isOn(String flag) {
        return Boolean.parseBoolean(option(flag));
    }

    private static String option(String flag) {
        return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .getVMOption(flag)
                .getValue();
    }

    /** Returns the best kernels available without waiting. The first call for a format starts its warm-up. */
    static Kernels current(WeightFormat format) {
        return simdKernels(format).getNow(new ScalarKernels(format));
    }

    /** Waits for the warm-up, which takes about a second. */
    static Kernels awaitBest(WeightFormat format) {
        return simdKernels(format).join();
    }

    private static CompletableFuture<Kernels> simdKernels(WeightFormat format) {
        return SIMD_KERNELS.computeIfAbsent(
                format, key -> CompletableFuture.supplyAsync(() -> open(key), WARM_UP_EXECUTOR));
    }

    private static Kernels open(WeightFormat format) {
        try {
            if (isOn("TieredCompilation") && !option("TieredStopAtLevel").equals("4")) {
                return new ScalarKernels(format);
            }
            Kernels kernels = defineSimdKernels(format);
            warmUp(kernels);
            return kernels;
        } catch (ReflectiveOperationException | IOException | LinkageError | RuntimeException e) {
            LOG.warn(
                    "generation uses slow scalar loops, because {} cannot be used ({}). Use a complete OpenJDK 17 or newer",
                    MODULE,
                    e.getMessage());
            return new ScalarKernels(format);
        }
    }

    /**
     * Defines a copy of {@code SimdKernels} specialized for one format. Loads the Vector API module reflectively,
     * because {@code --add-modules} prints a warning and slows the start of every command.
     */
    private static Kernels defineSimdKernels(WeightFormat format) throws ReflectiveOperationException, IOException {
        Class.forName("jdk.internal.module.Modules")
                .getMethod("loadModule", String.class)
                .invoke(null, MODULE);
        try (InputStream code = KernelChoice.class.getResourceAsStream("SimdKernels.class")) {
            return (Kernels) MethodHandles.lookup()
                    .defineHiddenClassWithClassData(code.readAllBytes(), format, true)
                    .lookupClass()
                    .getDeclaredConstructor()
                    .newInstance();
        }
    }

    /** The format for which a copy of {@code SimdKernels} was defined. */
    static WeightFormat formatOf(MethodHandles.Lookup copy) {
        try {
            return MethodHandles.classData(copy, ConstantDescs.DEFAULT_NAME, WeightFormat.class);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the vector kernels cannot read their weight format", e);
        }
    }

    private static void warmUp(Kernels kernels) {
        int[] panel = new int[64 * Kernels.PANEL];
        float[] x = new float[4 * Kernels.PANEL];
        float[] y = new float[4 * Kernels.PANEL];
        IntUnaryOperator inputs = call -> call == 0 ? 64 : 1;
        List<IntConsumer> uncompiledKernels = new ArrayList<>(List.of(
                call -> kernels.multiplyTile(panel, 0, inputs.applyAsInt(call), x, 0, 64, 1 + call % 4, y, 0, 64),
                call -> kernels.multiplyTwoPanels(panel, panel, 0, inputs.applyAsInt(call), x, 0, y, 0, 64),
                call -> kernels.exp(x, 0, call == 0 ? 256 : 16, 0, 1, y, 0)));
        for (int round = 0; !uncompiledKernels.isEmpty(); round++) {
            if (round == MAX_ROUNDS) {
                throw new IllegalStateException("the JIT compiler does not vectorize it on this CPU");
            }
            uncompiledKernels.removeIf(KernelChoice::isCompiled);
            if (round > BUSY_ROUNDS) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            }
        }
    }

    /**
     * Calls a kernel for one round and checks whether it allocated. Only C2-compiled code keeps vectors in registers.
     */
    private static boolean isCompiled(IntConsumer kernel) {
        com.sun.management.ThreadMXBean threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int call = 0; call < CALLS_PER_ROUND; call++) {
            kernel.accept(call);
        }
        return threads.getCurrentThreadAllocatedBytes() - before < CALLS_PER_ROUND;
    }
}
