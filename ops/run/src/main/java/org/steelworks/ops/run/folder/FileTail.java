package org.steelworks.ops.run.folder;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Reads the tail of a text file that may be growing concurrently. */
public final class FileTail {
    private FileTail() {}

    /**
     * Returns the last lines, of which the first and the last may be incomplete. Empty if the file does not exist.
     *
     * @param maxBytes the maximum number of bytes to read
     */
    public static List<String> lines(Path file, int maxBytes) throws IOException {
        if (!Files.isRegularFile(file)) {
            return List.of();
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long from = Math.max(0, channel.size() - maxBytes);
            byte[] bytes = Channels.newInputStream(channel.position(from)).readNBytes(maxBytes);
            return new String(bytes, StandardCharsets.UTF_8).lines().toList();
        }
    }
}
