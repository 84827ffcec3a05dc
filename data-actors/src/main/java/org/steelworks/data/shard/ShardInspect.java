package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.text.tokens.Tokenizer;

/** Inspects one shard: its header, its digests, and selected blocks as IDs and text. */
public final class ShardInspect {

    /**
     * The result of an inspection.
     *
     * @param steelLlmMd5 the MD5 by which Steel-LLM's loader sorts files
     * @param blocks the number of blocks in the file, including padding
     * @param shown the requested blocks
     */
    public record Report(
            Path file,
            long bytes,
            ShardHeader header,
            String sha256,
            String steelLlmMd5,
            int blockLength,
            long blocks,
            List<Block> shown) {}

    /**
     * One block.
     *
     * @param text the decoded text, including special tokens
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Block(long number, int[] ids, String text) {}

    private ShardInspect() {}

    /** Reads the block length from the index next to a shard. */
    public static int blockLengthBeside(Path file) throws IOException {
        Path folder = file.toAbsolutePath().getParent();
        if (!Files.isRegularFile(folder.resolve(ShardIndex.FILE))) {
            throw new InvalidShard(file + ": there is no " + ShardIndex.FILE
                    + " next to it to give the block length; give it with --block (2049 for sequences of 2048)");
        }
        return ShardIndex.read(folder).blockLength();
    }

    /** Returns the path of the tokenizer folder next to a shard, which may not exist. */
    public static Path tokenizerBeside(Path file) {
        return file.toAbsolutePath().getParent().resolve(ShardFolder.TOKENIZER);
    }

    /**
     * Inspects a shard.
     *
     * @param tokenizer decodes the blocks
     * @param first the index of the first block to show
     * @param count the maximum number of blocks to show
     */
    public static Report inspect(Path file, int blockLength, Tokenizer tokenizer, long first, int count)
            throws IOException {
        try (ShardFile shard = ShardFile.open(file, blockLength)) {
            List<Block> shown = new ArrayList<>();
            for (long block = first; block < Math.min(shard.blocks(), first + count); block++) {
                int[] ids = new int[blockLength];
                shard.read(block, ids, 0);
                shown.add(new Block(block, ids, tokenizer.decode(ids, false)));
            }
            return new Report(
                    file,
                    Files.size(file),
                    shard.header(),
                    FileDigest.sha256(file),
                    FileDigest.steelLlmSortKey(file),
                    blockLength,
                    shard.blocks(),
                    shown);
        }
    }
}
