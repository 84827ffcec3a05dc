package org.steelworks.core.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Gives a reader wrong inputs that {@link Mutator} makes of valid samples. Each must give a result or the reader's own
 * refusal, within 2 s of processor time and a bounded memory. {@code -Dsteel.inputs=N} gives N times as many inputs.
 */
public final class WrongInputs {
    private static final long MOST_NANOS = 2_000_000_000L;
    private static final int HANGS_AFTER_SECONDS = 60;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final List<byte[]> samples;
    private final Class<? extends Exception> refusal;
    private final long mostMemory;
    private final Reader reader;
    private volatile byte[] present = {};

    /** A reader of bytes, called by one thread. */
    @FunctionalInterface
    public interface Reader {
        void read(byte[] input) throws Exception;
    }

    /**
     * Wrong inputs of one kind.
     *
     * @param samples valid inputs, made by the product's own writers
     * @param refusal the only exception that the reader may throw, null for none
     * @param mostMemory bytes that reading one input may allocate, all in all
     */
    public WrongInputs(List<byte[]> samples, Class<? extends Exception> refusal, long mostMemory, Reader reader) {
        this.samples = samples;
        this.refusal = refusal;
        this.mostMemory = mostMemory;
        this.reader = reader;
    }

    List<byte[]> samples() {
        return samples;
    }

    /**
     * Fails at the first input that the reader is not up to, and shows it.
     *
     * @param ordinary inputs in an ordinary run
     */
    public void give(int ordinary, Random random) throws InterruptedException {
        Mutator mutator = new Mutator(samples, random);
        long count = (long) ordinary * Integer.getInteger("steel.inputs", 1);
        FutureTask<Void> all = new FutureTask<>(() -> {
            for (byte[] sample : samples) {
                reader.read(sample);
            }
            for (long i = 0; i < count; i++) {
                present = mutator.next();
                check(present);
            }
            return null;
        });
        // a thread of its own, as one that hangs cannot be stopped
        Thread thread = new Thread(all, "wrong-inputs");
        thread.setDaemon(true);
        thread.start();
        await(all, thread);
    }

    private void await(FutureTask<Void> all, Thread thread) throws InterruptedException {
        while (true) {
            byte[] before = present;
            try {
                all.get(HANGS_AFTER_SECONDS, TimeUnit.SECONDS);
                return;
            } catch (ExecutionException e) {
                throw new AssertionError(e.getCause().getMessage(), e.getCause());
            } catch (TimeoutException e) {
                if (present == before) {
                    AssertionError hang = new AssertionError(shown(before) + " is still being read");
                    hang.setStackTrace(thread.getStackTrace());
                    throw hang;
                }
            }
        }
    }

    /** Fails where the reader is not up to this one. */
    void check(byte[] input) {
        // the first input that takes a path pays for loading its classes
        if (read(input).isPresent()) {
            read(input).ifPresent(cost -> {
                throw new AssertionError(shown(input) + " took " + cost);
            });
        }
    }

    /** What it cost, where that is too much. */
    private Optional<String> read(byte[] input) {
        long memory = THREADS.getCurrentThreadAllocatedBytes();
        long time = THREADS.getCurrentThreadCpuTime();
        try {
            reader.read(input);
        } catch (Throwable failure) {
            if (refusal == null || !refusal.isInstance(failure)) {
                throw new AssertionError(shown(input) + " is neither read nor refused", failure);
            }
            if (failure.getMessage() == null || failure.getMessage().isBlank()) {
                throw new AssertionError(shown(input) + " is refused without a reason", failure);
            }
        }
        time = THREADS.getCurrentThreadCpuTime() - time;
        memory = THREADS.getCurrentThreadAllocatedBytes() - memory;
        return time > MOST_NANOS || memory > mostMemory
                ? Optional.of(time / 1_000_000 + " ms and " + memory + " bytes")
                : Optional.empty();
    }

    private static String shown(byte[] input) {
        String text = new String(input, ISO_8859_1).replaceAll("[^\\x20-\\x7e\\n]", "?");
        return "input of " + input.length + " bytes, " + Base64.getEncoder().encodeToString(input) + "\n"
                + text.substring(0, Math.min(text.length(), 2000)) + "\n";
    }
}
