package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.data.read.input.DisplayName;

/**
 * Recognizes the index of another {@code .bin} file of the same size. Megatron stores no checksum, but if the documents
 * of the {@code .bin} file have end tokens, another file's index ends its documents elsewhere.
 */
public final class IndexPairing {
    private static final int PROBE_TOKENS = 1 << 20;
    private static final int PROBE_DOCUMENTS = 1024;

    private IndexPairing() {}

    /**
     * Checks the first documents of a Megatron file, and accepts any other format. Conversations that were cut to a
     * maximum length, and blocks of one length, also have end tokens inside, so the longest documents do not count.
     */
    public static void check(TokenArray array, int eos, int vocabularySize) throws IOException {
        if (array.format() != TokenFormat.MEGATRON || array.count() == 0) {
            return;
        }
        int[] ids = array.read(0, (int) Math.min(array.count(), PROBE_TOKENS), vocabularySize);
        if (array.read(array.count() - 1, 1, vocabularySize)[0] != eos) {
            return;
        }
        List<Integer> ends = new ArrayList<>(List.of(0));
        try (MegatronIndex index = MegatronIndex.open(array.path())) {
            while (index.hasNext() && ends.size() <= PROBE_DOCUMENTS) {
                long end = index.nextEnd();
                if (end > ids.length) {
                    break;
                }
                ends.add((int) end);
            }
        }
        int documents = ends.size() - 1;
        int longest = IntStream.range(0, documents)
                .map(d -> ends.get(d + 1) - ends.get(d))
                .max()
                .orElse(0);
        int[] misplaced = IntStream.range(0, documents)
                .filter(d -> ends.get(d + 1) - ends.get(d) < longest)
                .filter(d -> IntStream.range(ends.get(d) + 1, ends.get(d + 1)).anyMatch(i -> ids[i] == eos)
                        && ids[ends.get(d + 1) - 1] != eos)
                .toArray();
        long ended = ends.stream().filter(end -> end > 0 && ids[end - 1] == eos).count();
        if (misplaced.length >= Math.max(2, documents / 4) && 2 * ended <= documents) {
            throw new InvalidTokens(DisplayName.of(MegatronIndex.of(array.path())) + ": ends document "
                    + (misplaced[0] + 1) + " at byte " + array.byteAt(ends.get(misplaced[0] + 1)) + " of "
                    + DisplayName.of(array.path()) + ", but the end tokens of that file are elsewhere, as in "
                    + misplaced.length + " of the first " + documents
                    + " documents: the index belongs to another .bin file; copy both again, or move the index away"
                    + " and give --token-type " + array.type().key());
        }
    }
}
