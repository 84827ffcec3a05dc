package org.steelworks.gpu.selftest;

import static org.steelworks.gpu.selftest.StepPart.SEQUENCE_LENGTH;
import static org.steelworks.gpu.selftest.TrainingRate.STEEL_LLM;

import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.selftest.StepPart.Unit;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Divides the time of Steel-LLM's forward and backward pass among its parts. Matrix products and attention are timed on
 * their own, with the shapes of the pass. The rest of the layers' and the head's time is that of their element-wise
 * kernels. Device thread only.
 */
public final class PassTiming {
    /** The backward pass of attention has five products, and its forward pass has two. */
    private static final double ATTENTION_BACKWARD_FACTOR = 2.5;

    private final KernelLibrary library;
    private final DeviceClock clock;
    private final boolean bf16;
    private final int chunkRows;
    private final int rows;

    /** A linear map that a pass applies {@code count} times, to {@code batch} matrices of {@code rows} inputs each. */
    private record Linear(int count, int batch, int rows, int in, int out) {
        double flops() {
            return 6.0 * count * batch * rows * in * out;
        }

        long[] shape(long height) {
            return batch == 1 ? new long[] {height, in} : new long[] {batch, height, in};
        }
    }

    /**
     * @param rows the sequences of the timed micro-batch
     * @param nanoTime a monotonic clock in nanoseconds
     */
    public PassTiming(KernelLibrary library, TrainSpec.Precision precision, int rows, LongSupplier nanoTime) {
        this.library = library;
        this.clock = new DeviceClock(library, nanoTime);
        this.bf16 = precision == TrainSpec.Precision.BF16_MIXED;
        this.rows = rows;
        this.chunkRows = SteelDecoder.headChunkRows(STEEL_LLM.vocabSize(), library, precision);
    }

    /**
     * Returns the parts, scaled to all sequences of a worker's step.
     *
     * @param pass the times of a whole pass with the same library, precision and rows
     */
    public List<StepPart> parts(TrainingRate.Times pass) {
        StepPart layers = products("layer_products", "matrix products of the layers", layerMaps());
        StepPart head = products("head_products", "matrix products of the head", List.of(headMap()));
        List<StepPart> attention = attention();
        double layersRest = pass.layerSeconds()
                - layers.seconds()
                - attention.get(0).seconds()
                - attention.get(1).seconds();
        return Stream.of(
                        layers,
                        head,
                        attention.get(0),
                        attention.get(1),
                        rest("layer_elementwise", "element-wise kernels of the layers", layersRest),
                        rest(
                                "head_elementwise",
                                "head and cross-entropy, without products",
                                pass.headSeconds() - head.seconds()))
                .map(part -> part.times((double) StepPart.MICRO_BATCHES * StepPart.ROWS / rows))
                .toList();
    }

    /** Noise can make a difference of times negative. */
    private static StepPart rest(String name, String description, double seconds) {
        return new StepPart(name, description, Math.max(0, seconds), 0, Unit.NONE);
    }

    private List<Linear> layerMaps() {
        FeedForwardSpec mixture = STEEL_LLM.feedForward();
        int layers = STEEL_LLM.layers();
        int width = STEEL_LLM.hiddenSize();
        int tokens = rows * SEQUENCE_LENGTH;
        int slots = mixture.experts() * mixture.slotsPerExpert();
        int expertRows = rows * mixture.slotsPerExpert();
        return List.of(
                // attention's input and output
                new Linear(layers, 1, tokens, width, 3 * width),
                new Linear(layers, 1, tokens, width, width),
                // routing, dispatch and combine
                new Linear(layers, 1, tokens, width, slots),
                new Linear(layers, rows, slots, SEQUENCE_LENGTH, width),
                new Linear(layers, rows, SEQUENCE_LENGTH, slots, width),
                // the experts' two gated stages
                new Linear(2 * layers, mixture.experts(), expertRows, width, mixture.innerSize()),
                new Linear(2 * layers, mixture.experts(), expertRows, mixture.innerSize(), width));
    }

    private Linear headMap() {
        int tokens = rows * SEQUENCE_LENGTH;
        int chunk = Math.min(tokens, chunkRows);
        return new Linear(tokens / chunk, 1, chunk, STEEL_LLM.hiddenSize(), STEEL_LLM.vocabSize());
    }

    private StepPart products(String name, String description, List<Linear> maps) {
        double seconds = 0;
        for (Linear map : maps) {
            try (DeviceTensor x = random(map.shape(map.rows()));
                    DeviceTensor weight = random(map.shape(map.out()))) {
                seconds += clock.seconds(
                        map.count(), () -> library.kernel("timing_products").run(x, weight));
            }
        }
        return new StepPart(
                name,
                description,
                seconds,
                maps.stream().mapToDouble(Linear::flops).sum(),
                Unit.FLOPS);
    }

    private List<StepPart> attention() {
        Kernel forward = library.kernel("timing_attention");
        Kernel backward = library.kernel("timing_attention_backward");
        int layers = STEEL_LLM.layers();
        // two products, of which a causal mask leaves half
        double flops = 2.0
                * layers
                * rows
                * SEQUENCE_LENGTH
                * SEQUENCE_LENGTH
                * STEEL_LLM.attention().queryWidth();
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor heads = scope.own(random(
                    rows,
                    SEQUENCE_LENGTH,
                    3L * STEEL_LLM.attention().heads(),
                    STEEL_LLM.attention().headSize()));
            List<DeviceTensor> saved = forward.callAll(scope, heads);
            double forwardSeconds = clock.seconds(layers, () -> forward.run(heads));
            double backwardSeconds = clock.seconds(layers, () -> backward.run(heads, saved.get(0), saved.get(1)));
            return List.of(
                    new StepPart("attention_forward", "attention, forward", forwardSeconds, flops, Unit.FLOPS),
                    new StepPart(
                            "attention_backward",
                            "attention, backward",
                            backwardSeconds,
                            ATTENTION_BACKWARD_FACTOR * flops,
                            Unit.FLOPS));
        }
    }

    private DeviceTensor random(long... shape) {
        try (DeviceTensor sizes = library.memory().integers(shape);
                DeviceTensor isBf16 = library.memory().integers(bf16 ? 1 : 0)) {
            return library.kernel("timing_operand").call(sizes, isBf16, library.deviceTemplate());
        }
    }
}
