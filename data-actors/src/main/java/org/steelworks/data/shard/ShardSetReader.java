package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.data.shard.format.InvalidShard;

/** Finds and opens the shards of a {@link ShardSet}. Shards without a cached digest are hashed in parallel. */
final class ShardSetReader {
    private static final String EXTENSION = ".bin";

    private final ShardSet.Requirements expectation;
    private final DigestCache cache;
    private final HashProgress progress;
    private final List<OpenedShard> openedShards = new ArrayList<>();

    /** @param steelLlmMd5 the MD5 by which Steel-LLM sorts shards, or empty if that order is not used */
    private record OpenedShard(ShardFile shard, long samples, String steelLlmMd5) {}

    ShardSetReader(ShardSet.Requirements expectation, DigestCache cache, HashProgress progress) {
        this.expectation = expectation;
        this.cache = cache;
        this.progress = progress;
    }

    void add(Path root) throws IOException {
        boolean hasIndex = Files.isRegularFile(root.resolve(ShardIndex.FILE));
        List<ShardIndex.Shard> indexEntries = hasIndex ? readIndexEntries(root) : List.of();
        List<Path> files = hasIndex
                ? indexEntries.stream().map(shard -> root.resolve(shard.file())).toList()
                : findUnindexedShards(root);
        List<DigestCache.Entry> entries = ParallelFiles.map(files.size(), i -> entry(files.get(i)));
        progress.begin(
                root,
                entries.stream()
                        .filter(entry -> !entry.isHashed())
                        .mapToLong(entry -> entry.stamp().bytes())
                        .sum());
        openedShards.addAll(
                ParallelFiles.map(files.size(), i -> open(entries.get(i), hasIndex ? indexEntries.get(i) : null)));
    }

    private DigestCache.Entry entry(Path file) throws IOException {
        try {
            return cache.entry(file);
        } catch (NoSuchFileException e) {
            throw ShardFile.missingFileError(file, e);
        }
    }

    List<String> notes() {
        return openedShards.stream()
                .filter(candidate -> candidate.samples() == 0)
                .map(candidate -> name(candidate.shard().file()) + " holds nothing but padding and was skipped")
                .toList();
    }

    List<ShardSet.Member> orderedMembers() {
        Stream<OpenedShard> used = openedShards.stream().filter(candidate -> candidate.samples() != 0);
        if (usesSteelLlmOrder()) {
            used = used.sorted(Comparator.comparing(OpenedShard::steelLlmMd5)
                    .thenComparing(candidate -> candidate.shard().file().toString()));
        }
        return used.map(candidate -> new ShardSet.Member(
                        name(candidate.shard().file()),
                        new ShardEntry(candidate.shard().sha256(), candidate.samples()),
                        candidate.shard()))
                .toList();
    }

    private boolean usesSteelLlmOrder() {
        return expectation.arrangement() == ShardSet.ShardOrder.AS_ORIGINAL;
    }

    private List<ShardIndex.Shard> readIndexEntries(Path folder) throws IOException {
        ShardIndex index = ShardIndex.read(folder);
        if (index.blockLength() != expectation.blockLength()) {
            throw new InvalidShard(folder.resolve(ShardIndex.FILE) + ": these shards are packed in blocks of "
                    + index.blockLength() + " tokens, the recipe needs " + expectation.blockLength()
                    + " (data.sequence_length + 1); set data.sequence_length to " + (index.blockLength() - 1)
                    + " or pack again with --block " + expectation.blockLength());
        }
        return index.shards();
    }

    /** @param indexEntry the shard's index entry, or null if there is no index */
    private OpenedShard open(DigestCache.Entry entry, ShardIndex.Shard indexEntry) throws IOException {
        ShardFile shard = ShardFile.open(entry, expectation.blockLength(), progress::addHashedBytes);
        if (indexEntry != null && !shard.sha256().equals(indexEntry.sha256())) {
            throw new InvalidShard(shard.file() + ": its content has sha256 " + shard.sha256()
                    + ", but the index beside it says " + indexEntry.sha256()
                    + ": it was changed after packing; copy it again or pack the text again");
        }
        OpenedShard opened = usesSteelLlmOrder()
                ? new OpenedShard(
                        shard,
                        shard.blocks(),
                        entry.getOrCompute("md5", () -> FileDigest.steelLlmSortKey(shard.file())))
                : new OpenedShard(shard, nonPaddingBlocks(entry, shard, indexEntry), "");
        entry.save();
        return opened;
    }

    private long nonPaddingBlocks(DigestCache.Entry entry, ShardFile shard, ShardIndex.Shard indexEntry)
            throws IOException {
        int length = expectation.blockLength();
        if (indexEntry != null) {
            return (indexEntry.tokens() + length - 1) / length;
        }
        int pad = expectation.padId();
        return Long.parseLong(entry.getOrCompute(
                "filled:" + length + ":" + pad, () -> Long.toString(shard.blocksBeforePadding(pad))));
    }

    private static List<Path> findUnindexedShards(Path root) throws IOException {
        if (Files.isRegularFile(root)) {
            return List.of(root);
        }
        if (!Files.isDirectory(root)) {
            throw new InvalidShard(
                    root + ": there is no such file or folder; put the shards back, or correct the path");
        }
        try (Stream<Path> files = Files.walk(root, 2)) {
            List<Path> shards = files.filter(f -> f.toString().endsWith(EXTENSION) && Files.isRegularFile(f))
                    .sorted(Comparator.comparing(Path::toString))
                    .toList();
            if (shards.isEmpty()) {
                throw new InvalidShard(root + ": holds neither " + ShardIndex.FILE + " nor " + EXTENSION
                        + " files; pack text into it with: steel pack --in … --tokenizer … --out " + root);
            }
            return shards;
        }
    }

    private static String name(Path file) {
        Path folder = file.toAbsolutePath().getParent();
        return folder.getFileName() == null
                ? file.getFileName().toString()
                : folder.getFileName() + "/" + file.getFileName();
    }
}
