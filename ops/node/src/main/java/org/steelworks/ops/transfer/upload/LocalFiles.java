package org.steelworks.ops.transfer.upload;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemLoopException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.steelworks.core.digest.Sha256;
import org.steelworks.ops.transfer.upload.UploadRefused.Reason;

/**
 * A file, or the files below a folder, on this machine. Links are followed. Hidden files and folders, such as {@code .git}, are
 * left out, and so is the resolved recipe that a job leaves beside its output.
 *
 * @param files by their path in an upload, which begins with the name of {@code root}
 */
public record LocalFiles(Path root, SortedMap<String, BasicFileAttributes> files) {
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    /**
     * Lists the files.
     *
     * @param root absolute and normalized
     * @throws UploadRefused for a broken link, a loop of links, a device or pipe, or more than {@code maxFiles} files
     */
    public static LocalFiles list(Path root, int maxFiles) throws IOException {
        if (root.getParent() == null) {
            throw refused(root + " is the whole file system");
        }
        SortedMap<String, BasicFileAttributes> files = new TreeMap<>();
        Files.walkFileTree(root, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                return isExcluded(folder) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (isExcluded(file)) {
                    return FileVisitResult.CONTINUE;
                }
                if (!attributes.isRegularFile()) {
                    throw refused(
                            file + (attributes.isSymbolicLink() ? " is a broken link" : " is not a regular file"));
                }
                files.put(root.getParent().relativize(file).toString(), attributes);
                if (files.size() > maxFiles) {
                    throw refused(root + " has more than " + maxFiles + " files");
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                if (isExcluded(file)) {
                    return FileVisitResult.CONTINUE;
                }
                throw e instanceof FileSystemLoopException ? refused(file + " links to a folder that contains it") : e;
            }

            private boolean isExcluded(Path path) {
                String name = path.getFileName().toString();
                return !path.equals(root) && (name.startsWith(".") || name.equals(UploadManifest.RUN_RECIPE));
            }
        });
        return new LocalFiles(root, files);
    }

    private static UploadRefused refused(String detail) {
        return new UploadRefused(Reason.INVALID, detail, "Name a folder that holds only the files that the job needs");
    }

    /**
     * Returns a hash of the kernel's boot ID and the file's inode, or an empty string if they are unavailable. Two
     * processes get the same hash only for the same file on the same machine.
     */
    public static String identity(Path path) {
        try {
            Object inode = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
            return inode == null ? "" : Sha256.of(Files.readString(BOOT_ID) + inode);
        } catch (IOException e) {
            return "";
        }
    }

    /**
     * Returns a digest of the file names, sizes and modification times, without reading any content. Machines that
     * mount the same storage get the same digest.
     */
    public String listingDigest() {
        return Sha256.of(files.entrySet().stream()
                .map(file -> file.getValue().size() + " "
                        + file.getValue().lastModifiedTime().toInstant().getEpochSecond() + " " + file.getKey() + "\0")
                .collect(Collectors.joining()));
    }

    public long bytes() {
        return files.values().stream().mapToLong(BasicFileAttributes::size).sum();
    }

    /** Converts a path within the upload to a local path. */
    public Path file(String path) {
        return root.resolveSibling(path);
    }

    /**
     * Builds the manifest by hashing all files.
     *
     * @param progress called with the number of bytes after each read
     */
    public UploadManifest manifest(LongConsumer progress) throws IOException {
        List<UploadManifest.Entry> entries = new ArrayList<>();
        for (Map.Entry<String, BasicFileAttributes> file : files.entrySet()) {
            try (FileChannel channel = FileChannel.open(file(file.getKey()))) {
                String sha256 = Sha256.of(channel, progress);
                entries.add(new UploadManifest.Entry(file.getKey(), channel.size(), sha256));
            }
        }
        return UploadManifest.of(entries);
    }
}
