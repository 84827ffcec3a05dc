package org.steelworks.ops.run.plan;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.id.RunId;
import org.steelworks.core.model.HostPlan;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.plan.NetworkPlan;
import org.steelworks.gpu.plan.ThroughputPlan;
import org.steelworks.gpu.plan.ThroughputPlan.BenchmarkShape;
import org.steelworks.gpu.plan.ThroughputPlan.Times;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.gpu.train.StepSpecs;
import org.steelworks.gpu.train.TrainStep;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.platform.machine.CudaDevices;
import org.steelworks.ops.run.finetune.Workload;

/**
 * Estimates this machine's training speed by running a few steps of shallow versions of a run's model on random tokens.
 */
public final class ThroughputProbe {
    /** The steps per measurement. The first is a warm-up, and the result is the median of the rest. */
    private static final int STEPS = 4;
    /**
     * The maximum depth of the deeper probe model. The per-layer time is a small difference between two measurements,
     * so more layers reduce its noise.
     */
    private static final int MAX_LAYERS = 6;

    private static final long MAX_LAYER_PARAMETERS = 20_000_000;

    /** The maximum number of concurrent probes. Each needs the memory of a few layers. */
    private static final int MAX_CONCURRENT_PROBES = 4;

    private static final int MAX_REPEATS = 3;

    private static final long SEED = 1;

    private final RunSpec.Training run;
    private final Workload workload;
    /** The training spec, with batch sizes that count each completion as a row. */
    private final TrainSpec train;

    private final BenchmarkShape shape;
    private final int concurrency;
    private Times times;
    /** The time for all answers of one micro-batch; 0 unless the run generates. */
    private final double generationSeconds;

    /** Runs the measurement, which takes a few seconds and the memory of a few layers. */
    public ThroughputProbe(RunSpec.Training run, Workload workload) {
        this(run, workload, 1);
    }

    /** @param workers the number of workers that will share this machine's caches and memory bandwidth */
    public ThroughputProbe(RunSpec.Training run, Workload workload, int workers) {
        this.run = run;
        this.workload = workload;
        this.train = run.kind().isFineTuning()
                ? run.train().withRowsPerSample(run.traits().sequencesPerSample())
                : run.train();
        // GRPO trains on one prompt's answers at a time, however many it generates together.
        TrainSpec pass = run.kind().readsPromptsOnly() && train.device() == TrainSpec.Device.CUDA
                ? train.withBatch(
                        run.traits().sequencesPerSample(), run.traits().sequencesPerSample())
                : train;
        this.shape = BenchmarkShape.of(pass, run.model().spec(), workload.length());
        int maxConcurrency =
                Runtime.getRuntime().availableProcessors() / run.cluster().threadsPerWorker();
        this.concurrency = train.device() == TrainSpec.Device.CUDA
                ? 1
                : Math.max(1, Math.min(Math.min(workers, MAX_CONCURRENT_PROBES), maxConcurrency));
        this.times = measureConcurrently();
        this.generationSeconds = GenerationProbe.measure(run, workload, shape);
    }

    /** Runs the measurement for a command that starts workers afterwards. See {@link ChildTasks#beforeWorkers}. */
    public static ThroughputProbe beforeWorkers(RunSpec.Training run, Workload workload) {
        try {
            return ChildTasks.beforeWorkers(run.train().device() == TrainSpec.Device.CUDA)
                    .run(new Measure(run, workload));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private record Measure(RunSpec.Training spec, Workload workload) implements ChildTask<ThroughputProbe> {
        @Override
        public Kind kind() {
            return Kind.JOB;
        }

        @Override
        public String activity() {
            return "measuring the step time";
        }

        @Override
        public ThroughputProbe run(TaskProgress progress) {
            return new ThroughputProbe(spec, workload);
        }
    }

    /** Repeats a multi-threaded CPU measurement until it stops improving. While the JIT compiler or another program takes a core, a multi-threaded step can be several times slower. */
    public ThroughputProbe repeatUntilStable() {
        if (train.device() != TrainSpec.Device.CUDA && run.cluster().threadsPerWorker() > 1) {
            times = times.fastestOfRepeats(this::measureConcurrently, MAX_REPEATS);
        }
        return this;
    }

    /** Runs {@code concurrency} probes concurrently to simulate contention between workers, and returns their mean times. */
    private Times measureConcurrently() {
        List<DeviceThread> devices = new ArrayList<>();
        try {
            while (devices.size() < concurrency) {
                devices.add(DeviceThread.start(
                        Placement.of(run.train().device()),
                        new DeviceSettings(run.cluster().threadsPerWorker(), 1)));
            }
            List<CompletableFuture<Times>> others = devices.stream()
                    .skip(1)
                    .map(device -> device.submit("measure steps", this::measure))
                    .toList();
            Times first = devices.get(0).call("measure steps", this::measure);
            List<Times> all = Stream.concat(Stream.of(first), others.stream().map(CompletableFuture::join))
                    .toList();
            return new Times(
                    mean(all, Times::baseline),
                    mean(all, Times::twoLayers),
                    mean(all, Times::largeVocab),
                    mean(all, Times::twoLeaves));
        } finally {
            devices.forEach(DeviceThread::close);
        }
    }

    private static double mean(List<Times> all, ToDoubleFunction<Times> seconds) {
        return all.stream().mapToDouble(seconds).average().orElseThrow();
    }

    private Times measure() throws IOException, InterruptedException {
        ModelSpec model = run.model().spec();
        LayerType common = LayerSamples.commonestType(model);
        ModelSpec oneLayer = LayerSamples.ofType(model, common, 1, shape.smallVocab());
        int layers = deepProbeLayers(model);
        try (KernelLibrary library = KernelLibrary.open()) {
            double oneLayerSeconds = seconds(library, oneLayer, 1);
            double deepSeconds = seconds(library, LayerSamples.ofType(model, common, layers, shape.smallVocab()), 1);
            Times times = new Times(
                    oneLayerSeconds,
                    oneLayerSeconds + (deepSeconds - oneLayerSeconds) / (layers - 1),
                    seconds(library, LayerSamples.ofType(model, common, 1, shape.largeVocab()), 1),
                    seconds(library, oneLayer, 2));
            Map<LayerType, Double> extraSeconds = new EnumMap<>(Map.of(common, 0.0));
            for (LayerType type : LayerSamples.counts(model).keySet()) {
                if (type != common) {
                    ModelSpec other = LayerSamples.ofType(model, type, 1, shape.smallVocab());
                    extraSeconds.put(type, seconds(library, other, 1) - oneLayerSeconds);
                }
            }
            return times.withSlowerLayers(LayerSamples.mean(model, extraSeconds::get));
        }
    }

    /** The probes have no teacher, whose time follows from its FLOPs. They keep the stock kernels of a run with one. */
    private static TrainSpec studentAlone(TrainSpec train) {
        if (train.distill().isEmpty()) {
            return train;
        }
        return train.mapDistill(distill -> null)
                .withKernels(train.kernels() == TrainSpec.Kernels.LIBTORCH ? train.kernels() : TrainSpec.Kernels.STOCK);
    }

    private static int deepProbeLayers(ModelSpec model) {
        ModelSpec layer = LayerSamples.ofType(model.base(), LayerSamples.commonestType(model), 1, 1);
        long affordableLayers =
                1 + MAX_LAYER_PARAMETERS / ParameterTable.of(layer).elements();
        return (int) Math.max(2, Math.min(affordableLayers, Math.min(MAX_LAYERS, model.layers())));
    }

    private double seconds(KernelLibrary library, ModelSpec model, int leaves)
            throws IOException, InterruptedException {
        TrainSpec probe = studentAlone(run.train()).withBatch(leaves * shape.sequences(), shape.sequences());
        ProbeRows rows = ProbeRows.of(run, workload, shape);
        RunSetup setup = new RunSetup(new RunId("pace"), model, probe, shape.length(), "", "", 1, 0, rows.objective())
                .withArithmetic(workload.arithmetic());
        int[] tokens = rows.tokens(model.vocabSize(), SEED);
        RepeatingWeights weights = new RepeatingWeights(ParameterTable.of(model), SEED);
        // Only a GPU needs its self-test here, which chooses its kernels.
        try (RunDevice device = train.device() == TrainSpec.Device.CUDA
                ? RunDevice.open(library, setup, weights, BufferSource.PRIVATE, null)
                : new RunDevice(library, library, setup, weights, BufferSource.PRIVATE, null)) {
            TrainStep step =
                    new TrainStep(device, StepSpecs.of(setup, device.memory().buckets()));
            step.load(Base.initial());
            long[] durationsNs = new long[STEPS];
            for (int i = 0; i < STEPS; i++) {
                long startNs = System.nanoTime();
                step.run(i + 1L, i, leaf -> tokens);
                durationsNs[i] = System.nanoTime() - startNs;
            }
            Arrays.sort(durationsNs, 1, STEPS);
            return durationsNs[STEPS / 2] / 1e9;
        }
    }

    /**
     * Estimates the run's duration, assuming that no completion ends early.
     *
     * @param network null to leave out the transfers between machines
     */
    public ThroughputPlan plan(WorkerLayout layout, NetworkPlan network) {
        return plan(layout, network, null);
    }

    /**
     * Estimates the run's duration with the given leaf ranges.
     *
     * @param ranks null to divide the leaves evenly
     */
    public ThroughputPlan plan(WorkerLayout layout, NetworkPlan network, RankPlan ranks) {
        int workers = layout.activeWorkers(run);
        int localWorkers = Math.min(workers, layout.workersPerMachine());
        boolean cuda = train.device() == TrainSpec.Device.CUDA;
        int busyCores = cuda ? localWorkers : localWorkers * run.cluster().threadsPerWorker();
        double slowdown = Math.max(
                1, busyCores / (cuda ? Math.max(1, CudaDevices.detect().names().size()) : layout.usableCores()));
        ThroughputPlan pace = ThroughputPlan.of(
                run.model().spec(),
                train,
                workload.length(),
                workload.computed(),
                shape,
                times,
                workers,
                layout.replicas(run),
                1 / slowdown,
                new ThroughputPlan.Validation(workload.validationBatches(), workload.validationLength()));
        if (run.traits().needsReferenceModel()) {
            pace = pace.withReferencePass(train.steps());
        }
        long evenLeaves = (train.leaves() + (long) workers - 1) / workers;
        long leaves = ranks == null ? evenLeaves : ranks.maxLeaves();
        pace = pace.withExtraLeafTime(train.accumulate() * generationSeconds * slowdown, evenLeaves, train.steps());
        if (workload.sampled() != null && workload.sampled().inValidation()) {
            pace = pace.withValidationLikeTraining(train, (workload.validationBatches() + workers - 1L) / workers);
        }
        pace = pace.withExtraStepTime((leaves - evenLeaves) * pace.leafSeconds(), train.steps());
        if (cuda) {
            // The probe's one worker had the host's bandwidth to itself.
            double shared = WorkerNeeds.hostPlan(run, workers, localWorkers, 0)
                    .idleSeconds(
                            pace.leafSeconds() / train.accumulate(), HostPlan.bytesPerSecond(layout.machineGpus()));
            double alone = pace.stepSeconds() - leaves * pace.leafSeconds();
            pace = pace.withExtraStepTime(localWorkers > 1 ? Math.max(0, shared - alone) : 0, train.steps());
        }
        if (network != null && layout.machines() > 1) {
            double networkSeconds = network.addedSeconds(
                    ranks == null ? layout.traffic(run) : layout.traffic(run, ranks),
                    pace.stepSeconds(),
                    leaves * train.accumulate(),
                    busyCores,
                    layout.usableCores());
            pace = pace.withExtraStepTime(networkSeconds, train.steps());
        }
        // as in the metrics of a run, a row counts as data.sequence_length tokens
        double tokens = (double) train.globalBatch() * run.data().sequenceLength();
        return new ThroughputPlan(
                pace.stepSeconds(),
                tokens / pace.stepSeconds(),
                pace.validationSeconds(),
                pace.totalSeconds(),
                pace.leafSeconds());
    }
}
