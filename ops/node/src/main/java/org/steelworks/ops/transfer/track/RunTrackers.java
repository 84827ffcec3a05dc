package org.steelworks.ops.transfer.track;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Futures;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.remote.http.RetrySchedule;

/**
 * Updates the MLflow runs of a node's run folders on its own threads, so that training never waits for a server. A folder
 * is updated until the server has its final state. Thread-safe.
 */
public final class RunTrackers {
    /** An empty file that stays in a run folder until the server has the final state. */
    public static final String PENDING = "mlflow.pending";

    private static final Logger LOG = LoggerFactory.getLogger(RunTrackers.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final int THREADS = 4;

    private final Map<String, String> environment;
    private final Map<Path, Tracker> trackers = new HashMap<>();
    private ScheduledExecutorService executor;
    private volatile Consumer<String> console = line -> {};
    private boolean finishing;

    public RunTrackers(Map<String, String> environment) {
        this.environment = environment;
    }

    /** Sends each run's address and each new failure to {@code lines}, as well as to the log. */
    public void reportTo(Consumer<String> lines) {
        console = lines;
    }

    /** Starts to track a folder, or replaces its recipe and state. */
    synchronized void track(TrackedRun run) {
        if (finishing) {
            return;
        }
        if (run.url() == null) {
            trackers.remove(run.dir());
            return;
        }
        if (executor == null) {
            executor = Executors.newScheduledThreadPool(THREADS, Daemons.named("steel-tracker"));
        }
        Tracker tracker = trackers.computeIfAbsent(run.dir(), dir -> new Tracker());
        tracker.run = run;
        if (!tracker.busy) {
            tracker.schedule(Duration.ZERO);
        }
    }

    /**
     * Sends the final state of a single command's run, and ends all tracking.
     *
     * @return whether the server is up to date, which is false if that takes longer than {@code limit}
     */
    public synchronized boolean finish(TrackedRun run, Duration limit) throws InterruptedException {
        track(run);
        finishing = true;
        Tracker tracker = trackers.get(run.dir());
        long deadline = System.nanoTime() + limit.toNanos();
        while (trackers.containsKey(run.dir()) && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        stop();
        return tracker == null || tracker.complete;
    }

    /** Forgets all folders. A request in progress is not awaited. */
    synchronized void stop() {
        trackers.clear();
        notifyAll();
        if (executor != null) {
            executor.shutdownNow();
            executor = null;
        }
    }

    /** One folder's updates, of which one runs at a time. The outer object's lock guards what threads share. */
    private final class Tracker {
        private final MlflowSync sync = new MlflowSync(environment);
        private TrackedRun run;
        private Future<?> next;
        private boolean busy;
        private boolean complete;
        private int failures;
        private String lastReport = "";

        void schedule(Duration delay) {
            if (next != null) {
                next.cancel(false);
            }
            next = executor.schedule(this::update, delay.toMillis(), TimeUnit.MILLISECONDS);
        }

        private boolean isCurrent() {
            return equals(trackers.get(run.dir()));
        }

        private void update() {
            TrackedRun sent;
            synchronized (RunTrackers.this) {
                if (busy || !isCurrent()) {
                    return;
                }
                busy = true;
                sent = run;
            }
            try {
                Path marker = sent.dir().resolve(PENDING);
                if (!Files.exists(marker, LinkOption.NOFOLLOW_LINKS)
                        && RunIdentity.of(sent.dir()).isPresent()) {
                    Files.createFile(marker);
                }
                sync.update(sent, step -> {}).ifPresent(page -> report(sent, Level.INFO, "MLflow " + page));
                if (sent.state().ended()) {
                    Files.deleteIfExists(marker);
                }
                updated(sent, null);
            } catch (IOException | RuntimeException e) {
                report(
                        sent,
                        Level.WARN,
                        "MLflow is not up to date: " + Futures.message(e) + ". Training is not affected");
                updated(sent, e);
            }
        }

        private void report(TrackedRun sent, Level level, String line) {
            if (!line.equals(lastReport) && !Thread.currentThread().isInterrupted()) {
                lastReport = line;
                LOG.atLevel(level).log("{}: {}", sent.dir(), line);
                console.accept(level == Level.WARN ? "warning: " + line : line);
            }
        }

        /** @param failure null after a success */
        private void updated(TrackedRun sent, Exception failure) {
            synchronized (RunTrackers.this) {
                busy = false;
                if (!isCurrent()) {
                    return;
                }
                failures = failure == null ? 0 : failures + 1;
                if (!sent.equals(run)) {
                    schedule(Duration.ZERO);
                } else if (failure instanceof HttpFailure http && http.isTemporary()) {
                    schedule(RetrySchedule.delay(failures, http.retryAfter()));
                } else if (!sent.state().ended() || (failure != null && !finishing)) {
                    schedule(failure == null ? INTERVAL : RetrySchedule.delay(failures, INTERVAL));
                } else {
                    complete = failure == null;
                    trackers.remove(sent.dir());
                    RunTrackers.this.notifyAll();
                }
            }
        }
    }
}
