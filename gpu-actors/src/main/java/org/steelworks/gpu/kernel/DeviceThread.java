package org.steelworks.gpu.kernel;

import ai.djl.pytorch.jni.JniUtils;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.gpu.tensor.Placement;

/**
 * A thread that calls libtorch. No other thread may use its kernels and tensors. Tasks run in submission order. An
 * exception fails the task's future and does not stop the thread. {@link #close()} runs the queued tasks and then stops
 * the thread.
 *
 * <p>Grad mode, graph executor optimization and the intra-op thread count are thread-local in libtorch, so they are set
 * here once. Optimization is disabled, because it would rewrite kernels after their first calls and change their
 * results.
 */
public final class DeviceThread implements AutoCloseable {
    private record Task(String name, Runnable body, CompletableFuture<?> future) {}

    private static final String NAME = "steel-device";
    private static final Task SHUTDOWN = new Task("end", () -> {}, new CompletableFuture<Void>());

    private final BlockingQueue<Task> queue;
    private final Thread thread;
    private final DeviceProgress progress = new DeviceProgress();
    private boolean closed;

    private DeviceThread(String name, int queueCapacity) {
        this.queue = new ArrayBlockingQueue<>(queueCapacity);
        this.thread = new Thread(this::loop, name);
        this.thread.setDaemon(true);
    }

    /** Starts the thread with the libtorch build for the given placement. */
    public static DeviceThread start(Placement placement, DeviceSettings settings) {
        Libtorch.choose(placement);
        return start(settings);
    }

    /** Starts the thread and waits until libtorch is loaded on it. Throws if loading fails. */
    public static DeviceThread start(DeviceSettings settings) {
        return start(NAME, settings);
    }

    /** Like {@link #start(DeviceSettings)}, for a further thread with another name. */
    public static DeviceThread start(String name, DeviceSettings settings) {
        DeviceThread device = new DeviceThread(name, settings.queueCapacity());
        device.thread.start();
        try {
            device.call("load libtorch", () -> {
                loadLibtorch(settings.threads());
                return null;
            });
        } catch (RuntimeException | Error e) {
            device.close();
            throw e;
        }
        return device;
    }

    /** Starts the thread without loading libtorch. The CPU decoder uses this to save memory and start-up time. */
    public static DeviceThread startWithoutLibtorch(int queueCapacity) {
        DeviceThread device = new DeviceThread(NAME, queueCapacity);
        device.thread.start();
        return device;
    }

    /** Loads libtorch on a thread that started without it. Device thread only. */
    public static void loadLibtorch(int threads) {
        Libtorch.load();
        JniUtils.setGraphExecutorOptimize(false);
        JniUtils.setGradMode(true);
        setNumThreads(threads);
    }

    /** Sets the number of intra-op threads for all later calls. Device thread only. */
    public static void setNumThreads(int threads) {
        JniUtils.setNumThreads(threads);
        if (JniUtils.getNumThreads() != threads) {
            throw new IllegalStateException(
                    "libtorch uses " + JniUtils.getNumThreads() + " threads, " + threads + " were asked for");
        }
    }

    /**
     * Queues a task.
     *
     * @param name the task's name, for errors
     * @throws RejectedExecutionException when the queue is full or the thread is closed: the task will not run
     */
    public <T> CompletableFuture<T> submit(String name, Callable<T> body) {
        CompletableFuture<T> future = new CompletableFuture<>();
        Task task = new Task(name, () -> complete(future, body), future);
        synchronized (this) {
            if (closed) {
                throw new RejectedExecutionException("the device thread is closed, " + name + " does not run");
            }
            if (!queue.offer(task)) {
                throw new RejectedExecutionException("the device thread's queue of " + queue.size() + " tasks is full, "
                        + name + " does not run: wait for an earlier task first");
            }
        }
        return future;
    }

    /** Runs a task, waits for it and rethrows any exception. Must not be called from the device thread. */
    public <T> T call(String name, Callable<T> body) {
        if (Thread.currentThread() == thread) {
            throw new IllegalStateException("the device thread cannot wait for itself in " + name);
        }
        try {
            return submit(name, body).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            if (e.getCause() instanceof Error cause) {
                throw cause;
            }
            throw new IllegalStateException(name + " failed on the device thread: " + e.getCause(), e.getCause());
        }
    }

    private static <T> void complete(CompletableFuture<T> future, Callable<T> body) {
        try {
            future.complete(body.call());
        } catch (Throwable e) {
            future.completeExceptionally(e);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void loop() {
        progress.attach();
        boolean running = true;
        while (running) {
            try {
                Task task = queue.take();
                task.body.run();
                running = task != SHUTDOWN;
            } catch (InterruptedException e) {
                running = false;
            }
        }
        for (Task pending = queue.poll(); pending != null; pending = queue.poll()) {
            pending.future.completeExceptionally(
                    new RejectedExecutionException("the device thread was interrupted before " + pending.name));
        }
    }

    public DeviceProgress progress() {
        return progress;
    }

    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        try {
            queue.put(SHUTDOWN);
            thread.join();
        } catch (InterruptedException e) {
            thread.interrupt();
            Thread.currentThread().interrupt();
        }
    }
}
