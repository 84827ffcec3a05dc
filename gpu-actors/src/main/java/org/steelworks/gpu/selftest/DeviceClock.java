package org.steelworks.gpu.selftest;

import java.util.Arrays;
import java.util.function.LongSupplier;
import org.steelworks.gpu.kernel.HostCopy;
import org.steelworks.gpu.kernel.KernelLibrary;

/**
 * Times a device's work. A GPU only queues the kernels that a call launches, so each reading first waits for them.
 * Device thread only.
 *
 * @param nanoTime a monotonic clock in nanoseconds
 */
record DeviceClock(KernelLibrary library, LongSupplier nanoTime) {
    static final int TRIALS = 3;

    /** Returns the time at which the device has finished all earlier work. */
    long nowNs() {
        HostCopy.floats(library, library.deviceTemplate());
        return nanoTime.getAsLong();
    }

    /** Returns the median seconds that so many consecutive calls take, after a warm-up. */
    double seconds(int calls, Runnable work) {
        work.run();
        double[] seconds = new double[TRIALS];
        for (int trial = 0; trial < TRIALS; trial++) {
            long startNs = nowNs();
            for (int call = 0; call < calls; call++) {
                work.run();
            }
            seconds[trial] = (nowNs() - startNs) / 1e9;
        }
        return median(seconds);
    }

    static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
