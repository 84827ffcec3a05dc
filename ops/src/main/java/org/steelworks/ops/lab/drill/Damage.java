package org.steelworks.ops.lab.drill;

import java.io.IOException;

/** An injected fault that is undone once, on {@link #close} or at JVM shutdown. Thread-safe. */
public final class Damage implements AutoCloseable {
    /** Injects or undoes a fault. */
    @FunctionalInterface
    public interface Act {
        void run() throws IOException;
    }

    private final Act mend;
    private final String byHand;
    private final Thread atExit = new Thread(this::mendAtExit, "steel-drill-mend");
    private boolean broken;

    private Damage(Act mend, String byHand) {
        this.mend = mend;
        this.byHand = byHand;
    }

    /**
     * Injects a fault.
     *
     * @param harm the injection, which must succeed fully or have no effect
     * @param byHand instructions for the user if undoing fails
     */
    public static Damage of(Act harm, Act mend, String byHand) throws IOException {
        Damage damage = new Damage(mend, byHand);
        damage.begin(harm);
        return damage;
    }

    private synchronized void begin(Act harm) throws IOException {
        Runtime.getRuntime().addShutdownHook(atExit);
        harm.run();
        broken = true;
    }

    private void mendAtExit() {
        try {
            close();
        } catch (IOException e) {
            System.err.println("steel: " + e.getMessage());
        }
    }

    @Override
    public synchronized void close() throws IOException {
        if (!broken) {
            return;
        }
        broken = false;
        try {
            mend.run();
        } catch (IOException e) {
            throw new IOException("the drill was not undone (" + e.getMessage() + "): " + byHand, e);
        }
    }
}
