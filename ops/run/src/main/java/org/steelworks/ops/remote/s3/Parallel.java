package org.steelworks.ops.remote.s3;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.steelworks.core.io.Daemons;

/** Runs numbered tasks on several threads. The first failure, or an interrupt, stops the others. No task outlives the call. */
final class Parallel {
    interface Task {
        void run(int number) throws IOException;
    }

    private Parallel() {}

    static void run(int tasks, int threads, Task task) throws IOException {
        if (tasks == 1) {
            task.run(0);
            return;
        }
        AtomicInteger next = new AtomicInteger();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        List<Thread> workers = new ArrayList<>();
        Consumer<Throwable> stop = cause -> {
            if (failure.compareAndSet(null, cause)) {
                workers.forEach(Thread::interrupt);
            }
        };
        for (int i = 0; i < Math.min(tasks, threads); i++) {
            workers.add(Daemons.named("steel-s3-transfer").newThread(() -> {
                try {
                    for (int n = next.getAndIncrement();
                            n < tasks && failure.get() == null;
                            n = next.getAndIncrement()) {
                        task.run(n);
                    }
                } catch (IOException | RuntimeException | Error e) {
                    stop.accept(e);
                }
            }));
        }
        workers.forEach(Thread::start);
        join(workers, stop);
        if (failure.get() instanceof IOException e) {
            throw e;
        } else if (failure.get() instanceof RuntimeException e) {
            throw e;
        } else if (failure.get() instanceof Error e) {
            throw e;
        }
    }

    private static void join(List<Thread> workers, Consumer<Throwable> stop) {
        boolean interrupted = false;
        for (Thread worker : workers) {
            while (worker.isAlive()) {
                try {
                    worker.join();
                } catch (InterruptedException e) {
                    interrupted = true;
                    stop.accept(new InterruptedIOException("the transfer was stopped"));
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
