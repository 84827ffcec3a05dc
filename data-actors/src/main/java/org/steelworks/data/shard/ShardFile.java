package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.steelworks.core.io.Disk;
import org.steelworks.core.io.Futures;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.data.shard.format.TokenType;

/**
 * A shard file of any size, read block by block with positioned reads. The file is open only during a read, so the number of open files
 * is at most that of the reading threads. Thread-safe.
 */
public final class ShardFile implements AutoCloseable {
    private final Path file;
    private final ShardHeader header;
    private final int blockLength;
    private final long blocks;

    /** Null if the shard was opened without hashing it. */
    private final Identity identity;

    private volatile FileStamp stamp;
    private volatile ShardDamage damage;
    private volatile boolean closed;

    private record Identity(String sha256, DigestCache cache, Optional<ShardDamage> earlierDamage) {}

    /** A block to read, and the offset in the destination array for its token IDs. */
    record BlockRead(long block, int offset) {}

    private ShardFile(Path file, FileStamp stamp, ShardHeader header, int blockLength, Identity identity)
            throws InvalidShard {
        this.file = file;
        this.stamp = stamp;
        this.header = header;
        this.blockLength = blockLength;
        this.blocks = header.blocks(blockLength, file.toString());
        this.identity = identity;
    }

    /**
     * Opens a shard without hashing it.
     *
     * @param blockLength the number of tokens per block
     * @throws InvalidShard if the file is not a shard, is truncated, or does not hold a whole number of blocks
     */
    public static ShardFile open(Path file, int blockLength) throws IOException {
        try {
            return new ShardFile(file, FileStamp.of(file), readHeader(file), blockLength, null);
        } catch (NoSuchFileException e) {
            throw missingFileError(file, e);
        }
    }

    /**
     * Opens a shard and determines its SHA-256, reading the file only for values that are not cached. The caller must
     * save the cache entry.
     */
    static ShardFile open(DigestCache.Entry entry, int blockLength, LongConsumer onBytesHashed) throws IOException {
        Path file = entry.file();
        TokenType type = TokenType.valueOf(entry.getOrCompute(
                "type", () -> open(file, blockLength).header.type().name()));
        ShardHeader header = new ShardHeader(type, (entry.stamp().bytes() - ShardHeader.BYTES) / type.bytes());
        Identity identity = new Identity(entry.sha256(onBytesHashed), entry.cache(), entry.damage());
        return new ShardFile(file, entry.stamp(), header, blockLength, identity);
    }

    static InvalidShard missingFileError(Path file, NoSuchFileException cause) {
        return new InvalidShard(file + ": there is no such file; put the shard back, or pack the text again", cause);
    }

    private static ShardHeader readHeader(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            ByteBuffer bytes = ByteBuffer.allocate(ShardHeader.BYTES);
            Disk.read(channel, bytes, 0);
            return ShardHeader.decode(bytes.flip(), channel.size(), file.toString());
        }
    }

    public Path file() {
        return file;
    }

    public ShardHeader header() {
        return header;
    }

    /** The number of blocks, including padding. */
    public long blocks() {
        return blocks;
    }

    /** The number of tokens per block. */
    public int blockLength() {
        return blockLength;
    }

    String sha256() {
        return identity.sha256();
    }

    /** Returns the corruption that {@link #verify} detected, if any. */
    public Optional<ShardDamage> damage() {
        return Optional.ofNullable(damage);
    }

    /** Returns corruption that an earlier run on this machine detected in this shard, before the file was restored. */
    public Optional<ShardDamage> earlierDamage() {
        return identity.earlierDamage().filter(earlier -> earlier.sha256().equals(sha256()));
    }

    /**
     * Copies a block's token ids to {@code destination[offset …]}.
     *
     * @param block 0 to {@link #blocks} - 1
     * @throws InvalidShard when the file was changed, replaced or removed since it was opened
     */
    public void read(long block, int[] destination, int offset) throws IOException {
        read(List.of(new BlockRead(block, offset)), destination);
    }

    void read(List<BlockRead> reads, int[] destination) throws IOException {
        requireIntact();
        readIfUnchanged(() -> {
            try (FileChannel channel = FileChannel.open(file)) {
                ByteBuffer bytes = blockBuffer();
                for (BlockRead read : reads) {
                    read(channel, bytes, read, destination);
                }
            }
            return destination;
        });
    }

    private ByteBuffer blockBuffer() {
        return ByteBuffer.allocate(blockLength * header.type().bytes()).order(ByteOrder.LITTLE_ENDIAN);
    }

    private void read(FileChannel channel, ByteBuffer bytes, BlockRead read, int[] destination) throws IOException {
        if (read.block() < 0 || read.block() >= blocks) {
            throw new IllegalArgumentException(file + ": block " + read.block() + " is not one of its " + blocks);
        }
        requireOpen();
        if (!Disk.read(channel, bytes.clear(), ShardHeader.BYTES + read.block() * bytes.capacity())) {
            throw new IOException("it ends within block " + read.block());
        }
        header.type().get(bytes, 0, destination, read.offset(), blockLength);
    }

    /** Returns the number of blocks, excluding trailing blocks that contain only {@code padId}. */
    public long blocksBeforePadding(int padId) throws IOException {
        return readIfUnchanged(() -> {
            try (FileChannel channel = FileChannel.open(file)) {
                ByteBuffer bytes = blockBuffer();
                int[] ids = new int[blockLength];
                for (long count = blocks; count > 0; count--) {
                    read(channel, bytes, new BlockRead(count - 1, 0), ids);
                    if (Arrays.stream(ids).anyMatch(id -> id != padId)) {
                        return count;
                    }
                }
                return 0L;
            }
        });
    }

    /**
     * Rehashes the file, bypassing the digest cache.
     *
     * @param onBytesHashed receives the size of each chunk read, and may block to throttle reading
     * @throws InvalidShard if the file has changed. If its size and timestamps are unchanged, {@link #damage} is also
     *     set.
     */
    public void verify(LongConsumer onBytesHashed) throws IOException {
        if (damage == null
                && !sha256().equals(readIfUnchanged(
                        () -> FileDigest.sha256(file, onBytesHashed.andThen(bytes -> requireOpen()))))) {
            markDamaged();
        }
        requireIntact();
    }

    private void requireIntact() throws InvalidShard {
        if (damage != null) {
            throw new InvalidShard(damage.message());
        }
    }

    private synchronized void markDamaged() throws IOException {
        if (damage == null) {
            damage = new ShardDamage(file.toString(), sha256(), System.currentTimeMillis());
            identity.cache().recordCorruption(file, stamp, damage);
        }
    }

    /**
     * Runs a read and then checks the file's size and timestamps, so that concurrently modified data is never returned.
     */
    private <T> T readIfUnchanged(Futures.IoSupplier<T> read) throws IOException {
        while (true) {
            FileStamp before = stamp;
            T result;
            try {
                result = read.get();
            } catch (IOException e) {
                checkUnchanged();
                throw new InvalidShard(
                        file + ": cannot be read (" + e + "); check the file and its disk, then resume", e);
            }
            checkUnchanged();
            if (stamp.equals(before)) {
                return result;
            }
        }
    }

    /** @throws InvalidShard when the file was changed, replaced or removed since it was opened */
    void checkUnchanged() throws IOException {
        try {
            if (!FileStamp.of(file).equals(stamp)) {
                revalidate();
            }
        } catch (NoSuchFileException e) {
            throw new InvalidShard(
                    file + ": was there when it was opened and is gone now; put the shard back and resume", e);
        }
    }

    /**
     * Accepts new file metadata if the content is unchanged. Only the hash can distinguish a chmod from a write whose
     * modification time was reset.
     */
    private synchronized void revalidate() throws IOException {
        FileStamp currentStamp = FileStamp.of(file);
        if (!currentStamp.equalsIgnoringCtime(stamp)) {
            throw changedError(stamp + " before; " + currentStamp + " now");
        }
        if (identity != null
                && !currentStamp.equals(stamp)
                && !identity.cache().sha256(file).equals(sha256())) {
            throw changedError("it no longer has sha256 " + sha256());
        }
        stamp = currentStamp;
    }

    private InvalidShard changedError(String detail) {
        return new InvalidShard(file + ": was changed while it was in use (" + detail
                + "); restore the original file and resume: a run's data must not change");
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException(file + ": is closed");
        }
    }

    /** Aborts any verification in progress. Later reads throw. */
    @Override
    public void close() {
        closed = true;
    }
}
