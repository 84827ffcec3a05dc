package org.steelworks.core.tensor;

/**
 * Reports a step's host memory traffic to an observer, such as {@code bench/gpu_step.py}. A pass reads each operand
 * once and writes each result once, whatever the caches hold. Copies to and from a GPU are not reported. Thread-safe.
 */
public final class HostTraffic {
    public enum Pass {
        /** Adds partial gradient sums. */
        SUM,
        /** Copies a gradient between workers. */
        GRADIENT_COPY,
        /** Runs AdamW, with the conversions before and after it. */
        UPDATE,
        /** The same for a replica that no forward pass waits for. */
        REPLICA_UPDATE,
        /** Copies compute weights between workers. */
        WEIGHT_COPY
    }

    @FunctionalInterface
    public interface Observer {
        Observer NONE = (pass, bucket, bytes) -> {};

        /** Called on the thread that makes the pass. */
        void onPass(Pass pass, int bucket, long bytes);
    }

    private static volatile Observer observer = Observer.NONE;

    private HostTraffic() {}

    /** Sets the observer of all workers in this process. */
    public static void observe(Observer newObserver) {
        observer = newObserver;
    }

    /** @param bytes the bytes read plus the bytes written */
    public static void count(Pass pass, int bucket, long bytes) {
        observer.onPass(pass, bucket, bytes);
    }
}
