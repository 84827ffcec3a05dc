package org.steelworks.text.bpe;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@link CharacterClassesTest} compares the splits with the library. This test compares the cuts with the splits. */
class SegmenterTest {
    /** One character of each kind that any pattern distinguishes. */
    private static final List<String> CHARACTERS =
            List.of("s", "A", "1", "'", "/", "!", " ", "\t", "\n", "中", "\u0301", "\u3000", "²");

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void segmentsHaveTheWordsOfTheWholeTextInAllShortTexts(WordSplit split) {
        extend("", 5, split, segmenter(split));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void cutsPlainEnglishIntoItsWords(WordSplit split) {
        byte[] text = "one two, three".getBytes(StandardCharsets.UTF_8);

        assertThat(segmenter(split).cuts(text, 0, text.length)).isEqualTo((1 << 3) | (1 << 7) | (1 << 8));
    }

    private static Segmenter segmenter(WordSplit split) {
        return Segmenter.of(split, Junctions.of(new MergeList(), new ByteSymbols(new Vocabulary())));
    }

    private static void extend(String start, int more, WordSplit split, Segmenter segmenter) {
        for (String character : CHARACTERS) {
            byte[] text = (start + character).getBytes(StandardCharsets.UTF_8);
            long ends = 0;
            int from = 0;
            for (long cuts = (segmenter.cuts(text, 0, text.length) & ~1L) | (1L << text.length);
                    cuts != 0;
                    cuts &= cuts - 1) {
                ends |= wordEnds(split, text, from, Long.numberOfTrailingZeros(cuts));
                from = Long.numberOfTrailingZeros(cuts);
            }
            long expected = wordEnds(split, text, 0, text.length);
            if (ends != expected) {
                assertThat(Long.toBinaryString(ends)).as(start + character).isEqualTo(Long.toBinaryString(expected));
            }
            if (more > 1) {
                extend(start + character, more - 1, split, segmenter);
            }
        }
    }

    private static long wordEnds(WordSplit split, byte[] text, int from, int to) {
        long ends = 0;
        for (int at = from; at < to; ) {
            at = split.end(text, at, to);
            ends |= 1L << at;
        }
        return ends;
    }
}
