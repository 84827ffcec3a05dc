package org.steelworks.core.tcp;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Selector;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/**
 * An event loop for non-blocking sockets. Handlers measure timeouts in ticks, so a pause of this process does not time
 * out a peer. Any thread may call {@link #execute} and {@link #close}. Other methods must be called on the loop's
 * thread.
 */
final class IoThread implements AutoCloseable {
    static final int TICKS_PER_SECOND = 10;

    private static final long TICK_MS = 1000 / TICKS_PER_SECOND;
    private static final long CLOSE_TIMEOUT_MS = 5000;

    /** Handles the events of one socket. The handler is closed if it throws an {@link IOException}. */
    interface Handler {
        void onReady() throws IOException;

        void onTick() throws IOException;

        /** Idempotent. */
        void close(String reason);
    }

    /** Work on a handler's socket. */
    interface Action {
        void run() throws IOException;
    }

    private final Selector selector;
    private final Thread thread;
    /** A connection has at most a few tasks here at a time. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    private final Set<Handler> handlers = new LinkedHashSet<>();
    private volatile boolean running = true;

    /** @param onFatalError receives an error that terminates the thread */
    IoThread(String name, Consumer<Throwable> onFatalError) {
        try {
            this.selector = Selector.open();
        } catch (IOException e) {
            throw new UncheckedIOException("the TCP thread " + name + " cannot be started: " + e.getMessage(), e);
        }
        this.thread = new Thread(() -> run(onFatalError), name);
        thread.setDaemon(true);
        thread.start();
    }

    Selector selector() {
        return selector;
    }

    void add(Handler handler) {
        handlers.add(handler);
    }

    void remove(Handler handler) {
        handlers.remove(handler);
    }

    void execute(Handler handler, Action action) {
        tasks.add(() -> runOrClose(handler, action));
        selector.wakeup();
    }

    private static void runOrClose(Handler handler, Action action) {
        try {
            action.run();
        } catch (IOException e) {
            handler.close(Objects.requireNonNullElse(e.getMessage(), "the connection was closed"));
        }
    }

    private void run(Consumer<Throwable> onFatalError) {
        try (selector) {
            long lastTickNs = System.nanoTime();
            while (running) {
                selector.select(
                        key -> {
                            if (key.isValid() && key.attachment() instanceof Handler handler) {
                                runOrClose(handler, handler::onReady);
                            }
                        },
                        TICK_MS);
                runTasks();
                if (System.nanoTime() - lastTickNs >= TICK_MS * 1_000_000) {
                    lastTickNs = System.nanoTime();
                    tick();
                }
            }
            runTasks();
            List.copyOf(handlers).forEach(handler -> handler.close("this worker is stopping"));
        } catch (Throwable e) {
            onFatalError.accept(e);
        }
    }

    private void runTasks() {
        for (int left = tasks.size(); left > 0; left--) {
            tasks.remove().run();
        }
    }

    private void tick() {
        for (Handler handler : List.copyOf(handlers)) {
            if (handlers.contains(handler)) {
                runOrClose(handler, handler::onTick);
            }
        }
    }

    /** Closes all sockets and waits for the thread. */
    @Override
    public void close() {
        running = false;
        selector.wakeup();
        try {
            thread.join(CLOSE_TIMEOUT_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
