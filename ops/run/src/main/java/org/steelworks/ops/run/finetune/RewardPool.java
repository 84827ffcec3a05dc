package org.steelworks.ops.run.finetune;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.spec.FeedbackSpec;

/**
 * Scores lines with several copies of a reward program at a time. A copy starts when it gets its first line. No copy is
 * at work between calls, so a reply cannot arrive after its call has ended. Not thread-safe, apart from {@link #close}.
 */
final class RewardPool implements AutoCloseable {
    private static final long HEARTBEAT_MS = 50;

    private final List<RewardProgram> copies;

    /** The other parameters are those of {@link ScoringProgram}. */
    RewardPool(List<String> command, FeedbackSpec feedback, Duration timeout, boolean confined) {
        this.copies = Stream.generate(() -> new RewardProgram(command, feedback.weights(), timeout, confined))
                .limit(feedback.copies())
                .toList();
    }

    /**
     * Returns the reward for each line, in order. The first failure kills the copies that are at work.
     *
     * @param heartbeat called periodically on the calling thread. It may throw to cancel the call
     * @throws RewardFailed see {@link RewardProgram#reward}
     */
    List<RewardReply.Reward> rewards(List<RewardLine> lines, Runnable heartbeat) {
        RewardReply.Reward[] rewards = new RewardReply.Reward[lines.size()];
        AtomicInteger next = new AtomicInteger();
        inParallel(
                copies.subList(0, Math.min(copies.size(), lines.size())),
                (copy, checkCancelled) -> {
                    for (int i = next.getAndIncrement(); i < rewards.length; i = next.getAndIncrement()) {
                        rewards[i] = copy.reward(lines.get(i), checkCancelled);
                    }
                },
                heartbeat);
        return List.of(rewards);
    }

    /** See {@link RewardProgram#finish}. */
    void finish(Runnable heartbeat) {
        inParallel(copies, RewardProgram::finish, heartbeat);
    }

    /** Returns what the user must know about the rewards so far, or an empty reason. */
    Reason warning() {
        return copies.stream()
                .map(RewardProgram::warning)
                .filter(warning -> !warning.isEmpty())
                .findFirst()
                .orElse(Reason.NONE);
    }

    /** Runs the work of each copy on a thread of its own, and returns or throws only when all have ended. */
    private static void inParallel(
            List<RewardProgram> programs, BiConsumer<RewardProgram, Runnable> work, Runnable heartbeat) {
        if (programs.size() == 1) {
            work.accept(programs.get(0), heartbeat);
            return;
        }
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Runnable checkCancelled = () -> {
            if (failure.get() != null) {
                throw new CancellationException();
            }
        };
        List<CompletableFuture<Void>> tasks = new ArrayList<>();
        try {
            heartbeat.run();
            for (RewardProgram program : programs) {
                tasks.add(CompletableFuture.runAsync(
                        () -> {
                            try {
                                work.accept(program, checkCancelled);
                            } catch (RuntimeException | Error e) {
                                failure.compareAndSet(null, e);
                            }
                        },
                        task -> Daemons.start("steel-reward", task)));
            }
            await(tasks, heartbeat);
        } catch (RuntimeException | Error e) {
            failure.set(e);
        }
        tasks.forEach(CompletableFuture::join);
        if (failure.get() instanceof RuntimeException e) {
            throw e;
        }
        if (failure.get() instanceof Error e) {
            throw e;
        }
    }

    private static void await(List<CompletableFuture<Void>> tasks, Runnable heartbeat) {
        CompletableFuture<Void> all = CompletableFuture.allOf(tasks.toArray(CompletableFuture<?>[]::new));
        while (!all.isDone()) {
            try {
                all.get(HEARTBEAT_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                heartbeat.run();
            } catch (ExecutionException e) {
                throw new IllegalStateException("a copy's failure was not recorded", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new RewardFailed("interrupted while waiting for the reward program");
            }
        }
    }

    @Override
    public void close() {
        copies.forEach(RewardProgram::close);
    }
}
