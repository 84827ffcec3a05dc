package org.steelworks.ops.jobs.prepare;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.LoggerFactory;
import org.steelworks.data.clean.actor.PrepareRun;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.flow.ProgressListener;

/** Runs preprocessing in this process, on a private actor system. Always close it. */
public final class LocalPrepare implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

    private final CompletableFuture<Void> loggers = new CompletableFuture<>();
    private final CompletableFuture<ActorSystem<Void>> system = new CompletableFuture<>();

    private LocalPrepare() {}

    /**
     * Starts the actor system in the background, while the caller reads options, recipes and tables, which takes about
     * as long. No other code may create a logger until {@link #awaitLoggers} returns.
     */
    public static LocalPrepare start() {
        LocalPrepare local = new LocalPrepare();
        Thread starter = new Thread(local::startSystem, "prepare-start");
        starter.setDaemon(true);
        starter.start();
        return local;
    }

    private void startSystem() {
        // initialize SLF4J on one thread first, because it warns if the system's threads do so concurrently
        loggers.completeAsync(
                () -> {
                    LoggerFactory.getILoggerFactory();
                    return null;
                },
                Runnable::run);
        system.completeAsync(LocalPrepare::newSystem, Runnable::run);
    }

    /** Waits until logging is initialized. */
    public LocalPrepare awaitLoggers() {
        loggers.join();
        return this;
    }

    /** Waits until the actor system has started. */
    ActorSystem<Void> system() {
        return system.join();
    }

    private static ActorSystem<Void> newSystem() {
        ClassLoader modules = LocalPekkoClassLoader.of(LocalPrepare.class.getClassLoader());
        return ActorSystem.create(
                Behaviors.empty(),
                "steel-prepare",
                BootstrapSetup.create(PrepareSystemSettings.config(modules)).withClassloader(modules));
    }

    /**
     * Runs the job to completion. If the process is terminated, unfinished units are dropped and finished ones are
     * kept.
     *
     * @throws PrepareFailure if an input or the output folder is unusable, or the job was stopped
     */
    public PrepareReport run(PrepareSpec spec, ProgressListener listener) {
        try {
            return PrepareRun.start(spec, system.join(), listener)
                    .report()
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof PrepareFailure failure) {
                throw failure;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        if (system.isCompletedExceptionally()) {
            return;
        }
        ActorSystem<Void> started = system.join();
        started.terminate();
        try {
            started.getWhenTerminated().toCompletableFuture().get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (java.util.concurrent.ExecutionException | java.util.concurrent.TimeoutException e) {
            throw new IllegalStateException(
                    "the preprocessing actor system did not stop within " + STOP_TIMEOUT.toSeconds() + " s", e);
        }
    }
}
