import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.optim.AdamWChoice;
import org.steelworks.gpu.optim.Optimizer;
import org.steelworks.gpu.optim.UpdatePlan;
import org.steelworks.gpu.selftest.TrainingRate;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.ops.platform.machine.CompilerDirectives;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * Times AdamW with clipping, a bf16 gradient and bf16 weights on 100 M parameters, beside libtorch's update.
 *
 * <p>Run it with the class path of a build: {@code java -cp CLASS_PATH bench/UpdateSpeed.java THREADS}.
 */
public final class UpdateSpeed {
    private static final int ROUNDS = 15;
    private static final TrainSpec.Precision PRECISION = TrainSpec.Precision.BF16_MIXED;
    private static final TrainSpec.Optimizer ADAMW = new TrainSpec.Optimizer(3e-4, 0.9, 0.95, 1e-8, 0.05, List.of(), 1);

    private UpdateSpeed() {}

    public static void main(String[] arguments) throws Exception {
        int threads = Integer.parseInt(arguments[0]);
        if (arguments.length == 1) {
            System.exit(runAsWorker(threads));
        }
        CompilerDirectives.applyBesideWorkers();
        try (DeviceThread device = DeviceThread.start(new DeviceSettings(threads, 1))) {
            System.out.println(device.call("time the updates", UpdateSpeed::measure));
        }
    }

    /** Runs this file again with a worker's JVM flags and allocator settings. */
    private static int runAsWorker(int threads) throws Exception {
        String file = System.getProperty("jdk.launcher.sourcefile");
        ProcessBuilder child = new ProcessBuilder(WorkerJvm.command(512, 4096, List.of(), file)).inheritIO();
        child.command().addAll(List.of(Integer.toString(threads), "child"));
        child.environment().putAll(WorkerJvm.environment(threads));
        return child.start().waitFor();
    }

    private static String measure() {
        ParameterTable table = ParameterTable.of(TrainingRate.STEEL_LLM.withSize(3, 2048));
        BucketPlan buckets = BucketPlan.of(table, ADAMW.name());
        UpdatePlan plan = UpdatePlan.of(table, buckets, ADAMW);
        RunMemory memory = new RunMemory(table, buckets, PRECISION);
        FlatVectors gradient = FlatVectors.zerosOfType(table, DType.BF16, BufferSource.PRIVATE);
        SplittableRandom random = new SplittableRandom(1);
        for (ByteBuffer values : gradient.buffers()) {
            while (values.hasRemaining()) {
                values.putShort(Bfloat16.of(random.nextInt() * 0x1p-41f));
            }
        }
        int lanes = AdamWChoice.awaitBest();
        double[][] seconds = new double[2][ROUNDS];
        try (KernelLibrary host = KernelLibrary.open();
                Optimizer libtorch = new Optimizer(host, host, ADAMW, PRECISION, Arithmetic.V4);
                Optimizer exact = new Optimizer(host, host, ADAMW, PRECISION, Arithmetic.NEWEST)) {
            for (int turn = 0; turn < 2 * ROUNDS; turn++) {
                long start = System.nanoTime();
                for (int b = 0; b < buckets.size(); b++) {
                    var state = Optimizer.BucketState.of(memory, b, gradient.bytes(buckets.bucket(b)));
                    (turn % 2 == 0 ? libtorch : exact)
                            .update(new int[] {b}, bucket -> state, new Optimizer.Step(3e-4, 0.5f, turn), plan);
                }
                seconds[turn % 2][turn / 2] = (System.nanoTime() - start) / 1e9;
            }
        }
        double before = median(seconds[0]);
        double now = median(seconds[1]);
        return "%,d parameters, %d lanes: libtorch %.3f s, Steelworks %.3f s, %.2f times as fast"
                .formatted(table.elements(), lanes, before, now, before / now);
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
