package org.steelworks.gpu.worker;

import java.util.BitSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.reduce.ReducedGradient;
import org.steelworks.gpu.train.BucketUpdater;
import org.steelworks.gpu.train.RunDevice;

/**
 * Runs updates and digests of the weights on the host while a GPU computes the next forward pass. The thread has its own
 * kernel library with the device thread's number of intra-op threads, so the results are the same. Thread-safe.
 */
final class UpdateThread implements AutoCloseable {
    private final DeviceThread thread;
    private final KernelLibrary library;
    private final BucketUpdater updater;
    private final Consumer<FaultPoint> faults;
    private final AtomicInteger pendingTasks = new AtomicInteger();

    /** Starts the thread, and waits until it has loaded its kernels. */
    UpdateThread(DeviceSettings settings, RunSetup setup, RunDevice runDevice, Consumer<FaultPoint> faults) {
        this.faults = faults;
        this.thread = DeviceThread.start("steel-update", settings);
        try {
            this.library = thread.call("load kernels", KernelLibrary::open);
            this.updater = thread.call(
                    "create the optimizer",
                    () -> new BucketUpdater(library, library, setup, runDevice.memory(), runDevice.pins()));
        } catch (RuntimeException e) {
            thread.close();
            throw e;
        }
    }

    /**
     * Queues {@link BucketUpdater#apply}, and closes the gradient afterwards.
     *
     * @param awaited the buckets that a forward pass waits for, which come first
     */
    CompletableFuture<BitSet> apply(
            Decision decision, int[] awaited, int[] replicas, ReducedGradient gradient, IntConsumer onBucketUpdated) {
        return submit("apply step " + decision.step(), () -> {
            try (gradient) {
                BitSet lost = updater.apply(decision, awaited, gradient, onBucketUpdated);
                if (replicas.length > 0) {
                    faults.accept(FaultPoint.BEFORE_REPLICA_UPDATE);
                }
                lost.or(updater.apply(decision, replicas, gradient, onBucketUpdated));
                return lost;
            }
        });
    }

    <T> CompletableFuture<T> submit(String name, Callable<T> body) {
        pendingTasks.incrementAndGet();
        return thread.submit(name, () -> {
            try {
                DeviceProgress.advance();
                return body.call();
            } finally {
                pendingTasks.decrementAndGet();
            }
        });
    }

    boolean isBusy() {
        return pendingTasks.get() > 0;
    }

    DeviceProgress progress() {
        return thread.progress();
    }

    /** Finishes the queued tasks, and then stops the thread. */
    @Override
    public void close() {
        try (thread) {
            thread.call("close kernels", () -> {
                updater.close();
                library.close();
                return null;
            });
        }
    }
}
