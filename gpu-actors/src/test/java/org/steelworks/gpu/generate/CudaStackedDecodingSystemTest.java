package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.DecodingPlan;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

/** Tests on a GPU that the general block decodes all rows together: results, launches and memory. */
@Tag("cuda")
class CudaStackedDecodingSystemTest {
    /** Its window has 24 positions. */
    private static final ModelSpec TINY = TinyModels.withAllCores();

    /** Its last four layers read earlier keys, and its two types of attention have different heads. */
    private static final ModelSpec SHARING =
            BlockModels.CARRIED.spec().toBuilder().vocabSize(TINY.vocabSize()).build();

    /** One layer of each type, with the widths of a model of one billion parameters. */
    private static final ModelSpec WIDE = ModelSpec.builder()
            .vocabSize(256)
            .hiddenSize(1024)
            .layers(4)
            .maxPositions(1 << 18)
            .heads(8, 2)
            .headSize(256)
            .attentionBias(AttentionSpec.Bias.NONE)
            .qkNorm(true)
            .window(512)
            .feedForward(FeedForwardSpec.swiGlu(3584))
            .blocks(BlockSpec.builder()
                    .layerTypes(List.of(LayerType.values()))
                    .convTaps(4)
                    .deltaRule(new BlockSpec.DeltaRule(16, 16, 128, 128))
                    .build())
            .build();

    private static final int ROWS = 4;
    private static final int LENGTH = 60;

    /** A decoder with its weights. */
    private record Model(SteelDecoder decoder, DeviceVectors weights, DeviceMemory memory) {
        /** The device memory in use, without the free blocks of libtorch's allocator. */
        double usedBytes() {
            memory.emptyCache();
            return StandIn.stats().get("device bytes");
        }

        KvCache prefilled(int capacity, int... prompt) {
            KvCache cache = decoder.cache(capacity);
            prefill(cache, prompt);
            return cache;
        }

        void prefill(KvCache cache, int... ids) {
            int chunk = decoder.decoding().prefillChunk();
            for (int from = 0; from < ids.length; from += chunk) {
                int[] part = Arrays.copyOfRange(ids, from, Math.min(ids.length, from + chunk));
                decoder.prefill(part, weights, cache, () -> false).close();
            }
        }

        /** Returns the logits of each cache. */
        List<float[]> step(List<KvCache> caches, int rows, int... ids) {
            ByteBuffer logits = logits(rows);
            decoder.decodeStep(ids, weights, caches, rows, logits, () -> false);
            return split(logits, caches.size());
        }

        void step(List<KvCache> caches) {
            step(caches, caches.size(), new int[caches.size()]);
        }

        /** Returns the logits of each position, from the pass of training. */
        List<float[]> withoutCache(int... ids) {
            long[] longs = Arrays.stream(ids).asLongStream().toArray();
            ByteBuffer logits = logits(ids.length);
            decoder.logits(MicroBatch.of(longs, longs, 1), weights, logits, () -> false);
            return split(logits, ids.length);
        }

        private ByteBuffer logits(int rows) {
            return AlignedBuffers.allocate(
                    DType.F32, (long) rows * decoder.table().spec().vocabSize());
        }

        private List<float[]> split(ByteBuffer logits, int rows) {
            float[][] all = new float[rows][decoder.table().spec().vocabSize()];
            Arrays.stream(all).forEach(logits.asFloatBuffer()::get);
            return List.of(all);
        }
    }

    /** A sequence's tokens, its cache, and the expected logits of each position. */
    private record Sequence(int[] ids, KvCache cache, List<float[]> expected) {}

    @AfterEach
    void restoreGpu() {
        StandIn.restore();
    }

    /**
     * Rows join, wait, change places and leave, as in a server. Some get further prompts, as in an episode, and some
     * start as copies. The logits are of order 1, and only the order of fp32 sums differs from the CPU's whole pass.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldMatchAWholePassOfTheCpuUnderAnySchedule(boolean sharesKeys) {
        FlatVectors weights = BlockModels.weights(ParameterTable.of(sharesKeys ? SHARING : TINY));
        List<int[]> texts =
                IntStream.range(0, 3).mapToObj(seed -> tokens(seed, LENGTH)).toList();
        List<List<float[]>> expected = new ArrayList<>();
        withModel(
                Placement.HOST,
                FP32,
                Arithmetic.NEWEST,
                weights,
                model -> texts.forEach(text -> expected.add(model.withoutCache(text))));

        withModel(Placement.CUDA, FP32, Arithmetic.NEWEST, weights, model -> {
            Random random = new Random(1);
            List<Sequence> open = new ArrayList<>();
            for (int round = 0; round < 150; round++) {
                int action = open.isEmpty() ? 0 : random.nextInt(8);
                if (action == 0 && open.size() < 2 * ROWS) {
                    int text = random.nextInt(texts.size());
                    int prompt = random.nextInt(LENGTH - 5);
                    int capacity = prompt + 1 + random.nextInt(LENGTH - prompt);
                    KvCache cache = model.prefilled(capacity, Arrays.copyOf(texts.get(text), prompt));
                    open.add(new Sequence(texts.get(text), cache, expected.get(text)));
                } else if (action == 1 && open.size() < 2 * ROWS) {
                    Sequence source = open.get(random.nextInt(open.size()));
                    KvCache copy = model.decoder.cache(LENGTH);
                    int end = source.cache.reusableLength(random.nextBoolean() ? LENGTH : source.cache.length() / 2);
                    model.decoder.copyCachePrefix(source.cache, copy, end);
                    open.add(new Sequence(source.ids, copy, source.expected));
                } else if (action == 2) {
                    Sequence next = open.get(random.nextInt(open.size()));
                    int from = next.cache.length();
                    next.cache.snapshot();
                    int end = from + random.nextInt(next.cache.capacity() - from);
                    model.prefill(next.cache, Arrays.copyOfRange(next.ids, from, end));
                } else if (action == 3) {
                    Collections.shuffle(open, random);
                }
                List<Sequence> batch = open.subList(0, Math.min(ROWS, open.size()));
                List<float[]> logits = step(model, batch, random.nextInt(10) == 0 ? batch.size() : ROWS);
                for (int row = 0; row < batch.size(); row++) {
                    KvCache cache = batch.get(row).cache;
                    assertThat(logits.get(row))
                            .as("round %d, position %d", round, cache.length() - 1)
                            .containsExactly(batch.get(row).expected.get(cache.length() - 1), within(2e-5f));
                }
                closeFull(open);
            }
            open.forEach(sequence -> sequence.cache.close());
        });
    }

    /** The second adapter follows an update. The tolerance is that of the test above. */
    @Test
    void shouldDecodeWithTheCurrentAdapterOfSomeModules() {
        LoraSpec lora = new LoraSpec(4, 8, List.of("q_proj", "v_proj", "in_proj_z", "up_proj", "down_proj"));
        ParameterTable table = ParameterTable.of(TINY.withLora(lora));
        int[] ids = tokens(1, 5);
        List<float[]> logits = new ArrayList<>();
        for (Placement placement : List.of(Placement.HOST, Placement.CUDA)) {
            FlatVectors adapter = FlatVectors.zeros(table);
            withModel(placement, FP32, Arithmetic.NEWEST, adapter, model -> {
                try (DeviceVectors base = model.decoder.bind(BlockModels.weights(table.base()))) {
                    model.weights.attachToBase(base);
                    Random random = new Random(3);
                    for (int update = 0; update < 2; update++) {
                        for (ByteBuffer vector : adapter.buffers()) {
                            FloatBuffer values = vector.asFloatBuffer();
                            IntStream.range(0, values.limit())
                                    .forEach(i -> values.put(i, random.nextFloat(-0.3f, 0.3f)));
                        }
                        model.weights.markStale();
                        model.weights.load();
                        try (KvCache cache = model.prefilled(5, Arrays.copyOf(ids, 4))) {
                            logits.add(
                                    placement == Placement.HOST
                                            ? model.withoutCache(ids).get(4)
                                            : model.step(List.of(cache), ROWS, ids[4])
                                                    .get(0));
                        }
                    }
                }
            });
        }

        assertThat(logits.get(0)).isNotEqualTo(logits.get(1));
        assertThat(logits.get(2)).containsExactly(logits.get(0), within(2e-5f));
        assertThat(logits.get(3)).containsExactly(logits.get(1), within(2e-5f));
    }

    /** Each sequence crosses the window, first alone and then among others that join, wait and leave. */
    @ParameterizedTest
    @EnumSource
    void shouldGiveARowTheSameBitsInAnyBatch(TrainSpec.Precision precision) {
        withTiny(Placement.CUDA, precision, model -> {
            Random random = new Random(2);
            List<Sequence> waiting = new ArrayList<>();
            for (int seed = 0; seed < 2 * ROWS; seed++) {
                int[] ids = tokens(seed, 26 + random.nextInt(10));
                int[] prompt = Arrays.copyOf(ids, 15 + random.nextInt(11));
                List<float[]> alone = new ArrayList<>(Collections.nCopies(prompt.length, new float[0]));
                try (KvCache cache = model.prefilled(LENGTH, prompt)) {
                    while (cache.length() < ids.length) {
                        alone.addAll(model.step(List.of(cache), ROWS, ids[cache.length()]));
                    }
                }
                waiting.add(new Sequence(ids, model.prefilled(ids.length, prompt), alone));
            }
            while (!waiting.isEmpty()) {
                Collections.rotate(waiting, random.nextInt(3));
                List<Sequence> batch = waiting.subList(0, Math.min(1 + random.nextInt(ROWS), waiting.size()));
                List<float[]> logits = step(model, batch, ROWS);
                for (int row = 0; row < batch.size(); row++) {
                    Sequence sequence = batch.get(row);
                    assertThat(logits.get(row))
                            .doesNotContain(Float.NaN)
                            .isEqualTo(sequence.expected.get(sequence.cache.length() - 1));
                }
                closeFull(waiting);
            }
        });
    }

    @Test
    void shouldGiveACachedPrefixTheBitsOfAFreshPrompt() {
        FlatVectors weights = BlockModels.weights(
                ParameterTable.of(TINY.toBuilder().maxPositions(2048).build()));
        withModel(Placement.CUDA, BF16_MIXED, Arithmetic.NEWEST, weights, model -> {
            TorchDecoder decoder = new TorchDecoder(model.decoder, model.weights, 1 << 24);
            List<Integer> computed = new ArrayList<>();
            List<float[]> logits = new ArrayList<>();
            for (int request = 0; request < 2; request++) {
                SequenceState sequence = decoder.open(tokens(1, 1030), 1040, -1);
                while (sequence.cache.length() < 1030) {
                    computed.add(
                            decoder.prefill(sequence, List.of(), () -> false).tokens());
                }
                logits.addAll(decoder.step(List.of(sequence), new int[1], ROWS));
                decoder.finish(sequence);
            }
            decoder.clear();

            assertThat(computed).containsExactly(1024, 6, 6);
            assertThat(logits.get(1)).doesNotContain(Float.NaN).isEqualTo(logits.get(0));
        });
    }

    @ParameterizedTest
    @EnumSource
    @StandIn.OnlyCounting
    void launchesDoNotGrowWithTheRows(TrainSpec.Precision precision) {
        withWide(precision, Arithmetic.NEWEST, model -> {
            // A decoder's first step also allocates the workspace of cuBLAS.
            launches(model, 2);
            long[] few = launches(model, 8);
            long[] many = launches(model, 64);

            for (int step = 0; step < few.length; step++) {
                assertThat(many[step]).as("step %d", step).isBetween(few[step], few[step] * 3 / 2);
            }
        });
    }

    @Test
    @StandIn.OnlyCounting
    void aRunOfAnEarlierReleaseStillDecodesEachRowByItself() {
        withWide(
                BF16_MIXED,
                Arithmetic.V6,
                model -> assertThat(launches(model, 64)[1]).isGreaterThan(4 * launches(model, 8)[1]));
    }

    /** Returns the launches of a step that all rows join, of the next one, and of one that half of them leave. */
    private static long[] launches(Model model, int rows) {
        List<KvCache> caches = IntStream.range(0, rows)
                .mapToObj(row -> model.prefilled(1000, new int[1 + (row * 97 % 900)]))
                .toList();
        List<KvCache> half =
                IntStream.range(0, rows / 2).mapToObj(i -> caches.get(2 * i)).toList();
        long[] launches = new long[3];
        for (int step = 0; step < launches.length; step++) {
            StandIn.resetCounters();
            model.step(step < 2 ? caches : half);
            launches[step] = StandIn.stats().launches("");
        }
        caches.forEach(KvCache::close);
        return launches;
    }

    /** Padding the short rows to the long one would take 4 GiB, and a copy of its keys and values 64 MiB. */
    @Test
    @StandIn.OnlyCounting
    void aLongRowAmongShortOnesIsNeitherPaddedNorCopied() {
        ModelSpec attention = WIDE.toBuilder()
                .blocks(BlockSpec.builder()
                        .layerTypes(List.of(LayerType.FULL_ATTENTION, LayerType.SLIDING_ATTENTION))
                        .build())
                .layers(2)
                .build();
        withModel(Placement.CUDA, BF16_MIXED, Arithmetic.NEWEST, zeros(attention, BF16_MIXED), model -> {
            int[] lengths =
                    IntStream.range(0, 64).map(row -> row == 5 ? 1 << 15 : 8).toArray();
            long cacheBytes = Arrays.stream(lengths)
                    .mapToLong(length -> model.decoder.decoding().cacheBytes(length + 2L))
                    .sum();
            // The first pass allocates the workspaces of cuBLAS.
            model.prefilled(1, 0).close();
            double before = model.usedBytes();
            List<KvCache> caches = Arrays.stream(lengths)
                    .mapToObj(length -> model.prefilled(length + 2, new int[length]))
                    .toList();
            double held = model.usedBytes();
            StandIn.resetCounters();

            model.step(caches);

            assertThat(held - before).isLessThan(2.0 * cacheBytes + (32 << 20));
            assertThat(StandIn.stats().get("peak device bytes") - held).isLessThan(32 << 20);
            caches.forEach(KvCache::close);
        });
    }

    /** Short sequences fill the rings and the stack, and long ones the other pool. One sequence stays all the time. */
    @ParameterizedTest
    @EnumSource
    @StandIn.OnlyCounting
    void thePlannedMemorySufficesWhenTheLengthsChange(TrainSpec.Precision precision) {
        int slots = 128;
        ModelSpec deep = WIDE.toBuilder().layers(32).window(8192).build();
        withModel(Placement.CUDA, precision, Arithmetic.NEWEST, zeros(deep, precision), model -> {
            DecodingPlan plan = model.decoder.decoding();
            long budget = slots * plan.cacheBytes(8192);
            long planned = budget + plan.workingBytes(slots, 8192, budget);
            StandIn.configure(StandIn.H800_CAPABILITY, (long) model.usedBytes() + planned);
            try (KvCache lasting = model.prefilled(8, 0)) {
                for (int capacity : new int[] {8192, 1 << 18, 4096}) {
                    List<KvCache> caches = new ArrayList<>(List.of(lasting));
                    while (caches.size() < slots && caches.size() * plan.cacheBytes(capacity) < budget) {
                        caches.add(model.decoder.cache(capacity));
                    }
                    assertThat(model.step(caches, slots, new int[caches.size()]))
                            .hasSameSizeAs(caches);
                    caches.stream().skip(1).forEach(KvCache::close);
                }
            }
        });
    }

    /** Only the first two layers have a cache: 32 MiB for full attention, and 8 MiB for the window. */
    @Test
    @StandIn.OnlyCounting
    void layersThatShareKeysTakeNoMemory() {
        int positions = 8192;
        ModelSpec sharing = WIDE.toBuilder()
                .layers(12)
                .window(4096)
                .blocks(BlockSpec.builder()
                        .layerTypes(List.of(LayerType.SLIDING_ATTENTION, LayerType.FULL_ATTENTION))
                        .fullHeadSize(512)
                        .sharedKeys(new BlockSpec.SharedKeys(10, false))
                        .build())
                .build();
        withModel(Placement.CUDA, BF16_MIXED, Arithmetic.NEWEST, zeros(sharing, BF16_MIXED), model -> {
            double before = model.usedBytes();
            model.decoder.reserveCaches(1, positions);
            try (KvCache cache = model.decoder.cache(positions)) {
                // libtorch's allocator takes 20 MiB for a tensor below 10 MiB.
                assertThat(model.usedBytes() - before).isBetween(40.0 * (1 << 20), 52.0 * (1 << 20));
                // The plan allows a window one more chunk of a prompt.
                assertThat(model.decoder.decoding().cacheBytes(cache.capacity()))
                        .isEqualTo(42 << 20);
            }
        });
    }

    /** A stack of 256 rows needs 256 MiB for the memories of the delta rule. */
    @Test
    @StandIn.OnlyCounting
    void shouldRefuseTheSequencesWhoseStatesAFailedStepHasLost() {
        withWide(BF16_MIXED, Arithmetic.NEWEST, model -> {
            try (KvCache stacked = model.prefilled(8, 0);
                    KvCache joining = model.prefilled(8, 0);
                    KvCache other = model.prefilled(8, 0)) {
                model.step(List.of(stacked));
                StandIn.configure(StandIn.H800_CAPABILITY, (long) model.usedBytes() + (100 << 20));

                assertThatThrownBy(() -> model.step(List.of(joining), 256, 0)).hasStackTraceContaining("out of memory");

                for (KvCache lost : List.of(stacked, joining)) {
                    assertThatThrownBy(() -> model.step(List.of(lost))).hasMessageContaining("cannot continue");
                }
                model.step(List.of(other));
                assertThat(other.length()).isEqualTo(2);
            }
        });
    }

    private static List<float[]> step(Model model, List<Sequence> batch, int rows) {
        int[] ids = batch.stream()
                .mapToInt(sequence -> sequence.ids[sequence.cache.length()])
                .toArray();
        return model.step(batch.stream().map(Sequence::cache).toList(), rows, ids);
    }

    private static void closeFull(List<Sequence> sequences) {
        List<Sequence> full = sequences.stream()
                .filter(sequence -> sequence.cache.length() == sequence.cache.capacity())
                .toList();
        full.forEach(sequence -> sequence.cache.close());
        sequences.removeAll(full);
    }

    private static int[] tokens(long seed, int count) {
        return new Random(seed).ints(count, 0, TINY.vocabSize()).toArray();
    }

    private static FlatVectors zeros(ModelSpec model, TrainSpec.Precision precision) {
        DType type = precision == FP32 ? DType.F32 : DType.BF16;
        return FlatVectors.repeating(ParameterTable.of(model), type, AlignedBuffers.allocate(1 << 16));
    }

    private static void withTiny(Placement placement, TrainSpec.Precision precision, Consumer<Model> body) {
        withModel(placement, precision, Arithmetic.NEWEST, BlockModels.weights(ParameterTable.of(TINY)), body);
    }

    private static void withWide(TrainSpec.Precision precision, Arithmetic arithmetic, Consumer<Model> body) {
        withModel(Placement.CUDA, precision, arithmetic, zeros(WIDE, precision), body);
    }

    /** Also checks that the body leaves no tensor open. */
    private static void withModel(
            Placement placement,
            TrainSpec.Precision precision,
            Arithmetic arithmetic,
            FlatVectors hostWeights,
            Consumer<Model> body) {
        OnDevice.run(placement, library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, hostWeights.table(), precision, arithmetic);
                    DeviceVectors weights = decoder.bind(hostWeights)) {
                long openTensors = library.memory().openTensors();
                body.accept(new Model(decoder, weights, library.memory()));
                assertThat(library.memory().openTensors()).isEqualTo(openTensors);
            }
        });
    }
}
