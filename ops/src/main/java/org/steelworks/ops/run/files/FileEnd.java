package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Reads the end of a file of lines that may be written meanwhile. */
public final class FileEnd {
    private FileEnd() {}

    /**
     * Its last lines; the first and the last of them may be torn. None where there is no file.
     *
     * @param most bytes to read
     */
    public static List<String> lines(Path file, int most) throws IOException {
        if (!Files.isRegularFile(file)) {
            return List.of();
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long from = Math.max(0, channel.size() - most);
            byte[] bytes = Channels.newInputStream(channel.position(from)).readNBytes(most);
            return new String(bytes, StandardCharsets.UTF_8).lines().toList();
        }
    }
}
