package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.steelworks.core.io.Disk;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * The output folder of a packing job. Files are written to a staging folder, synced, and renamed into place. The index
 * comes last, so a folder with an index is complete. After a crash, the next job decides which staged files to keep.
 */
public final class ShardFolder {
    /** The file that lists the rejected rows. */
    public static final String QUARANTINE = "quarantine.jsonl";

    static final String TOKENIZER = "tokenizer";
    private static final String STAGING = ".packing";
    private static final String JOURNAL = "journal";

    private final Path out;
    private final Path staging;
    private final Path tokenizer;

    private ShardFolder(Path out, Path tokenizer) {
        this.out = out;
        this.staging = out.resolve(STAGING);
        this.tokenizer = tokenizer;
    }

    /** Prepares the folder for a writer that does not resume. */
    public static ShardFolder begin(Path out, Path tokenizer) throws IOException {
        ShardFolder folder = open(out, tokenizer);
        folder.recover();
        folder.keepOnly(Set.of());
        return folder;
    }

    /**
     * Opens the folder without modifying any file. Throws if it already has an index. Call {@link #recover} and
     * {@link #keepOnly} before writing.
     */
    public static ShardFolder open(Path out, Path tokenizer) throws IOException {
        Files.createDirectories(out);
        ShardFolder folder = new ShardFolder(out, tokenizer);
        if (Files.exists(out.resolve(ShardIndex.FILE))) {
            throw new FileAlreadyExistsException(out.resolve(ShardIndex.FILE)
                    + ": this folder holds packed shards already; choose another with --out, or remove them first");
        }
        Files.createDirectories(folder.staging);
        return folder;
    }

    /** Rolls back an interrupted publication. Throws if the folder contains other shards or another tokenizer. */
    public void recover() throws IOException {
        undoPublication();
        List<Path> shards = Disk.list(out, file -> file.toString().endsWith(".bin"));
        if (!shards.isEmpty()) {
            throw new FileAlreadyExistsException(shards.get(0) + ": this folder holds " + shards.size()
                    + " token files already; choose another with --out, or remove them first");
        }
        if (Files.exists(out.resolve(TOKENIZER)) && !isTokenizerInPlace()) {
            throw new FileAlreadyExistsException(
                    out.resolve(TOKENIZER) + ": is in the way, the tokenizer's files are copied"
                            + " there; choose another folder with --out, or remove it first");
        }
    }

    /** Deletes all staged files except these and the journal. */
    public void keepOnly(Set<Path> filesToKeep) throws IOException {
        for (Path file : stagedFiles()) {
            if (!filesToKeep.contains(file)) {
                Disk.delete(file);
            }
        }
    }

    /** Returns the path of the writer's progress journal, which is not published. */
    public Path journal() {
        return staging.resolve(JOURNAL);
    }

    /** Returns the paths of a shard and of its provenance sidecar ({@link ProvenanceFile}). */
    public static List<Path> files(Path folder, ShardIndex.Shard shard) {
        Path file = folder.resolve(shard.file());
        return List.of(file, ProvenanceFile.of(file));
    }

    private List<Path> stagedFiles() throws IOException {
        return Disk.list(staging, file -> !file.equals(journal()));
    }

    /** The staging folder, to which all output is written. */
    public Path staging() {
        return staging;
    }

    /** Publishes the staged files, with the tokenizer's files and the index. */
    public void publish(ShardIndex index) throws IOException {
        if (!isTokenizerInPlace()) {
            TokenizerCopy.write(tokenizer, Files.createDirectories(staging.resolve(TOKENIZER)));
        }
        Path stagedIndex = staging.resolve(ShardIndex.FILE);
        Files.write(stagedIndex, index.toJson().getBytes(StandardCharsets.UTF_8));
        for (Path file : stagedFiles()) {
            Disk.sync(file);
        }
        Disk.sync(staging);
        for (Path file : stagedFiles()) {
            if (!file.equals(stagedIndex)) {
                Disk.rename(file, out.resolve(file.getFileName()));
            }
        }
        Disk.sync(out);
        Disk.rename(stagedIndex, out.resolve(ShardIndex.FILE));
        Disk.sync(out);
    }

    /** Deletes the staging folder. Close its files first, because NFS keeps open ones. */
    public void cleanUp() throws IOException {
        Disk.delete(staging);
    }

    /** A staged index means that publication was interrupted. Moves the published files back to the staging folder. */
    private void undoPublication() throws IOException {
        if (!Files.exists(staging.resolve(ShardIndex.FILE))) {
            return;
        }
        List<Path> published = new ArrayList<>();
        try {
            ShardIndex.read(staging).shards().forEach(shard -> published.addAll(files(out, shard)));
        } catch (InvalidShard e) {
            // A partially written index was never synced, so no file has been moved to the output folder yet.
            return;
        }
        // Copy instead of moving. If this job rejected no rows, the file may have been written by steel prepare.
        if (Files.exists(out.resolve(QUARANTINE)) && !Files.exists(staging.resolve(QUARANTINE))) {
            Files.copy(out.resolve(QUARANTINE), staging.resolve(QUARANTINE));
        }
        if (!isTokenizerInPlace()) {
            published.add(out.resolve(TOKENIZER));
        }
        for (Path file : published) {
            Path stagedPath = staging.resolve(file.getFileName());
            if (Files.exists(file) && !Files.exists(stagedPath)) {
                Disk.rename(file, stagedPath);
            }
        }
    }

    private boolean isTokenizerInPlace() throws IOException {
        Path destination = out.resolve(TOKENIZER);
        return Files.isDirectory(destination) && Files.isSameFile(destination, tokenizer);
    }
}
