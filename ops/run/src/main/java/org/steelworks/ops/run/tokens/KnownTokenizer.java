package org.steelworks.ops.run.tokens;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.text.tokens.SpecialTokens;
import org.steelworks.text.tokens.Tokenizer;

/**
 * What the rules need to know about a tokenizer. An absent token is -1.
 *
 * @param hasDigest whether a stored digest belongs to it
 * @param promptStart the token that it puts first in a prompt
 * @param markers the ids of its special, end and padding tokens, by their text. All other tokens are ordinary
 * @param bytes the bytes of a token, which are empty for an unknown id
 */
record KnownTokenizer(
        Path folder,
        String digest,
        Predicate<String> hasDigest,
        int largestId,
        int largestTextId,
        int bosId,
        int promptStart,
        Map<String, Integer> markers,
        IntFunction<byte[]> bytes) {
    static KnownTokenizer read(Path folder) throws IOException {
        // The functions read only the vocabulary, which outlives the tokenizer's engine.
        try (Tokenizer tokenizer = Tokenizer.open(folder)) {
            SpecialTokens special = tokenizer.specialTokens();
            Map<String, Integer> markers = new TreeMap<>(special.byText());
            IntStream.concat(special.eos().stream(), special.pad().stream())
                    .forEach(id -> markers.putIfAbsent(new String(tokenizer.bytes(id), UTF_8), id));
            return new KnownTokenizer(
                    folder,
                    tokenizer.digest(),
                    tokenizer::hasDigest,
                    tokenizer.largestId(),
                    tokenizer.largestTextId(),
                    tokenizer.bos().orElse(-1),
                    IntStream.of(tokenizer.promptPrefix()).findFirst().orElse(-1),
                    markers,
                    tokenizer::bytes);
        }
    }

    boolean packed(PackedWith set) {
        return hasDigest.test(set.tokenizerDigest());
    }

    boolean has(int id) {
        return id >= 0 && bytes.apply(id).length > 0;
    }

    boolean isMarker(int id) {
        return markers.containsValue(id);
    }

    boolean isOrdinary(int id) {
        return has(id) && !isMarker(id);
    }

    /** Returns a token's text in quotation marks, with control characters escaped. */
    String quoted(int id) {
        return TextNode.valueOf(new String(bytes.apply(id), UTF_8)).toString();
    }

    /**
     * Returns the first id that means different tokens here and in the other tokenizer. An id that only one of them
     * has does not count, and neither does a marker that was renamed.
     */
    OptionalInt firstDifference(KnownTokenizer other) {
        return IntStream.rangeClosed(0, Math.min(largestId, other.largestId))
                .filter(id -> has(id) && other.has(id) && !Arrays.equals(bytes.apply(id), other.bytes.apply(id)))
                .filter(id -> !(isMarker(id) && other.isMarker(id) && lacks(other, id) && other.lacks(this, id)))
                .findFirst();
    }

    /** Whether the other tokenizer has no marker with the text of this one's token. */
    private boolean lacks(KnownTokenizer other, int id) {
        return !other.markers.containsKey(new String(bytes.apply(id), UTF_8));
    }
}
