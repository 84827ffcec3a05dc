package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;

/**
 * Follows {@code metrics.jsonl} as it grows, and delivers each complete line once. A line of 1 MiB or more counts as
 * damage and is skipped with a warning, so memory is bounded for any file. Not thread-safe.
 */
public final class MetricsTail {
    private static final Logger LOG = LoggerFactory.getLogger(MetricsTail.class);
    private static final int READ_BYTES = 256 << 10;
    private static final int MAX_LINE_BYTES = 1 << 20;
    private static final int PROBE_BYTES = 4 << 10;
    private static final Pattern WHOLE_LINE = Pattern.compile("\n(.+)\n");

    /** Receives a line without its terminator. After an unchecked exception, the next read delivers the line again. */
    @FunctionalInterface
    public interface LineConsumer {
        /** @throws IOException if the line is not a metrics record */
        void accept(String line) throws IOException;
    }

    /** Receives a step. */
    @FunctionalInterface
    public interface StepConsumer {
        void accept(StepMetrics step) throws IOException;
    }

    private record Line(long offset, StepMetrics metrics) {}

    private final Path path;
    private final boolean finalLinesOnly;
    private long position;

    public MetricsTail(Path path) {
        this(path, false);
    }

    private MetricsTail(Path path, boolean finalLinesOnly) {
        this.path = path;
        this.finalLinesOnly = finalLinesOnly;
    }

    /** Creates a tail that holds back the file's last line while it {@link #awaitsValidation}. */
    static MetricsTail ofFinalLines(Path path) {
        return new MetricsTail(path, true);
    }

    /** Like {@link #readLines}, with parsed lines. If the consumer fails, the next read delivers that step again. */
    public void read(Runnable onTruncated, StepConsumer steps) throws IOException {
        try {
            readLines(onTruncated, line -> {
                StepMetrics step = StepMetricsJson.parse(line);
                try {
                    steps.accept(step);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /**
     * Delivers the appended lines unparsed. A missing file counts as empty.
     *
     * @param onTruncated called first if the file was truncated and is read again from its start
     */
    public void readLines(Runnable onTruncated, LineConsumer consumer) throws IOException {
        if (!Files.isRegularFile(path)) {
            return;
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            if (channel.size() < position) {
                position = 0;
                onTruncated.run();
            }
            if (channel.size() > position) {
                read(channel, Long.MAX_VALUE, consumer);
            }
        }
    }

    /** Delivers the lines that begin in a range of offsets. */
    void readRange(long start, long end, LineConsumer consumer) throws IOException {
        position = start;
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            read(channel, end, consumer);
        }
    }

    /** Delivers some steps' lines and their neighbours. It bisects a range of offsets, in which the steps must ascend. */
    void readAround(NavigableSet<Long> steps, long start, long end, LineConsumer consumer) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            readAround(channel, steps, start, end, consumer);
        }
    }

    private void readAround(FileChannel channel, NavigableSet<Long> steps, long start, long end, LineConsumer consumer)
            throws IOException {
        if (steps.isEmpty()) {
            return;
        }
        Optional<Line> middle =
                end - start > 2 * PROBE_BYTES ? lineAfter(channel, (start + end) / 2) : Optional.empty();
        if (middle.isEmpty()) {
            position = start;
            read(channel, end, consumer);
            return;
        }
        long step = middle.get().metrics().step();
        readAround(
                channel,
                new TreeSet<>(steps.headSet(step, false)),
                start,
                middle.get().offset(),
                consumer);
        readAround(
                channel, new TreeSet<>(steps.tailSet(step, true)), middle.get().offset(), end, consumer);
    }

    /** Returns the first line that begins after an offset, or empty if it is damaged or longer than a probe. */
    private static Optional<Line> lineAfter(FileChannel channel, long offset) throws IOException {
        ByteBuffer probe = ByteBuffer.allocate(PROBE_BYTES);
        Disk.read(channel, probe, offset);
        Matcher line = WHOLE_LINE.matcher(new String(probe.array(), StandardCharsets.ISO_8859_1));
        return line.find()
                ? StepMetricsJson.tryParse(line.group(1)).map(metrics -> new Line(offset + line.start() + 1, metrics))
                : Optional.empty();
    }

    private void read(FileChannel channel, long limit, LineConsumer consumer) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.max(PROBE_BYTES, Math.min(READ_BYTES, limit - position)));
        while (channel.read(buffer, position + buffer.position()) > 0) {
            // The file is ASCII. Searching a string is vectorized, unlike a loop over bytes.
            String text = new String(buffer.array(), 0, buffer.position(), StandardCharsets.ISO_8859_1);
            int from = 0;
            for (int end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', from)) {
                String line = text.substring(from, end);
                long next = position + line.length() + 1;
                if (position >= limit || (finalLinesOnly && awaitsValidation(line) && next == channel.size())) {
                    return;
                }
                deliver(line, consumer);
                position = next;
                from = end + 1;
            }
            buffer.flip().position(from);
            buffer.compact();
            if (buffer.position() >= MAX_LINE_BYTES) {
                if (position >= limit || !skipLongLine(channel, buffer)) {
                    return;
                }
                buffer.clear();
            } else if (!buffer.hasRemaining()) {
                buffer = ByteBuffer.allocate(2 * buffer.capacity()).put(buffer.flip());
            }
        }
    }

    /** Returns false, and stays before the line, if it has no end yet. Its writer may still replace it. */
    private boolean skipLongLine(FileChannel channel, ByteBuffer buffer) throws IOException {
        for (long offset = position; channel.read(buffer.clear(), offset) > 0; offset += buffer.position()) {
            int end = new String(buffer.array(), 0, buffer.position(), StandardCharsets.ISO_8859_1).indexOf('\n');
            if (end >= 0) {
                LOG.warn(
                        "The line at byte {} of {} is skipped, because it has {} bytes. Check the file for damage",
                        position,
                        path,
                        offset + end - position);
                position = offset + end + 1;
                return true;
            }
        }
        return false;
    }

    private void deliver(String line, LineConsumer consumer) {
        try {
            consumer.accept(line);
        } catch (IOException e) {
            LOG.debug("The line at byte {} of {} is skipped: {}", position, path, e.getMessage());
        }
    }

    /** Whether a line ends with the padding in which a resumed run fills in an interrupted validation. */
    static boolean awaitsValidation(String line) {
        return line.endsWith(" ");
    }

    /** The offset of the next line. During a delivery, the offset of the delivered line. */
    public long position() {
        return position;
    }

    void skipTo(long offset) {
        position = offset;
    }

    /** Skips most lines up to a step, whatever their chapter. */
    public void skipTowards(long step) throws IOException {
        skipMost(line -> line.step() <= step);
    }

    /** Returns a step's validation loss or reward, which may be NaN. Empty if the file has none. */
    public static OptionalDouble validationOf(Path path, long step) throws IOException {
        MetricsTail tail = new MetricsTail(path);
        tail.skipTowards(step - 1);
        List<StepMetrics> found = new ArrayList<>();
        tail.read(found::clear, line -> {
            // A line supersedes the earlier lines of its step and of later steps.
            if (line.step() <= step) {
                found.clear();
            }
            if (line.step() == step) {
                found.add(line);
            }
        });
        return found.stream()
                .flatMapToDouble(line -> Stream.of(StepMetricsJson.VALIDATION_LOSS, StepMetricsJson.VALIDATION_REWARD)
                        .filter(line::has)
                        .mapToDouble(line::value))
                .findFirst();
    }

    /** Skips most of the leading steps that are {@code done}. Searches from the end, so only the other steps cost time. */
    void skipMost(Predicate<StepMetrics> done) throws IOException {
        if (!Files.isRegularFile(path)) {
            return;
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            long size = channel.size();
            for (long bytesFromEnd = PROBE_BYTES; bytesFromEnd < size; bytesFromEnd *= 2) {
                Optional<Line> line = lineAfter(channel, size - bytesFromEnd);
                if (line.isPresent() && done.test(line.get().metrics())) {
                    position = line.get().offset();
                    return;
                }
            }
        }
    }
}
