package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;

/** A file of an export. Its bytes are produced when they are read, so it can be sent without being written to a disk. */
public record ExportFile(String name, long size, Content content) {
    /** The bytes of a file. */
    @FunctionalInterface
    public interface Content {
        /**
         * Fills {@code out} up to its limit. The range must start on an 8-byte boundary, and must end on one or at the
         * end of the file.
         */
        void read(long position, ByteBuffer out) throws IOException;
    }

    /** A file that is held in memory. */
    public static ExportFile of(String name, byte[] bytes) {
        return new ExportFile(
                name, bytes.length, (position, out) -> out.put(bytes, Math.toIntExact(position), out.remaining()));
    }
}
