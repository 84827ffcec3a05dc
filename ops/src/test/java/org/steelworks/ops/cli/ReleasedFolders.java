package org.steelworks.ops.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.steelworks.checkpoint.catalog.CheckpointHash;
import org.steelworks.checkpoint.catalog.CheckpointLocation;

/**
 * Extracts the folders that an earlier release wrote. They go to their original location, because the journals contain
 * absolute paths. A file lock keeps the tests of other checkouts out until {@link #close}.
 */
public final class ReleasedFolders implements AutoCloseable {
    public static final Path ROOT = Path.of("/tmp/steelworks-released");

    /**
     * The digests of a finished run.
     *
     * @param state the digest of the last checkpoint's state
     * @param ledger the digest of the ledger file
     */
    public record RunDigests(String state, String ledger) {}

    private final Path root;
    private final FileChannel lock;

    private ReleasedFolders(Path root, FileChannel lock) {
        this.root = root;
        this.lock = lock;
    }

    public static ReleasedFolders extract() throws IOException {
        return extract("folders.zip", ROOT);
    }

    public static ReleasedFolders extract(String archive, Path root) throws IOException {
        FileChannel lock = openLockFile(root);
        try {
            lock.lock();
            remove(root);
            unzip(archive, root);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
        return new ReleasedFolders(root, lock);
    }

    /** The file stays after the test, so every user must be able to open it. */
    private static FileChannel openLockFile(Path root) throws IOException {
        Path file = root.resolveSibling(root.getFileName() + ".lock");
        if (file.toFile().createNewFile()) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-rw-"));
        }
        return FileChannel.open(file, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
    }

    private static void unzip(String archive, Path root) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(resource(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = root.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }

    /**
     * Returns the digests that the earlier release produced.
     *
     * @param run the run's folder, relative to the root
     */
    public static RunDigests expectedDigests(String run) throws IOException {
        String[] fields = columns("ends.txt", run);
        return new RunDigests(fields[1], fields[2]);
    }

    /** Computes the digests of a run folder. */
    public static RunDigests actualDigests(Path run) throws IOException, NoSuchAlgorithmException {
        byte[] ledger = Files.readAllBytes(run.resolve("ledger.jsonl"));
        return new RunDigests(
                CheckpointHash.ofState(CheckpointLocation.find(run).checkpoint()),
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(ledger)));
    }

    /** Returns the columns of a run's line in a table of expected results. */
    public static String[] columns(String table, String run) throws IOException {
        try (InputStream in = resource(table)) {
            return new String(in.readAllBytes(), java.nio.charset.StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(run + " "))
                    .findFirst()
                    .orElseThrow()
                    .split(" ");
        }
    }

    private static InputStream resource(String name) {
        return ReleasedFolders.class.getResourceAsStream("/released/" + name);
    }

    private static void remove(Path root) throws IOException {
        if (Files.exists(root)) {
            try (Stream<Path> all = Files.walk(root)) {
                all.sorted(Comparator.reverseOrder()).forEach(path -> {
                    try {
                        Files.delete(path);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
            }
        }
    }

    @Override
    public void close() throws IOException {
        try (lock) {
            remove(root);
        }
    }
}
