package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The packing settings recorded in a folder's index.
 *
 * @param folder the folder's path, for messages
 * @param blockLength the number of tokens per block
 * @param vocabularySize the tokenizer's vocabulary size
 * @param tokenizerDigest the tokenizer's digest
 */
public record PackedWith(String folder, int blockLength, int vocabularySize, String tokenizerDigest) {

    /** Reads the index in each folder or next to each file, in order. Paths without an index are skipped. */
    public static List<PackedWith> of(List<Path> paths) throws IOException {
        List<PackedWith> settings = new ArrayList<>();
        for (Path path : paths) {
            Path folder = Files.isRegularFile(path) ? path.toAbsolutePath().getParent() : path;
            if (Files.exists(folder.resolve(ShardIndex.FILE))) {
                ShardIndex index = ShardIndex.read(folder);
                settings.add(new PackedWith(
                        folder.toString(), index.blockLength(), index.vocabularySize(), index.tokenizerDigest()));
            }
        }
        return settings;
    }
}
