package org.steelworks.text.bpe;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BpeEncoderTest {
    private static final BpeEncoder.Options OPTIONS = new BpeEncoder.Options(
            BpeEncoder.Spelling.BYTES,
            BpeEncoder.Normalizer.NFC,
            WordSplit.QWEN2,
            BpeEncoder.PrefixSpace.NOWHERE,
            false,
            false);

    private final Vocabulary vocabulary = new Vocabulary();
    private final MergeList merges = new MergeList();

    BpeEncoderTest() {
        for (int value = 0; value < 256; value++) {
            vocabulary.put(Character.toString(ByteAlphabet.character((byte) value)), value);
        }
    }

    private void merge(String left, String right) {
        vocabulary.put(left + right, vocabulary.size());
        merges.add(left, right);
    }

    private BpeEncoder encoder(AddedToken... added) {
        return new BpeEncoder(OPTIONS, vocabulary, merges, List.of(added));
    }

    @Test
    void mergesLowestRankFirstAndLeftmostOnTies() {
        merge("b", "c");
        merge("a", "b");
        merge("a", "a");
        merge("aa", "a");

        BpeEncoder encoder = encoder();

        assertThat(encoder.encode("abc")).containsExactly('a', 256);
        assertThat(encoder.encode("ab")).containsExactly(257);
        assertThat(encoder.encode("aaaaa")).containsExactly(258, 259);
        assertThat(encoder.encode("aaab")).containsExactly(258, 257);
    }

    @Test
    void usesTheLastRankOfADuplicateMerge() {
        merge("a", "b");
        merge("b", "c");
        merges.add("a b");

        assertThat(encoder().encode("abc")).containsExactly('a', 257);
    }

    /** The linear-scan and heap implementations must both match a naive reference. */
    @Test
    void longAndShortWordsMatchNaiveMerging() {
        Random random = new Random(3);
        List<String> tokens = new ArrayList<>(List.of("a", "b", "c"));
        for (int i = 0; i < 200; i++) {
            String left = tokens.get(random.nextInt(tokens.size()));
            String right = tokens.get(random.nextInt(tokens.size()));
            if (!tokens.contains(left + right)) {
                merge(left, right);
                tokens.add(left + right);
            }
        }
        BpeEncoder encoder = encoder();
        for (int i = 0; i < 80; i++) {
            StringBuilder word = new StringBuilder();
            int length = 20 + random.nextInt(200);
            for (int k = 0; k < length; k++) {
                word.append("abc".charAt(random.nextInt(3)));
            }
            assertThat(encoder.encode(word.toString())).as(word.toString()).isEqualTo(naive(word.toString()));
        }
    }

    private int[] naive(String word) {
        List<String> parts = new ArrayList<>(Arrays.asList(word.split("")));
        while (true) {
            int bestRank = merges.size();
            int bestIndex = -1;
            for (int i = 0; i + 1 < parts.size(); i++) {
                for (int rank = 0; rank < bestRank; rank++) {
                    if (merges.text(rank).equals(parts.get(i) + " " + parts.get(i + 1))) {
                        bestRank = rank;
                        bestIndex = i;
                    }
                }
            }
            if (bestIndex < 0) {
                return parts.stream().mapToInt(vocabulary::id).toArray();
            }
            parts.set(bestIndex, parts.get(bestIndex) + parts.remove(bestIndex + 1));
        }
    }

    /** Quadratic work on any of these would take hours. */
    @Test
    void shouldEncodeLargePathologicalInputsQuickly() {
        String run = "a";
        for (int i = 0; i < 8; i++) {
            merge(run, run);
            run += run;
        }
        BpeEncoder encoder = encoder(new AddedToken(vocabulary.size(), "<<<<<<<<x", false, true, true, false, true));
        int million = 1 << 20;

        assertThat(encoder.encode("a".repeat(million))).hasSize(million / 256);
        assertThat(encoder.encode("中文".repeat(million / 4))).hasSize(million / 4 * 6);
        assertThat(encoder.encode(" ".repeat(million) + "a")).hasSize(million + 1);
        assertThat(encoder.encode(" \n".repeat(million) + "a")).hasSize(2 * million + 1);
        assertThat(encoder.encode("<".repeat(million))).hasSize(million);
        assertThat(encoder.encode("1".repeat(million))).hasSize(million);
        assertThat(encoder.encode("e" + "\u0301\u0323".repeat(million / 4))).hasSize(million + 1);
    }

    /** Merging the whole word at once would allocate 28 bytes for each of its bytes. */
    @Test
    void aLongWordNeedsNoMemoryBesidesItsIds() {
        String run = "a";
        for (int i = 0; i < 8; i++) {
            merge(run, run);
            run += run;
        }
        BpeEncoder encoder = encoder();
        byte[] word = "a".repeat(4 << 20).getBytes(StandardCharsets.UTF_8);
        IdBuffer ids = new IdBuffer();
        encoder.encode("warm up");
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

        long before = threads.getCurrentThreadAllocatedBytes();
        encoder.encode(word, 0, word.length, ids);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(1 << 20);
        assertThat(ids.toArray()).hasSize(word.length / 256).containsOnly(vocabulary.id(run));
    }

    /**
     * No word repeats within a pass, so both caches fill up and evict. The second pass finds what they kept. Only "ab"
     * merges, so a replacement gives the expected IDs. The other merges only keep the words in one piece.
     */
    @Test
    void theCachesAreBoundedAndChangeNoResult() {
        merge("a", "b");
        String letters = "abcdefghijklmnop";
        for (char left : (" " + letters).replace(' ', 'Ġ').toCharArray()) {
            for (int right = 0; right < letters.length(); right++) {
                vocabulary.put(
                        "z" + left, vocabulary.id("z" + left) < 0 ? vocabulary.size() : vocabulary.id("z" + left));
                merge("z" + left, letters.substring(right, right + 1));
            }
        }
        BpeEncoder encoder = encoder();
        assertThat(encoder.encode("ab")).containsExactly(256);
        assertThat(encoder.cacheBytes()).isLessThan(1 << 17);
        StringBuilder text = new StringBuilder();
        for (int word = 0; word < 600_000; word++) {
            text.append(' ').append(word % 10 == 0 ? "abc".repeat(1 + word % 13) : "");
            for (int rest = word; rest > 0; rest /= letters.length()) {
                text.append(letters.charAt(rest % letters.length()));
            }
        }
        int[] expected = text.toString().replace("ab", "\u0100").chars().toArray();

        assertThat(Arrays.mismatch(encoder.encode(text.toString()), expected)).isEqualTo(-1);
        assertThat(Arrays.mismatch(encoder.encode(text.toString()), expected)).isEqualTo(-1);
        assertThat(encoder.cacheBytes()).isBetween(8L << 20, 10L << 20);
    }

    @Test
    void shouldNotLeakStateBetweenEncodeCalls() {
        merge("a", "b");
        BpeEncoder encoder = encoder();
        int[] expected = encoder.encode("ab ab cab");
        encoder.encode("ab".repeat(100_000) + " x");

        assertThat(encoder.encode("ab ab cab")).isEqualTo(expected).containsExactly(256, ' ', 256, ' ', 'c', 256);
        assertThat(encoder.encode("")).isEmpty();
    }

    @Test
    void invalidUtf8BecomesReplacementCharacters() {
        BpeEncoder encoder = encoder();

        assertThat(encoder.decode(new int[] {0xE4, 0xB8, 'a'}, false)).isEqualTo("\uFFFDa");
        assertThat(encoder.decode(new int[] {0xED, 0xA0, 0x80}, false)).isEqualTo("\uFFFD\uFFFD\uFFFD");
        assertThat(encoder.decode(new int[] {0xC0, 0x80, 0xFF}, false)).isEqualTo("\uFFFD\uFFFD\uFFFD");
        assertThat(encoder.decode(new int[] {0xF4, 0x90, 'b', 999}, false)).isEqualTo("\uFFFD\uFFFDb");
    }
}
