package org.steelworks.core.aeron;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names the files through which the processes of one node share memory. They are stored next to the driver's directory,
 * in a folder that is private to the node's user and is deleted when the node stops.
 *
 * <p>A file holds a version counter (u64, little-endian), zeros up to {@link #HEADER_BYTES}, and then the buffer.
 */
final class SharedFiles {
    /** The header size in bytes. It is one page, so that the buffer is page-aligned. */
    static final int HEADER_BYTES = 4096;

    private static final Logger LOG = LoggerFactory.getLogger(SharedFiles.class);
    private static final Pattern NAME = Pattern.compile("memory-(\\d{1,10})-(\\d{1,19})-\\d{1,10}");

    private final Path folder;

    SharedFiles(Path driverFolder) {
        this.folder = driverFolder.toAbsolutePath().getParent();
    }

    Path folder() {
        return folder;
    }

    Path file(long pid, long processStartTime, int fileNumber) {
        return folder.resolve("memory-" + pid + "-" + processStartTime + "-" + fileNumber);
    }

    /** Removes the files left by killed processes. Files that cannot be removed now are deleted with the folder. */
    void removeStale() throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "memory-*")) {
            for (Path file : files) {
                try {
                    removeIfStale(file);
                } catch (IOException e) {
                    LOG.warn("the shared memory {} is kept: {}", file, e.toString());
                }
            }
        }
    }

    private static void removeIfStale(Path file) throws IOException {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches() && isDead(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)))) {
            Files.deleteIfExists(file);
            LOG.info("removed the shared memory {}: its process is gone", file);
        }
    }

    private static boolean isDead(long pid, long processStartTime) throws IOException {
        OptionalLong actualStart = ProcessStart.of(pid);
        return actualStart.isEmpty() || actualStart.getAsLong() != processStartTime;
    }
}
