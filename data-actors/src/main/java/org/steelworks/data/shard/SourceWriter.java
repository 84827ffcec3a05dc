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

/** Writes the {@link SourceFile} of each shard of a series. Not thread-safe. */
public final class SourceWriter implements Closeable {

    /** Short documents share an entry until it has this many tokens. That keeps the file under 2 % of its shard. */
    private static final int ENTRY_TOKENS = 1024;

    private final LongFunction<Path> shards;
    private final long shardTokens;
    private final int end;
    private final long firstShard;
    private Writer out;
    private long shard = -1;

    private String file;
    private long writtenToken;
    private long writtenRecord;

    // the entry that is not written yet
    private long token;
    private long record;
    private int count;
    private boolean shareable;

    /**
     * @param shards maps a shard index to the shard's path
     * @param end the EOS token ID
     * @param firstShard the first shard to write a sidecar for. Earlier shards already have one.
     */
    SourceWriter(LongFunction<Path> shards, long shardTokens, int end, long firstShard) {
        this.firstShard = firstShard;
        this.shards = shards;
        this.shardTokens = shardTokens;
        this.end = end;
    }

    /** Returns whether the document ends with EOS and contains no other EOS token. */
    public static boolean isDelimited(int[] tokens, int end) {
        int firstEnd = 0;
        while (firstEnd < tokens.length && tokens[firstEnd] != end) {
            firstEnd++;
        }
        return firstEnd == tokens.length - 1;
    }

    /** Records the source of a fine-tuning example in the row that contains this token position. */
    void add(SourceFile.Source source, long position) throws IOException {
        add(source, position, 1, false);
    }

    /**
     * Adds a document. Positions must increase.
     *
     * @param position of its first token in the series
     * @param delimited see {@link #isDelimited}
     */
    public void add(SourceFile.Source source, long position, long tokens, boolean delimited) throws IOException {
        long first = Math.max(firstShard, position / shardTokens);
        for (long number = first; number <= (position + tokens - 1) / shardTokens; number++) {
            if (number != shard) {
                begin(number);
            }
            long at = Math.max(0, position - number * shardTokens);
            boolean sameFile = source.file().equals(file);
            if (shareable && delimited && sameFile && source.record() == record + count && at - token < ENTRY_TOKENS) {
                count++;
                continue;
            }
            writeEntry();
            if (!sameFile) {
                file = source.file();
                out.write(JsonNodeFactory.instance.objectNode().put("file", file) + "\n");
            }
            token = at;
            record = source.record();
            count = 1;
            shareable = delimited;
        }
    }

    private void begin(long number) throws IOException {
        close();
        out = new BufferedWriter(new OutputStreamWriter(
                new GZIPOutputStream(Files.newOutputStream(SourceFile.of(shards.apply(number)))),
                StandardCharsets.UTF_8));
        out.write("{\"end\":" + end + "}\n");
        shard = number;
        file = null;
        writtenToken = 0;
        writtenRecord = 0;
    }

    private void writeEntry() throws IOException {
        if (count > 0) {
            out.write("[" + (token - writtenToken) + "," + (record - writtenRecord) + "," + count + "]\n");
            writtenToken = token;
            writtenRecord = record;
            count = 0;
        }
    }

    /** Closes the last sidecar, and deletes it if its shard was discarded. Call this after the last shard is sealed. */
    public void finish() throws IOException {
        close();
        if (shard >= 0 && !Files.exists(shards.apply(shard))) {
            Files.delete(SourceFile.of(shards.apply(shard)));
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
