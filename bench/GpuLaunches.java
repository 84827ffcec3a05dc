import com.sun.jna.NativeLibrary;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.cache.KvCache;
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

    private static List<Long> count(ParameterTable table, String[] arguments) throws IOException {
        FlatVectors zeros = sparseWeights(table, Path.of(arguments[0], "weights"));
        try (KernelLibrary gpu = KernelLibrary.open(Placement.CUDA);
                SteelDecoder network = new SteelDecoder(gpu, table, TrainSpec.Precision.BF16_MIXED);
                DeviceVectors weights = network.bind(zeros)) {
            Decoder<?> decoder = new TorchDecoder(network, weights, 0);
            List<Long> counts = new ArrayList<>();
            counts.add(launches(() -> decoder.prefillAll(new int[Integer.parseInt(arguments[1])], -1, () -> false)));
            for (int i = 3; i < arguments.length; i++) {
                counts.add(step(network, weights, Integer.parseInt(arguments[2]), Integer.parseInt(arguments[i])));
            }
            return counts;
        }
    }

    /** The counting stand-in never reads weights, so those in a sparse file take no memory. */
    private static FlatVectors sparseWeights(ParameterTable table, Path path) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            List<ByteBuffer> buffers = new ArrayList<>();
            for (FlatVector vector : table.vectors()) {
                long bytes = vector.length() * FlatVectors.type(vector, DType.BF16).bytes();
                buffers.add(file.getChannel().map(MapMode.READ_WRITE, 0, bytes).order(ByteOrder.LITTLE_ENDIAN));
            }
            return FlatVectors.filled(table, DType.BF16, buffers);
        }
    }

    private static long step(SteelDecoder network, DeviceVectors weights, int position, int rows) {
        List<KvCache> caches = Stream.generate(() -> network.cache(position + 1)).limit(rows).toList();
        network.prefill(new int[position], weights, caches.get(0), () -> false).close();
        caches.stream().skip(1).forEach(cache -> network.copyCachePrefix(caches.get(0), cache, position));
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, (long) rows * network.table().spec().vocabSize());
        long launches = launches(() -> network.decodeStep(new int[rows], weights, caches, rows, logits, () -> false));
        caches.forEach(KvCache::close);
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
