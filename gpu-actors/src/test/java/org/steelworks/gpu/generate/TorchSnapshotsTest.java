package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.LayerModels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.DecodingPlan;

/** Tests the reuse of prefixes with libtorch, for layers whose state cannot be cut back. Chunks have 128 tokens. */
class TorchSnapshotsTest {
    private static final ModelSpec ALL_LAYERS = LayerModels.of(LayerType.values());
    private static final int[] SYSTEM = LayerModels.tokens(0, 300);

    /** The number of prompt tokens that were computed, and the logits after one further token. */
    private record Answer(int computed, List<Float> logits) {}

    @Test
    void shouldContinueAConversationFromTheEndOfItsLastPrompt() {
        withDecoders(ALL_LAYERS, (caching, fresh) -> {
            int[] firstTurn = extended(SYSTEM, 1, 100);
            int[] secondTurn = extended(firstTurn, 2, 50);
            answer(caching, firstTurn);

            assertThat(answer(caching, secondTurn)).isEqualTo(new Answer(450 - 384, answer(fresh, secondTurn).logits));
        });
    }

    @Test
    void shouldReuseThePreviousTurnIfItsLastChunkAndMoreAreRewritten() {
        withDecoders(ALL_LAYERS, (caching, fresh) -> {
            int[] secondTurn = extended(Arrays.copyOf(SYSTEM, 252), 1, 48);
            answer(caching, Arrays.copyOf(SYSTEM, 260));

            assertThat(answer(caching, secondTurn)).isEqualTo(new Answer(300 - 128, answer(fresh, secondTurn).logits));
        });
    }

    @Test
    void shouldReuseASystemMessageOnceTwoPromptsHaveSharedIt() {
        withDecoders(ALL_LAYERS, (caching, fresh) -> {
            int[] third = extended(SYSTEM, 3, 100);
            answer(caching, extended(SYSTEM, 1, 100));

            assertThat(answer(caching, extended(SYSTEM, 2, 100)).computed).isEqualTo(400);
            assertThat(answer(caching, third)).isEqualTo(new Answer(400 - 256, answer(fresh, third).logits));
        });
    }

    @Test
    void shouldCutFullAttentionBackWithoutASnapshot() {
        withDecoders(LayerModels.of(LayerType.FULL_ATTENTION), (caching, fresh) -> {
            int[] second = extended(SYSTEM, 2, 100);
            answer(caching, extended(SYSTEM, 1, 100));

            assertThat(answer(caching, second)).isEqualTo(new Answer(400 - 256, answer(fresh, second).logits));
        });
    }

    @Test
    void shouldNotReuseTheStatesOfAPassThatWasCancelledBetweenLayers() {
        withDecoders(ALL_LAYERS, (caching, fresh) -> {
            SequenceState sequence = caching.open(SYSTEM, SYSTEM.length, -1);
            caching.prefill(sequence, List.of(), () -> false);
            AtomicInteger layers = new AtomicInteger();
            assertThatThrownBy(() -> caching.prefill(sequence, List.of(), () -> layers.incrementAndGet() > 3))
                    .isInstanceOf(ComputeCancelled.class);
            assertThatThrownBy(() -> caching.prefill(sequence, List.of(), () -> false))
                    .hasMessageContaining("cannot continue");
            caching.finish(sequence);

            assertThat(answer(caching, SYSTEM)).isEqualTo(answer(fresh, SYSTEM));
        });
    }

    @Test
    void shouldPlanNoGrowthForLayersThatForget() {
        ModelSpec forgetful = LayerModels.of(LayerType.SLIDING_ATTENTION, LayerType.CONV, LayerType.LINEAR_ATTENTION);
        DecodingPlan plan = new DecodingPlan(forgetful, TrainSpec.Device.CPU, TrainSpec.Precision.FP32);

        assertThat(plan.cacheBytes(1000)).isEqualTo(plan.cacheBytes(200)).isGreaterThan(plan.cacheBytes(2));
    }

    private static int[] extended(int[] prefix, long seed, int count) {
        return IntStream.concat(Arrays.stream(prefix), Arrays.stream(LayerModels.tokens(seed, count)))
                .toArray();
    }

    private static Answer answer(TorchDecoder decoder, int[] prompt) {
        SequenceState sequence = decoder.open(prompt, prompt.length + 1, -1);
        int computed = 0;
        Decoder.PrefillResult result;
        do {
            result = decoder.prefill(sequence, List.of(), () -> false);
            computed += result.tokens();
        } while (result.logits() == null);
        float[] logits = decoder.step(List.of(sequence), new int[] {1}, 2).get(0);
        decoder.finish(sequence);
        return new Answer(
                computed,
                IntStream.range(0, logits.length).mapToObj(i -> logits[i]).toList());
    }

    /** Runs the body with a decoder that has a prefix cache and one that has none, and checks that no tensor leaks. */
    private static void withDecoders(ModelSpec spec, BiConsumer<TorchDecoder, TorchDecoder> body) {
        ParameterTable table = ParameterTable.of(spec);
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32);
                    DeviceVectors weights = decoder.bind(TinyModels.weightsSeededByName(table))) {
                long tensors = library.memory().openTensors();
                TorchDecoder caching = new TorchDecoder(decoder, weights, 1 << 24);
                body.accept(caching, new TorchDecoder(decoder, weights, 0));
                caching.clear();
                assertThat(library.memory().openTensors()).isEqualTo(tensors);
            }
        });
    }
}
