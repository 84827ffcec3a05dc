package org.steelworks.ops.lab.drill;

import java.io.IOException;

/** An injected fault that is undone once, on {@link #close} or at JVM shutdown. Thread-safe. */
public final class InjectedFault implements AutoCloseable {
    /** Injects or undoes a fault. */
    @FunctionalInterface
    public interface Action {
        void run() throws IOException;
    }

    private final Action undo;
    private final String manualFix;
    private final Thread shutdownHook = new Thread(this::undoAtExit, "steel-drill-undo");
    private boolean active;

    private InjectedFault(Action undo, String manualFix) {
        this.undo = undo;
        this.manualFix = manualFix;
    }

    /**
     * Injects a fault.
     *
     * @param inject the injection, which must succeed fully or have no effect
     * @param manualFix instructions for the user if undoing fails
     */
    public static InjectedFault of(Action inject, Action undo, String manualFix) throws IOException {
        InjectedFault fault = new InjectedFault(undo, manualFix);
        fault.begin(inject);
        return fault;
    }

    private synchronized void begin(Action inject) throws IOException {
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        inject.run();
        active = true;
    }

    private void undoAtExit() {
        try {
            close();
        } catch (IOException e) {
            System.err.println("steel: " + e.getMessage());
        }
    }

    @Override
    public synchronized void close() throws IOException {
        if (!active) {
            return;
        }
        active = false;
        try {
            undo.run();
        } catch (IOException e) {
            throw new IOException("the drill was not undone (" + e.getMessage() + "): " + manualFix, e);
        }
    }
}
