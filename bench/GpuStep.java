import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.jna.NativeLibrary;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.id.RunId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.run.RunAssignment;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec.Kernels;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.plan.OverlapRule;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.train.RootListener;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.ops.run.files.RunRecipes;

/**
 * Counts a training step on the counting stand-in, and writes the counts to {@code counts.json}, for gpu_step.py.
 * Arguments: a folder with {@code small.json} and {@code llama.json}, the recipe, and settings as {@code key=value}.
 */
final class GpuStep {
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
        if (spec.objective() != null || !OverlapRule.overlapsUpdates(spec.train())) {
            throw new UnsupportedOperationException("Only pretraining with AdamW on train.device cuda is counted.");
        }
        Libtorch.choose(Placement.CUDA);
        Map<String, Object> counts = new HashMap<>();
        try (DeviceThread thread = DeviceThread.start(DeviceSettings.DEFAULT)) {
            counts.put("recipe", thread.call("count", this::countWorker));
            String llama = "model.config=" + folder.resolve("llama.json");
            counts.put("llama", thread.call("count", () -> countWorker(llama)));
        }
        RunSpec.Training small = read("model.config=" + folder.resolve("small.json"), "data.sequence_length=16");
        // The host's passes are the same with either set of kernels, and the stock ones need no compilation.
        counts.put("host", HostPasses.bytesPerElement(newRun(small).withKernels(Kernels.STOCK), small.cluster()));
        new ObjectMapper().writeValue(folder.resolve("counts.json").toFile(), counts);
    }

    private RunSpec.Training read(String... more) {
        List<String> options = new ArrayList<>(settings);
        options.addAll(List.of(more));
        return RunRecipes.reader().read(recipe, new Overrides(options, Map.of())).training();
    }

    private static RunSetup newRun(RunSpec.Training spec) {
        return RunAssignment.of(new RunId("count"), spec, "", Integer.MAX_VALUE, step -> false, 0, 1, 0).setup();
    }

    /** Counts the step of the worker with the most leaves, and one leaf that is neither rounded nor added. */
    private Map<String, Object> countWorker(String... more) {
        RunSpec.Training spec = read(more);
        List<String> unrounded = new ArrayList<>(List.of(more));
        unrounded.add("train.reduce_dtype=fp32");
        LeafRange range = RankPlan.of(spec.train().leaves(), spec.cluster().minWorkers()).ranges().stream()
                .reduce((most, other) -> other.size() > most.size() ? other : most)
                .orElseThrow();
        Map<String, Object> counts = new HashMap<>();
        counts.put("leaf", compute(newRun(read(unrounded.toArray(String[]::new))), new LeafRange(0, 1)));
        counts.put("step", compute(newRun(spec), range));
        counts.put("steps", spec.train().steps());
        counts.put("workers", spec.cluster().minWorkers());
        counts.put("leaves", range.size());
        counts.put("accumulate", spec.train().accumulate());
        counts.put("rows", spec.train().microBatch());
        counts.put("length", spec.data().sequenceLength());
        counts.put("heads", spec.model().spec().attention().heads());
        counts.put(
                "elements",
                ParameterTable.of(spec.model().spec()).vectors().stream()
                        .collect(Collectors.groupingBy(FlatVector::kind, Collectors.summingLong(FlatVector::length))));
        return counts;
    }

    /** Opens a run as a worker does, and counts some leaves. */
    private Map<String, Object> compute(RunSetup setup, LeafRange range) {
        // Frees the weights of the previous count.
        System.gc();
        int[] tokens = new Random(1)
                .ints(setup.train().leafSequences() * setup.sampleLength(), 0, setup.model().vocabSize())
                .toArray();
        try (KernelLibrary host = KernelLibrary.open();
                RunDevice device = RunDevice.open(host, setup, null, new OverlaidBuffers(folder), null)) {
            device.reserve();
            if (range.size() > 1) {
                // A run's first step also allocates and clears the partial sums.
                device.compute(1, range, leaf -> tokens, () -> false, RootListener.NONE);
            }
            NativeLibrary standIn = NativeLibrary.getInstance("libcuda.so.1");
            NativeLibrary traffic = NativeLibrary.getInstance("traffic");
            standIn.getFunction("stand_in_reset_counters").invokeVoid(new Object[0]);
            traffic.getFunction("start_counting_traffic").invokeVoid(new Object[0]);
            UpdateDeadline deadline = new UpdateDeadline();
            device.compute(1, range, leaf -> tokens, () -> false, deadline);
            traffic.getFunction("stop_counting_traffic").invokeVoid(new Object[0]);
            return Map.of(
                    "report", standIn.getFunction("stand_in_report").invokeString(new Object[0], false),
                    "kernels", device.fingerprint().kernelSet().key(),
                    "micro_batches_beside_update", deadline.started - 1);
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
            try (RandomAccessFile file = new RandomAccessFile(folder.resolve("gradient").toFile(), "rw")) {
                return file.getChannel().map(MapMode.READ_WRITE, 0, bytes).order(ByteOrder.LITTLE_ENDIAN);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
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
