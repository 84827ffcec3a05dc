package org.steelworks.data.read.office;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.steelworks.core.io.ChildProcess;

/**
 * Reads documents in a child process, so that a document that exhausts memory or hangs does not affect the others. The
 * process starts on demand, and restarts after such a failure. Thread-safe, but reads one document at a time.
 */
public final class OfficeReader {
    private static final int MEMORY_MB = 768;
    private static final long TIMEOUT_SECONDS = 120;
    private static final long EXIT_WAIT_SECONDS = 5;
    /** The exit code of -XX:+ExitOnOutOfMemoryError. */
    private static final int OUT_OF_MEMORY = 3;

    private static final OfficeReader SHARED = new OfficeReader(TIMEOUT_SECONDS);

    private final long timeoutSeconds;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "office-timer");
        thread.setDaemon(true);
        return thread;
    });
    private ChildProcess process;
    private DataOutputStream requests;
    private DataInputStream replies;

    OfficeReader(long timeoutSeconds) {
        this.timeoutSeconds = timeoutSeconds;
    }

    /** Thrown if no text can be extracted. The message is a clause about the document. */
    public static final class ExtractionFailed extends Exception {
        private static final long serialVersionUID = 1L;

        ExtractionFailed(String message) {
            super(message);
        }
    }

    /** The process-wide instance. */
    public static OfficeReader shared() {
        return SHARED;
    }

    /**
     * Extracts the text of a document. Gives up after two minutes without progress.
     *
     * @throws IOException if the child process cannot be started
     */
    public synchronized OfficeText read(Path file) throws IOException, ExtractionFailed {
        if (process == null || !process.isAlive()) {
            start();
        }
        ChildProcess child = process;
        ScheduledFuture<?> watchdog = timer.schedule(child::kill, timeoutSeconds, TimeUnit.SECONDS);
        try {
            requests.writeUTF(file.toAbsolutePath().toString());
            requests.flush();
            byte kind = replies.readByte();
            while (kind == OfficeProcess.PROGRESS) {
                if (watchdog.cancel(false)) {
                    watchdog = timer.schedule(child::kill, timeoutSeconds, TimeUnit.SECONDS);
                }
                kind = replies.readByte();
            }
            String reply = readString();
            if (kind == OfficeProcess.ERROR) {
                throw new ExtractionFailed(reply);
            }
            List<String> warnings = new ArrayList<>();
            for (int remaining = replies.readInt(); remaining > 0; remaining--) {
                warnings.add(readString());
            }
            return new OfficeText(reply, warnings);
        } catch (IOException e) {
            boolean stalled = watchdog.getDelay(TimeUnit.NANOSECONDS) <= 0;
            throw new ExtractionFailed(
                    stalled
                            ? "reading it made no progress for " + timeoutSeconds + " s; export it again or split it"
                            : exitReason(child));
        } finally {
            watchdog.cancel(false);
        }
    }

    private String readString() throws IOException {
        return new String(replies.readNBytes(replies.readInt()), StandardCharsets.UTF_8);
    }

    /** Describes why the child process exited while reading a document. */
    private static String exitReason(ChildProcess child) {
        try {
            if (!child.waitFor(Duration.ofSeconds(EXIT_WAIT_SECONDS))) {
                child.kill();
                return "the process that reads it does not answer";
            }
            int code = child.waitFor();
            return code == OUT_OF_MEMORY
                    ? "it takes more than " + MEMORY_MB + " MB of memory to read; split it"
                    : "the process that reads it ended with code " + code;
        } catch (InterruptedIOException e) {
            return "reading it was interrupted";
        }
    }

    private void start() throws IOException {
        process = ChildProcess.start(new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx" + MEMORY_MB + "m",
                        "-XX:+UseSerialGC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-Djava.awt.headless=true",
                        "-Duser.home=" + System.getProperty("user.home"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        OfficeProcess.class.getName()))
                .redirectError(ProcessBuilder.Redirect.DISCARD));
        requests = new DataOutputStream(process.stdin());
        replies = new DataInputStream(new BufferedInputStream(process.stdout()));
    }
}
