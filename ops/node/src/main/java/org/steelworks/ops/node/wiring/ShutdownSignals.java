package org.steelworks.ops.node.wiring;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * Handles SIGINT and SIGTERM for a graceful shutdown. The first signal is recorded, and a later SIGINT halts the
 * process immediately. A later SIGTERM changes nothing, because Slurm and other managers repeat it. {@link #close} restores the previous handlers.
 */
public final class ShutdownSignals implements AutoCloseable {
    private static final int SIGNAL_EXIT_BASE = 128;
    private static final int INTERRUPTED = 130;

    private record PreviousHandler(Signal signal, SignalHandler handler) {}

    private final CompletableFuture<Signal> firstSignal = new CompletableFuture<>();
    private final List<PreviousHandler> previousHandlers = new ArrayList<>();

    private final Runnable halt;

    ShutdownSignals(Runnable halt) {
        this.halt = halt;
    }

    /** Installs the signal handlers. */
    public static ShutdownSignals install() {
        ShutdownSignals signals = new ShutdownSignals(() -> Runtime.getRuntime().halt(INTERRUPTED));
        for (String name : List.of("INT", "TERM")) {
            Signal signal = new Signal(name);
            signals.previousHandlers.add(new PreviousHandler(signal, Signal.handle(signal, signals::onSignal)));
        }
        return signals;
    }

    void onSignal(Signal signal) {
        if (!firstSignal.complete(signal) && signal.getName().equals("INT")) {
            halt.run();
        }
    }

    /**
     * Installs the handlers, and completes at the first signal with the exit code for a long-running command. SIGTERM
     * gives 0.
     */
    public static CompletableFuture<Integer> firstSignal() {
        return install().firstSignal.thenApply(signal -> signal.getName().equals("TERM") ? 0 : exitCode(signal));
    }

    private static int exitCode(Signal signal) {
        return SIGNAL_EXIT_BASE + signal.getNumber();
    }

    /**
     * Aborts the calling thread's work if a signal has arrived.
     *
     * @throws ShutdownRequested if a signal has arrived
     */
    public void throwIfSignalled() {
        if (firstSignal.isDone()) {
            throw new ShutdownRequested(exitCode(firstSignal.join()));
        }
    }

    @Override
    public void close() {
        previousHandlers.forEach(previous -> Signal.handle(previous.signal, previous.handler));
    }

    /** Thrown when a signal interrupts unfinished work. */
    public static final class ShutdownRequested extends RuntimeException {
        private final int exitCode;

        ShutdownRequested(int exitCode) {
            super("ended by a signal", null, false, false);
            this.exitCode = exitCode;
        }

        /** The process's exit code: 128 plus the signal number. */
        public int exitCode() {
            return exitCode;
        }
    }
}
