package org.steelworks.data.shard;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.shard.foreign.InputSelection;
import org.steelworks.data.shard.foreign.TokenFile;
import org.steelworks.data.shard.foreign.TokenFormat;
import org.steelworks.data.shard.format.ShardHeader;

/** Tells users what to do with another tool's tokens where packed shards are expected. */
public final class ForeignTokens {
    private ForeignTokens() {}

    /**
     * Returns a message that names a token file and the {@code steel pack} command that converts it, or says that its
     * format is not supported. Returns empty for packed shards, for any other content, and for a path that cannot be
     * read. Reads only the starts of files.
     */
    public static Optional<String> advice(Path fileOrFolder) {
        try {
            if (!Files.exists(fileOrFolder) || hasOwnIndex(fileOrFolder)) {
                return Optional.empty();
            }
            List<Path> candidates = Files.isDirectory(fileOrFolder) ? binFiles(fileOrFolder) : List.of();
            List<Path> others = new ArrayList<>();
            for (Path candidate : candidates) {
                if (!isShard(candidate)) {
                    others.add(candidate);
                }
            }
            if (others.size() < candidates.size()) {
                // Beside shards, only the files that training would open as shards matter.
                return others.stream().flatMap(other -> advice(other).stream()).findFirst();
            }
            Optional<TokenFile> file = InputSelection.anyTokens(fileOrFolder);
            if (file.isEmpty()) {
                return Optional.empty();
            }
            // Given a folder that also has text, steel pack would read the text.
            boolean packsFolder = Files.isDirectory(fileOrFolder)
                    && (file.get().format() == TokenFormat.HEADERLESS || !hasText(fileOrFolder));
            return Optional.of(
                    file.get().advice(packsFolder ? fileOrFolder : file.get().path()));
        } catch (IOException | UncheckedIOException e) {
            // Whoever opens the shards reports the error.
            return Optional.empty();
        }
    }

    private static List<Path> binFiles(Path folder) throws IOException {
        Path real = folder.toRealPath();
        try (Stream<Path> files = Files.walk(real, 2)) {
            return files.filter(file -> file.toString().endsWith(".bin") && Files.isRegularFile(file))
                    .map(file -> folder.resolve(real.relativize(file)))
                    .sorted()
                    .toList();
        }
    }

    private static boolean isShard(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return ShardHeader.isStartOfShard(ByteBuffer.wrap(in.readNBytes(ShardHeader.BYTES)));
        }
    }

    private static boolean hasText(Path folder) throws IOException {
        return InputSelection.of(folder, CorpusOptions.DEFAULT, false, new SkippedFiles())
                .tokens()
                .isEmpty();
    }

    /** A damaged shard may have lost its header, but the index beside it still identifies it. */
    private static boolean hasOwnIndex(Path path) throws IOException {
        Path index = Files.isDirectory(path) ? path.resolve(ShardIndex.FILE) : path.resolveSibling(ShardIndex.FILE);
        if (!Files.isRegularFile(index)) {
            return false;
        }
        try (InputStream in = Files.newInputStream(index)) {
            return new String(in.readNBytes(4096), StandardCharsets.UTF_8).contains("\"steel-shards\"");
        }
    }
}
