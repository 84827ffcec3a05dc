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
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.gpu.generate.WritingListener;
import org.steelworks.gpu.model.ComputeCancelled;

/**
 * Serves concurrent generation requests with one model. A sequence's output does not depend on the other requests.
 * Requests that do not fit in memory yet wait in a bounded FIFO queue. Thread-safe.
 */
public final class SharedGenerator implements AutoCloseable {
    /**
     * The generator's resource limits.
     *
     * @param rows the batch size. With libtorch, it affects the last bits of the results.
     * @param waiting the maximum number of queued requests
     * @param memory the bytes available for the KV caches of active sequences
     * @param remembered the size of the prefix cache in bytes
     */
    public record Limits(int rows, int waiting, long memory, long remembered) {}

    /** Runs an action with the generator on the device thread and waits for it to finish. */
    interface OnDevice {
        void run(String what, Consumer<BatchGenerator<?>> body);
    }

    private static final Logger LOG = LoggerFactory.getLogger(SharedGenerator.class);

    private record Wanted(
            int[] prompt, Generator.Request request, WritingListener listener, BooleanSupplier cancelled, long bytes) {}

    /** Forwards events to a request's listener and releases the request's memory reservation when it finishes. */
    private final class Followed implements WritingListener {
        private final Wanted wanted;

        private Followed(Wanted wanted) {
            this.wanted = wanted;
        }

        @Override
        public void onPrompt(List<TopLogProbs> scores) {
            wanted.listener.onPrompt(scores);
        }

        @Override
        public boolean onToken(Completion.Token token) {
            return wanted.listener.onToken(token);
        }

        @Override
        public void onEnd(Completion.End end) {
            finished(wanted);
            wanted.listener.onEnd(end);
        }

        @Override
        public void onFailure(RuntimeException cause) {
            finished(wanted);
            fail(wanted, cause);
        }
    }

    private final ModelSize size;
    private final Limits limits;
    private final OnDevice device;
    private final Thread thread;
    private final Deque<Wanted> waiting = new ArrayDeque<>();
    private int writing;
    private long used;
    private boolean closed;

    /** @param device runs actions on the model's device thread. {@code LanguageModel#share} provides it. */
    SharedGenerator(ModelSize size, Limits limits, OnDevice device) {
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
    public void begin(int[] prompt, Generator.Request request, WritingListener listener, BooleanSupplier cancelled) {
        long bytes = size.cacheBytes(BatchGenerator.capacity(size.spec(), prompt.length, request.maxNewTokens()));
        synchronized (this) {
            if (closed) {
                throw new RejectedExecutionException("the model is being closed");
            }
            if (waiting.size() >= limits.waiting) {
                throw new RejectedExecutionException(waiting.size() + " sequences are already queued");
            }
            waiting.add(new Wanted(prompt, request, listener, cancelled, bytes));
            notifyAll();
        }
    }

    /** Reports a failure. An exception from the listener is only logged, so that other requests continue. */
    private static void fail(Wanted wanted, RuntimeException cause) {
        try {
            wanted.listener.onFailure(cause);
        } catch (RuntimeException e) {
            LOG.warn("a sequence failed, and its listener failed too", e);
        }
    }

    private synchronized void finished(Wanted wanted) {
        writing--;
        used -= wanted.bytes;
    }

    private void loop() {
        for (List<Wanted> next = next(); next != null; next = next()) {
            Deque<Wanted> toBegin = new ArrayDeque<>(next);
            try {
                device.run("write", generator -> {
                    while (!toBegin.isEmpty()) {
                        begin(generator, toBegin.remove());
                    }
                    generator.advance();
                });
            } catch (RuntimeException | Error e) {
                LOG.warn("a generation step failed, so all active sequences failed", e);
                giveUp(toBegin, e);
            }
        }
    }

    /**
     * Fails all admitted sequences after an error that is not specific to one of them, so that no caller waits forever.
     */
    private void giveUp(Collection<Wanted> notBegun, Throwable cause) {
        IllegalStateException told = new IllegalStateException("the model cannot generate now: " + cause, cause);
        notBegun.forEach(wanted -> new Followed(wanted).onFailure(told));
        try {
            device.run("end all sequences", BatchGenerator::close);
        } catch (RuntimeException | Error e) {
            LOG.error("the model's device no longer responds; restart the program", e);
            synchronized (this) {
                closed = true;
            }
        }
    }

    private void begin(BatchGenerator<?> generator, Wanted wanted) {
        Followed followed = new Followed(wanted);
        try {
            generator.begin(wanted.prompt, wanted.request, followed, wanted.cancelled);
        } catch (RuntimeException e) {
            followed.onFailure(e);
        }
    }

    /** Returns the requests to start in the next step, or null if closed. Blocks while there is no work. */
    private List<Wanted> next() {
        List<Wanted> gone = new ArrayList<>();
        List<Wanted> next = new ArrayList<>();
        synchronized (this) {
            while (!closed && writing == 0 && waiting.isEmpty()) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    closed = true;
                }
            }
            if (closed) {
                return null;
            }
            for (Iterator<Wanted> all = waiting.iterator(); all.hasNext(); ) {
                Wanted wanted = all.next();
                if (wanted.cancelled.getAsBoolean()) {
                    all.remove();
                    gone.add(wanted);
                }
            }
            while (!waiting.isEmpty() && (writing == 0 || used + waiting.peek().bytes <= limits.memory)) {
                Wanted wanted = waiting.remove();
                writing++;
                used += wanted.bytes;
                next.add(wanted);
            }
        }
        gone.forEach(wanted -> fail(wanted, new ComputeCancelled("its first token")));
        return next;
    }

    /** Cancels all sequences and notifies their listeners. */
    @Override
    public void close() {
        List<Wanted> left;
        synchronized (this) {
            if (closed && waiting.isEmpty()) {
                return;
            }
            closed = true;
            left = new ArrayList<>(waiting);
            waiting.clear();
            notifyAll();
        }
        left.forEach(wanted -> fail(wanted, new ComputeCancelled("its first token")));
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
