import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.id.RunId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.train.RootListener;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.ops.lab.bench.BenchModel;

/**
 * Trains the model of {@code steel bench train} without a node, a worker or a network, for step_account.py. Prints each
 * step's seconds for the passes, the reduction and the update as a JSON list. Arguments: the threads, the sequence
 * length, the sequences of a step, and the steps.
 */
final class BareStep {
    private static final double LEARNING_RATE = 3e-4;

    private BareStep() {}

    public static void main(String[] arguments) {
        int threads = Integer.parseInt(arguments[0]);
        RunSetup setup =
                setup(Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3]));
        try (DeviceThread thread = DeviceThread.start(new DeviceSettings(threads, 1))) {
            List<List<Double>> steps = thread.call("train", () -> train(setup));
            System.out.println(steps);
        }
    }

    private static RunSetup setup(int length, int sequences, int steps) {
        ModelSpec model = new BenchModel(
                        512, 8, 8, 512, 6, 4, FeedForwardKind.SOFTMOE_V1, MlpKind.RAW, 32_000, length, sequences, 1)
                .spec();
        TrainSpec train = TrainSpec.builder().steps(steps).globalBatch(sequences).microBatch(sequences).optimizer(new TrainSpec.Optimizer(LEARNING_RATE, 0.9, 0.95, 1e-8, 0.05, List.of(), 1)).seed(1).ignoreIndex(model.vocabSize() - 1).build();
        return new RunSetup(new RunId("bare"), model, train, length, "", "", 1, 0);
    }

    private static List<List<Double>> train(RunSetup setup) throws IOException, InterruptedException {
        StateSource weights = new InitialWeights(ParameterTable.of(setup.model()));
        SplittableRandom random = new SplittableRandom(1);
        long tokensPerStep = setup.train().globalBatch() * (setup.sequenceLength() + 1L);
        try (KernelLibrary library = KernelLibrary.open();
                RunDevice device = RunDevice.open(library, setup, weights, BufferSource.PRIVATE, null)) {
            int[] buckets = IntStream.range(0, device.memory().buckets().size()).toArray();
            for (int bucket : buckets) {
                device.load(Base.initial(), bucket, true);
            }
            List<List<Double>> steps = new ArrayList<>();
            for (long step = 1; step <= setup.train().steps(); step++) {
                int[] tokens = random.ints(tokensPerStep, 0, setup.train().ignoreIndex()).toArray();
                steps.add(timeStep(device, step, tokens, buckets));
            }
            return steps;
        }
    }

    private static List<Double> timeStep(RunDevice device, long step, int[] tokens, int[] buckets)
            throws InterruptedException {
        LeafRange leaf = new LeafRange(0, 1);
        List<ExchangePlan.Root> roots = ExchangePlan.roots(new LeafTree(1), List.of(leaf));
        long startNs = System.nanoTime();
        device.compute(step, leaf, index -> tokens, () -> false, RootListener.NONE);
        long computedNs = System.nanoTime();
        double squares = 0;
        for (int bucket : buckets) {
            squares += device.reduce(bucket, roots, 0).orElseThrow().sumOfSquares();
        }
        long reducedNs = System.nanoTime();
        double norm = Math.sqrt(squares);
        Decision decision = new Decision(
                step, true, step, 0, norm, Math.min(1, 1 / norm), LEARNING_RATE, null, null, null, null, List.of());
        device.apply(decision, buckets, bucket -> {});
        long endNs = System.nanoTime();
        return List.of((computedNs - startNs) / 1e9, (reducedNs - computedNs) / 1e9, (endNs - reducedNs) / 1e9);
    }

    private record InitialWeights(ParameterTable table) implements StateSource {
        @Override
        public void read(Base base, Bucket bucket, ByteBuffer weights, ByteBuffer first, ByteBuffer second) {
            FloatBuffer values = weights.duplicate().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
            for (ParameterPiece piece : table.pieces()) {
                long from = Math.max(piece.offset(), bucket.offset());
                long to = Math.min(piece.offset() + piece.length(), bucket.offset() + bucket.length());
                if (piece.vector() == bucket.vector() && from < to) {
                    FloatBuffer range = values.slice((int) (from - bucket.offset()), (int) (to - from));
                    ParameterInit.fill(piece.parameter(), 1, piece.first() + from - piece.offset(), range);
                }
            }
        }
    }
}
