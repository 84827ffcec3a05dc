package org.steelworks.core.jobfiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.steelworks.core.io.Disk;

/** Measures the folders of jobs while the jobs change them. Blocks on disk I/O. */
public final class FolderSizes {
    private FolderSizes() {}

    /** A file counts for the innermost folder. Its hard links within that folder count once. */
    public static Map<String, Long> bytesByOwner(Map<String, String> ownersByFolder) throws IOException {
        Map<String, Long> bytes = new TreeMap<>();
        for (Map.Entry<String, String> folder : ownersByFolder.entrySet()) {
            bytes.merge(
                    folder.getValue(),
                    bytes(Path.of(folder.getKey()), ownersByFolder.keySet(), new HashSet<>()),
                    Long::sum);
        }
        return bytes;
    }

    private static long bytes(Path path, Set<String> jobFolders, Set<Object> counted) throws IOException {
        try {
            BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            if (!file.isDirectory()) {
                return file.isRegularFile() && (file.fileKey() == null || counted.add(file.fileKey()))
                        ? file.size()
                        : 0;
            }
            long bytes = 0;
            for (Path entry : Disk.list(path)) {
                bytes += jobFolders.contains(entry.toString()) ? 0 : bytes(entry, jobFolders, counted);
            }
            return bytes;
        } catch (NoSuchFileException deleted) {
            return 0;
        }
    }
}
