package org.steelworks.ops.transfer.mirror;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reward.ReplyStore;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.transfer.mirror.MirrorIndex.Block;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;

/** Moves the files of a run's {@linkplain ReplyFiles record of replies} to its mirror, and back. Blocking. */
record MirroredReplies(MirrorStore store, Path dir) {
    /** A record may be far larger than a ledger, and every block takes space in the index. */
    static final int BLOCK_BYTES = 8 << 20;

    /**
     * Uploads the blocks that a file has gained. Returns the stored file instead if the local one has only lost its end, or
     * is damaged.
     *
     * @param previous null if the mirror lacks the file
     */
    StoredFile upload(String name, FileChannel file, StoredFile previous, long revision) throws IOException {
        Path path = dir.resolve(name);
        long modifiedMs = Files.getLastModifiedTime(path).toMillis();
        long length = LogFiles.completeLinesLength(path);
        List<Block> stored = previous == null ? List.of() : previous.blocks();
        int unchanged = 0;
        if (previous != null) {
            if (length == previous.bytes() && modifiedMs == previous.modifiedMs()) {
                return previous;
            } else if (length > previous.bytes() && endsAsStored(file, previous)) {
                unchanged = (int) (previous.bytes() / BLOCK_BYTES);
            } else if (mustKeep(path, file, length, previous)) {
                return previous;
            }
        }
        List<Block> blocks = new ArrayList<>(stored.subList(0, unchanged));
        for (int i = unchanged; (long) i * BLOCK_BYTES < length; i++) {
            byte[] bytes = block(file, i, length);
            String sha256 = FileUploads.sha256(bytes);
            if (i < stored.size() && stored.get(i).sha256().equals(sha256)) {
                blocks.add(stored.get(i));
            } else {
                store.storage().put(store.url().resolve(StoredFile.key(name, revision, i)), bytes);
                blocks.add(new Block(revision, bytes.length, sha256));
            }
        }
        return new StoredFile(name, modifiedMs, blocks);
    }

    private static boolean endsAsStored(FileChannel file, StoredFile stored) throws IOException {
        int last = stored.blocks().size() - 1;
        return last < 0
                || FileUploads.sha256(block(file, last, stored.bytes()))
                        .equals(stored.blocks().get(last).sha256());
    }

    /** After a failover, a file may differ without any fault. It then replaces the stored one. */
    private boolean mustKeep(Path path, FileChannel file, long length, StoredFile stored) throws IOException {
        try {
            ReplyFiles.requireIntact(path);
        } catch (ReplyStore.DamagedRecord e) {
            if (length > stored.bytes()) {
                throw e;
            }
            return true;
        }
        return length < stored.bytes() && isStartOf(stored, file, length);
    }

    private boolean isStartOf(StoredFile stored, FileChannel file, long length) throws IOException {
        if (length == 0) {
            return true;
        }
        int last = (int) ((length - 1) / BLOCK_BYTES);
        byte[] local = block(file, last, length);
        return store.block(stored, last)
                .filter(bytes ->
                        bytes.length >= local.length && Arrays.equals(bytes, 0, local.length, local, 0, local.length))
                .isPresent();
    }

    private static byte[] block(FileChannel file, int block, long length) throws IOException {
        long from = (long) block * BLOCK_BYTES;
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, length - from));
        if (!Disk.read(file, bytes, from)) {
            throw new IOException("a file of replies became shorter while it was read");
        }
        return bytes.array();
    }

    /** Returns the mirrored files that a folder lacks. */
    static List<StoredFile> missingIn(Path dir, MirrorIndex index) {
        return of(index)
                .filter(file -> Files.notExists(dir.resolve(file.name())))
                .toList();
    }

    /** Returns the mirrored files that a folder lacks, or has in another state. */
    static List<StoredFile> differingIn(Path dir, MirrorIndex index) {
        return of(index)
                .filter(file -> {
                    File local = dir.resolve(file.name()).toFile();
                    return local.length() != file.bytes() || local.lastModified() != file.modifiedMs();
                })
                .toList();
    }

    private static Stream<StoredFile> of(MirrorIndex index) {
        return index.files().stream().filter(file -> ReplyFiles.isFile(file.name()));
    }
}
