package org.steelworks.core.reward;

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
import org.steelworks.core.s3.S3Credentials;

/**
 * Runs a user's program, which reads one JSON line and prints one number. It may exit after each reply or keep serving
 * lines. Its standard error is kept for failure messages. Only {@link #close} may be called from another thread.
 */
public final class ScoringProgram implements AutoCloseable {
    /** How to treat a program that has replied, and then prints more or ends with an exit code other than 0. */
    public enum Lapses {
        /** A further line is taken for the next reply, and a program that has ended starts again. */
        TOLERATE,
        FAIL
    }

    /** The program printed nothing in time. The next attempt closes its input if this one did not, and vice versa. */
    public static final class Silent extends IOException {
        private static final long serialVersionUID = 1L;

        private Silent(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** The minimum timeout for a reply. Each line on standard error restarts the timer. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(1);

    /** The timeout is at least this multiple of the slowest reply so far. */
    private static final int SLOWEST_FACTOR = 10;

    /** Longer than any number, so that a program that never ends its line cannot fill the heap. */
    private static final int MAX_REPLY_CHARS = 1 << 16;

    private static final long HEARTBEAT_MS = 500;

    private final List<String> command;
    private final Duration timeout;
    private final boolean confined;
    private final Lapses lapses;
    private final ExecutorService executor = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "steel-program");
        thread.setDaemon(true);
        return thread;
    });
    private ChildProcess process;
    private BufferedReader stdout;

    /** The same process for {@link #close}. Guarded by this object's lock, like {@link #closed}. */
    private ChildProcess latest;

    private boolean closed;
    /** Whether the current process has replied at least once. */
    private boolean hasReplied;
    /** Whether to close standard input after each line, for programs that read to EOF before they reply. */
    private boolean readsUntilEof;

    private long slowestNs;

    /** @param confined whether to remove the node's access tokens and S3 credentials from the program's environment */
    public ScoringProgram(List<String> command, Duration timeout, boolean confined, Lapses lapses) {
        this.lapses = lapses;
        this.confined = confined;
        this.command = command;
        this.timeout = timeout;
    }

    /**
     * Returns the program's number for a line.
     *
     * @param heartbeat called periodically while waiting
     * @throws IOException if the program gives none. It is killed, and the next call starts it again.
     */
    public double score(String line, Runnable heartbeat) throws IOException {
        try {
            double number = number(answer(line, heartbeat));
            requireNoFurtherOutput();
            return number;
        } catch (IOException e) {
            String message = e.getMessage() + stderrSuffix();
            kill();
            throw e instanceof Silent ? new Silent(message, e) : new IOException(message, e);
        }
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
        if (process != null) {
            requireNoFurtherOutput();
        }
        boolean hadReplied = hasReplied;
        String answer = sendAndAwaitReply(line, heartbeat);
        if (answer == null && hadReplied && (lapses == Lapses.TOLERATE || endedWell())) {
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

    /** A program that has closed its output may still be writing its results or freeing its memory. */
    private boolean endedWell() throws InterruptedIOException {
        return !process.waitFor(timeout) || process.waitFor() == 0;
    }

    private void requireNoFurtherOutput() throws IOException {
        while (lapses == Lapses.FAIL && stdout.ready()) {
            if (!Character.isWhitespace(stdout.read())) {
                throw new IOException(
                        "it printed more than one line for one line of input; other output belongs on standard error");
            }
        }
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
                    throw new Silent(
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
            StringBuilder line = new StringBuilder();
            int c = output.read();
            // A line feed may be left over from the CR LF of the previous reply.
            c = c == '\n' ? output.read() : c;
            for (; c >= 0 && c != '\n' && c != '\r' && line.length() < MAX_REPLY_CHARS; c = output.read()) {
                line.append((char) c);
            }
            return c < 0 && line.isEmpty() ? null : line.toString();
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
            process = launch(builder);
        } catch (IOException e) {
            throw new IOException("it cannot be started: " + e.getMessage(), e);
        }
        hasReplied = false;
        stdout = new BufferedReader(new InputStreamReader(process.stdout(), StandardCharsets.UTF_8));
    }

    private synchronized ChildProcess launch(ProcessBuilder builder) throws IOException {
        if (closed) {
            throw new IOException("the job has ended");
        }
        latest = ChildProcess.start(builder);
        return latest;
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
    public synchronized void close() {
        closed = true;
        if (latest != null) {
            latest.kill();
        }
        executor.shutdownNow();
    }
}
