package org.steelworks.ops.transfer.mirror;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.io.Disk;

/** Reads a run's append-only JSONL logs while they may still be growing. */
final class LogFiles {
    private static final Pattern CHAPTER = Pattern.compile("\\{\"chapter\":[0-9]+,\"after_step\":([0-9]{1,18})"
            + "(?:,\"supersedes\":\\{\"from\":[0-9]+,\"to\":([0-9]{1,18}))?");
    private static final Pattern STEP = Pattern.compile("\"(?:after_)?step\":([0-9]{1,18})");
    private static final int CHUNK_BYTES = 4096;

    /** A chapter line at a byte offset of the ledger. It supersedes the steps in {@code (afterStep, supersededTo]}. */
    record ChapterStart(long offset, long afterStep, long supersededTo) {}

    private LogFiles() {}

    /** The length in bytes, up to the last complete line, of each existing file in {@link MirrorNames#LOGS}. */
    static Map<String, Long> lengths(Path dir) throws IOException {
        Map<String, Long> lengths = new LinkedHashMap<>();
        for (String name : MirrorNames.LOGS) {
            if (Files.exists(dir.resolve(name))) {
                lengths.put(name, completeLinesLength(dir.resolve(name)));
            }
        }
        return lengths;
    }

    static long completeLinesLength(Path log) throws IOException {
        return completeLinesLength(log, Long.MAX_VALUE);
    }

    /** Returns the step that a ledger has reached with the line that ends at {@code end}, or 0 if there is none. */
    static long stepAt(Path ledger, long end) throws IOException {
        long start = completeLinesLength(ledger, end - 1);
        ByteBuffer line = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, end - start));
        try (FileChannel file = FileChannel.open(ledger)) {
            Disk.read(file, line, start);
        }
        Matcher step = STEP.matcher(new String(line.array(), StandardCharsets.ISO_8859_1));
        return step.find() ? Long.parseLong(step.group(1)) : 0;
    }

    /** The length of the complete lines within the first {@code maxBytes}. */
    static long completeLinesLength(Path log, long maxBytes) throws IOException {
        try (FileChannel file = FileChannel.open(log)) {
            for (long end = Math.min(maxBytes, file.size()); end > 0; end -= CHUNK_BYTES) {
                long from = Math.max(0, end - CHUNK_BYTES);
                ByteBuffer chunk = ByteBuffer.allocate((int) (end - from));
                Disk.read(file, chunk, from);
                for (int offset = chunk.position(); offset > 0; offset--) {
                    if (chunk.get(offset - 1) == '\n') {
                        return from + offset;
                    }
                }
            }
            return 0;
        }
    }

    /**
     * Returns the chapter lines in the ledger's byte range {@code [from, to)}. The range
     * must consist of complete lines.
     */
    static List<ChapterStart> chapterStarts(Path dir, long from, long to) throws IOException {
        List<ChapterStart> starts = new ArrayList<>();
        // ISO 8859-1 maps each byte to one character, so line lengths are byte counts.
        try (FileChannel file = FileChannel.open(dir.resolve(MirrorNames.LEDGER));
                BufferedReader lines =
                        new BufferedReader(Channels.newReader(file.position(from), StandardCharsets.ISO_8859_1))) {
            String line;
            for (long offset = from; offset < to && (line = lines.readLine()) != null; offset += line.length() + 1) {
                Matcher chapter = CHAPTER.matcher(line);
                if (chapter.lookingAt()) {
                    starts.add(new ChapterStart(
                            offset,
                            Long.parseLong(chapter.group(1)),
                            chapter.group(2) == null ? 0 : Long.parseLong(chapter.group(2))));
                }
            }
        }
        return starts;
    }
}
