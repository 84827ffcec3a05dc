package org.steelworks.ops.transfer.range;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.FileIO;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.steelworks.core.io.Disk;

/** Reads a range of a file, as one message or as a stream. Each protocol decides which files may be read. */
public final class FileRanges {
    /** The size of a stream element, which fits into one frame of the control link. */
    public static final int CHUNK_BYTES = 64 << 10;

    private FileRanges() {}

    /** Resolves a file name sent by another node, and rejects path traversal outside the folder. */
    public static Path resolve(Path folder, String name) throws IOException {
        Path path = folder.resolve(name).normalize();
        if (!path.startsWith(folder.normalize())) {
            throw new IOException("'" + name + "' is outside the folder " + folder);
        }
        return path;
    }

    /** Returns the length of a range, clamped to the end of the file. */
    public static long length(long fileBytes, long offset, long maxBytes) {
        return Math.max(0, Math.min(maxBytes, fileBytes - offset));
    }

    /** Reads a range. The result is shorter than {@code maxBytes} only at the end of the file. */
    public static byte[] read(FileChannel file, long offset, int maxBytes) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) length(file.size(), offset, maxBytes));
        if (!Disk.read(file, bytes, offset)) {
            throw new IOException("the file became shorter while it was read");
        }
        return bytes.array();
    }

    /** Streams a range with backpressure. */
    public static Source<ByteString, ?> stream(Path file, long offset, long bytes) {
        return FileIO.fromPath(file, CHUNK_BYTES, offset)
                .statefulMap(
                        () -> bytes,
                        (Long left, ByteString chunk) -> {
                            ByteString part = chunk.take((int) Math.min(left, chunk.size()));
                            return Pair.create(left - part.size(), part);
                        },
                        left -> Optional.<ByteString>empty())
                .takeWhile(ByteString::nonEmpty);
    }
}
