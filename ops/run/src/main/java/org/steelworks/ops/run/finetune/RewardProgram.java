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
import org.steelworks.core.io.NodeTokens;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.s3.S3Credentials;

/**
 * Runs a user's reward program, which reads one JSON line and prints one number. It may exit after each reply or keep
 * serving lines. Its standard error is kept for failure messages. Not thread-safe.
 */
final class RewardProgram implements AutoCloseable {
    /** The minimum timeout for a reply. Each line on standard error restarts the timer. */
    static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(1);

    /** The timeout is at least this multiple of the slowest reply so far. */
    private static final int SLOWEST_FACTOR = 10;

    private static final int MAX_ATTEMPTS = 3;
    private static final long HEARTBEAT_MS = 500;

    private final List<String> command;
    private final Duration timeout;
    private final boolean confined;
    private final ExecutorService executor = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "steel-reward");
        thread.setDaemon(true);
        return thread;
    });
    private ChildProcess process;
    private BufferedReader stdout;
    /** Whether the current process has replied at least once. */
    private boolean hasReplied;
    /** Whether to close standard input after each line, for programs that read to EOF before they reply. */
    private boolean readsUntilEof;

    private long slowestNs;

    /** @param confined whether to remove the node's access tokens and S3 credentials from the program's environment */
    RewardProgram(List<String> command, Duration timeout, boolean confined) {
        this.confined = confined;
        this.command = command;
        this.timeout = timeout;
    }

    /**
     * Returns the program's reward for a line.
     *
     * @param heartbeat called periodically while waiting
     * @throws RewardFailed after three failed attempts; the message describes the last
     */
    double reward(String line, Runnable heartbeat) {
        String failure = "";
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            try {
                return number(answer(line, heartbeat));
            } catch (IOException e) {
                failure = e.getMessage() + stderrSuffix();
                kill();
            }
        }
        throw new RewardFailed(
                "the reward program " + command + " failed " + MAX_ATTEMPTS + " times on one answer: " + failure
                        + ". It gets one line of JSON on standard input and has to print one number for it; this was the line: "
                        + ChildProcess.truncate(line));
    }

    private static double number(String answer) throws IOException {
        try {
            double number = Double.parseDouble(answer.strip());
            if (Double.isFinite(number)) {
                return number;
            }
        } catch (NumberFormatException e) {
            throw new IOException("it printed '" + ChildProcess.truncate(answer) + "', which is not a number", e);
        }
        throw new IOException("it printed " + answer.strip() + ", which is not a finite number");
    }

    private String answer(String line, Runnable heartbeat) throws IOException {
        boolean hadReplied = hasReplied;
        String answer = sendAndAwaitReply(line, heartbeat);
        if (answer == null && hadReplied) {
            // the program exited after earlier replies, so send this line to a new process
            kill();
            answer = sendAndAwaitReply(line, heartbeat);
        }
        if (answer == null) {
            throw new IOException("it ended without a number" + exitCode());
        }
        hasReplied = true;
        return answer;
    }

    /** @return the reply, or null if the program exited without one */
    private String sendAndAwaitReply(String line, Runnable heartbeat) throws IOException {
        if (process == null) {
            start();
        }
        OutputStream input = process.stdin();
        BufferedReader output = stdout;
        boolean closeInput = readsUntilEof;
        CompletableFuture<String> reply =
                CompletableFuture.supplyAsync(() -> exchange(input, output, line, closeInput), executor);
        long timeoutNs = Math.max(timeout.toNanos(), SLOWEST_FACTOR * slowestNs);
        long sentNs = System.nanoTime();
        long lastOutputNs = sentNs;
        long stderrLines = process.stderrLineCount();
        while (true) {
            try {
                String answer = reply.get(HEARTBEAT_MS, TimeUnit.MILLISECONDS);
                slowestNs = Math.max(slowestNs, System.nanoTime() - sentNs);
                return answer;
            } catch (TimeoutException e) {
                runHeartbeat(heartbeat);
                if (process.stderrLineCount() != stderrLines) {
                    stderrLines = process.stderrLineCount();
                    lastOutputNs = System.nanoTime();
                } else if (System.nanoTime() - lastOutputNs > timeoutNs) {
                    readsUntilEof = !readsUntilEof;
                    throw new IOException(
                            "it printed nothing within " + TimeUnit.NANOSECONDS.toSeconds(timeoutNs)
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
    private void runHeartbeat(Runnable heartbeat) {
        try {
            heartbeat.run();
        } catch (RuntimeException e) {
            kill();
            throw e;
        }
    }

    private static String exchange(OutputStream input, BufferedReader output, String line, boolean closeInput) {
        try {
            input.write((line + "\n").getBytes(StandardCharsets.UTF_8));
            input.flush();
            if (closeInput) {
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
        if (confined || NodeTokens.isProcessConfined()) {
            S3Credentials.removeFrom(builder.environment());
            NodeTokens.removeFrom(builder.environment());
        }
        try {
            process = ChildProcess.start(builder);
        } catch (IOException e) {
            throw new IOException("it cannot be started: " + e.getMessage(), e);
        }
        hasReplied = false;
        stdout = new BufferedReader(new InputStreamReader(process.stdout(), StandardCharsets.UTF_8));
    }

    private String exitCode() throws InterruptedIOException {
        return process.waitFor(Duration.ofSeconds(1)) ? ", exit code " + process.waitFor() : "";
    }

    private String stderrSuffix() {
        String tail = process == null ? "" : process.stderrTail();
        return tail.isEmpty() ? "" : "; its last output: " + tail;
    }

    private void kill() {
        if (process != null) {
            process.kill();
            process = null;
        }
    }

    @Override
    public void close() {
        kill();
        executor.shutdownNow();
    }
}
