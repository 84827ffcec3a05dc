package org.steelworks.core.reward;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.NodeTokens;
import org.steelworks.core.reward.InputWait.State;
import org.steelworks.core.s3.S3Credentials;

/**
 * Runs a user's program, which reads one JSON line and prints one reply. It may exit after each reply or keep serving
 * lines. Its standard error is kept for failure messages. Only {@link #close} may be called from another thread.
 */
public final class ScoringProgram implements AutoCloseable {
    /** How far a reply is checked. In both modes, further output is a failure as soon as it is seen. */
    public enum Mode {
        /** A reply counts at once. A program that has replied must not end with an exit code other than 0. */
        IMMEDIATE,
        /**
         * A reply counts once the program has finished with the line, so that no other output can be taken for it. The
         * proof is that the program waits for more input ({@link InputWait}) or has ended. If neither can be seen, its
         * input is closed after each line, and {@link ScoringProgram#restartsForEachLine} says so. A reply that echoes the
         * id of its line needs no such proof.
         */
        CONFIRMED
    }

    /** The program printed more than its replies. */
    public static final class StrayOutput extends IOException {
        private static final long serialVersionUID = 1L;

        private StrayOutput(String message, Throwable cause) {
            super(message, cause);
        }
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

    /**
     * How long to watch a program that is neither seen to wait nor to work. One whose first reply
     * was confirmed gets a whole timeout instead.
     */
    private static final Duration UNKNOWN_WAIT = Duration.ofSeconds(3);

    /** A program that prints this many numbers after the end of its input is answering each failed read. */
    private static final int ENDLESS_NUMBERS = 100;

    /** How long {@link #finish} listens to a program that does not end. No reply depends on it. */
    private static final Duration FINISH_WAIT = Duration.ofSeconds(10);

    private static final long MIN_POLL_NS = 50_000;
    private static final long MAX_POLL_NS = 20_000_000;
    private static final long HEARTBEAT_MS = 100;

    private static final Pattern NUMBER = Pattern.compile("[-+]?\\.?[0-9][-+.0-9eE]*");

    private final List<String> command;
    private final Duration timeout;
    private final boolean confined;
    private final Mode mode;
    private final ExecutorService executor = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "steel-program");
        thread.setDaemon(true);
        return thread;
    });
    private ChildProcess process;
    private ProgramOutput stdout;
    private InputWait inputWait;

    /** The same process for {@link #close}. Guarded by this object's lock, like {@link #closed}. */
    private ChildProcess latest;

    private boolean closed;
    /** The latest reply of the current process, or null. */
    private String lastReply;
    /** Whether the program was ever seen to wait for a further line. */
    private boolean servesManyLines;
    /** Whether to close standard input after each line, for programs that read to EOF before they reply. */
    private boolean readsUntilEof;

    private ReplyFormat<?> lastFormat = ReplyFormat.NUMBER;
    /** Whether the program has ever echoed an id. From then on, a line without one is stray output. */
    private boolean echoesIds;

    private boolean restartsForEachLine;
    /** The result of the latest {@link #observe}. */
    private State state;

    private long slowestNs;

    private interface Condition {
        boolean holds() throws IOException;
    }

    /** @param confined whether to remove the node's access tokens and S3 credentials from the program's environment */
    public ScoringProgram(List<String> command, Duration timeout, boolean confined, Mode mode) {
        this.mode = mode;
        this.confined = confined;
        this.command = command;
        this.timeout = timeout;
    }

    /** Returns the program's number for a line. See {@link #ask}. */
    public double score(String line, Runnable heartbeat) throws IOException {
        return ask(line, ReplyFormat.NUMBER, heartbeat);
    }

    /**
     * Returns the program's reply to a line.
     *
     * @param heartbeat called periodically while waiting
     * @throws IOException if the program gives none. It is killed, and the next call starts it again.
     */
    public <T> T ask(String line, ReplyFormat<T> format, Runnable heartbeat) throws IOException {
        lastFormat = format;
        try {
            String reply = answer(line, heartbeat);
            if (!confirmById(reply, format.echo(reply)) && mode == Mode.CONFIRMED) {
                confirmReply(heartbeat);
            }
            T value = format.parse(reply);
            requireNoFurtherOutput();
            return value;
        } catch (IOException e) {
            throw killAfter(e);
        }
    }

    /** Returns whether a reply has the id of its line. */
    private boolean confirmById(String reply, ReplyFormat.Echo echo) throws StrayOutput {
        if (echo == ReplyFormat.Echo.WRONG_ID || (echo == ReplyFormat.Echo.NO_ID && echoesIds)) {
            throw new StrayOutput(
                    "it printed '" + ChildProcess.truncate(reply) + "', which does not have the id of its input;"
                            + " other output belongs on standard error",
                    null);
        }
        echoesIds = echo == ReplyFormat.Echo.RIGHT_ID;
        return echoesIds;
    }

    /**
     * Ends the program by closing its input. It may still print text, such as a summary. The next line starts it again.
     *
     * @throws StrayOutput if it has printed more than its replies, or prints a further number. A program that ignores the
     *     end of its input is killed, and the numbers that it prints for failed reads do not count.
     */
    public void finish(Runnable heartbeat) throws IOException {
        if (process == null) {
            return;
        }
        List<ProcessHandle> children = process.handle().descendants().toList();
        try {
            requireNoFurtherOutput();
            closeInput();
            ProgramOutput output = stdout;
            List<String> numbers = new CopyOnWriteArrayList<>();
            // A program that replies with numbers may end with a summary in any other form.
            ReplyFormat<?> format = isNumber(lastReply) ? ReplyFormat.NUMBER : lastFormat;
            CompletableFuture<Void> reading =
                    CompletableFuture.runAsync(() -> readNumbers(output, format, numbers), executor);
            boolean isComplete = poll(reading::isDone, Math.min(FINISH_WAIT.toNanos(), timeoutNs()), heartbeat);
            if (!numbers.isEmpty() && numbers.size() < ENDLESS_NUMBERS && isComplete) {
                throw strayOutput(numbers.get(0), " at the end of its input");
            }
            kill();
        } catch (IOException e) {
            throw killAfter(e);
        } finally {
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Whether only the program's end shows that it has finished with a line. */
    public boolean restartsForEachLine() {
        return restartsForEachLine;
    }

    private IOException killAfter(IOException failure) {
        String message = failure.getMessage() + stderrSuffix();
        kill();
        if (failure instanceof StrayOutput) {
            return new StrayOutput(message, failure);
        }
        return failure instanceof Silent ? new Silent(message, failure) : new IOException(message, failure);
    }

    private static boolean isNumber(String line) {
        return line != null && NUMBER.matcher(line.strip()).matches();
    }

    /** Collects the lines that could be taken for replies. */
    private static void readNumbers(ProgramOutput output, ReplyFormat<?> format, List<String> numbers) {
        while (numbers.size() < ENDLESS_NUMBERS) {
            String line = output.nextLine();
            if (line == null) {
                return;
            }
            if (isNumber(line) || format.accepts(line)) {
                numbers.add(line);
            }
        }
    }

    private String answer(String line, Runnable heartbeat) throws IOException {
        if (process != null) {
            requireNoFurtherOutput();
            if (mode == Mode.CONFIRMED && (readsUntilEof || hasEnded())) {
                // It takes no further line, and a process that it left running may still write to its output.
                kill();
            }
        }
        boolean hadReplied = process != null && lastReply != null;
        String answer = sendAndAwaitReply(line, heartbeat);
        if (answer == null && hadReplied && (mode == Mode.CONFIRMED || endedWell())) {
            // the program exited after earlier replies, so send this line to a new process
            kill();
            answer = sendAndAwaitReply(line, heartbeat);
        }
        if (answer == null) {
            throw new IOException("it ended without a number" + exitCode());
        }
        lastReply = answer;
        return answer;
    }

    /** A program that has closed its output may still be writing its results or freeing its memory. */
    private boolean endedWell() throws InterruptedIOException {
        return !process.waitFor(timeout) || process.waitFor() == 0;
    }

    /** Waits until the program has finished with the latest line, and requires that it printed only its reply. */
    private void confirmReply(Runnable heartbeat) throws IOException {
        if (restartsForEachLine) {
            confirmByEnd(heartbeat);
            return;
        }
        awaitWork(heartbeat);
        if (state == State.UNKNOWN) {
            long limitNs = servesManyLines ? timeout.toNanos() : Math.min(UNKNOWN_WAIT.toNanos(), timeout.toNanos());
            poll(() -> observe() == State.WAITING, limitNs, heartbeat);
        }
        String printed = "it printed '" + ChildProcess.truncate(lastReply) + "'";
        if (state == State.INPUT_TAKEN) {
            throw new IOException(printed + ", but a process that it started reads its standard input; give that"
                    + " process another input, such as /dev/null");
        }
        if (state != State.WAITING) {
            restartsForEachLine = true;
            confirmByEnd(heartbeat);
        } else if (!hasEnded()) {
            servesManyLines = true;
        } else if (servesManyLines && !readsUntilEof && process.waitFor() != 0) {
            throw new IOException(printed + " and crashed" + exitCode());
        }
    }

    /** Closes the program's input, and requires that it ends without a further reply. It may print a summary. */
    private void confirmByEnd(Runnable heartbeat) throws IOException {
        List<ProcessHandle> children = process.handle().descendants().toList();
        closeInput();
        try {
            Condition hasEndedQuietly = () -> {
                boolean ended = hasEnded();
                String line = stdout.pendingLine();
                if (line != null && (isNumber(line) || (!isNumber(lastReply) && lastFormat.accepts(line)))) {
                    throw strayOutput(line, "");
                }
                return ended && line == null;
            };
            if (!poll(hasEndedQuietly, timeoutNs(), heartbeat)) {
                throw new IOException("it is not seen to finish with a line, and does not exit at the end of its input."
                        + " Let it exit there, or let it echo the steelworks_id of each line");
            }
        } finally {
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Waits while the program is busy after its reply. */
    private void awaitWork(Runnable heartbeat) throws IOException {
        long limitNs = timeoutNs();
        long stderrLines = process.stderrLineCount();
        while (!poll(() -> observe() != State.BUSY, limitNs, heartbeat)) {
            if (!inputWait.readsInMainThread()) {
                return;
            }
            if (process.stderrLineCount() == stderrLines) {
                throw new IOException("it printed '" + ChildProcess.truncate(lastReply)
                        + "', but did not read its next line within " + TimeUnit.NANOSECONDS.toSeconds(limitNs) + " s");
            }
            stderrLines = process.stderrLineCount();
        }
    }

    /** A program that has ended counts as waiting. The output is checked last, so it includes all that came before. */
    private State observe() throws IOException {
        state = readsUntilEof ? State.BUSY : inputWait.state();
        if (hasEnded()) {
            state = State.WAITING;
        }
        requireNoFurtherOutput();
        return state;
    }

    private boolean hasEnded() {
        return !process.isAlive();
    }

    /** Returns whether the condition held within the time limit. It is tested at least once. */
    private boolean poll(Condition condition, long limitNs, Runnable heartbeat) throws IOException {
        long startNs = System.nanoTime();
        for (long pauseNs = MIN_POLL_NS; !condition.holds(); pauseNs = Math.min(2 * pauseNs, MAX_POLL_NS)) {
            if (System.nanoTime() - startNs >= limitNs) {
                return false;
            }
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("interrupted while waiting for it");
            }
            runHeartbeat(heartbeat);
            LockSupport.parkNanos(pauseNs);
        }
        return true;
    }

    private void closeInput() {
        try {
            process.stdin().close();
        } catch (IOException alreadyClosed) {
            // the program stopped reading before the last line was written
        }
    }

    private void requireNoFurtherOutput() throws IOException {
        String line = stdout.pendingLine();
        if (line != null) {
            throw strayOutput(line, "");
        }
    }

    private StrayOutput strayOutput(String line, String when) {
        return new StrayOutput(
                "it printed more than one line for one line of input: '" + ChildProcess.truncate(lastReply)
                        + "', and then '" + ChildProcess.truncate(line) + "'" + when
                        + "; other output belongs on standard error",
                null);
    }

    private long timeoutNs() {
        return Math.max(timeout.toNanos(), SLOWEST_FACTOR * slowestNs);
    }

    /** @return the reply, or null if the program exited without one */
    private String sendAndAwaitReply(String line, Runnable heartbeat) throws IOException {
        long startNs = System.nanoTime();
        if (process == null) {
            start();
            if (mode == Mode.CONFIRMED && !readsUntilEof && !echoesIds && !restartsForEachLine) {
                poll(
                        () -> inputWait.stateBeforeFirstLine() != State.BUSY || hasEnded() || stdout.hasPending(),
                        timeoutNs(),
                        heartbeat);
            }
        }
        OutputStream input = process.stdin();
        ProgramOutput output = stdout;
        boolean closeInput = readsUntilEof;
        CompletableFuture<String> reply =
                CompletableFuture.supplyAsync(() -> exchange(input, output, line, closeInput), executor);
        long timeoutNs = timeoutNs();
        long lastOutputNs = System.nanoTime();
        long stderrLines = process.stderrLineCount();
        while (true) {
            try {
                String answer = reply.get(HEARTBEAT_MS, TimeUnit.MILLISECONDS);
                slowestNs = Math.max(slowestNs, System.nanoTime() - startNs);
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

    private static String exchange(OutputStream input, ProgramOutput output, String line, boolean closeInput) {
        try {
            input.write((line + "\n").getBytes(StandardCharsets.UTF_8));
            input.flush();
            if (closeInput) {
                input.close();
            }
        } catch (IOException e) {
            // the program stopped reading, but may still have replied
            return output.nextLine();
        }
        return output.nextLine();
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
        lastReply = null;
        inputWait = new InputWait(process.pid());
        stdout = new ProgramOutput(process.stdout());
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
