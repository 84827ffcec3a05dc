package org.steelworks.ops.run.finetune;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.ops.platform.machine.NodeTokens;
import org.steelworks.ops.remote.s3.S3Credentials;

/**
 * Runs a user's reward program, which reads one JSON line and prints one number. It may exit after each reply or keep
 * serving lines. Its standard error is kept for failure messages. Not thread-safe.
 */
final class RewardProgram implements AutoCloseable {
    /** The minimum timeout for a reply. Each line on standard error restarts the timer. */
    static final Duration LIMIT = Duration.ofMinutes(1);

    /** The timeout is at least this multiple of the slowest reply so far. */
    private static final int SLOWEST_FACTOR = 10;

    private static final int TRIES = 3;
    private static final long BEAT_MS = 500;

    private final List<String> command;
    private final Duration limit;
    private final boolean confined;
    private final ExecutorService thread = Executors.newCachedThreadPool(task -> {
        Thread started = new Thread(task, "steel-reward");
        started.setDaemon(true);
        return started;
    });
    private ChildProcess process;
    private BufferedReader answers;
    /** Whether the current process has replied at least once. */
    private boolean proven;
    /** Whether to close standard input after each line, for programs that read to EOF before they reply. */
    private boolean readsToTheEnd;

    private long slowestNs;

    /** @param confined whether the program must not inherit the node's tokens */
    RewardProgram(List<String> command, Duration limit, boolean confined) {
        this.confined = confined;
        this.command = command;
        this.limit = limit;
    }

    /**
     * Returns the program's reward for a line.
     *
     * @param working called periodically while waiting
     * @throws RewardFailed after three failed attempts; the message describes the last
     */
    double reward(String line, Runnable working) {
        String failure = "";
        for (int tried = 0; tried < TRIES; tried++) {
            try {
                return number(answer(line, working));
            } catch (IOException e) {
                failure = e.getMessage() + said();
                end();
            }
        }
        throw new RewardFailed("the reward program " + command + " failed " + TRIES + " times on one answer: " + failure
                + ". It gets one line of JSON on standard input and has to print one number for it; this was the line: "
                + ChildProcess.shortened(line));
    }

    private static double number(String answer) throws IOException {
        try {
            double number = Double.parseDouble(answer.strip());
            if (Double.isFinite(number)) {
                return number;
            }
        } catch (NumberFormatException e) {
            throw new IOException("it printed '" + ChildProcess.shortened(answer) + "', which is not a number", e);
        }
        throw new IOException("it printed " + answer.strip() + ", which is not a finite number");
    }

    private String answer(String line, Runnable working) throws IOException {
        boolean before = proven;
        String answer = ask(line, working);
        if (answer == null && before) {
            // the program exited after earlier replies, so send this line to a new process
            end();
            answer = ask(line, working);
        }
        if (answer == null) {
            throw new IOException("it ended without a number" + exitCode());
        }
        proven = true;
        return answer;
    }

    /** @return the reply, or null if the program exited without one */
    private String ask(String line, Runnable working) throws IOException {
        if (process == null) {
            start();
        }
        OutputStream input = process.stdin();
        BufferedReader output = answers;
        boolean last = readsToTheEnd;
        CompletableFuture<String> asked =
                CompletableFuture.supplyAsync(() -> exchange(input, output, line, last), thread);
        long allowedNs = Math.max(limit.toNanos(), SLOWEST_FACTOR * slowestNs);
        long askedNs = System.nanoTime();
        long heardNs = askedNs;
        long lines = process.errorLines();
        while (true) {
            try {
                String answer = asked.get(BEAT_MS, TimeUnit.MILLISECONDS);
                slowestNs = Math.max(slowestNs, System.nanoTime() - askedNs);
                return answer;
            } catch (TimeoutException e) {
                tell(working);
                if (process.errorLines() != lines) {
                    lines = process.errorLines();
                    heardNs = System.nanoTime();
                } else if (System.nanoTime() - heardNs > allowedNs) {
                    readsToTheEnd = !readsToTheEnd;
                    throw new IOException(
                            "it printed nothing within " + TimeUnit.NANOSECONDS.toSeconds(allowedNs)
                                    + " s (a program that needs longer must write progress lines to standard error)",
                            e);
                }
            } catch (ExecutionException e) {
                throw new IOException(
                        "communication with it failed: " + e.getCause().getMessage(), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while waiting for it", e);
            }
        }
    }

    /**
     * Runs the heartbeat callback. If it throws, kills the program, whose late reply would be mistaken for that of the
     * next line.
     */
    private void tell(Runnable working) {
        try {
            working.run();
        } catch (RuntimeException e) {
            end();
            throw e;
        }
    }

    private static String exchange(OutputStream input, BufferedReader output, String line, boolean last) {
        try {
            input.write((line + "\n").getBytes(StandardCharsets.UTF_8));
            input.flush();
            if (last) {
                input.close();
            }
        } catch (IOException e) {
            // the program stopped reading, but may still have replied
            return read(output);
        }
        return read(output);
    }

    private static String read(BufferedReader output) {
        try {
            return output.readLine();
        } catch (IOException e) {
            return null;
        }
    }

    private void start() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command);
        // Python would otherwise buffer the reply indefinitely
        builder.environment().put("PYTHONUNBUFFERED", "1");
        if (confined) {
            S3Credentials.removeFrom(builder.environment());
            NodeTokens.removeFrom(builder.environment());
        }
        try {
            process = ChildProcess.start(builder);
        } catch (IOException e) {
            throw new IOException("it cannot be started: " + e.getMessage(), e);
        }
        proven = false;
        answers = new BufferedReader(new InputStreamReader(process.stdout(), StandardCharsets.UTF_8));
    }

    private String exitCode() throws InterruptedIOException {
        return process.waitFor(Duration.ofSeconds(1)) ? ", exit code " + process.waitFor() : "";
    }

    private String said() {
        String words = process == null ? "" : process.tail();
        return words.isEmpty() ? "" : "; its last output: " + words;
    }

    private void end() {
        if (process != null) {
            process.kill();
            process = null;
        }
    }

    @Override
    public void close() {
        end();
        thread.shutdownNow();
    }
}
