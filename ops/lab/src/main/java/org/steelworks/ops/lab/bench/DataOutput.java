package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.io.Disk;
import org.steelworks.data.shard.ShardFile;

/**
 * The ordered digests of a program's output items, used to check that compared programs did the same work.
 *
 * @param of the kind of item, as a plural noun
 */
record DataOutput(String of, List<Digest128> items) {

    DataOutput {
        items = List.copyOf(items);
    }

    /** Finds the output in the folder of a run. */
    interface Reader {
        DataOutput read(Path folder) throws IOException;
    }

    /** Digests the text of each kept document. */
    static DataOutput documents(Path file) throws IOException {
        return new DataOutput("documents", lines(file, "text", (text, digest) -> put(digest, text.textValue())));
    }

    /** Digests the token ids of each document. */
    static DataOutput ids(Path file) throws IOException {
        return new DataOutput("texts", lines(file, "ids", (ids, digest) -> {
            int[] tokenIds = new int[ids.size()];
            Arrays.setAll(tokenIds, i -> ids.get(i).intValue());
            put(digest, tokenIds);
        }));
    }

    /**
     * Digests the blocks in a folder's shards. Ignores trailing padding blocks, which repeat a single id.
     *
     * @param length tokens per block
     */
    static DataOutput blocks(Path folder, int length) throws IOException {
        List<Digest128> blocks = new ArrayList<>();
        int nonPaddingBlocks = 0;
        int[] ids = new int[length];
        for (Path file : Disk.list(folder, path -> path.toString().endsWith(".bin"))) {
            try (ShardFile shard = ShardFile.open(file, length)) {
                for (long block = 0; block < shard.blocks(); block++) {
                    shard.read(block, ids, 0);
                    DigestStream digest = new DigestStream();
                    put(digest, ids);
                    blocks.add(digest.digest());
                    nonPaddingBlocks =
                            Arrays.stream(ids).allMatch(id -> id == ids[0]) ? nonPaddingBlocks : blocks.size();
                }
            }
        }
        return new DataOutput("blocks", blocks.subList(0, nonPaddingBlocks));
    }

    private interface Hasher {
        void put(JsonNode value, DigestStream digest);
    }

    private static List<Digest128> lines(Path file, String key, Hasher hasher) throws IOException {
        List<Digest128> items = new ArrayList<>();
        try (BufferedReader lines = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                JsonNode value = JSON.readTree(line).path(key);
                if (value.isMissingNode()) {
                    throw new BenchFailure(file + " line " + (items.size() + 1) + " has no key \"" + key + "\"");
                }
                DigestStream digest = new DigestStream();
                hasher.put(value, digest);
                items.add(digest.digest());
            }
        }
        return items;
    }

    private static void put(DigestStream digest, String text) {
        digest.put(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
    }

    private static void put(DigestStream digest, int[] ids) {
        ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES * ids.length);
        bytes.asIntBuffer().put(ids);
        digest.put(bytes);
    }

    /** Returns the combined digest of all items in order. */
    String digest() {
        return Digest128.combine(items).hex();
    }

    /** Describes how this output differs from another, or returns empty if they are equal. */
    Optional<String> differenceFrom(DataOutput other, String nameOfOther) {
        if (items.equals(other.items)) {
            return Optional.empty();
        }
        int commonPrefix = 0;
        while (commonPrefix < Math.min(items.size(), other.items.size())
                && items.get(commonPrefix).equals(other.items.get(commonPrefix))) {
            commonPrefix++;
        }
        return Optional.of(String.format(
                Locale.ROOT,
                "produces different output than %s: %,d %s instead of %,d, %,d of them are not among those"
                        + " of %s, %,d of %s are missing; the first difference is at number %,d",
                nameOfOther,
                items.size(),
                of,
                other.items.size(),
                countMissingFrom(other),
                nameOfOther,
                other.countMissingFrom(this),
                nameOfOther,
                commonPrefix + 1));
    }

    /** Counts the items that {@code other} lacks, with multiplicity. */
    private int countMissingFrom(DataOutput other) {
        Map<Digest128, Integer> remainingCounts = new HashMap<>();
        other.items.forEach(item -> remainingCounts.merge(item, 1, Integer::sum));
        int missingCount = 0;
        for (Digest128 item : items) {
            if (remainingCounts.merge(item, -1, Integer::sum) < 0) {
                missingCount++;
            }
        }
        return missingCount;
    }
}
