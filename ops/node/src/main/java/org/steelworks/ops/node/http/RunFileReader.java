package org.steelworks.ops.node.http;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.run.files.RunLog;

/**
 * Reads the files of a run by byte offset. A file that is itself a symbolic link is treated as missing. Blocks on disk
 * I/O.
 */
final class RunFileReader {
    /** The log of a job's run, in its folder. */
    static final String LOG = RunLog.FILE;

    static final String EVENTS = "events.jsonl";
    static final String METRICS = "metrics.jsonl";

    private static final int TAIL_BYTES = 64 << 10;

    private RunFileReader() {}

    /** A range of bytes, the offset after it, and the file's size. */
    record Chunk(byte[] bytes, long nextOffset, long size) {}

    /** A line without its terminator, and the offset of the next line. */
    record Line(String text, long nextOffset) {}

    /** Reads at most {@code limit} bytes. Returns no bytes if the file is missing or ends before the offset. */
    static Chunk read(Path file, long offset, int limit) {
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return new Chunk(new byte[0], offset, 0);
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long size = channel.size();
            byte[] bytes = offset >= size
                    ? new byte[0]
                    : Channels.newInputStream(channel.position(offset))
                            .readNBytes((int) Math.min(limit, size - offset));
            return new Chunk(bytes, offset + bytes.length, size);
        } catch (IOException e) {
            throw new UncheckedIOException(file + " cannot be read", e);
        }
    }

    /**
     * Reads a job's log. A job can fail where it cannot write: without a folder of its own, on a full disk, or by crashing.
     * Its log then ends with a line that only the journal has.
     */
    static Chunk log(JobView job, long offset, int limit) {
        Path file = Path.of(job.dir(), LOG);
        Chunk chunk = read(file, offset, limit);
        if (job.state() != JobState.FAILED) {
            return chunk;
        }
        String tail = new String(
                read(file, Math.max(0, chunk.size() - TAIL_BYTES), TAIL_BYTES).bytes(), StandardCharsets.UTF_8);
        byte[] cause = RunLog.missingFailure(tail, Instant.ofEpochMilli(job.changedMs()), job.reason())
                .getBytes(StandardCharsets.UTF_8);
        int from = (int) Math.min(cause.length, Math.max(0, offset - chunk.size()));
        int count = Math.min(cause.length - from, limit - chunk.bytes().length);
        byte[] bytes = ByteBuffer.allocate(chunk.bytes().length + count)
                .put(chunk.bytes())
                .put(cause, from, count)
                .array();
        return new Chunk(bytes, offset + bytes.length, chunk.size() + cause.length);
    }

    /**
     * Reads the complete lines from {@code offset}. A line longer than {@code limit} is split into pieces of that size,
     * so that it cannot block the following lines.
     */
    static List<Line> lines(Path file, long offset, int limit) {
        return lines(read(file, offset, limit), limit);
    }

    static List<Line> lines(Chunk chunk, int limit) {
        long offset = chunk.nextOffset() - chunk.bytes().length;
        List<Line> lines = new ArrayList<>();
        int start = 0;
        for (int i = 0; i < chunk.bytes().length; i++) {
            if (chunk.bytes()[i] == '\n') {
                boolean hasCarriageReturn = i > start && chunk.bytes()[i - 1] == '\r';
                lines.add(new Line(text(chunk.bytes(), start, hasCarriageReturn ? i - 1 : i), offset + i + 1));
                start = i + 1;
            }
        }
        if (lines.isEmpty() && chunk.bytes().length == limit) {
            lines.add(new Line(text(chunk.bytes(), 0, limit), chunk.nextOffset()));
        }
        return lines;
    }

    private static String text(byte[] bytes, int from, int to) {
        return new String(bytes, from, to - from, StandardCharsets.UTF_8);
    }
}
