package org.steelworks.ops.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.steelworks.checkpoint.catalog.CheckpointHash;
import org.steelworks.checkpoint.catalog.CheckpointLocation;

/** What an earlier build left on the disk, where it left it: its journals name absolute paths. */
final class ReleasedFolders implements AutoCloseable {
    static final Path ROOT = Path.of("/tmp/steelworks-released");

    /**
     * How the earlier build itself brought a run to its end.
     *
     * @param state digest of the last checkpoint's state
     * @param ledger digest of the ledger's bytes
     */
    record End(String state, String ledger) {}

    private final Path root;

    private ReleasedFolders(Path root) {
        this.root = root;
    }

    static ReleasedFolders lay() throws IOException {
        return lay("folders.zip", ROOT);
    }

    static ReleasedFolders lay(String archive, Path root) throws IOException {
        remove(root);
        try (ZipInputStream zip = new ZipInputStream(resource(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = root.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
        return new ReleasedFolders(root);
    }

    /** @param run its folder below the root */
    static End end(String run) throws IOException {
        String[] words = columns("ends.txt", run);
        return new End(words[1], words[2]);
    }

    /** How a run ended in this build. */
    static End reached(Path run) throws IOException, NoSuchAlgorithmException {
        byte[] ledger = Files.readAllBytes(run.resolve("ledger.jsonl"));
        return new End(
                CheckpointHash.ofState(CheckpointLocation.find(run).checkpoint()),
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(ledger)));
    }

    /** The line of a run in a table of ends. */
    static String[] columns(String table, String run) throws IOException {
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
        remove(root);
    }
}
