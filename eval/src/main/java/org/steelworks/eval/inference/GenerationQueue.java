package org.steelworks.eval.inference;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.steelworks.gpu.generate.BatchGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.GenerationListener;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.model.ComputeCancelled;

/**
 * Runs continuous batching for a single caller, which blocks during generation. Completions finish in any order. Their
 * content is independent of the other sequences and of the memory limit. A sequence that exceeds its KV cache
 * reservation is preempted, and restarts once there is memory for its maximum length. Not thread-safe.
 */
public final class GenerationQueue implements AutoCloseable {
    /** Receives a completion on the caller's thread. It may queue more prompts. */
    @FunctionalInterface
    public interface CompletionHandler {
        void accept(Completion completion) throws IOException;
    }

    private record Job(
            int[] prompt,
            TextGenerator.Settings settings,
            Supplier<Generator.TokenListener> listenerFactory,
            CompletionHandler handler) {}

    /** One attempt at a job. The device thread calls it while the caller waits. */
    private final class Attempt implements GenerationListener {
        private final Job job;
        private final Generator.TokenListener listener;
        private final List<Completion.Token> tokens = new ArrayList<>();
        private int reservedTokens;
        private boolean preempted;
        private Completion.FinishReason finishReason;

        private Attempt(Job job, int reservedTokens) {
            this.job = job;
            this.listener = job.listenerFactory.get();
            this.reservedTokens = reservedTokens;
        }

        private long bytes() {
            return limits.kvCacheBytes(job.prompt.length, reservedTokens);
        }

        private void begin(BatchGenerator<?> generator) {
            // libtorch allocates the whole cache now, and the CPU decoder adds pages as it needs them
            int maxTokens = limits.size().usesCpuDecoder() ? job.settings.maxNewTokens() : reservedTokens;
            active.add(this);
            try {
                ensureCapacity.accept(BatchGenerator.capacity(limits.size().spec(), job.prompt.length, maxTokens));
                generator.add(job.prompt, job.settings.newRequest(maxTokens), this, cancelled);
            } catch (RuntimeException e) {
                onFailure(e);
            }
        }

        @Override
        public boolean onToken(Completion.Token token) {
            tokens.add(token);
            if (!listener.onToken(token)) {
                return false;
            }
            if (tokens.size() == reservedTokens && reservedTokens < job.settings.maxNewTokens()) {
                reservedTokens++;
                preempted = !limits.size().usesCpuDecoder()
                        || (active.size() > 1 && reservedBytes() > limits.kvCacheBudgetBytes());
            }
            return !preempted;
        }

        @Override
        public void onEnd(Completion.FinishReason reason) {
            active.remove(this);
            finishReason = reason;
            if (preempted && reason != Completion.FinishReason.STOP_TOKEN) {
                waiting.addFirst(new Attempt(job, job.settings.maxNewTokens()));
            } else {
                finished.add(this);
            }
        }

        @Override
        public void onFailure(RuntimeException cause) {
            active.remove(this);
            if (failure == null) {
                failure = cause;
            }
        }
    }

    private final BatchLimits limits;
    private final SharedGenerator.DeviceRunner device;
    private final IntConsumer ensureCapacity;
    private final BooleanSupplier cancelled;
    private final Deque<Attempt> waiting = new ArrayDeque<>();
    private final List<Attempt> active = new ArrayList<>();
    private final Deque<Attempt> finished = new ArrayDeque<>();
    private RuntimeException failure;

    /** @param ensureCapacity prepares the device for a sequence with the given number of positions, or throws */
    GenerationQueue(
            BatchLimits limits,
            SharedGenerator.DeviceRunner device,
            IntConsumer ensureCapacity,
            BooleanSupplier cancelled) {
        this.limits = limits;
        this.device = device;
        this.ensureCapacity = ensureCapacity;
        this.cancelled = cancelled;
    }

    /** The maximum number of sequences generated at once. */
    public int batchSize() {
        return limits.batchSize();
    }

    /**
     * Queues a prompt. Call {@link #awaitFreeSlot} between prompts to keep the queue short.
     *
     * @param listenerFactory gives a new listener for each attempt
     */
    public void add(
            int[] prompt,
            TextGenerator.Settings settings,
            Supplier<Generator.TokenListener> listenerFactory,
            CompletionHandler handler) {
        Job job = new Job(prompt, settings, listenerFactory, handler);
        waiting.add(new Attempt(job, limits.initialTokens(prompt.length, settings.maxNewTokens())));
    }

    /** Generates until a batch slot is free. */
    public void awaitFreeSlot() throws IOException {
        generateWhile(() -> waiting.size() + active.size() >= limits.batchSize());
    }

    /** Generates until every completion is delivered. */
    public void finish() throws IOException {
        generateWhile(() -> true);
    }

    /**
     * Generates while the condition holds and work remains. After a failure, the other active sequences are finished
     * and delivered before it is thrown.
     */
    public void generateWhile(BooleanSupplier condition) throws IOException {
        while (failure == null && waiting.size() + active.size() > 0 && condition.getAsBoolean()) {
            advance();
        }
        if (failure != null) {
            while (!active.isEmpty()) {
                advance();
            }
            throw failure;
        }
    }

    private void advance() throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new ComputeCancelled("the next token");
        }
        device.run("generation", generator -> {
            while (failure == null && !waiting.isEmpty() && fits(waiting.peek())) {
                waiting.remove().begin(generator);
            }
            int activeBefore = active.size();
            do {
                generator.advance();
            } while (activeBefore > 0 && active.size() == activeBefore);
        });
        while (!finished.isEmpty()) {
            Attempt attempt = finished.remove();
            attempt.job.handler.accept(new Completion(attempt.tokens, attempt.finishReason));
        }
    }

    private boolean fits(Attempt next) {
        return active.isEmpty()
                || (active.size() < limits.batchSize()
                        && reservedBytes() + next.bytes() <= limits.kvCacheBudgetBytes());
    }

    private long reservedBytes() {
        return active.stream().mapToLong(Attempt::bytes).sum();
    }

    /** Discards unfinished sequences. */
    @Override
    public void close() {
        device.run("end all sequences", BatchGenerator::close);
    }
}
