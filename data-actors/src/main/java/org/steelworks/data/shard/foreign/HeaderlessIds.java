package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.data.read.input.DisplayName;

/** Little-endian ids without a header, as nanoGPT and OLMo write them. */
final class HeaderlessIds {
    private static final int PROBE_BYTES = 4096;
    /** Fewer ids can follow the pattern of a wider type by chance. */
    private static final int MIN_PROBE_IDS = 8;
    /** The upper half of a 32-bit id is below this in vocabularies of up to half a million tokens. */
    private static final int UPPER_HALF_LIMIT = 8;

    private HeaderlessIds() {}

    static TokenArray read(Path file, Optional<IdType> givenType) throws IOException {
        IdType likely = likelyType(file);
        IdType type = givenType.orElseThrow(() -> new InvalidTokens(DisplayName.of(file)
                + ": has no header that gives the type of its token ids; add --token-type uint16 or --token-type uint32"
                + " (its first bytes suggest " + likely.key()
                + "). If Megatron wrote it, put its .idx file beside it"));
        if (type.bytes() > 1 && type.bytes() < likely.bytes()) {
            throw new InvalidTokens(DisplayName.of(file) + ": read as " + type.key()
                    + ", every second id is 0 or close to it, so its ids are wider; give --token-type " + likely.key());
        }
        long bytes = Files.size(file);
        if (bytes % type.bytes() != 0) {
            throw new InvalidTokens(DisplayName.of(file) + ": ends at byte " + bytes + ", in the middle of token "
                    + bytes / type.bytes() + ": the file is truncated, or its ids are not " + type.key()
                    + "; copy it again, or correct --token-type");
        }
        return new TokenArray(file, TokenFormat.HEADERLESS, type, 0, bytes / type.bytes());
    }

    /** Guesses the type from the first bytes. Ids that are read with too narrow a type alternate with zeros. */
    static IdType likelyType(Path file) throws IOException {
        ByteBuffer start = TokenFormat.start(file, PROBE_BYTES);
        if (hasEmptyUpperHalves(start, IdType.UINT32, 1)) {
            return IdType.INT64;
        }
        return hasEmptyUpperHalves(start, IdType.UINT16, UPPER_HALF_LIMIT) ? IdType.UINT32 : IdType.UINT16;
    }

    private static boolean hasEmptyUpperHalves(ByteBuffer bytes, IdType half, int limit) {
        int pairs = bytes.remaining() / half.bytes() / 2;
        return pairs >= MIN_PROBE_IDS
                && IntStream.range(0, pairs).allMatch(i -> half.get(bytes, 2 * i + 1) < limit)
                && IntStream.range(0, pairs).anyMatch(i -> half.get(bytes, 2 * i) >= UPPER_HALF_LIMIT);
    }
}
