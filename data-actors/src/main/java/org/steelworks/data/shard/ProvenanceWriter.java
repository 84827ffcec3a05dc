package org.steelworks.data.shard;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.BufferedWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongFunction;
import java.util.zip.GZIPOutputStream;

/** Writes the {@link ProvenanceFile} of each shard of a series. Not thread-safe. */
public final class ProvenanceWriter implements Closeable {

    /** Short documents share an entry until it has this many tokens. That keeps the file under 2 % of its shard. */
    private static final int ENTRY_TOKENS = 1024;

    private final LongFunction<Path> shardPath;
    private final long shardTokens;
    private final int eosTokenId;
    private final long firstShard;
    private Writer out;
    private long shard = -1;

    private String file;
    private long previousTokenOffset;
    private long previousRecord;

    // the entry that is not written yet
    private long entryTokenOffset;
    private long entryFirstRecord;
    private int entryRecordCount;
    private boolean canExtendEntry;

    /**
     * @param shardPath maps a shard index to the shard's path
     * @param eosTokenId the EOS token ID
     * @param firstShard the first shard to write a sidecar for. Earlier shards already have one.
     */
    ProvenanceWriter(LongFunction<Path> shardPath, long shardTokens, int eosTokenId, long firstShard) {
        this.firstShard = firstShard;
        this.shardPath = shardPath;
        this.shardTokens = shardTokens;
        this.eosTokenId = eosTokenId;
    }

    /** Returns whether the document ends with EOS and contains no other EOS token. */
    public static boolean isDelimited(int[] tokens, int eosTokenId) {
        int firstEosIndex = 0;
        while (firstEosIndex < tokens.length && tokens[firstEosIndex] != eosTokenId) {
            firstEosIndex++;
        }
        return firstEosIndex == tokens.length - 1;
    }

    /** Records the source of a fine-tuning example in the row that contains this token position. */
    void add(ProvenanceFile.Source source, long position) throws IOException {
        add(source, position, 1, false);
    }

    /**
     * Adds a document. Positions must increase.
     *
     * @param position of its first token in the series
     * @param delimited see {@link #isDelimited}
     */
    public void add(ProvenanceFile.Source source, long position, long tokens, boolean delimited) throws IOException {
        long first = Math.max(firstShard, position / shardTokens);
        for (long shardIndex = first; shardIndex <= (position + tokens - 1) / shardTokens; shardIndex++) {
            if (shardIndex != shard) {
                begin(shardIndex);
            }
            long offsetInShard = Math.max(0, position - shardIndex * shardTokens);
            boolean sameFile = source.file().equals(file);
            if (canExtendEntry
                    && delimited
                    && sameFile
                    && source.record() == entryFirstRecord + entryRecordCount
                    && offsetInShard - entryTokenOffset < ENTRY_TOKENS) {
                entryRecordCount++;
                continue;
            }
            writeEntry();
            if (!sameFile) {
                file = source.file();
                out.write(JsonNodeFactory.instance.objectNode().put("file", file) + "\n");
            }
            entryTokenOffset = offsetInShard;
            entryFirstRecord = source.record();
            entryRecordCount = 1;
            canExtendEntry = delimited;
        }
    }

    /** Adds more tokens of the last document. Another source begins a document that is not delimited. */
    public void extend(ProvenanceFile.Source source, long position, long tokens) throws IOException {
        boolean hasEntry = entryRecordCount > 0
                && source.file().equals(file)
                && source.record() == entryFirstRecord + entryRecordCount - 1;
        long start = hasEntry ? Math.max(position, (shard + 1) * shardTokens) : position;
        canExtendEntry = false;
        if (start < position + tokens) {
            add(source, start, position + tokens - start, false);
        }
    }

    private void begin(long shardIndex) throws IOException {
        close();
        out = new BufferedWriter(new OutputStreamWriter(
                new GZIPOutputStream(Files.newOutputStream(ProvenanceFile.of(shardPath.apply(shardIndex)))),
                StandardCharsets.UTF_8));
        out.write("{\"end\":" + eosTokenId + "}\n");
        shard = shardIndex;
        file = null;
        previousTokenOffset = 0;
        previousRecord = 0;
    }

    private void writeEntry() throws IOException {
        if (entryRecordCount > 0) {
            out.write("[" + (entryTokenOffset - previousTokenOffset) + "," + (entryFirstRecord - previousRecord) + ","
                    + entryRecordCount + "]\n");
            previousTokenOffset = entryTokenOffset;
            previousRecord = entryFirstRecord;
            entryRecordCount = 0;
        }
    }

    /** Closes the last sidecar, and deletes it if its shard was discarded. Call this after the last shard is sealed. */
    public void finish() throws IOException {
        close();
        if (shard >= 0 && !Files.exists(shardPath.apply(shard))) {
            Files.delete(ProvenanceFile.of(shardPath.apply(shard)));
        }
    }

    @Override
    public void close() throws IOException {
        if (out != null) {
            try (Writer last = out) {
                writeEntry();
            } finally {
                out = null;
            }
        }
    }
}
