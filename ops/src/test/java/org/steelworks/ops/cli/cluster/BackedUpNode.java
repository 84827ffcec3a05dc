package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.id.JobId;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.testkit.TinyModel;

/** A control node's folder for tests of backups. Its runs are copies of a stored one, so that nothing has to train. */
final class BackedUpNode {
    static final String CHECKPOINT = "checkpoints/step-00000004";
    static final String WEIGHTS = CHECKPOINT + "/buckets-node-1-w0.safetensors";
    static final String UPLOAD = "uploads/0123456789abcdef/0123456789abcdef0123456789abcdef";
    private static final String RUN = "cluster/node/jobs/pretrain-0001/";

    final Path dir;
    final Path node;
    final Path jobs;
    final Path file;

    /** Without a journal file, the node counts as running. */
    BackedUpNode(Path dir) throws IOException {
        this.dir = dir.toRealPath();
        node = this.dir.resolve("cluster/node");
        jobs = Files.createDirectories(node.resolve("jobs"));
        file = this.dir.resolve("backup.zip");
        FactFolder.in(node).write(Fact.of(Fact.MARK, 1, JournalMark.EMPTY));
        write(node.resolve("token"), "the token");
    }

    static Path write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    /** Adds a job that has succeeded in its default folder. */
    Path addRun(String id) throws IOException {
        return addRun(id, jobs.resolve(id));
    }

    Path addRun(String id, Path run) throws IOException {
        Path stored = TinyModel.home().resolve("ops/src/test/resources/released/cluster.zip");
        try (ZipFile zip = new ZipFile(stored.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                if (entry.getName().startsWith(RUN) && !entry.isDirectory()) {
                    Path target = run.resolve(entry.getName().substring(RUN.length()));
                    Files.createDirectories(target.getParent());
                    Files.copy(zip.getInputStream(entry), target);
                }
            }
        }
        record(id, run, "SUCCEEDED", 4, Files.readString(run.resolve("recipe.resolved.yaml")));
        return run;
    }

    /** Stores a job in the witness. */
    void record(String id, Path run, String state, long step, String recipe) throws IOException {
        ObjectNode record = Mappers.JSON.createObjectNode().put("id", id).put("version", 1);
        ObjectNode live = record.putObject("live");
        live.putObject("job")
                .putPOJO("id", new JobId(id))
                .put("kind", id.substring(0, id.indexOf('-')))
                .put("recipe", recipe)
                .put("dir", run.toString())
                .put("state", state)
                .put("step", step);
        if (step > 0 && !state.equals("RUNNING")) {
            live.putObject("result").put("step", step).put("node", "node-1");
        }
        FactFolder.in(node).write(Fact.of(id, 1, record));
    }

    /** Moves a file or folder to another disk, and leaves a link. Returns its new place. */
    Path moveAndLink(Path path, String name) throws IOException {
        Path target =
                Files.move(path, Files.createDirectories(dir.resolve("large")).resolve(name));
        Files.createSymbolicLink(path, target);
        return target;
    }

    CliRun backUp() throws IOException {
        Files.deleteIfExists(file);
        return CliRun.of("backup", node, "--out", file);
    }

    /** Backs up, and expects an exit code. Returns the messages. */
    String backUp(int exitCode) throws IOException {
        CliRun backup = backUp();
        assertThat(backup.exitCode()).as(backup.err()).isEqualTo(exitCode);
        assertThat(file).exists();
        return backup.err();
    }

    Path copy() {
        return dir.resolve("trial/node");
    }

    /** Restores beside the original. Returns the messages. */
    String restoreCopy() {
        CliRun restore = CliRun.of("restore", file, "--to", copy());
        assertThat(restore.exitCode()).as(restore.err()).isZero();
        assertThat(restore.out().strip()).isEqualTo(copy().toString());
        return restore.err();
    }

    /**
     * Describes every folder by its mode, and every file by its mode, time and digest. It follows links, and omits the
     * mark that a restore adds.
     */
    static Map<String, String> tree(Path root) throws IOException {
        Map<String, String> tree = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root, FileVisitOption.FOLLOW_LINKS)) {
            for (Path path : paths.toList()) {
                String facts = PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
                if (Files.isRegularFile(path)) {
                    MessageDigest digest = Sha256.digest();
                    digest.update(Files.readAllBytes(path));
                    facts += " " + Files.getLastModifiedTime(path) + " " + Files.size(path) + " " + Sha256.hex(digest);
                }
                tree.put(root.relativize(path).toString(), facts);
            }
        }
        tree.keySet().removeIf(name -> name.contains(Fact.RESTORED + "@"));
        return tree;
    }

    /** Writes the backup again as a valid zip file, after an edit of its entries. */
    void edit(Consumer<Map<String, byte[]>> edit) throws IOException {
        Map<String, byte[]> entries = new LinkedHashMap<>();
        Map<String, String> comments = new HashMap<>();
        try (ZipFile zip = new ZipFile(file.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                entries.put(entry.getName(), zip.getInputStream(entry).readAllBytes());
                comments.put(entry.getName(), entry.getComment());
            }
        }
        edit.accept(entries);
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(file))) {
            for (Map.Entry<String, byte[]> content : entries.entrySet()) {
                ZipEntry entry = new ZipEntry(content.getKey());
                entry.setComment(comments.get(content.getKey()));
                out.putNextEntry(entry);
                out.write(content.getValue());
            }
        }
    }
}
