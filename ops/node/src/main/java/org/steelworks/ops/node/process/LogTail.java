package org.steelworks.ops.node.process;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** Reads the last lines of a log, to explain why a process exited or to show them to an administrator. */
public final class LogTail {
    private static final int BYTES = 4096;
    /** Even if every byte is invalid and becomes three, a page fits Artery's default frame of 256 KiB. */
    private static final int PAGE_BYTES = 64 << 10;

    private LogTail() {}

    /** Returns up to {@code lines} of the last lines after byte offset {@code from}, joined with " | ". */
    public static String read(Path log, long from, int lines) {
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
            long start = Math.max(Math.min(from, file.length()), file.length() - BYTES);
            byte[] bytes = new byte[(int) (file.length() - start)];
            file.seek(start);
            file.readFully(bytes);
            List<String> all = new String(bytes, StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank())
                    .toList();
            return String.join(" | ", all.subList(Math.max(0, all.size() - lines), all.size()));
        } catch (IOException e) {
            return log + " cannot be read: " + e.getMessage();
        }
    }

    /**
     * Returns up to 64 KiB of text that ends at byte offset {@code before}, or at the end of the file. If there is
     * earlier text, an added first line says how to request it.
     */
    static String page(Path log, long before) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
            long end = Math.min(before, file.length());
            long start = Math.max(0, end - PAGE_BYTES);
            byte[] bytes = new byte[(int) (end - start)];
            file.seek(start);
            file.readFully(bytes);
            int skipped = start == 0 ? 0 : firstBoundary(bytes);
            String text = new String(bytes, skipped, bytes.length - skipped, StandardCharsets.UTF_8);
            return start == 0
                    ? text
                    : "[For earlier lines, use this address with ?before=" + (start + skipped) + "]\n" + text;
        }
    }

    /** The start of the first whole line or, inside a very long line, of the first whole character. */
    private static int firstBoundary(byte[] bytes) {
        for (int i = 1; i < bytes.length / 2; i++) {
            if (bytes[i - 1] == '\n') {
                return i;
            }
        }
        int start = 0;
        while (start < 3 && (bytes[start] & 0xC0) == 0x80) {
            start++;
        }
        return start;
    }
}
