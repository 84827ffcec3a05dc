package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.io.Disk;

/** Follows {@code metrics.jsonl} as it grows, and delivers each complete line once. Not thread-safe. */
public final class MetricsTail {
    private static final int READ_BYTES = 256 << 10;
    private static final int PROBE_BYTES = 4 << 10;
    private static final Pattern LINE_START = Pattern.compile("\n\\{\"step\": ?(\\d{1,18}),");

    /** Receives a line without its terminator. The bytes are valid only during the call. */
    @FunctionalInterface
    public interface LineConsumer {
        /** @throws IOException if the line is not a metrics record */
        void accept(byte[] bytes, int from, int length) throws IOException;
    }

    private final Path path;
    private long position;
    private long unreadableLines;

    public MetricsTail(Path path) {
        this.path = path;
    }

    /**
     * Delivers the steps appended since the last call. A missing file counts as empty.
     *
     * @param onTruncated called first if the file was truncated and is read again from its start
     */
    void read(Runnable onTruncated, Consumer<StepMetrics> steps) throws IOException {
        readLines(onTruncated, (bytes, from, length) -> steps.accept(StepMetricsJson.parse(bytes, from, length)));
    }

    /** Delivers the appended lines unparsed, for callers that need only some of them. */
    public void readLines(Runnable onTruncated, LineConsumer consumer) throws IOException {
        if (!Files.isRegularFile(path)) {
            return;
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            if (channel.size() < position) {
                position = 0;
                onTruncated.run();
            }
            read(channel, consumer);
        }
    }

    private void read(FileChannel channel, LineConsumer consumer) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
        while (channel.read(buffer, position + buffer.position()) > 0) {
            byte[] bytes = buffer.array();
            int read = buffer.position();
            int from = 0;
            for (int i = 0; i < read; i++) {
                if (bytes[i] == '\n') {
                    deliver(bytes, from, i - from, consumer);
                    from = i + 1;
                }
            }
            position += from;
            buffer.flip().position(from);
            buffer.compact();
            if (!buffer.hasRemaining()) {
                buffer = ByteBuffer.allocate(2 * buffer.capacity()).put(buffer.flip());
            }
        }
    }

    private void deliver(byte[] bytes, int from, int length, LineConsumer consumer) {
        try {
            consumer.accept(bytes, from, length);
        } catch (IOException e) {
            unreadableLines++;
        }
    }

    /** The offset of the next line. */
    long position() {
        return position;
    }

    void skipTo(long offset) {
        position = offset;
    }

    /** Skips most lines up to a step. Searches from the end, so the cost depends only on the lines after that step. */
    void skipTowards(long step) throws IOException {
        if (!Files.isRegularFile(path)) {
            return;
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            long size = channel.size();
            for (long bytesFromEnd = PROBE_BYTES; bytesFromEnd < size; bytesFromEnd *= 2) {
                ByteBuffer probe = ByteBuffer.allocate(PROBE_BYTES);
                Disk.read(channel, probe, size - bytesFromEnd);
                Matcher line = LINE_START.matcher(new String(probe.array(), StandardCharsets.ISO_8859_1));
                if (line.find() && Long.parseLong(line.group(1)) <= step) {
                    position = size - bytesFromEnd + line.start() + 1;
                    return;
                }
            }
        }
    }

    /** The number of complete lines that could not be parsed. */
    long unreadableLines() {
        return unreadableLines;
    }
}
