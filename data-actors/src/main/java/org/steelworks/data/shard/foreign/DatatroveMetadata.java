package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.input.DisplayName;

/**
 * The file {@code NAME.ds.metadata}, which datatrove writes beside little-endian ids without a header. Its first line
 * ends with a bar and the bytes of an id, and its second line has the number of ids.
 */
record DatatroveMetadata(IdType type, long count) {
    private static final int MAX_BYTES = 4096;
    private static final Pattern LINES = Pattern.compile("[^\\n]*\\|([24])\\r?\\n([0-9]{1,18})\\b");

    /** Returns empty if the metadata is missing, or comes from a release of datatrove that wrote no width. */
    static Optional<DatatroveMetadata> beside(Path ids) throws IOException {
        Path file = pathBeside(ids);
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            return Optional.empty();
        }
        Matcher lines = LINES.matcher(StandardCharsets.ISO_8859_1.decode(TokenFormat.start(file, MAX_BYTES)));
        return lines.lookingAt()
                ? Optional.of(new DatatroveMetadata(
                        lines.group(1).equals("2") ? IdType.UINT16 : IdType.UINT32, Long.parseLong(lines.group(2))))
                : Optional.empty();
    }

    private static Path pathBeside(Path ids) {
        return ids.resolveSibling(ids.getFileName() + ".metadata");
    }

    static TokenArray read(Path ids) throws IOException {
        String name = DisplayName.of(pathBeside(ids).getFileName());
        DatatroveMetadata metadata = beside(ids)
                .orElseThrow(() -> new InvalidTokens(
                        DisplayName.of(ids) + ": " + name + " has changed since packing began; pack again"));
        TokenArray array = new TokenArray(ids, TokenFormat.DATATROVE, metadata.type, 0, metadata.count);
        long bytes = Files.size(ids);
        if (bytes != array.byteAt(metadata.count)) {
            throw InvalidTokens.wrongSize(
                    ids,
                    bytes,
                    array.byteAt(metadata.count),
                    name + " promises " + metadata.count + " tokens of " + metadata.type.key());
        }
        return array;
    }
}
