package org.steelworks.data.shard;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.io.Disk;
import org.steelworks.data.shard.format.Packer;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.data.shard.format.TokenType;

/** Writes the shards of one packing process. The caller hashes and syncs them. Not thread-safe. */
public final class ShardWriter implements Packer.ShardSink, AutoCloseable {
    private static final int PADDING_TOKENS = 4096;

    /**
     * The layout of the shards.
     *
     * @param elements the number of tokens in a full shard
     * @param fit whether a partly filled first shard is shortened to the blocks that it needs
     */
    public record Format(TokenType type, int blockLength, long elements, boolean fit, int padId) {}

    /** A shard whose file is complete. {@code tokens} does not count padding. */
    public record Sealed(Path file, ShardHeader header, long blocks, long tokens) {
        /** Hashes the file and returns its index entry. Thread-safe. */
        public ShardIndex.Shard toIndexEntry() throws IOException {
            return new ShardIndex.Shard(file.getFileName().toString(), FileDigest.sha256(file), header, blocks, tokens);
        }
    }

    private final Path folder;
    private final String prefix;
    private final Format format;
    private final List<Sealed> sealed = new ArrayList<>();
    private final TokenOutput output;
    private int shardIndex;
    private FileChannel channel;

    /** @param firstShardIndex number of the first shard to write */
    public ShardWriter(Path folder, String prefix, Format format, int firstShardIndex) {
        this.shardIndex = firstShardIndex;
        this.folder = folder;
        this.prefix = prefix;
        this.format = format;
        this.output = new TokenOutput(format.type());
    }

    /** The shards sealed since the last call, in order. */
    public List<Sealed> takeSealed() {
        List<Sealed> taken = List.copyOf(sealed);
        sealed.clear();
        return taken;
    }

    @Override
    public void tokens(int[] ids, int from, int to) {
        try {
            openIfNeeded();
            output.write(ids, from, to);
        } catch (IOException e) {
            throw writeError(e);
        }
    }

    @Override
    public void seal(long usedTokens) {
        try {
            openIfNeeded();
            boolean shrink = format.fit() && shardIndex == 0 && usedTokens < format.elements();
            long roundedUpTokens =
                    (usedTokens + format.blockLength() - 1) / format.blockLength() * format.blockLength();
            long elements = shrink ? roundedUpTokens : format.elements();
            int[] padding = new int[(int) Math.min(elements - usedTokens, PADDING_TOKENS)];
            Arrays.fill(padding, format.padId());
            for (long left = elements - usedTokens; left > 0; left -= padding.length) {
                tokens(padding, 0, (int) Math.min(left, padding.length));
            }
            output.flush();
            ShardHeader header = new ShardHeader(format.type(), elements);
            Disk.write(channel, header.encode());
            channel.close();
            channel = null;
            sealed.add(
                    new Sealed(folder.resolve(name(shardIndex)), header, elements / format.blockLength(), usedTokens));
            shardIndex++;
        } catch (IOException e) {
            throw writeError(e);
        }
    }

    /**
     * Creates a writer for the provenance sidecars of these shards.
     *
     * @param eosTokenId the EOS token ID
     */
    public ProvenanceWriter newSourceWriter(int eosTokenId) {
        return new ProvenanceWriter(
                number -> folder.resolve(name((int) number)), format.elements(), eosTokenId, shardIndex);
    }

    /** Ends the series, and deletes a last shard that was not sealed. */
    public void finish() throws IOException {
        close();
        Files.deleteIfExists(folder.resolve(name(shardIndex)));
    }

    private void openIfNeeded() throws IOException {
        if (channel == null) {
            channel = FileChannel.open(
                    folder.resolve(name(shardIndex)), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            output.begin(channel, ShardHeader.BYTES);
        }
    }

    private String name(int number) {
        return String.format(Locale.ROOT, "%s_%010d.bin", prefix, number);
    }

    /** Creates the exception for a failed write to the current shard. */
    public UncheckedIOException writeError(IOException e) {
        return new UncheckedIOException(fileWriteError(folder.resolve(name(shardIndex)), e));
    }

    /** Creates the exception for a failed write to any output file of a packing job. */
    public static IOException fileWriteError(Path path, IOException e) {
        return new IOException(
                path + ": cannot be written (" + e.getMessage()
                        + "); make room or choose another folder, then pack again",
                e);
    }

    @Override
    public void close() throws IOException {
        output.close();
        if (channel != null) {
            channel.close();
        }
    }
}
