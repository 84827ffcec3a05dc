package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.io.Disk;

/** Finds the last step in a folder's event files, so that a resumed run does not write a step twice. */
final class TensorBoardSteps {
    private static final int STEP_FIELD = 2;
    private static final int SUMMARY_FIELD = 5;
    private static final Pattern CHAPTER = Pattern.compile("\\.chapter-(\\d{1,18})\\.\\d+$");
    /** A record's length field and its checksum. */
    private static final int HEADER_BYTES = 12;
    /** Large enough for several records. */
    private static final int WINDOW_BYTES = 8 << 10;

    private TensorBoardSteps() {}

    /** A step of a chapter. The lines of {@code metrics.jsonl} are ordered by chapter, and then by step. */
    record Position(long chapter, long step) {
        boolean includes(StepMetrics line) {
            return includes(line.chapter(), line.step());
        }

        private boolean includes(long otherChapter, long otherStep) {
            return otherChapter < chapter || (otherChapter == chapter && otherStep <= step);
        }
    }

    /** Follows the host in the name of a chapter's event files. TensorBoard reads files in the order of their names. */
    static String chapterSuffix(long chapter) {
        return chapter == 1 ? "" : String.format(Locale.ROOT, ".chapter-%06d", chapter);
    }

    /** Returns the last step in the folder's event files, or step 0. A partially written last record is ignored. */
    static Position last(Path folder) throws IOException {
        Position last = new Position(1, 0);
        if (!Files.isDirectory(folder)) {
            return last;
        }
        for (Path file :
                Disk.list(folder, entry -> entry.getFileName().toString().startsWith("events.out.tfevents."))) {
            Matcher suffix = CHAPTER.matcher(file.getFileName().toString());
            long chapter = suffix.find() ? Long.parseLong(suffix.group(1)) : 1;
            long step = lastStepIn(file);
            if (step > 0 && !last.includes(chapter, step)) {
                last = new Position(chapter, step);
            }
        }
        return last;
    }

    /**
     * Returns the last step in a file. Steps are increasing, so the file is scanned backwards, in windows that overlap
     * by more than one record.
     */
    private static long lastStepIn(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            long lastStep = 0;
            for (long end = channel.size(); end > 0 && lastStep == 0; end -= WINDOW_BYTES / 2) {
                ByteBuffer window = ByteBuffer.allocate((int) Math.min(WINDOW_BYTES, end));
                Disk.read(channel, window, end - window.capacity());
                lastStep = lastStepIn(window.clear().order(ByteOrder.LITTLE_ENDIAN));
            }
            return lastStep;
        }
    }

    /**
     * Returns the highest step in the window. Record boundaries are found by validating the length and data checksums
     * at each offset.
     */
    private static long lastStepIn(ByteBuffer window) {
        long lastStep = 0;
        for (int offset = 0; offset + HEADER_BYTES < window.limit(); offset++) {
            long length = window.getLong(offset);
            int dataOffset = offset + HEADER_BYTES;
            if (length > 0
                    && length <= window.limit() - dataOffset - Integer.BYTES
                    && isIntact(window, offset, Long.BYTES)
                    && isIntact(window, dataOffset, (int) length)) {
                lastStep = Math.max(lastStep, step(window.slice(dataOffset, (int) length)));
            }
        }
        return lastStep;
    }

    private static boolean isIntact(ByteBuffer window, int from, int length) {
        return window.getInt(from + length) == TensorBoardFile.maskedCrc(window.array(), from, length);
    }

    /** Decodes an event's step, or returns 0 if it has no scalars. Only the wall time may precede the step. */
    private static long step(ByteBuffer event) {
        while (event.hasRemaining()) {
            long tag = varint(event);
            if (tag >>> 3 == STEP_FIELD) {
                long step = varint(event);
                return varint(event) >>> 3 == SUMMARY_FIELD ? step : 0;
            }
            if ((tag & 7) != 1 || event.remaining() < 8) {
                return 0;
            }
            event.position(event.position() + 8);
        }
        return 0;
    }

    private static long varint(ByteBuffer bytes) {
        long value = 0;
        for (int shift = 0; bytes.hasRemaining(); shift += 7) {
            byte next = bytes.get();
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
        return value;
    }
}
