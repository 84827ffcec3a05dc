package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.gpu.fixture.WholeResults.assertClose;

import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.BoundModel;
import org.steelworks.gpu.fixture.CpuLogits;
import org.steelworks.gpu.fixture.Examples;
import org.steelworks.gpu.fixture.LayerModels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.PlainModel;
import org.steelworks.gpu.fixture.WholeResults;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.vector.VectorModel;

/**
 * Compares every log-probability that the generator reports with {@link PlainModel}, for both decoders. The sizes take
 * their loops through three rounds.
 */
class DecoderSizesTest {
    private static final ModelSpec LLAMA =
            LayerModels.of(LayerType.FULL_ATTENTION, LayerType.FULL_ATTENTION).toBuilder()
                    .heads(2, 1)
                    .window(0)
                    .blocks(BlockSpec.STANDARD)
                    .build();

    private static final Sampling PENALIZED =
            new Sampling(1.3, 15, 0.95, 0.05, 1.2, 0, new LogitAdjustments(0.1, 0.3, Map.of(4, 1.0)));

    private final Random random = new Random(1);

    private int[] tokens(int count) {
        return random.ints(count, 0, LayerModels.VOCABULARY).toArray();
    }

    /** Layers of every type, or Llama's layers for a window of 0. */
    private static ModelSpec model(int window) {
        return window == 0
                ? LLAMA
                : LayerModels.of(LayerType.values()).toBuilder()
                        .heads(2, 1)
                        .window(window)
                        .build();
    }

    /** A request, which checks its results. */
    private static final class Recorder implements GenerationListener {
        final int[] prompt;
        final Generator.Request request;
        final List<TopLogProbs> scores = new ArrayList<>();
        int[] tokens;

        Recorder(int[] prompt, int newTokens, int alternatives, int promptAlternatives) {
            this.prompt = prompt;
            this.tokens = prompt;
            this.request = new Generator.Request(
                    newTokens, PENALIZED.withSeed(Arrays.hashCode(prompt)), Set.of(), alternatives, promptAlternatives);
        }

        @Override
        public void onPrompt(List<TopLogProbs> promptLogProbs) {
            scores.addAll(promptLogProbs);
        }

        @Override
        public boolean onToken(Completion.Token token) {
            tokens = Examples.concat(tokens, new int[] {token.id()});
            scores.add(token.alternatives().orElseThrow());
            return true;
        }

        @Override
        public void onEnd(Completion.FinishReason reason) {
            assertThat(reason).isEqualTo(Completion.FinishReason.LENGTH);
        }

        @Override
        public void onFailure(RuntimeException cause) {
            throw cause;
        }

        void check(String label, PlainModel plain) {
            int firstScored = request.promptTopLogProbs() < 0 ? prompt.length : 1;
            assertThat(tokens).as(label).hasSize(prompt.length + request.maxNewTokens());
            assertThat(scores).as(label).hasSize(tokens.length - firstScored);
            double[][] logits = plain.logits(tokens);
            for (int i = firstScored; i < tokens.length; i++) {
                String position = label + ", token " + i + " after a prompt of " + prompt.length;
                double logSum =
                        Math.log(Arrays.stream(logits[i - 1]).map(Math::exp).sum());
                double[] expected = Arrays.stream(logits[i - 1])
                        .map(logit -> logit - logSum)
                        .toArray();
                TopLogProbs score = scores.get(i - firstScored);
                int count = i < prompt.length ? request.promptTopLogProbs() : request.topLogProbs();
                double[] highest = Arrays.stream(expected)
                        .map(value -> -value)
                        .sorted()
                        .map(value -> -value)
                        .limit(count)
                        .toArray();

                assertClose(position, score.logProb(), expected[tokens[i]]);
                assertClose(position, score.logProbs(), highest);
                assertClose(
                        position,
                        Arrays.stream(score.ids())
                                .mapToDouble(id -> expected[id])
                                .toArray(),
                        highest);
                if (i >= prompt.length) {
                    assertThat(samplesNear(logits[i - 1], i)).as(position).contains(tokens[i]);
                }
            }
        }

        /** The tokens that logits within the rounding of fp32 may give. */
        private int[] samplesNear(double[] logits, int position) {
            Random rounding = new Random(position);
            return IntStream.range(0, 4)
                    .map(trial -> {
                        float[] near = new float[logits.length];
                        for (int id = 0; id < near.length; id++) {
                            near[id] = (float) (logits[id] + trial * 1e-5 * rounding.nextGaussian());
                        }
                        return SortingSampler.next(
                                near, Arrays.copyOf(tokens, position), request.sampling(), position - prompt.length);
                    })
                    .toArray();
        }
    }

    /** A generator with a prefix cache. */
    private record Session(String name, BatchGenerator<?> generator, PlainModel plain) {
        void check(List<Recorder> requests) {
            requests.forEach(each -> generator.add(each.prompt, each.request, each, () -> false));
            while (generator.activeCount() > 0) {
                generator.advance();
            }
            requests.forEach(each -> each.check(name, plain));
        }
    }

    private static void withBothDecoders(ModelSpec spec, int batchSize, Consumer<Session> body) {
        ParameterTable table = ParameterTable.of(spec);
        FlatVectors base = BlockModels.weights(table.base());
        FlatVectors trained = spec.hasLora() ? BlockModels.weights(table) : base;
        PlainModel plain = new PlainModel(base, trained);
        try (VectorModel model = CpuLogits.model(base, trained);
                BatchGenerator<?> generator = new BatchGenerator<>(new VectorDecoder(model, 1 << 26), batchSize, 2)) {
            body.accept(new Session("CPU decoder", generator, plain));
        }
        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, base, trained, TrainSpec.Precision.FP32);
                    BatchGenerator<?> generator = new BatchGenerator<>(
                            new TorchDecoder(model.decoder(), model.weights(), 1 << 26), batchSize)) {
                body.accept(new Session("libtorch", generator, plain));
            }
        });
    }

    private static Recorder scored(int[] prompt, int newTokens) {
        return new Recorder(prompt, newTokens, LayerModels.VOCABULARY, LayerModels.VOCABULARY);
    }

    /**
     * Prompts end on both sides of a page and of a chunk. The longest makes the table of RoPE grow twice. The shortest
     * generates through three pages, and outgrows its array of tokens twice.
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 64, 65, 150})
    void shouldPrefillAndGenerateAcrossChunksAndPages(int window) {
        withBothDecoders(
                model(window),
                3,
                session -> session.check(Stream.concat(
                                Stream.of(scored(tokens(1), 140)),
                                IntStream.of(63, 64, 128, 129, 255, 589).mapToObj(length -> scored(tokens(length), 4)))
                        .toList()));
    }

    /** Later prompts leave the first, or continue its answer. They ask for all, some or no scores of their tokens. */
    @ParameterizedTest
    @ValueSource(ints = {0, 70})
    void shouldReusePrefixesOfEveryLength(int window) {
        int all = LayerModels.VOCABULARY;
        withBothDecoders(model(window), 2, session -> {
            Recorder first = scored(tokens(390), 5);
            session.check(List.of(first));
            for (int promptAlternatives : new int[] {3, -1, all}) {
                List<Recorder> later = new ArrayList<>();
                for (int shared : new int[] {64, 129, 257, 385, 395}) {
                    int[] prompt = Examples.concat(Arrays.copyOf(first.tokens, shared), tokens(9));
                    later.add(new Recorder(prompt, 2, all, promptAlternatives));
                }
                later.add(new Recorder(first.prompt, 2, all, promptAlternatives));
                later.add(new Recorder(Arrays.copyOf(first.prompt, 256), 2, all, promptAlternatives));
                session.check(later);
            }
        });
    }

    /** A step has three blocks of rows, and sequences wait for a free row. */
    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void shouldDecodeManyRows(int window) {
        withBothDecoders(
                model(window),
                67,
                session -> session.check(IntStream.range(0, 75)
                        .mapToObj(i -> scored(tokens(1 + i % 3), 4 + i % 5))
                        .toList()));
    }

    /** Every width has three panels, also that of a head and of the adapter. The delta rule has three tasks of channels. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldComputeThreePanelsOfEveryWidth(boolean lora) {
        ModelSpec narrow = LayerModels.of(LayerType.LINEAR_ATTENTION, LayerType.FULL_ATTENTION);
        ModelSpec wide = narrow.toBuilder()
                .vocabSize(131)
                .hiddenSize(lora ? 6 : 133)
                .heads(3, 1)
                .headSize(130)
                .attentionBias(AttentionSpec.Bias.ALL)
                .feedForward(FeedForwardSpec.swiGlu(135, true))
                .blocks(narrow.blocks().toBuilder()
                        .deltaRule(new BlockSpec.DeltaRule(2, 8, 3, 131))
                        .build())
                .build();
        int[] prompt = random.ints(lora ? 7 : 67, 0, 131).toArray();

        withBothDecoders(
                lora ? wide.withLora(LoraSpec.allLinear(wide, 129, 20)) : wide,
                1,
                session -> session.check(List.of(new Recorder(prompt, 3, 131, 131))));
    }

    @Test
    void shouldConvolveThreeTasksOfChannels() {
        ModelSpec narrow = LayerModels.of(LayerType.CONV);
        ModelSpec wide = narrow.toBuilder()
                .hiddenSize(1031)
                .blocks(narrow.blocks().toBuilder()
                        .with(BlockSpec.Option.CONV_BIAS)
                        .convTaps(4)
                        .build())
                .build();

        withBothDecoders(wide, 2, session -> session.check(List.of(scored(tokens(2), 4), scored(tokens(5), 2))));
    }

    /** A matrix is packed in bf16 until a panel has a value that needs fp32. */
    @ParameterizedTest
    @ValueSource(ints = {0, 64, 128, 199, 200})
    void shouldKeepEveryWeightWhereverAMatrixLeavesBf16(int firstFp32Row) {
        FlatVectors weights = BlockModels.weights(
                ParameterTable.of(LLAMA.toBuilder().vocabSize(200).build()));
        for (String name : List.of("model.embed_tokens.weight", "lm_head.weight")) {
            FloatBuffer values = weights.bytes(weights.table().find(name)).asFloatBuffer();
            for (int i = 0; i < firstFp32Row * LLAMA.hiddenSize(); i++) {
                values.put(i, Bfloat16.value(Bfloat16.of(values.get(i))));
            }
        }
        int[] ids = IntStream.range(0, 200).toArray();

        assertClose(
                "logits",
                CpuLogits.of(weights, weights, ids),
                WholeResults.flat(new PlainModel(weights, weights).logits(ids)));
    }

    /** The bits of libtorch depend on these chunks. */
    @ParameterizedTest
    @CsvSource({"0, 383, 128 128 64 63", "0, 384, 128 128 128", "0, 385, 128 128 128 1", "5, 383, 128 128 127"})
    void shouldKeepTheChunksOfLibtorch(int window, int length, String chunks) {
        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, model(window))) {
                TorchDecoder decoder = new TorchDecoder(model.decoder(), model.weights(), 0);
                SequenceState sequence = decoder.open(tokens(length), length, -1);
                for (String chunk : chunks.split(" ", -1)) {
                    assertThat(decoder.prefill(sequence, List.of(), () -> false).tokens())
                            .isEqualTo(Integer.parseInt(chunk));
                }
                decoder.discard(sequence);
            }
        });
    }

    @Test
    void shouldPrefillSixtyFourTokensInARound() {
        List<Recorder> requests = IntStream.range(0, 20)
                .mapToObj(i -> scored(Examples.concat(new int[] {i}, tokens(7)), 1))
                .toList();
        try (VectorModel model = new VectorModel(BlockModels.packed(LLAMA), 1);
                BatchGenerator<?> generator = new BatchGenerator<>(new VectorDecoder(model, 0), 1)) {
            requests.forEach(each -> generator.add(each.prompt, each.request, each, () -> false));
            for (int waiting : new int[] {12, 4, 0}) {
                generator.advance();
                assertThat(generator.activeCount()).isEqualTo(waiting);
            }
        }
    }

    /** The first cache is limited by its number of sequences, and the others by their bytes. */
    @ParameterizedTest
    @CsvSource({"100000, 256", "100, 10", "99, 9", "10, 1", "9, 0"})
    void shouldKeepTheNewestSequencesInThePrefixCache(long maxBytes, int kept) {
        List<Integer> freed = new ArrayList<>();
        PrefixCache<Integer> cache = new PrefixCache<>(maxBytes, freed::add);

        IntStream.range(0, 600).forEach(sequence -> cache.put(sequence, 10));

        assertThat(freed).isEqualTo(IntStream.range(0, 600 - kept).boxed().toList());
        assertThat(IntStream.range(0, 600)
                        .filter(wanted -> cache.longestMatch(List.of(), each -> each == wanted ? 1 : 0, 0) != null))
                .isEqualTo(IntStream.range(600 - kept, 600).boxed().toList());
    }

    /** A snapshot must save 16 tokens, and the one for the next turn is 16 tokens before the prompt's end. */
    @ParameterizedTest
    @CsvSource({"31, 15, 0, 0, 0", "32, 16, 0, 16, 16", "99, 40, 24, 40, 83", "99, 40, 25, 25, 83"})
    void shouldPlanSnapshotsOnBothSidesOfTheirThresholds(int length, int shared, int reused, int branch, int nextTurn) {
        SnapshotPlan plan = new SnapshotPlan(length);

        plan.choose(new PrefixCache<Integer>(1, sequence -> {}), List.of(shared), sequence -> sequence);
        plan.onReuse(reused);

        assertThat(plan.positions()).containsExactly(branch, nextTurn, length);
    }
}
