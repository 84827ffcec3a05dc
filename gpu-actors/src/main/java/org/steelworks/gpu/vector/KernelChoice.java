package org.steelworks.gpu.vector;

import java.io.IOException;
import java.io.InputStream;
import java.lang.constant.ConstantDescs;
import java.lang.invoke.MethodHandles;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntUnaryOperator;
import org.steelworks.gpu.tensor.VectorApi;

/**
 * Selects the scalar kernels until {@link VectorApi} has warmed up the SIMD kernels. Both give bit-identical results.
 * Thread-safe.
 */
public final class KernelChoice {
    private static final Map<WeightFormat, CompletableFuture<Kernels>> SIMD_KERNELS = new ConcurrentHashMap<>();

    /** Its first use starts the warm-up of the state kernels. */
    private static final class States {
        static final StateKernels SCALAR = new ScalarStateKernels();
        static final CompletableFuture<StateKernels> BEST =
                VectorApi.whenCompiled("generation", SCALAR, KernelChoice::openSimdStateKernels);
    }

    private KernelChoice() {}

    /**
     * Returns whether the CPU has fused multiply-add (FMA) instructions. Without them, the kernels would be a thousand
     * times slower.
     */
    public static boolean hasFma() {
        return VectorApi.isOn("UseFMA");
    }

    /** Returns the best kernels available without waiting. The first call for a format starts its warm-up. */
    static Kernels current(WeightFormat format) {
        return simdKernels(format).getNow(new ScalarKernels(format));
    }

    /** Waits for the warm-up, which takes about a second. */
    static Kernels awaitBest(WeightFormat format) {
        return simdKernels(format).join();
    }

    /** Like {@link #current}, for the state kernels. */
    static StateKernels currentForStates() {
        return States.BEST.getNow(States.SCALAR);
    }

    /** Like {@link #awaitBest}, for the state kernels. */
    static StateKernels awaitBestForStates() {
        return States.BEST.join();
    }

    private static StateKernels openSimdStateKernels() throws ReflectiveOperationException {
        // That class is compiled separately, with the incubator module.
        StateKernels kernels = Class.forName("org.steelworks.gpu.vector.SimdStateKernels")
                .asSubclass(StateKernels.class)
                .getDeclaredConstructor()
                .newInstance();
        float[] memory = new float[64 * Kernels.PANEL];
        float[] x = new float[4 * Kernels.PANEL];
        VectorApi.warmUp(List.of(
                call -> kernels.multiplyAdd(memory, 0, memory, 0, x, 0, call == 0 ? 256 : call % 34),
                call -> kernels.deltaStep(memory, 0, call == 0 ? 64 : 1, x, 0, 64, 128, 1, 1)));
        return kernels;
    }

    private static CompletableFuture<Kernels> simdKernels(WeightFormat format) {
        return SIMD_KERNELS.computeIfAbsent(
                format,
                key -> VectorApi.whenCompiled("generation", new ScalarKernels(key), () -> openSimdKernels(key)));
    }

    /** Defines a copy of {@code SimdKernels} that is specialized for one format, and warms it up. */
    private static Kernels openSimdKernels(WeightFormat format) throws ReflectiveOperationException, IOException {
        try (InputStream code = KernelChoice.class.getResourceAsStream("SimdKernels.class")) {
            Kernels kernels = (Kernels) MethodHandles.lookup()
                    .defineHiddenClassWithClassData(code.readAllBytes(), format, true)
                    .lookupClass()
                    .getDeclaredConstructor()
                    .newInstance();
            warmUp(kernels);
            return kernels;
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
        VectorApi.warmUp(List.of(
                call -> kernels.multiplyTile(panel, 0, inputs.applyAsInt(call), x, 0, 64, 1 + call % 4, y, 0, 64),
                call -> kernels.multiplyTwoPanels(panel, panel, 0, inputs.applyAsInt(call), x, 0, y, 0, 64),
                call -> kernels.exp(x, 0, call == 0 ? 256 : 16, 0, 1, y, 0)));
    }
}
