package org.steelworks.data.shard;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.shard.format.TokenType;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Writes fine-tuning rows to a folder of shards, one row per block. The folder is either published completely by
 * {@link #publish} or not at all. Not thread-safe.
 */
public final class RowFolder implements AutoCloseable {
    private static final String PREFIX = "rows";
    /** The number of ints per shard (256 MiB). */
    private static final long SHARD_ELEMENTS = 1L << 26;

    private final ShardFolder folder;
    private final ShardWriter writer;
    private final ProvenanceWriter sources;
    private final List<ShardIndex.Shard> shards = new ArrayList<>();
    private final int rowLength;
    private final long rowsPerShard;
    private long rows;
    private long rowsInShard;

    /**
     * @param tokenizer the tokenizer's folder, whose files are copied next to the rows
     * @param padding the value that fills the rest of the last shard
     */
    public RowFolder(Path out, Path tokenizer, int rowLength, int padding) throws IOException {
        this.folder = ShardFolder.begin(out, tokenizer);
        this.rowLength = rowLength;
        this.rowsPerShard = Math.max(1, SHARD_ELEMENTS / rowLength);
        this.writer = new ShardWriter(
                folder.staging(),
                PREFIX,
                new ShardWriter.Format(TokenType.INT32, rowLength, rowsPerShard * rowLength, true, padding),
                0);
        this.sources = writer.newSourceWriter(-1);
    }

    /**
     * Adds a row, which must have the folder's row length.
     *
     * @param examples the input records in the row
     */
    public void add(int[] row, List<ProvenanceFile.Source> examples) throws IOException {
        if (row.length != rowLength) {
            throw new IllegalArgumentException("a row has " + row.length + " numbers, those here have " + rowLength);
        }
        for (int i = 0; i < examples.size(); i++) {
            sources.add(examples.get(i), rows * rowLength + i);
        }
        try {
            writer.tokens(row, 0, row.length);
            rows++;
            rowsInShard++;
            if (rowsInShard == rowsPerShard) {
                finishShard();
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void finishShard() throws IOException {
        writer.seal(rowsInShard * rowLength);
        shards.add(writer.takeSealed().get(0).toIndexEntry());
        rowsInShard = 0;
    }

    /** Rows so far. */
    public long rows() {
        return rows;
    }

    /** Completes the shard set. At least one row must have been added. */
    public void publish(Tokenizer tokenizer) throws IOException {
        try {
            if (rowsInShard > 0) {
                finishShard();
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        sources.finish();
        int eosId = tokenizer.specialTokens().eos().orElse(0);
        folder.publish(new ShardIndex(
                rowLength,
                tokenizer.digest(),
                tokenizer.vocabularySize(),
                tokenizer.specialTokens().pad().orElse(eosId),
                eosId,
                rows,
                shards));
        folder.cleanUp();
    }

    /** Discards unpublished rows. */
    @Override
    public void close() throws IOException {
        try (sources) {
            writer.close();
        }
        folder.cleanUp();
    }
}
