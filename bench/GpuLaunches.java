import com.sun.jna.NativeLibrary;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.TorchDecoder;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

/**
 * Prints the launches of a prompt and of decoding steps as a JSON list, for gpu_launches.py. Arguments: a folder with
 * config.json, the prompt's length, the position of the steps, and the rows of each step.
 */
final class GpuLaunches {
    private GpuLaunches() {}

    public static void main(String[] arguments) throws Exception {
        ParameterTable table = ParameterTable.of(ModelImport.readSpec(Path.of(arguments[0])));
        try (DeviceThread thread = DeviceThread.start(DeviceSettings.DEFAULT)) {
            List<Long> counts = thread.call("count", () -> count(table, arguments));
            System.out.println(counts);
        }
    }

    private static List<Long> count(ParameterTable table, String[] arguments) {
        FlatVectors zeros = FlatVectors.repeating(table, DType.BF16, ByteBuffer.allocate(1 << 16));
        try (KernelLibrary gpu = KernelLibrary.open(Placement.CUDA);
                SteelDecoder network = new SteelDecoder(gpu, table, TrainSpec.Precision.BF16_MIXED);
                DeviceVectors weights = network.bind(zeros)) {
            Decoder<?> decoder = new TorchDecoder(network, weights, 0);
            List<Long> counts = new ArrayList<>();
            counts.add(launches(() -> decoder.read(new int[Integer.parseInt(arguments[1])], -1, () -> false)));
            for (int i = 3; i < arguments.length; i++) {
                counts.add(step(decoder, Integer.parseInt(arguments[2]), Integer.parseInt(arguments[i])));
            }
            return counts;
        }
    }

    private static <S> long step(Decoder<S> decoder, int position, int rows) {
        List<S> open = new ArrayList<>();
        while (open.size() < rows) {
            S sequence = decoder.open(new int[position], position + 1, -1);
            for (int read = 0; read < position; ) {
                read += decoder.prefill(sequence, List.of(), () -> false).tokens();
            }
            open.add(sequence);
        }
        long launches = launches(() -> decoder.step(open, new int[rows], rows));
        open.forEach(decoder::discard);
        return launches;
    }

    private static long launches(Runnable work) {
        NativeLibrary standIn = NativeLibrary.getInstance("libcuda.so.1");
        standIn.getFunction("stand_in_reset_counters").invokeVoid(new Object[0]);
        work.run();
        return standIn.getFunction("stand_in_report")
                .invokeString(new Object[0], false)
                .lines()
                .map(line -> line.split(" ", 2))
                .filter(line -> line[1].startsWith("launches of "))
                .mapToLong(line -> (long) Double.parseDouble(line[0]))
                .sum();
    }
}
