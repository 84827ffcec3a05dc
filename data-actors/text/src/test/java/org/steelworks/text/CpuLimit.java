package org.steelworks.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.function.Executable;

/** Fails code that needs too much CPU time on its thread. Time that other processes take does not count. */
public final class CpuLimit {
    private static final long POLL_MS = 100;
    /** Blocked code uses no CPU, so it fails after this many polls, which take ten minutes. */
    private static final int MAX_POLLS = 6_000;

    private CpuLimit() {}

    public static void assertWithinCpuTime(Duration limit, Executable work) {
        assertWithinCpuTime(limit, work, "the work");
    }

    public static void assertWithinCpuTime(Duration limit, Executable work, String description) {
        assertWithinCpuTime(limit, work, () -> description);
    }

    public static void assertWithinCpuTime(Duration limit, Executable work, Supplier<String> description) {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread thread = new Thread(() -> {
            try {
                work.execute();
            } catch (Throwable e) {
                failure.set(e);
            }
        });
        thread.setDaemon(true);
        thread.start();
        try {
            for (int polls = 0; thread.isAlive(); polls++) {
                long cpuNs = ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId());
                assertThat(Duration.ofNanos(cpuNs))
                        .as("CPU time of %s", description.get())
                        .isLessThan(limit);
                assertThat(polls)
                        .as("polls while %s is blocked", description.get())
                        .isLessThan(MAX_POLLS);
                thread.join(POLL_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            failure.set(e);
        } finally {
            thread.interrupt();
        }
        if (failure.get() != null) {
            throw new AssertionError(description.get() + ": " + failure.get(), failure.get());
        }
    }
}
