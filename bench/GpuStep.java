import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.jna.NativeLibrary;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.id.RunId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.run.RunAssignment;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.spec.TrainSpec.Kernels;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.SharedReadOnlyBuffer;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.plan.OverlapRule;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.train.RolloutCount;
import org.steelworks.gpu.train.RootListener;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubSettings;

/**
 * Counts a training step on the counting stand-in, and writes the counts to {@code counts.json}, for gpu_step.py.
 * Arguments: a folder with {@code small.json} and perhaps {@code llama.json}, the recipe, and settings as
 * {@code key=value}. The script's other options are system properties.
 */
final class GpuStep {
    private static final int MACHINE_GPUS = 8;

    /** The calls whose fastest gives the host's time. */
    private static final int TIMED_CALLS = 30;

    /** No further call is timed after this long. */
    private static final long TIMING_NS = 1_500_000_000L;

    /** The stand-in reads no weights, so they stay zero. */
    private static final StateSource ZEROS = new StateSource() {
        @Override
        public void read(Base base, Bucket bucket, ByteBuffer weights, ByteBuffer first, ByteBuffer second) {}

        @Override
        public String initialWeightsId() {
            return "zeros";
        }

        @Override
        public StateSource frozenBaseSource() {
            return this;
        }

        @Override
        public StateSource teacherSource() {
            return this;
        }
    };

    /** Whether only generation is counted. */
    private static final boolean DECODING = Boolean.getBoolean("decoding");

    /** The length of each example of a packed row. */
    private static final int EXAMPLE_TOKENS = Integer.getInteger("exampleTokens");

    /** The tokens with which all examples of SFT begin. They are not trained. */
    private static final int PREFIX_TOKENS = Integer.getInteger("prefixTokens");

    private static final Arithmetic ARITHMETIC =
            Arithmetic.valueOf(System.getProperty("arithmetic", Arithmetic.NEWEST.name()));

    private final Path folder;
    private final Path recipe;
    private final List<String> settings;

    private GpuStep(Path folder, Path recipe, List<String> settings) {
        this.folder = folder;
        this.recipe = recipe;
        this.settings = settings;
    }

    public static void main(String[] arguments) throws Exception {
        List<String> settings = List.of(arguments).subList(2, arguments.length);
        try {
            new GpuStep(Path.of(arguments[0]), Path.of(arguments[1]), settings).count();
        } catch (RecipeException | DeviceMissingException | UnsupportedOperationException e) {
            System.err.println(e.getMessage());
            System.exit(2);
        }
    }

    private void count() throws Exception {
        RunSpec.Training spec = read();
        requireCountable(spec);
        Libtorch.choose(Placement.CUDA);
        Map<String, Object> counts = new HashMap<>();
        try (DeviceThread thread = DeviceThread.start(DeviceSettings.DEFAULT)) {
            counts.put("recipe", thread.call("count", this::countWorker));
            if (Files.exists(folder.resolve("llama.json"))) {
                String llama = "model.config=" + folder.resolve("llama.json");
                counts.put("llama", thread.call("count", () -> countWorker(llama)));
            }
        }
        counts.put("host", DECODING ? Map.of() : countHostPasses(spec));
        new ObjectMapper().writeValue(folder.resolve("counts.json").toFile(), counts);
    }

    private static void requireCountable(RunSpec.Training spec) {
        TrainSpec train = spec.train();
        if (!OverlapRule.overlapsUpdates(train)) {
            throw new UnsupportedOperationException("Only runs with AdamW and on train.device cuda are counted.");
        }
        if (train.precision() != TrainSpec.Precision.BF16_MIXED) {
            throw new UnsupportedOperationException(
                    "The rates are those of bf16 products. Set train.precision to bf16-mixed.");
        }
        if (train.distill().filter(DistillSpec::samplesAnswers).isPresent()) {
            throw new UnsupportedOperationException("The answers of distill.on_policy are not counted. Set it to 0,"
                    + " and count the student's generation with a GRPO recipe and --decoding.");
        }
        if (DECODING && !spec.kind().hasRewards()) {
            throw new UnsupportedOperationException(
                    "--decoding needs a GRPO recipe, such as bench/gpu_recipes/decode.yaml.");
        }
    }

    /** The host's passes are the same for every objective and set of kernels. The stock ones need no compilation. */
    private Object countHostPasses(RunSpec.Training spec) throws Exception {
        RunSetup small = new RunSetup(
                new RunId("count"),
                ModelConfigReader.read(folder.resolve("small.json")),
                spec.train()
                        .withMicroBatching(
                                spec.train().precision(), spec.train().microBatch(), 0)
                        .mapDistill(distill -> null)
                        .withKernels(Kernels.STOCK)
                        .withSteps(Integer.MAX_VALUE),
                16,
                "",
                "",
                Integer.MAX_VALUE,
                0);
        return HostPasses.bytesPerElement(small, workers(spec), spec.cluster().replicas());
    }

    /** The run takes as many of a machine's GPUs as it can. */
    private static int workers(RunSpec.Training spec) {
        int usable = Math.min(Math.min(spec.cluster().maxWorkers(), spec.train().leaves()), MACHINE_GPUS);
        return Math.max(spec.cluster().minWorkers(), usable);
    }

    private RunSpec.Training read(String... more) {
        List<String> options = new ArrayList<>(List.of("train.device=cuda"));
        options.addAll(settings);
        options.addAll(List.of(more));
        return new RecipeReader(GpuStep::config)
                .withHub(Hub.cacheOnly(HubSettings.ofProcess()))
                .read(recipe, new Overrides(options, Map.of()))
                .training();
    }

    private static ModelSpec config(Path model) {
        try {
            return ModelConfigReader.read(Files.isDirectory(model) ? model.resolve("config.json") : model);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static RunSetup newRun(RunSpec.Training spec) {
        // A run learns the length of its samples when it encodes them.
        int row = spec.data().sequenceLength() + 1;
        int length =
                switch (spec.kind()) {
                    case DPO -> PairSample.length(row);
                    case GRPO -> PromptSample.length(spec.objective().grpo().promptTokens(), 0);
                    default -> row;
                };
        RunSpec.Training encoded = spec.objective() == null
                ? spec
                : spec.withTraining(spec.train(), spec.objective().withSampleLength(length));
        return RunAssignment.of(new RunId("count"), encoded, "", Integer.MAX_VALUE, step -> false, 0, 1, 0)
                .setup()
                .withArithmetic(ARITHMETIC);
    }

    /** Counts the step of the worker with the most leaves, and one leaf that is neither rounded nor added. */
    private Map<String, Object> countWorker(String... more) throws IOException {
        RunSpec.Training spec = read(more);
        TrainSpec train = spec.train();
        List<String> options = new ArrayList<>(List.of(more));
        Map<String, Object> counts = new HashMap<>();
        if (spec.kind().hasRewards()) {
            counts.put("rollouts", RolloutCount.of(newRun(spec), ZEROS, !DECODING, work -> count(work, work, () -> 0)));
            if (DECODING) {
                return counts;
            }
            // The copies and sums of a step do not depend on the size of its micro-batches.
            options.addAll(List.of(
                    "grpo.new_tokens=1",
                    "train.micro_batch=1",
                    "train.accumulate=" + train.accumulate(),
                    "train.global_batch=" + train.leaves() * train.accumulate()));
        }
        LeafRange range = RankPlan.of(train.leaves(), workers(spec)).ranges().stream()
                .reduce((most, other) -> other.size() > most.size() ? other : most)
                .orElseThrow();
        counts.put("step", compute(read(options.toArray(String[]::new)), range, false));
        options.add("train.reduce_dtype=fp32");
        counts.put("leaf", compute(read(options.toArray(String[]::new)), new LeafRange(0, 1), true));
        ModelSpec model = spec.model().spec();
        int sequences = spec.traits().sequencesPerSample();
        counts.put("steps", train.steps());
        counts.put("workers", workers(spec));
        counts.put("leaves", range.size());
        counts.put("accumulate", train.accumulate());
        counts.put("rows", train.microBatch() * sequences);
        counts.put("length", spec.data().sequenceLength());
        counts.put(
                "tokens", (long) train.globalBatch() * sequences * spec.data().sequenceLength());
        counts.put("example_tokens", exampleTokens(spec));
        counts.put("attention", attention(model, model.hasLora() ? model.lora().frozenLayers(model) : 0));
        counts.put(
                "teacher_attention",
                train.distill().map(distill -> attention(distill.teacher(), 0)).orElse(List.of()));
        counts.put(
                "elements",
                ParameterTable.of(spec.model().spec()).vectors().stream()
                        .collect(Collectors.groupingBy(FlatVector::kind, Collectors.summingLong(FlatVector::length))));
        return counts;
    }

    /** Describes the layers with attention, from a first layer on. A window of 0 is none. */
    private static List<Map<String, Integer>> attention(ModelSpec model, int firstLayer) {
        return IntStream.range(firstLayer, model.layers())
                .filter(layer -> Block.mixer(model, layer).core() == Block.Core.ATTENTION)
                .mapToObj(layer -> Map.of(
                        "heads", model.attention().heads(),
                        "head_size", model.attentionOf(layer).headSize(),
                        "window", model.windowOf(layer)))
                .toList();
    }

    private static int exampleTokens(RunSpec.Training spec) {
        int length = spec.data().sequenceLength();
        return spec.kind().imitatesAnswers() && spec.examples().packed() ? Math.min(length, EXAMPLE_TOKENS) : length;
    }

    /** Opens a run as a worker does, and counts some leaves. */
    private Map<String, Object> compute(RunSpec.Training spec, LeafRange range, boolean timed) {
        RunSetup setup = newRun(spec);
        // Frees the weights of the previous count.
        System.gc();
        Random random = new Random(1);
        int[] tokens = IntStream.range(0, setup.train().leafSequences())
                .flatMap(row -> IntStream.of(sample(setup, exampleTokens(spec), random)))
                .toArray();
        try (KernelLibrary host = KernelLibrary.open();
                RunDevice device =
                        RunDevice.open(host, setup, ZEROS, new OverlaidBuffers(folder), RolloutCount.rewards(setup))) {
            device.reserve();
            UpdateDeadline deadline = new UpdateDeadline();
            CopyClock copies = new CopyClock();
            Runnable uncounted = () -> device.compute(1, range, leaf -> tokens, () -> false, copies);
            Runnable counted = () -> {
                device.invalidateWeights();
                device.compute(1, range, leaf -> tokens, () -> false, deadline);
            };
            Map<String, Object> counts = count(uncounted, counted, timed ? () -> copies.totalNs : null);
            counts.put("kernels", device.fingerprint().kernelSet().key());
            counts.put("micro_batches_beside_update", Math.max(0, deadline.started / passesPerMicroBatch(setup) - 1));
            return counts;
        }
    }

    /** A micro-batch that generates waits for the weights once more. */
    private static int passesPerMicroBatch(RunSetup setup) {
        return setup.traits().hasRollouts() ? 2 : 1;
    }

    /** Returns a sample of the full length, all of whose tokens after a prefix are trained. */
    private static int[] sample(RunSetup setup, int exampleTokens, Random random) {
        Supplier<IntStream> ids =
                () -> random.ints(setup.sequenceLength() + 1, 0, setup.model().vocabSize());
        Supplier<int[]> row = () -> ids.get().map(MarkedToken::target).toArray();
        return switch (setup.traits().kind()) {
            case SFT -> packed(row.get(), exampleTokens);
            case DPO -> PairSample.of(row.get(), row.get());
            case GRPO -> PromptSample.of(new int[1], "", setup.sampleLength());
            default -> ids.get().toArray();
        };
    }

    /** Divides a row into examples. The row's last token is only a target. */
    private static int[] packed(int[] row, int exampleTokens) {
        for (int start = 0; start < row.length - 1; start += exampleTokens) {
            Arrays.fill(row, start, Math.min(row.length, start + PREFIX_TOKENS), MarkedToken.context(0));
            row[start] = MarkedToken.withExampleStart(row[start]);
        }
        return row;
    }

    /**
     * Times some work on the host, and then counts it.
     *
     * @param copiesNs the time so far that is no part of the launches, or null if the time is not needed
     */
    private static Map<String, Object> count(Runnable timed, Runnable counted, LongSupplier copiesNs) {
        // The first call loads the weights and prepares kernels, which can take longer than all of TIMING_NS.
        timed.run();
        List<Path> autogradThreads = autogradThreads();
        LongSupplier clockNs = () -> launchNs(autogradThreads) - copiesNs.getAsLong();
        double seconds = copiesNs == null ? 0 : Double.POSITIVE_INFINITY;
        long endNs = System.nanoTime() + TIMING_NS;
        for (int call = 0; copiesNs != null && call < TIMED_CALLS && System.nanoTime() < endNs; call++) {
            long startNs = clockNs.getAsLong();
            timed.run();
            seconds = Math.min(seconds, (clockNs.getAsLong() - startNs) / 1e9);
        }
        NativeLibrary standIn = NativeLibrary.getInstance("libcuda.so.1");
        NativeLibrary traffic = NativeLibrary.getInstance("traffic");
        standIn.getFunction("stand_in_reset_counters").invokeVoid(new Object[0]);
        traffic.getFunction("start_counting_traffic").invokeVoid(new Object[0]);
        counted.run();
        traffic.getFunction("stop_counting_traffic").invokeVoid(new Object[0]);
        String report = standIn.getFunction("stand_in_report").invokeString(new Object[0], false);
        return new HashMap<>(Map.of("report", report, "host_seconds", seconds));
    }

    /**
     * The CPU time of the calling thread and of autograd's threads, which launch the kernels. Unlike the wall time, it
     * does not include waiting for a busy CPU.
     */
    private static long launchNs(List<Path> autogradThreads) {
        long ns = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        for (Path thread : autogradThreads) {
            ns += Long.parseLong(readOfThread(thread, "schedstat").split(" ")[0]);
        }
        return ns;
    }

    /** The first backward pass starts these threads. */
    private static List<Path> autogradThreads() {
        return Stream.of(new File("/proc/self/task").listFiles())
                .map(File::toPath)
                .filter(thread -> readOfThread(thread, "comm").startsWith("pt_autograd"))
                .toList();
    }

    /** Returns an empty text if the thread has ended. */
    private static String readOfThread(Path thread, String file) {
        try {
            return Files.readString(thread.resolve(file));
        } catch (IOException e) {
            if (Files.exists(thread)) {
                throw new UncheckedIOException(e);
            }
            return "";
        }
    }

    /** Times the copies of gradients to the host, which the stand-in makes itself. They are no launches. */
    private static final class CopyClock implements RootListener {
        private long startNs;
        private long totalNs;

        @Override
        public void onLeafGradient(DeviceVectors gradient, int section) {
            startNs = launchNs(List.of());
        }

        @Override
        public void onRoot(LeafTree.Node root, int section) {
            totalNs += launchNs(List.of()) - startNs;
        }
    }

    /** Counts the micro-batches that start before a worker would wait for the end of its update. */
    private static final class UpdateDeadline implements RootListener {
        private int started;
        private boolean reached;

        @Override
        public void onRoot(LeafTree.Node root, int section) {}

        @Override
        public void beforeForward(int section) {
            started += section == 0 && !reached ? 1 : 0;
        }

        @Override
        public void beforeHostGradients() {
            reached = true;
        }
    }

    /** Every gradient is zero, so all buffers map the same file, and take only the memory of the largest. */
    private record OverlaidBuffers(Path folder) implements BufferSource {
        @Override
        public ByteBuffer allocate(long bytes) {
            try (RandomAccessFile file =
                    new RandomAccessFile(folder.resolve("gradient").toFile(), "rw")) {
                return file.getChannel().map(MapMode.READ_WRITE, 0, bytes).order(ByteOrder.LITTLE_ENDIAN);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** The frozen weights that a GPU leaves on the host are zeros too. */
        @Override
        public SharedReadOnlyBuffer sharedReadOnly(String name, long bytes, SharedReadOnlyBuffer.Filler filler) {
            ByteBuffer zeros = allocate(bytes);
            return new SharedReadOnlyBuffer() {
                @Override
                public ByteBuffer bytes() {
                    return zeros;
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public boolean isShared(ByteBuffer buffer) {
            return false;
        }

        @Override
        public boolean hasSharedCapacity(long bytes) {
            return false;
        }

        @Override
        public void invalidate(ByteBuffer buffer) {}
    }
}
