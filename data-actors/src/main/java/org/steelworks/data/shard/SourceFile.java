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
 * The file beside a shard that says which record each of its tokens came from. It holds JSON lines, compressed with gzip:
 * <ul>
 * <li>{@code {"end":ID}}: the token that ends a document;
 * <li>{@code {"file":NAME}}: the input file of the entries that follow;
 * <li>{@code [TOKENS,RECORD,COUNT]}: an entry. Its first token and its first record are given as differences from the entry before.
 *     It has {@code COUNT} consecutive records and extends to the next entry. If there are several, the end token separates them.
 * </ul>
 */
public final class SourceFile {

    /** A record of an input file. {@code record} is its line, row or element, from 1. */
    public record Source(String file, long record) {}

    private record Entry(long token, Source first, int count) {}

    private SourceFile() {}

    /** The file that belongs to a shard. */
    static Path of(Path shard) {
        return shard.resolveSibling(shard.getFileName().toString().replaceFirst("\\.bin$", "") + ".sources");
    }

    /** The records that have tokens in a block, in order; empty if the shard has no such file. */
    public static List<Source> sources(ShardFile shard, long block) throws IOException {
        Path file = of(shard.file());
        if (!Files.isRegularFile(file)) {
            return List.of();
        }
        long from = block * shard.blockLength();
        long to = from + shard.blockLength();
        List<Entry> entries = new ArrayList<>();
        int end = -1;
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file));
                MappingIterator<JsonNode> lines = JSON.readerFor(JsonNode.class).readValues(JSON.createParser(in))) {
            String name = "";
            long token = 0;
            long record = 0;
            while (token < to && lines.hasNextValue()) {
                JsonNode line = lines.nextValue();
                end = line.path("end").asInt(end);
                name = line.path("file").asText(name);
                if (line.isArray()) {
                    token += line.path(0).asLong();
                    record += line.path(1).asLong();
                    if (token <= from) {
                        entries.clear();
                    }
                    entries.add(new Entry(
                            token, new Source(name, record), line.path(2).asInt()));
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
                int last = entry.count() - 1;
                long start = Math.max(0, entry.token());
                int skipped = last == 0 ? 0 : Math.min(last, count(shard, end, start, from));
                int reached = last == 0 ? 0 : Math.min(last, count(shard, end, start, to - 1));
                for (int i = skipped; i <= reached; i++) {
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
        for (long at = from; at < to; at++) {
            if (at == from || at % ids.length == 0) {
                shard.read(at / ids.length, ids, 0);
            }
            count += ids[(int) (at % ids.length)] == token ? 1 : 0;
        }
        return count;
    }
}
