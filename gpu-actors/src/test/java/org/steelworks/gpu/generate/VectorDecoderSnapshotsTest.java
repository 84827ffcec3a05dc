package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.VectorModel;

/** Counts the prompt tokens that the CPU decoder computes for models whose layers forget. */
class VectorDecoderSnapshotsTest {
    private static final long CACHE_BYTES = 1 << 28;

    private final Random random = new Random(1);

    private int[] tokens(int length) {
        return random.ints(length, 0, 50).toArray();
    }

    private static int[] concat(int[]... parts) {
        return Stream.of(parts).flatMapToInt(Arrays::stream).toArray();
    }

    /**
     * Prefills prompts in turns, feeds an answer to each at once, and finishes them. Checks the results against a
     * decoder that reuses nothing, and returns the number of computed prompt tokens.
     */
    private static int run(VectorModel model, VectorDecoder decoder, int topLogProbs, int[] answer, int[]... prompts) {
        List<VectorDecoder.Sequence> sequences = Stream.of(prompts)
                .map(prompt -> decoder.open(prompt, prompt.length + answer.length, topLogProbs))
                .toList();
        List<VectorDecoder.Sequence> waiting = new ArrayList<>(sequences);
        int computed = 0;
        while (!waiting.isEmpty()) {
            VectorDecoder.Sequence sequence = waiting.remove(0);
            List<VectorDecoder.Sequence> others = new ArrayList<>(sequences);
            others.remove(sequence);
            Decoder.PrefillResult result = decoder.prefill(sequence, others, () -> false);
            computed += result.tokens();
            if (result.logits() == null) {
                waiting.add(sequence);
                continue;
            }
            Decoder.PrefillResult expected = new VectorDecoder(model, 0)
                    .prefillAll(prompts[sequences.indexOf(sequence)], topLogProbs, () -> false);
            assertThat(result.logits()).isEqualTo(expected.logits());
            assertThat(logProbs(result)).isEqualTo(logProbs(expected));
            for (int id : answer) {
                decoder.step(List.of(sequence), new int[] {id}, 1);
            }
        }
        sequences.forEach(decoder::finish);
        return computed;
    }

    private static double[] logProbs(Decoder.PrefillResult result) {
        return result.promptLogProbs().stream()
                .mapToDouble(TopLogProbs::logProb)
                .toArray();
    }

    @ParameterizedTest
    @EnumSource
    void shouldComputeTheSamePromptOnceForAGroup(BlockModels kind) {
        int[] prompt = tokens(140);
        try (VectorModel model = new VectorModel(kind.packed(), 1)) {
            assertThat(run(model, new VectorDecoder(model, 0), -1, tokens(70), prompt, prompt, prompt))
                    .isEqualTo(140);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldReuseThePreviousTurnEvenIfItsEndIsRewritten(BlockModels kind) {
        int[] first = tokens(140);
        int[] answer = tokens(80);
        try (VectorModel model = new VectorModel(kind.packed(), 1)) {
            VectorDecoder decoder = new VectorDecoder(model, CACHE_BYTES);
            run(model, decoder, -1, answer, first);

            assertThat(run(model, decoder, -1, tokens(1), concat(Arrays.copyOf(first, 136), tokens(20))))
                    .isBetween(20, 32);
            assertThat(run(model, decoder, -1, tokens(1), concat(first, answer, tokens(20))))
                    .isEqualTo(20);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldReuseASharedSystemMessageFromTheThirdPrompt(BlockModels kind) {
        int[] system = tokens(100);
        try (VectorModel model = new VectorModel(kind.packed(), 1)) {
            for (int topLogProbs : new int[] {-1, 1}) {
                VectorDecoder decoder = new VectorDecoder(model, CACHE_BYTES);
                int computed = 0;
                for (int user = 0; user < 3; user++) {
                    computed =
                            run(model, decoder, topLogProbs, tokens(1), concat(system, new int[] {user}, tokens(59)));
                }
                // scoring needs the logits of the last shared position
                assertThat(computed).isEqualTo(topLogProbs < 0 ? 60 : 61);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldComputeTheSystemMessageOfConcurrentPromptsOnce(BlockModels kind) {
        int[] system = tokens(150);
        int[][] prompts = Stream.of(0, 1, 2)
                .map(user -> concat(system, new int[] {user}, tokens(39)))
                .toArray(int[][]::new);
        try (VectorModel model = new VectorModel(kind.packed(), 1)) {
            assertThat(run(model, new VectorDecoder(model, 0), -1, tokens(1), prompts))
                    .isEqualTo(150 + 3 * 40);
        }
    }

    @Test
    void shouldCountSnapshotsAgainstThePrefixCache() {
        int[] prompt = tokens(60);
        try (VectorModel model = new VectorModel(BlockModels.DELTA_RULE.packed(), 1)) {
            // The finished sequence has two snapshots, and logits.
            VectorDecoder small = new VectorDecoder(model, PagedCache.bytes(model.spec(), 64, 2));
            VectorDecoder large = new VectorDecoder(model, VectorDecoder.cacheBytes(model.spec(), 64));
            run(model, small, -1, tokens(1), prompt);
            run(model, large, -1, tokens(1), prompt);

            assertThat(run(model, small, -1, tokens(1), prompt)).isEqualTo(60);
            assertThat(run(model, large, -1, tokens(1), prompt)).isZero();
        }
    }
}
