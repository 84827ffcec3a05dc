package org.steelworks.data.shard;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * A shard's provenance sidecar, which maps token positions to input records. It is gzipped JSONL with three kinds of
 * lines.
 *
 * <p>{@code {"end":ID}} gives the EOS token ID.
 *
 * <p>{@code {"file":NAME}} gives the input file of the entries that follow.
 *
 * <p>{@code [TOKENS,RECORD,COUNT]} is an entry. Its first token position and first record number are delta-encoded
 * against the previous entry. It covers {@code COUNT} consecutive records, separated by EOS tokens, and extends to the
 * next entry.
 */
public final class ProvenanceFile {

    /** A record of an input file. {@code record} is its line, row or element, from 1. */
    public record Source(String file, long record) {}

    private record Entry(long token, Source first, int count) {}

    private ProvenanceFile() {}

    /** Returns the path of a shard's sidecar. */
    static Path of(Path shard) {
        return shard.resolveSibling(shard.getFileName().toString().replaceFirst("\\.bin$", "") + ".sources");
    }

    /**
     * Returns the input records that contributed tokens to a block, in order. Returns an empty list if the shard has no
     * sidecar.
     */
    public static List<Source> sources(ShardFile shard, long block) throws IOException {
        Path file = of(shard.file());
        if (!Files.isRegularFile(file)) {
            return List.of();
        }
        long from = block * shard.blockLength();
        long to = from + shard.blockLength();
        List<Entry> entries = new ArrayList<>();
        int eosTokenId = -1;
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file));
                MappingIterator<JsonNode> lines = JSON.readerFor(JsonNode.class).readValues(JSON.createParser(in))) {
            String name = "";
            long tokenPosition = 0;
            long record = 0;
            while (tokenPosition < to && lines.hasNextValue()) {
                JsonNode line = lines.nextValue();
                eosTokenId = line.path("end").asInt(eosTokenId);
                name = line.path("file").asText(name);
                if (line.isArray()) {
                    tokenPosition += line.path(0).asLong();
                    record += line.path(1).asLong();
                    if (tokenPosition <= from) {
                        entries.clear();
                    }
                    entries.add(new Entry(
                            tokenPosition,
                            new Source(name, record),
                            line.path(2).asInt()));
                }
            }
        } catch (IOException e) {
            throw new InvalidShard(
                    file + " is damaged (" + e.getMessage() + "): copy it again, or delete it to do without sources",
                    e);
        }
        List<Source> sources = new ArrayList<>();
        for (Entry entry : entries) {
            if (entry.token() < to) {
                int maxRecordIndex = entry.count() - 1;
                long start = Math.max(0, entry.token());
                int firstRecordIndex =
                        maxRecordIndex == 0 ? 0 : Math.min(maxRecordIndex, count(shard, eosTokenId, start, from));
                int lastRecordIndex =
                        maxRecordIndex == 0 ? 0 : Math.min(maxRecordIndex, count(shard, eosTokenId, start, to - 1));
                for (int i = firstRecordIndex; i <= lastRecordIndex; i++) {
                    sources.add(new Source(entry.first().file(), entry.first().record() + i));
                }
            }
        }
        return sources;
    }

    /** How often a token occurs in a range of positions. */
    private static int count(ShardFile shard, int token, long from, long to) throws IOException {
        int[] ids = new int[shard.blockLength()];
        int count = 0;
        for (long position = from; position < to; position++) {
            if (position == from || position % ids.length == 0) {
                shard.read(position / ids.length, ids, 0);
            }
            count += ids[(int) (position % ids.length)] == token ? 1 : 0;
        }
        return count;
    }
}
