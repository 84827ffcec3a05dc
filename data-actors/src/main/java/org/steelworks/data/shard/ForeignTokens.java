package org.steelworks.data.shard;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.shard.foreign.InputSelection;
import org.steelworks.data.shard.foreign.TokenFile;
import org.steelworks.data.shard.foreign.TokenFormat;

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
            Optional<TokenFile> file = InputSelection.anyTokens(fileOrFolder);
            if (file.isEmpty()) {
                return Optional.empty();
            }
            // Given a folder that also has text, steel pack would read the text.
            boolean packsFolder = Files.isDirectory(fileOrFolder)
                    && (file.get().format() == TokenFormat.HEADERLESS || !hasText(fileOrFolder));
            return Optional.of(
                    file.get().advice(packsFolder ? fileOrFolder : file.get().path()));
        } catch (IOException e) {
            // Whoever opens the shards reports the error.
            return Optional.empty();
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
