package org.steelworks.ops.admin.support;

import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.steelworks.core.io.Disk;

/**
 * A zip archive of logs and settings for a bug report, with secrets redacted. Only the tail of a long file is included.
 */
public final class SupportBundle implements Closeable {
    private static final int MAX_FILE_BYTES = 2 << 20;
    private static final int MAX_FILES = 500;
    /** The files to include from a run's folder. Weights and training data are never included. */
    private static final List<String> RUN_FILES = List.of(
            "recipe.resolved.yaml",
            "run.log",
            "events.jsonl",
            "metrics.jsonl",
            "chapters.json",
            "data.json",
            "shard-checks.json",
            "audits.json",
            "builds.jsonl",
            "evaluation.log");

    private final ZipOutputStream out;
    private final List<String> names = new ArrayList<>();

    /** @throws FileAlreadyExistsException if the file exists */
    public SupportBundle(Path file) throws IOException {
        this.out =
                new ZipOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW), StandardCharsets.UTF_8);
    }

    /** Redacts a text and adds it as an entry. */
    public void add(String name, String text) throws IOException {
        out.putNextEntry(new ZipEntry(name));
        out.write(Redaction.redact(text).getBytes(StandardCharsets.UTF_8));
        out.closeEntry();
        names.add(name);
    }

    /** Adds the logs and settings in a node's folder, including those of its jobs. */
    public void addNode(Path node) throws IOException {
        Path dir = NodeFolder.state(node);
        addFiles("node", dir, List.of("drained", "workers.pids", "audit.jsonl"));
        addAll("node/logs", dir.resolve("logs"));
        for (Path job : list(dir.resolve("jobs"))) {
            addRun("jobs/" + job.getFileName(), job);
        }
    }

    /** Adds a run's recipe, logs and metrics, but not its data or weights. */
    public void addRun(String name, Path dir) throws IOException {
        addFiles(name, dir, RUN_FILES);
        addAll(name + "/node-logs", dir.resolve("node").resolve("logs"));
    }

    private void addFiles(String name, Path dir, List<String> files) throws IOException {
        for (String file : files) {
            addTail(name + "/" + file, dir.resolve(file));
        }
    }

    private void addAll(String name, Path dir) throws IOException {
        for (Path file : list(dir)) {
            addTail(name + "/" + file.getFileName(), file);
        }
    }

    private static List<Path> list(Path dir) throws IOException {
        return Files.isDirectory(dir) ? Disk.list(dir) : List.of();
    }

    private void addTail(String name, Path file) throws IOException {
        if (Files.isRegularFile(file) && !Redaction.isSecretFile(file) && names.size() < MAX_FILES) {
            add(name, readTail(file));
        }
    }

    private static String readTail(Path file) throws IOException {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            long from = Math.max(0, in.length() - MAX_FILE_BYTES);
            in.seek(from);
            byte[] bytes = new byte[Math.toIntExact(Math.min(MAX_FILE_BYTES, in.length() - from))];
            in.readFully(bytes);
            String text = new String(bytes, StandardCharsets.UTF_8);
            // Drop the partial first line, because redaction would not recognize a truncated secret.
            return from == 0
                    ? text
                    : "(the first " + from + " bytes are left out)\n" + text.substring(text.indexOf('\n') + 1);
        }
    }

    /** Returns the entry names in archive order. */
    public List<String> names() {
        return List.copyOf(names);
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
