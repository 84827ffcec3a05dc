package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.steelworks.core.io.Disk;

/** Writes files that only their owner can read. The permissions are set at creation. */
public final class Secrets {
    private Secrets() {}

    static void makeFolder(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            Disk.createFolders(folder.toAbsolutePath().getParent());
            Files.createDirectory(
                    folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            Disk.syncParent(folder);
        }
    }

    static void write(Path file, byte[] content) throws IOException {
        create(file, content);
        Disk.syncParent(file);
    }

    private static void create(Path file, byte[] content) throws IOException {
        Files.deleteIfExists(file);
        try (FileChannel channel = FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
            Disk.write(channel, ByteBuffer.wrap(content));
            channel.force(true);
        }
    }

    /** Replaces a file atomically. */
    public static void replace(Path file, byte[] content) throws IOException {
        Path tempFile = file.resolveSibling(file.getFileName() + ".next");
        try {
            create(tempFile, content);
            Disk.publish(tempFile, file);
        } finally {
            Files.deleteIfExists(tempFile);
        }
    }
}
