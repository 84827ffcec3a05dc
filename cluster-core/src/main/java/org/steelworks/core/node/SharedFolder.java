package org.steelworks.core.node;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.steelworks.core.io.Disk;

/**
 * Verifies that control nodes see the same storage at {@code steel.jobs.dir}. The first node writes a marker file
 * there, and all nodes compare its content.
 */
final class SharedFolder {
    static final String MARKER_FILE = ".steel-folder";

    private static final int MARKER_LENGTH = 16;
    private static final long WRITE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private SharedFolder() {}

    /**
     * Reads the folder's marker, creating it if needed.
     *
     * @param candidate a unique value to use for a new marker
     * @throws UncheckedIOException if the folder cannot be used
     */
    static String readOrCreateMarker(Path folder, long candidate) {
        Path file = folder.resolve(MARKER_FILE);
        try {
            Disk.createFolders(folder);
            String text = "%016x".formatted(candidate);
            try {
                Files.writeString(file, text, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                Disk.sync(file);
                Disk.syncParent(file);
                return text;
            } catch (FileAlreadyExistsException e) {
                return awaitMarker(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "steel.jobs.dir " + folder + " cannot be used (" + e
                            + "): is its storage mounted on this machine, and may this user write there?",
                    e);
        }
    }

    /** Reads the marker, waiting in case another node is still writing it. */
    private static String awaitMarker(Path file) throws IOException {
        long deadline = System.nanoTime() + WRITE_TIMEOUT_NS;
        while (true) {
            String text = Files.readString(file).strip();
            if (text.length() == MARKER_LENGTH) {
                return text;
            }
            if (System.nanoTime() - deadline >= 0) {
                throw new IOException(file + " is incomplete: delete it");
            }
            LockSupport.parkNanos(POLL_INTERVAL_NS);
        }
    }
}
