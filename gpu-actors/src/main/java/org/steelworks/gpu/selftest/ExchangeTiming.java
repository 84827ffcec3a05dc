package org.steelworks.gpu.selftest;

import static org.steelworks.gpu.selftest.StepPart.WORKERS;
import static org.steelworks.gpu.selftest.TrainingRate.STEEL_LLM;

import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientSumTransfer;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.optim.AdamWChoice;
import org.steelworks.gpu.optim.Optimizer;
import org.steelworks.gpu.optim.UpdatePlan;
import org.steelworks.gpu.reduce.BucketReducer;
import org.steelworks.gpu.reduce.ReducedMemory;
import org.steelworks.gpu.reduce.RootMemory;
import org.steelworks.gpu.selftest.StepPart.Unit;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.PinnedMemory;

/**
 * Times the parts of Steel-LLM's step outside the passes: leaf sums, copies between host and device, and the host's
 * sums and update. Gradients are summed in bf16. It times a sample of the model, which takes 2 GB of host memory and
 * exceeds a CPU's cache, and scales the results. One worker runs alone, so nothing competes for the buses. Device thread
 * only.
 */
public final class ExchangeTiming {
    private static final ParameterTable WHOLE = ParameterTable.of(STEEL_LLM);
    private static final ParameterTable SAMPLE = ParameterTable.of(STEEL_LLM.withSize(1, 8192));
    private static final DType SUMS = DType.BF16;
    private static final TrainSpec.Optimizer ADAMW = new TrainSpec.Optimizer(3e-4, 0.9, 0.95, 1e-8, 0.05, List.of(), 1);

    /** Per parameter, a leaf's fp32 gradient is read and written as bf16, which is then added to the sum. */
    private static final int LEAF_SUM_BYTES = 4 + 2 + 3 * 2;

    /** Per parameter, the gradient is read, three fp32 values are read and written, and a bf16 weight is written. */
    private static final int UPDATE_BYTES = 2 + 3 * 2 * 4 + 2;

    private final KernelLibrary host;
    private final KernelLibrary device;
    private final TrainSpec.Precision precision;
    private final DeviceClock clock;
    private final BucketPlan buckets = BucketPlan.of(SAMPLE, ADAMW.name());

    /** @param nanoTime a monotonic clock in nanoseconds */
    public ExchangeTiming(
            KernelLibrary host, KernelLibrary device, TrainSpec.Precision precision, LongSupplier nanoTime) {
        this.host = host;
        this.device = device;
        this.precision = precision;
        this.clock = new DeviceClock(device, nanoTime);
    }

    /** The threads with which the host's parts are timed. */
    public static int hostThreads() {
        return Math.min(ClusterSpec.CUDA_THREADS, Runtime.getRuntime().availableProcessors());
    }

    /** Returns the parts, scaled to a worker's share of the whole model. */
    public List<StepPart> parts() {
        RunMemory memory = new RunMemory(SAMPLE, buckets, precision);
        RootMemory roots = new RootMemory(buckets, SUMS, BufferSource.PRIVATE);
        FlatVectors root = roots.newGradient(SAMPLE);
        int threadsBefore = host.threads();
        DeviceThread.setNumThreads(hostThreads());
        try {
            return Stream.concat(
                            deviceParts(memory.computeWeights(), root).stream(),
                            Stream.of(hostSums(roots, root), hostUpdate(memory, root)))
                    .toList();
        } finally {
            DeviceThread.setNumThreads(threadsBefore);
        }
    }

    private List<StepPart> deviceParts(FlatVectors hostWeights, FlatVectors root) {
        GradientSumTransfer transfer = new GradientSumTransfer(device, SAMPLE, SUMS, BufferSource.PRIVATE);
        try (PinnedMemory pages = PinnedMemory.of(device.memory().placement());
                SteelDecoder decoder = new SteelDecoder(device, SAMPLE, precision);
                DeviceVectors weights = decoder.bindWithoutLoading(hostWeights);
                DeviceVectors leaf = decoder.deviceOnlyGradient();
                DeviceVectors sum = transfer.bf16SumLike(leaf)) {
            hostWeights.buffers().forEach(pages::pin);
            root.buffers().forEach(pages::pin);
            int additions = StepPart.MICRO_BATCHES - 1;
            double sums =
                    clock.seconds(additions, () -> eachSection(section -> transfer.transfer(leaf, sum, section, true)));
            double up = clock.seconds(1, () -> {
                weights.markStale();
                weights.load();
            });
            double down = clock.seconds(1, () -> eachSection(section -> sum.store(section, root)));
            return List.of(
                    scaled(
                            "leaf_sums",
                            "leaf sums",
                            sums,
                            table -> (double) additions * LEAF_SUM_BYTES * table.elements()),
                    scaled("copy_up", "copy of the weights to the GPU", up, this::weightBytes),
                    scaled(
                            "copy_down",
                            "copy of the gradient to the host",
                            down,
                            table -> (double) SUMS.bytes() * table.elements()));
        }
    }

    private double weightBytes(ParameterTable table) {
        DType matrixType = precision == TrainSpec.Precision.FP32 ? DType.F32 : DType.BF16;
        return table.vectors().stream()
                .mapToDouble(vector -> (double) vector.length()
                        * FlatVectors.type(vector, matrixType).bytes())
                .sum();
    }

    /** A worker adds all workers' roots for its share of the buckets, and writes the mean. */
    private StepPart hostSums(RootMemory roots, FlatVectors ownRoot) {
        LeafTree tree = new LeafTree(WORKERS);
        List<ExchangePlan.Root> gathered = ExchangePlan.roots(
                tree,
                IntStream.range(0, WORKERS)
                        .mapToObj(leaf -> new LeafRange(leaf, leaf + 1))
                        .toList());
        roots.putLocal(gathered.get(0).node(), ownRoot);
        try (ReducedMemory reduced = new ReducedMemory(buckets, roots, BufferSource.PRIVATE);
                BucketReducer reducer = new BucketReducer(tree, roots, reduced, hostThreads())) {
            double seconds = clock.seconds(1, () -> eachBucket(bucket -> reducer.reduce(bucket, gathered, 0)));
            return scaled(
                            "host_sums",
                            "sums on the host",
                            seconds,
                            table -> (WORKERS + 1.0) * SUMS.bytes() * table.elements())
                    .times(1.0 / WORKERS);
        }
    }

    private StepPart hostUpdate(RunMemory memory, FlatVectors gradient) {
        UpdatePlan plan = UpdatePlan.of(SAMPLE, buckets, ADAMW);
        Optimizer.Step clipped = new Optimizer.Step(3e-4, 0.5f, 0);
        IntFunction<Optimizer.BucketState> states =
                bucket -> Optimizer.BucketState.of(memory, bucket, gradient.bytes(buckets.bucket(bucket)));
        AdamWChoice.awaitBest();
        double seconds;
        try (Optimizer optimizer = new Optimizer(host, host, ADAMW, precision, Arithmetic.NEWEST)) {
            seconds = clock.seconds(
                    1, () -> eachBucket(bucket -> optimizer.update(new int[] {bucket}, states, clipped, plan)));
        }
        return scaled("host_update", "update on the host", seconds, table -> (double) UPDATE_BYTES * table.elements())
                .times((double) ClusterSpec.CUDA_REPLICAS / WORKERS);
    }

    /** Scales the sample's time by the bytes that the part moves for a model. */
    private static StepPart scaled(
            String name, String description, double seconds, ToDoubleFunction<ParameterTable> bytes) {
        return new StepPart(name, description, seconds, bytes.applyAsDouble(SAMPLE), Unit.BYTES)
                .times(bytes.applyAsDouble(WHOLE) / bytes.applyAsDouble(SAMPLE));
    }

    private static void eachSection(IntConsumer work) {
        IntStream.range(0, SAMPLE.sections()).forEach(work);
    }

    private void eachBucket(IntConsumer work) {
        IntStream.range(0, buckets.size()).forEach(work);
    }
}
