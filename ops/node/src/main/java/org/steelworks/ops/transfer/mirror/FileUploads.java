package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.transfer.mirror.MirrorIndex.Block;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;

/**
 * Uploads the files that changed since a mirror index was written, into the folder of the next revision. Symbolic links
 * are rejected.
 */
final class FileUploads {
    static final int BLOCK_BYTES = 1 << 20;

    private final MirrorStore store;
    private final Path dir;
    private final long revision;
    private final Map<String, StoredFile> stored = new HashMap<>();

    /** @param forceUpload files to upload even if they are unchanged */
    FileUploads(MirrorStore store, Path dir, MirrorIndex index, Set<String> forceUpload) {
        this.store = store;
        this.dir = dir;
        this.revision = index.revision() + 1;
        index.files().forEach(file -> stored.put(file.name(), file));
        stored.keySet().removeAll(forceUpload);
    }

    /** @param logs see {@link LogFiles#lengths} */
    List<StoredFile> files(Map<String, Long> logs) throws IOException {
        List<StoredFile> files = new ArrayList<>();
        for (Map.Entry<String, Long> log : logs.entrySet()) {
            try (FileChannel file = open(dir.resolve(log.getKey()))) {
                files.add(uploadChangedBlocks(log.getKey(), file, log.getValue()));
            }
        }
        // The ledger's length is already fixed, so these files have the replies of all its steps.
        if (Files.isSymbolicLink(dir.resolve(ReplyFiles.FOLDER))) {
            requireRegularFile(dir.resolve(ReplyFiles.FOLDER));
        }
        for (Path replies : ReplyFiles.list(dir)) {
            String name = dir.relativize(replies).toString();
            try (FileChannel file = open(replies)) {
                files.add(new MirroredReplies(store, dir).upload(name, file, stored.get(name), revision));
            }
        }
        for (String name : MirrorNames.MUTABLE_FILES) {
            if (Files.exists(dir.resolve(name))) {
                files.add(mutableFile(name));
            }
        }
        Map<S3Url, Path> uploads = new HashMap<>();
        for (String folder : MirrorNames.FOLDERS) {
            addTree(dir.resolve(folder), files, uploads);
        }
        store.storage().uploadAll(uploads, bytes -> {});
        return files;
    }

    StoredFile mutableFile(String name) throws IOException {
        try (FileChannel file = open(dir.resolve(name))) {
            return uploadChangedBlocks(name, file, file.size());
        }
    }

    /**
     * Uploads a file's changed blocks. Logs are compared backwards, stopping at the first unchanged block. The last
     * stored block does not stop the scan, because a late validation result rewrites the line that was last.
     */
    private StoredFile uploadChangedBlocks(String name, FileChannel file, long length) throws IOException {
        List<Block> previous = stored.containsKey(name) ? stored.get(name).blocks() : List.of();
        Block[] blocks = new Block[Math.toIntExact((length + BLOCK_BYTES - 1) / BLOCK_BYTES)];
        boolean restUnchanged = false;
        for (int i = blocks.length - 1; i >= 0; i--) {
            if (restUnchanged) {
                blocks[i] = previous.get(i);
                continue;
            }
            long from = (long) i * BLOCK_BYTES;
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, length - from));
            if (!Disk.read(file, bytes, from)) {
                throw new IOException(dir.resolve(name) + " became shorter while it was read");
            }
            String sha256 = sha256(bytes.array());
            if (i < previous.size() && sha256.equals(previous.get(i).sha256())) {
                blocks[i] = previous.get(i);
                restUnchanged = MirrorNames.LOGS.contains(name) && i < previous.size() - 1;
            } else {
                store.storage().put(store.url().resolve(StoredFile.key(name, revision, i)), bytes.array());
                blocks[i] = new Block(revision, bytes.capacity(), sha256);
            }
        }
        return new StoredFile(name, 0, List.of(blocks));
    }

    private void addTree(Path path, List<StoredFile> files, Map<S3Url, Path> uploads) throws IOException {
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : Disk.list(path)) {
                addTree(entry, files, uploads);
            }
        } else if (Files.exists(path)) {
            files.add(wholeFile(requireRegularFile(path), uploads));
        }
    }

    private StoredFile wholeFile(Path file, Map<S3Url, Path> uploads) throws IOException {
        String name = dir.relativize(file).toString();
        if (!MirrorNames.isAllowed(name)) {
            throw new IOException(file + " has a name that a mirror cannot hold: rename or delete it");
        }
        long modifiedMs = Files.getLastModifiedTime(file).toMillis();
        StoredFile previous = stored.get(name);
        if (previous != null && previous.modifiedMs() == modifiedMs && previous.bytes() == Files.size(file)) {
            return previous;
        }
        String sha256 = sha256(file);
        if (previous != null
                && previous.blocks().stream().map(Block::sha256).toList().equals(List.of(sha256))) {
            return new StoredFile(name, modifiedMs, previous.blocks());
        }
        uploads.put(store.url().resolve(StoredFile.key(name, revision, 0)), file);
        return new StoredFile(name, modifiedMs, List.of(new Block(revision, Files.size(file), sha256)));
    }

    /**
     * Uploads a checkpoint. The manifest is uploaded last, so that other tools never see it in an incomplete
     * checkpoint.
     */
    StoredCheckpoint checkpoint(long step, Path checkpointDir, CheckpointFolder checkpoint) throws IOException {
        Path manifest = checkpointDir.resolve(Manifest.FILE);
        StoredCheckpoint entry = new StoredCheckpoint(
                step,
                Files.exists(checkpointDir.resolve(CheckpointPublisher.TIMED_MARKER_FILE)),
                revision,
                checkpoint.bytes() + Files.size(manifest),
                sha256(manifest),
                false);
        S3Url folder = store.url().resolve(entry.key());
        Map<S3Url, Path> parts = new HashMap<>();
        for (String name : checkpoint.manifest().files().keySet()) {
            parts.put(folder.resolve(name), requireRegularFile(checkpointDir.resolve(name)));
        }
        store.storage().uploadAll(parts, bytes -> {});
        store.storage().upload(manifest, folder.resolve(Manifest.FILE));
        return entry;
    }

    static String sha256(byte[] bytes) {
        return HexFormat.of().formatHex(Sha256.digest().digest(bytes));
    }

    static String sha256(Path path) throws IOException {
        try (FileChannel file = open(path)) {
            return Sha256.of(file, bytes -> {});
        }
    }

    private static FileChannel open(Path file) throws IOException {
        return FileChannel.open(requireRegularFile(file), LinkOption.NOFOLLOW_LINKS);
    }

    private static Path requireRegularFile(Path file) throws IOException {
        if (!Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .isRegularFile()) {
            throw new IOException(
                    file + " is a symbolic link or a special file, which is never mirrored: replace it with a copy");
        }
        return file;
    }
}
