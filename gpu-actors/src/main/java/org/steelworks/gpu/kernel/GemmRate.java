package org.steelworks.gpu.kernel;

import java.util.function.LongSupplier;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Measures a device's peak matmul throughput as the fastest of many square matmuls, in the dtype that the device uses
 * for the given precision.
 *
 * <p>On a CPU, the matrices fit the cache and each matmul is short, so that some run uninterrupted on a busy machine.
 * On CUDA, they are large enough to hide the launch overhead. The measurement takes about 30 ms, stops 0.2 s after the
 * warm-up at the latest, and affects no later result.
 */
public final class GemmRate {
    private static final int SIZE = 256;
    private static final int CUDA_SIZE = 8_192;
    private static final int MAX_TRIALS = 64;
    private static final long MAX_NS = 200_000_000L;

    private GemmRate() {}

    /**
     * FLOP/s with the thread count of this process. Device thread only.
     *
     * @param nanoTime monotonic time, nanoseconds
     */
    public static double measure(KernelLibrary library, TrainSpec.Precision precision, LongSupplier nanoTime) {
        Placement placement = library.memory().placement();
        int size = placement == Placement.CUDA ? CUDA_SIZE : SIZE;
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor matrix = scope.own(library.memory().zeros(size, size));
            if (precision == TrainSpec.Precision.BF16_MIXED && DeviceFingerprint.hasNativeBf16(placement)) {
                matrix = scope.own(library.kernel("narrow").call(matrix));
            }
            Kernel square = library.kernel("square_and_wait");
            square.run(matrix);
            long bestNs = Long.MAX_VALUE;
            long startNs = nanoTime.getAsLong();
            long nowNs = startNs;
            for (int i = 0; i < MAX_TRIALS && nowNs - startNs < MAX_NS; i++) {
                long trialStartNs = nowNs;
                square.run(matrix);
                nowNs = nanoTime.getAsLong();
                bestNs = Math.min(bestNs, Math.max(1, nowNs - trialStartNs));
            }
            return 2.0 * size * size * size / bestNs * 1e9;
        }
    }
}
