import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Measures the forward and backward pass of a model's commonest layer, in fp32 with all gradients. A family with its own
 * kernels is also measured on the general block, in alternation. Prints one line of JSON for each length, with the
 * median seconds and the growth of the resident memory. Arguments: a config.json, the threads, the rounds, and the
 * lengths in ascending order. Set the MALLOC variables that a worker has.
 */
final class LayerCost {
    private static final int VOCABULARY = 64;
    private static final int WARM_UP_LENGTH = 8;

    private LayerCost() {}

    public static void main(String[] arguments) throws IOException {
        ModelSpec whole = ModelConfigReader.read(Path.of(arguments[0]));
        ModelSpec layer = LayerSamples.ofType(whole, LayerSamples.commonestType(whole), 1, VOCABULARY);
        int rounds = Integer.parseInt(arguments[2]);
        int[] lengths = IntStream.range(3, arguments.length)
                .map(i -> Integer.parseInt(arguments[i]))
                .toArray();
        try (DeviceThread thread = DeviceThread.start(new DeviceSettings(Integer.parseInt(arguments[1]), 1))) {
            thread.call("measure", () -> measure(layer, rounds, lengths));
        }
    }

    private static Void measure(ModelSpec layer, int rounds, int[] lengths) throws IOException {
        ModelSpec general = layer.needsGeneralBlock(1)
                ? layer
                : layer.toBuilder()
                        .blocks(BlockSpec.builder()
                                .layerTypes(List.of(layer.layerType(0)))
                                .build())
                        .build();
        try (KernelLibrary library = KernelLibrary.open()) {
            List<Side> sides = new ArrayList<>(List.of(new Side("general_block", library, general)));
            if (general != layer) {
                sides.add(new Side("own_kernels", library, layer));
            }
            sides.forEach(side -> side.seconds(WARM_UP_LENGTH));
            long idleMib = residentMib();
            for (int length : lengths) {
                double[][] seconds = new double[sides.size()][rounds + 1];
                for (int round = 0; round <= rounds; round++) {
                    for (int side = 0; side < sides.size(); side++) {
                        seconds[side][round] = sides.get(side).seconds(length);
                    }
                }
                StringBuilder line = new StringBuilder("{\"tokens\": " + length);
                for (int side = 0; side < sides.size(); side++) {
                    line.append(
                            ", \"%s_seconds\": %.3f".formatted(sides.get(side).name, medianAfterFirst(seconds[side])));
                }
                System.out.println(line + ", \"added_mib\": " + (residentMib() - idleMib) + "}");
            }
            sides.forEach(side -> side.decoder.close());
        }
        return null;
    }

    private static double medianAfterFirst(double[] values) {
        double[] sorted = Arrays.stream(values).skip(1).sorted().toArray();
        return sorted[sorted.length / 2];
    }

    /** With a worker's MALLOC variables, freed memory stays resident, so this is the peak. */
    private static long residentMib() throws IOException {
        String line = Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(entry -> entry.startsWith("VmRSS:"))
                .findFirst()
                .orElseThrow();
        return Long.parseLong(line.replaceAll("\\D", "")) >> 10;
    }

    private record Side(String name, SteelDecoder decoder, FlatVectors weights, FlatVectors gradient) {
        Side(String name, KernelLibrary library, ModelSpec model) {
            this(
                    name,
                    new SteelDecoder(library, ParameterTable.of(model), TrainSpec.Precision.FP32),
                    FlatVectors.initial(ParameterTable.of(model), 1),
                    FlatVectors.zeros(ParameterTable.of(model)));
        }

        double seconds(int length) {
            int[] tokens =
                    new SplittableRandom(1).ints(length + 1, 0, VOCABULARY).toArray();
            MicroBatch batch = MicroBatch.ofBlocks(tokens, 1, length);
            CausalLmLoss loss = CausalLmLoss.plain(MicroBatch.IGNORE_INDEX);
            long startNs = System.nanoTime();
            decoder.forwardBackward(batch, weights, loss, gradient, 0, SectionListener.NONE, () -> false);
            return (System.nanoTime() - startNs) / 1e9;
        }
    }
}
