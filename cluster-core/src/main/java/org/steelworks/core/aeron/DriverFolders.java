package org.steelworks.core.aeron;

import io.aeron.CommonContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates this process's driver folder, and removes the folders of dead processes. */
final class DriverFolders {
    private static final Logger LOG = LoggerFactory.getLogger(DriverFolders.class);
    private static final String DRIVER_SUBFOLDER = "aeron";
    private static final String NAMESPACE_FILE = "pid-namespace";

    private final Path root;

    DriverFolders(Path root) {
        this.root = root;
    }

    /** Creates this process's folder with owner-only permissions. */
    Path create(String node) throws IOException {
        long pid = ProcessHandle.current().pid();
        long processStartTime = ProcessStart.of(pid).orElseThrow();
        Path folder = root.resolve(new DriverFolderRule.FolderName(ownUid(), node, pid, processStartTime).toString());
        Files.createDirectory(
                folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.writeString(folder.resolve(NAMESPACE_FILE), ownNamespace(), StandardCharsets.UTF_8);
        return folder;
    }

    /**
     * Returns the driver's subfolder. It is separate because Aeron recreates its directory with its own permissions.
     */
    static Path driver(Path folder) {
        return folder.resolve(DRIVER_SUBFOLDER);
    }

    /** Removes the folders that {@link DriverFolderRule} finds stale. */
    void removeStale() throws IOException {
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(root, "steel-*")) {
            for (Path folder : folders) {
                DriverFolderRule.FolderName name =
                        DriverFolderRule.FolderName.parse(folder.getFileName().toString());
                if (name != null && isOwnedByCurrentUser(folder)) {
                    removeIfStale(folder, name);
                }
            }
        }
    }

    private static void removeIfStale(Path folder, DriverFolderRule.FolderName name) throws IOException {
        DriverFolderRule.Decision decision = DriverFolderRule.decide(name, ownUid(), evidence(folder, name));
        if (decision.remove()) {
            delete(folder);
            LOG.info("removed the Aeron folder {}: {}", folder, decision.reason());
        } else {
            LOG.debug("kept the Aeron folder {}: {}", folder, decision.reason());
        }
    }

    private static DriverFolderRule.Evidence evidence(Path folder, DriverFolderRule.FolderName name)
            throws IOException {
        return new DriverFolderRule.Evidence(
                ProcessStart.of(name.pid()), isInOurPidNamespace(folder), hasFreshHeartbeat(folder));
    }

    /**
     * The namespace file is written first. If it is missing, the creator died before writing it, and the pid is assumed
     * to be local.
     */
    private static boolean isInOurPidNamespace(Path folder) throws IOException {
        try {
            return Files.readString(folder.resolve(NAMESPACE_FILE), StandardCharsets.UTF_8)
                    .equals(ownNamespace());
        } catch (NoSuchFileException e) {
            return true;
        }
    }

    /** Returns this process's pid namespace. Containers may share a tmpfs without seeing each other's processes. */
    private static String ownNamespace() throws IOException {
        return Files.readSymbolicLink(Path.of("/proc/self/ns/pid")).toString();
    }

    private static boolean isOwnedByCurrentUser(Path folder) throws IOException {
        try {
            return Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS) && uid(folder) == ownUid();
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    private static boolean hasFreshHeartbeat(Path folder) {
        try {
            // Aeron compares the heartbeat with the wall clock, but our drivers use DriverClock.
            long clockSkewMs =
                    System.currentTimeMillis() - DriverClock.of(driver(folder)).time();
            return CommonContext.isDriverActive(
                    driver(folder).toFile(),
                    DriverFolderRule.HEARTBEAT_TIMEOUT_MS + clockSkewMs,
                    line -> LOG.debug("{}", line));
        } catch (RuntimeException e) {
            // A corrupt or incompatible counters file counts as no heartbeat.
            LOG.debug("no heartbeat in {}: {}", folder, e.toString());
            return false;
        }
    }

    private static long ownUid() throws IOException {
        // The link itself always belongs to root.
        return uid(Path.of("/proc/self").toRealPath());
    }

    private static long uid(Path path) throws IOException {
        return ((Number) Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS)).longValue();
    }

    /** Deletes a folder recursively, without following links. Tolerates concurrent deletion by another process. */
    static void delete(Path folder) throws IOException {
        if (!Files.exists(folder, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Files.walkFileTree(folder, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.deleteIfExists(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path visited, IOException failure) throws IOException {
                if (failure != null) {
                    throw failure;
                }
                Files.deleteIfExists(visited);
                return FileVisitResult.CONTINUE;
            }
        });
    }
}
