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
 * Reads documents in another process, so that one which takes all memory or never ends costs itself. The process is started when
 * it is needed, and again after such a document. Safe for any thread; one document is read at a time.
 */
public final class OfficeReader {
    private static final int MEMORY_MB = 768;
    private static final long LONGEST_SECONDS = 120;
    private static final long ENDING_SECONDS = 5;
    /** The exit code that ExitOnOutOfMemoryError has. */
    private static final int OUT_OF_MEMORY = 3;

    private static final OfficeReader SHARED = new OfficeReader(LONGEST_SECONDS);

    private final long longestSeconds;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "office-timer");
        thread.setDaemon(true);
        return thread;
    });
    private ChildProcess process;
    private DataOutputStream questions;
    private DataInputStream answers;

    OfficeReader(long longestSeconds) {
        this.longestSeconds = longestSeconds;
    }

    /** The document has no text to read; the message is the end of a sentence about it. */
    public static final class NoText extends Exception {
        private static final long serialVersionUID = 1L;

        NoText(String message) {
            super(message);
        }
    }

    /** The one of this process. */
    public static OfficeReader shared() {
        return SHARED;
    }

    /**
     * The text of a document. Gives up after two minutes without progress.
     *
     * @throws IOException where no process can be started
     */
    public synchronized OfficeText read(Path file) throws IOException, NoText {
        if (process == null || !process.isAlive()) {
            start();
        }
        ChildProcess reading = process;
        ScheduledFuture<?> end = timer.schedule(reading::kill, longestSeconds, TimeUnit.SECONDS);
        try {
            questions.writeUTF(file.toAbsolutePath().toString());
            questions.flush();
            byte kind = answers.readByte();
            while (kind == OfficeProcess.PROGRESS) {
                if (end.cancel(false)) {
                    end = timer.schedule(reading::kill, longestSeconds, TimeUnit.SECONDS);
                }
                kind = answers.readByte();
            }
            String answer = nextText();
            if (kind == OfficeProcess.REASON) {
                throw new NoText(answer);
            }
            List<String> losses = new ArrayList<>();
            for (int left = answers.readInt(); left > 0; left--) {
                losses.add(nextText());
            }
            return new OfficeText(answer, losses);
        } catch (IOException e) {
            boolean stalled = end.getDelay(TimeUnit.NANOSECONDS) <= 0;
            throw new NoText(
                    stalled
                            ? "reading it made no progress for " + longestSeconds + " s; export it again or split it"
                            : ended(reading));
        } finally {
            end.cancel(false);
        }
    }

    private String nextText() throws IOException {
        return new String(answers.readNBytes(answers.readInt()), StandardCharsets.UTF_8);
    }

    /** Why the process ended in the middle of a document. */
    private static String ended(ChildProcess reading) {
        try {
            if (!reading.waitFor(Duration.ofSeconds(ENDING_SECONDS))) {
                reading.kill();
                return "the process that reads it does not answer";
            }
            int code = reading.waitFor();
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
                        "-cp",
                        System.getProperty("java.class.path"),
                        OfficeProcess.class.getName()))
                .redirectError(ProcessBuilder.Redirect.DISCARD));
        questions = new DataOutputStream(process.stdin());
        answers = new DataInputStream(new BufferedInputStream(process.stdout()));
    }
}
