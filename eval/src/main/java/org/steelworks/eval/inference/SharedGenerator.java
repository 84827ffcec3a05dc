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
 * Lets any number of callers write with one model at once. What a text is does not depend on who else writes. Texts for
 * which there is no memory yet wait in a bounded queue, the first come first. Safe for any thread.
 */
public final class SharedGenerator implements AutoCloseable {
    /**
     * Bounds.
     *
     * @param rows texts that are computed at once; with libtorch, the last bits of what is written depend on it
     * @param waiting texts that may wait
     * @param memory bytes of the texts being written
     * @param remembered bytes of finished texts that are kept for prompts that begin like them
     */
    public record Limits(int rows, int waiting, long memory, long remembered) {}

    /** Runs something with the generator on the device, and waits for it. */
    interface OnDevice {
        void run(String what, Consumer<BatchGenerator<?>> body);
    }

    private static final Logger LOG = LoggerFactory.getLogger(SharedGenerator.class);

    private record Wanted(
            int[] prompt, Generator.Request request, WritingListener listener, BooleanSupplier cancelled, long bytes) {}

    /** Tells the queue when a text is finished. */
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

    /** @param device runs on the model's device; {@code LanguageModel#share} makes one */
    SharedGenerator(ModelSize size, Limits limits, OnDevice device) {
        this.size = size;
        this.limits = limits;
        this.device = device;
        this.thread = Daemons.named("steel-generator").newThread(this::loop);
        this.thread.start();
    }

    /**
     * Writes on from a prompt. The listener is called on the device's thread.
     *
     * @throws RejectedExecutionException when too many wait already, or it is closed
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

    /** Whoever cannot take the news keeps nobody else from writing. */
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

    /** Ends all texts: after a failure that belongs to none of them, nobody may wait for what does not come. */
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

    /** Texts that begin with the next round; waits while there is nothing to do. Null when closed. */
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

    /** Ends all texts; their listeners hear of it. */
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
