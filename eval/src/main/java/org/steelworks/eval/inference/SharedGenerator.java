package org.steelworks.eval.inference;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;
import org.steelworks.gpu.generate.BatchGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.GenerationListener;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.gpu.model.ComputeCancelled;

/**
 * Serves concurrent generation requests with one model. A sequence's output does not depend on the other requests.
 * Requests that do not fit in memory yet wait in a bounded FIFO queue. Thread-safe.
 */
public final class SharedGenerator implements AutoCloseable {
    /**
     * The generator's resource limits.
     *
     * @param batchSize the batch size. With libtorch, it affects the last bits of the results.
     * @param waiting the maximum number of queued requests
     * @param kvCacheBudgetBytes the bytes available for the KV caches of active sequences
     * @param prefixCacheBytes the size of the prefix cache in bytes
     */
    public record Limits(int batchSize, int waiting, long kvCacheBudgetBytes, long prefixCacheBytes) {}

    /** Runs an action with the generator on the device thread and waits for it to finish. */
    interface DeviceRunner {
        void run(String description, Consumer<BatchGenerator<?>> body);
    }

    private static final Logger LOG = LoggerFactory.getLogger(SharedGenerator.class);

    private record Job(
            int[] prompt,
            Generator.Request request,
            GenerationListener listener,
            BooleanSupplier cancelled,
            long kvCacheBytes) {}

    /** Forwards events to a request's listener and releases the request's memory reservation when it finishes. */
    private final class TrackingListener implements GenerationListener {
        private final Job job;

        private TrackingListener(Job job) {
            this.job = job;
        }

        @Override
        public void onPrompt(List<TopLogProbs> scores) {
            job.listener.onPrompt(scores);
        }

        @Override
        public boolean onToken(Completion.Token token) {
            return job.listener.onToken(token);
        }

        @Override
        public void onEnd(Completion.FinishReason finishReason) {
            release(job);
            job.listener.onEnd(finishReason);
        }

        @Override
        public void onFailure(RuntimeException cause) {
            release(job);
            fail(job, cause);
        }
    }

    private final ModelSize size;
    private final Limits limits;
    private final DeviceRunner device;
    private final Thread thread;
    private final Deque<Job> waiting = new ArrayDeque<>();
    private int activeCount;
    private long reservedBytes;
    private boolean closed;

    /** @param device runs actions on the model's device thread. {@code LanguageModel#share} provides it. */
    SharedGenerator(ModelSize size, Limits limits, DeviceRunner device) {
        this.size = size;
        this.limits = limits;
        this.device = device;
        this.thread = Daemons.named("steel-generator").newThread(this::loop);
        this.thread.start();
    }

    /**
     * Queues a generation request. The listener is called on the device thread.
     *
     * @throws RejectedExecutionException if the queue is full or the generator is closed
     */
    public void begin(int[] prompt, Generator.Request request, GenerationListener listener, BooleanSupplier cancelled) {
        long kvCacheBytes =
                size.kvCacheBytes(BatchGenerator.capacity(size.spec(), prompt.length, request.maxNewTokens()));
        synchronized (this) {
            if (closed) {
                throw new RejectedExecutionException("the model is being closed");
            }
            if (waiting.size() >= limits.waiting) {
                throw new RejectedExecutionException(waiting.size() + " sequences are already queued");
            }
            waiting.add(new Job(prompt, request, listener, cancelled, kvCacheBytes));
            notifyAll();
        }
    }

    /** Reports a failure. An exception from the listener is only logged, so that other requests continue. */
    private static void fail(Job job, RuntimeException cause) {
        try {
            job.listener.onFailure(cause);
        } catch (RuntimeException e) {
            LOG.warn("a sequence failed, and its listener failed too", e);
        }
    }

    private synchronized void release(Job job) {
        activeCount--;
        reservedBytes -= job.kvCacheBytes;
    }

    private void loop() {
        for (List<Job> admitted = admitJobs(); admitted != null; admitted = admitJobs()) {
            Deque<Job> toStart = new ArrayDeque<>(admitted);
            try {
                device.run("write", generator -> {
                    while (!toStart.isEmpty()) {
                        begin(generator, toStart.remove());
                    }
                    generator.advance();
                });
            } catch (RuntimeException | Error e) {
                LOG.warn("a generation step failed, so all active sequences failed", e);
                failAll(toStart, e);
            }
        }
    }

    /**
     * Fails all admitted sequences after an error that is not specific to one of them, so that no caller waits forever.
     */
    private void failAll(Collection<Job> notStarted, Throwable cause) {
        IllegalStateException failure = new IllegalStateException("the model cannot generate now: " + cause, cause);
        notStarted.forEach(job -> new TrackingListener(job).onFailure(failure));
        try {
            device.run("end all sequences", BatchGenerator::close);
        } catch (RuntimeException | Error e) {
            LOG.error("the model's device no longer responds; restart the program", e);
            synchronized (this) {
                closed = true;
            }
        }
    }

    private void begin(BatchGenerator<?> generator, Job job) {
        TrackingListener trackingListener = new TrackingListener(job);
        try {
            generator.add(job.prompt, job.request, trackingListener, job.cancelled);
        } catch (RuntimeException e) {
            trackingListener.onFailure(e);
        }
    }

    /** Returns the requests to start in the next step, or null if closed. Blocks while there is no work. */
    private List<Job> admitJobs() {
        List<Job> cancelledJobs = new ArrayList<>();
        List<Job> admitted = new ArrayList<>();
        synchronized (this) {
            while (!closed && activeCount == 0 && waiting.isEmpty()) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    closed = true;
                }
            }
            if (closed) {
                return null;
            }
            for (Iterator<Job> iterator = waiting.iterator(); iterator.hasNext(); ) {
                Job job = iterator.next();
                if (job.cancelled.getAsBoolean()) {
                    iterator.remove();
                    cancelledJobs.add(job);
                }
            }
            while (!waiting.isEmpty()
                    && (activeCount == 0 || reservedBytes + waiting.peek().kvCacheBytes <= limits.kvCacheBudgetBytes)) {
                Job job = waiting.remove();
                activeCount++;
                reservedBytes += job.kvCacheBytes;
                admitted.add(job);
            }
        }
        cancelledJobs.forEach(job -> fail(job, new ComputeCancelled("its first token")));
        return admitted;
    }

    /** Cancels all sequences and notifies their listeners. */
    @Override
    public void close() {
        List<Job> remaining;
        synchronized (this) {
            if (closed && waiting.isEmpty()) {
                return;
            }
            closed = true;
            remaining = new ArrayList<>(waiting);
            waiting.clear();
            notifyAll();
        }
        remaining.forEach(job -> fail(job, new ComputeCancelled("its first token")));
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        device.run("end all sequences", BatchGenerator::close);
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
