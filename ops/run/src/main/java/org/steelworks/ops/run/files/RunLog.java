package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.machine.RunNotice;

/**
 * Writes the human-readable {@code run.log}: every event, and the newest step at most once a second. The file is
 * append-only, so readers can continue from a byte offset.
 *
 * <p>A write error does not stop the run: lines stay in a bounded queue until the next event, and the log notes how
 * many were dropped. Confined to the thread that writes the run's files.
 */
public final class RunLog implements Consumer<RunObservation> {
    /** The log's file name in the run folder. */
    public static final String FILE = "run.log";

    private static final Logger LOG = LoggerFactory.getLogger(RunLog.class);
    private static final long STEP_INTERVAL_MS = 1000;
    private static final int MAX_PENDING_LINES = 10_000;

    private final Path file;
    private final Clock clock;
    private final Deque<ByteBuffer> pendingLines = new ArrayDeque<>();
    private RunProgress pendingStep;
    private long lastStepMs = Long.MIN_VALUE / 2;
    private long droppedLines;
    private boolean tailChecked;
    private boolean writeFailing;

    /** @param folder the run folder, which must exist when the first event arrives */
    public RunLog(Path folder, Clock clock) {
        this.file = folder.resolve(FILE);
        this.clock = clock;
    }

    @Override
    public void accept(RunObservation event) {
        if (event instanceof RunObservation.EventLogged noticed) {
            writePendingStep();
            enqueue(notice(noticed.time(), noticed.notice()));
        } else if (event instanceof RunObservation.JobNotice jobEvent) {
            enqueue(jobEvent(jobEvent));
        } else if (event instanceof RunObservation.StepRecorded stepped) {
            pendingStep = stepped.progress();
            // abs, so that setting the clock back does not suspend step logging
            if (Math.abs(clock.millis() - lastStepMs) >= STEP_INTERVAL_MS) {
                writePendingStep();
            }
        }
        flush();
    }

    /** Writes the step that rate limiting held back, so that the last step before an event is always logged. */
    private void writePendingStep() {
        if (pendingStep != null) {
            lastStepMs = clock.millis();
            enqueue(step(clock.instant(), pendingStep));
            pendingStep = null;
        }
    }

    static String notice(Instant time, RunNotice notice) {
        StringBuilder text = linePrefix(time, notice.type().key());
        if (notice.generation() > 0) {
            text.append("  generation ").append(notice.generation());
        }
        if (notice.step() >= 0) {
            text.append("  step ").append(notice.step());
        }
        if (!notice.worker().isEmpty()) {
            text.append("  worker ").append(notice.worker());
        }
        if (!Double.isNaN(notice.recoverySeconds())) {
            text.append(String.format(Locale.ROOT, "  after %.2f s", notice.recoverySeconds()));
        }
        if (!notice.reason().isEmpty()) {
            text.append("  ").append(oneLine(notice.reason()));
        }
        return text.toString();
    }

    private static String jobEvent(RunObservation.JobNotice jobEvent) {
        StringBuilder text = linePrefix(jobEvent.time(), jobEvent.type());
        if (!jobEvent.node().isEmpty()) {
            text.append(jobEvent.node().equals(RunObservation.JobNotice.LOCAL_NODE) ? "  " : "  node ")
                    .append(jobEvent.node());
        }
        return text.append("  ").append(oneLine(jobEvent.cause().english())).toString();
    }

    /** Returns the line that states a failure, or an empty string if the end of the log has it. */
    public static String missingFailure(String tail, Instant time, String cause) {
        return tail.contains(oneLine(cause))
                ? ""
                : (tail.isEmpty() || tail.endsWith("\n") ? "" : "\n") + linePrefix(time, "failed") + "  "
                        + oneLine(cause) + "\n";
    }

    private static String oneLine(String text) {
        return text.replace("\r", "").replace("\n", " | ");
    }

    static String step(Instant time, RunProgress step) {
        String leading = step.leading() == null
                ? ""
                : String.format(
                        Locale.ROOT,
                        "  %s %.4f",
                        step.leading().name(),
                        step.leading().value());
        return linePrefix(time, "step")
                .append(String.format(
                        Locale.ROOT,
                        "  step %d%s  loss %.5f  lr %.3e  grad %.4f  %.0f tok/s  %d workers",
                        step.step(),
                        leading,
                        step.loss(),
                        step.learningRate(),
                        step.gradNorm(),
                        step.tokensPerSecond(),
                        step.workers()))
                .toString();
    }

    private static StringBuilder linePrefix(Instant time, String type) {
        return new StringBuilder(time.truncatedTo(ChronoUnit.MILLIS).toString())
                .append("  ")
                .append(String.format(Locale.ROOT, "%-17s", type));
    }

    private void enqueue(String text) {
        if (pendingLines.size() >= MAX_PENDING_LINES) {
            droppedLines++;
            return;
        }
        if (droppedLines > 0) {
            text = text + "  (" + droppedLines
                    + " lines before this one are missing: they could not be written to disk)";
            droppedLines = 0;
        }
        pendingLines.add(ByteBuffer.wrap((text + "\n").getBytes(StandardCharsets.UTF_8)));
    }

    private void flush() {
        if (pendingLines.isEmpty()) {
            return;
        }
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            channel.position(channel.size());
            terminatePartialLine(channel);
            while (!pendingLines.isEmpty()) {
                Disk.write(channel, pendingLines.peekFirst());
                pendingLines.removeFirst();
            }
            writeFailing = false;
        } catch (IOException e) {
            if (!writeFailing) {
                LOG.error("{} cannot be written; its lines stay queued: {}", file, e.toString(), e);
            }
            writeFailing = true;
        }
    }

    /** Terminates a partial last line left by a crash. */
    private void terminatePartialLine(FileChannel channel) throws IOException {
        if (tailChecked) {
            return;
        }
        long size = channel.size();
        ByteBuffer last = ByteBuffer.allocate(1);
        if (size > 0 && channel.read(last, size - 1) == 1 && last.get(0) != '\n') {
            channel.write(ByteBuffer.wrap(new byte[] {'\n'}));
        }
        tailChecked = true;
    }
}
