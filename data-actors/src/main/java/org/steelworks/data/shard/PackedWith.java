package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * What a folder's index says about its tokens.
 *
 * @param folder the folder's path
 * @param blockLength the number of tokens per block
 * @param vocabularySize the tokenizer's vocabulary size
 * @param tokenizerDigest the tokenizer's digest
 * @param bosId the begin token, or -1
 * @param eosId the token that ends a document
 * @param padId the padding token
 * @param documentStart the token that begins the documents, or a constant of {@link DocumentStart}
 * @param nested whether the folder is not named itself, but is a subfolder of one that has no index
 */
public record PackedWith(
        String folder,
        int blockLength,
        int vocabularySize,
        String tokenizerDigest,
        int bosId,
        int eosId,
        int padId,
        int documentStart,
        boolean nested) {
    /**
     * Reads the index in each folder or next to each file, in order. For a folder without one, reads those of its
     * subfolders. Shards without an index are skipped.
     */
    public static List<PackedWith> of(List<Path> paths) throws IOException {
        List<PackedWith> settings = new ArrayList<>();
        for (Path path : paths) {
            Path folder = Files.isRegularFile(path) ? path.toAbsolutePath().getParent() : path;
            if (Files.exists(folder.resolve(ShardIndex.FILE))) {
                settings.add(read(folder, false));
            } else if (Files.isDirectory(path)) {
                addSubfolders(path, settings);
            }
        }
        return settings;
    }

    private static void addSubfolders(Path folder, List<PackedWith> settings) throws IOException {
        for (Path child : Disk.list(
                folder,
                entry -> Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)
                        && Files.isRegularFile(entry.resolve(ShardIndex.FILE)))) {
            try {
                settings.add(read(child, true));
            } catch (InvalidShard e) {
                // The shards of a subfolder are read without its index, so that file may be another tool's.
                LoggerFactory.getLogger(PackedWith.class).debug("{} has no index of ours", child, e);
            }
        }
    }

    private static PackedWith read(Path folder, boolean nested) throws IOException {
        return of(folder.toString(), ShardIndex.read(folder), nested);
    }

    /** Reads a sample of the shards if the index does not say how documents begin. */
    public static PackedWith of(String folder, ShardIndex index, boolean nested) {
        return new PackedWith(
                folder,
                index.blockLength(),
                index.vocabularySize(),
                index.tokenizerDigest(),
                index.bosId(),
                index.eosId(),
                index.padId(),
                DocumentStart.of(Path.of(folder), index),
                nested);
    }

    /**
     * Returns the default of {@code train.ignore_index}: the padding id, unless it also ends documents. Empty if there
     * is no index.
     */
    public static OptionalInt ignoreIndex(List<PackedWith> sets) {
        if (sets.isEmpty()) {
            return OptionalInt.empty();
        }
        return OptionalInt.of(sets.stream()
                .mapToInt(PackedWith::padId)
                .filter(id -> sets.stream().noneMatch(set -> set.eosId == id))
                .findFirst()
                .orElse(TrainSpec.IGNORE_NOTHING));
    }

    /** Whether the documents are known not to begin with a BOS token. One that also ends them precedes the next one. */
    public boolean lacksBos(int bos) {
        return documentStart != bos && documentStart != DocumentStart.UNKNOWN && bos != eosId;
    }

    /** The folder with the copy of the tokenizer, which need not exist. */
    public Path tokenizerCopy() {
        return tokenizerCopy(Path.of(folder));
    }

    /** Where a folder of shards keeps the copy of its tokenizer. */
    public static Path tokenizerCopy(Path shards) {
        return shards.resolve(ShardFolder.TOKENIZER);
    }
}
