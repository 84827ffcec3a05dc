package org.steelworks.ops.workflow.finetune;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.GpuStepTimeEstimate;
import org.steelworks.ops.run.plan.ThroughputProbe;
import org.steelworks.ops.run.plan.WorkerLayout;

/** Applies step shapes to a recipe draft, and finds their time and memory on the training hardware. */
final class StepCosts implements FinetuneRule.Machine {
    /**
     * Corrects the probe's step time, which is too low: it omits waiting for the node, and its few layers stay in the
     * CPU cache.
     */
    private static final double PROBE_CORRECTION = 1.15;

    /** The correction for a run that generates, as measured for GRPO with SmolLM2-135M. */
    private static final double ROLLOUT_PROBE_CORRECTION = 1.6;

    private final DraftReader reader;
    private final Hardware hardware;
    private final RecipeDraft draft;
    private final List<String> probeOverrides;
    private final RunKind kind;
    private final int layers;
    private final int cpuWorkers;
    private final Map<StepConfig, Double> stepSecondsCache = new HashMap<>();
    private final Map<StepConfig, Integer> workersCache = new HashMap<>();

    /** @param probeOverrides recipe overrides that apply only while measuring */
    StepCosts(
            DraftReader reader,
            Hardware hardware,
            RecipeDraft draft,
            List<String> probeOverrides,
            RunKind kind,
            int layers,
            int cpuWorkers) {
        this.reader = reader;
        this.hardware = hardware;
        this.draft = draft;
        this.probeOverrides = probeOverrides;
        this.kind = kind;
        this.layers = layers;
        this.cpuWorkers = cpuWorkers;
    }

    /** Returns these costs for a draft with one more setting, which must not affect them. */
    StepCosts with(String key, Object value) {
        StepCosts costs =
                new StepCosts(reader, hardware, draft.with(key, value), probeOverrides, kind, layers, cpuWorkers);
        costs.stepSecondsCache.putAll(stepSecondsCache);
        return costs;
    }

    /** Returns the costs before the length of GRPO's answers is chosen. */
    StepCosts ofShortAnswers() {
        return kind.readsPromptsOnly() ? with("grpo.new_tokens", 1) : this;
    }

    StepCosts withSampling(SamplingPlanner.Choice sampling) {
        List<String> overrides = Stream.concat(probeOverrides.stream(), sampling.probeOverrides().stream())
                .toList();
        return new StepCosts(reader, hardware, sampling.draft(), overrides, kind, layers, cpuWorkers);
    }

    RecipeDraft draft() {
        return draft;
    }

    Hardware hardware() {
        return hardware;
    }

    /** Applies the shape to the draft, with the number of workers that is fastest. */
    RecipeDraft draftForShape(StepConfig shape) {
        return draftForShape(shape, workersCache.computeIfAbsent(shape, this::fastestWorkers));
    }

    /** A machine's GPUs share its memory bandwidth, so fewer of them may be faster than all. */
    private int fastestWorkers(StepConfig shape) {
        int most = mostWorkers(shape);
        int onMachine = Math.min(most, Integer.highestOneBit(machineGpus()));
        if (!hardware.hasGpus() || onMachine < 2 || reader.request().sets("cluster.workers")) {
            return most;
        }
        int fastest = Stream.iterate(onMachine, workers -> workers > 0, workers -> workers / 2)
                .filter(workers -> workers == onMachine
                        || shortageOf(draftForShape(shape, workers)).isEmpty())
                .min(Comparator.comparingDouble(workers -> {
                    RunSpec.Training run =
                            reader.read(draftForShape(shape, workers)).training();
                    return assumedStepSeconds(run, Workload.full(run), workers(run));
                }))
                .orElseThrow();
        return fastest == onMachine ? most : fastest;
    }

    private int machineGpus() {
        return Math.min(hardware.workers(), hardware.maxWorkersPerMachine());
    }

    private double assumedStepSeconds(RunSpec.Training run, Workload workload, int workers) {
        return new GpuStepTimeEstimate(run, workload, hardware.gpus().get(0)).stepSeconds(workers, machineGpus());
    }

    /** Whether more workers would fit, but would make a step slower. */
    boolean isLimitedByHost(StepConfig shape) {
        return fastestWorkers(shape) < mostWorkers(shape);
    }

    /** Returns as many workers as the batch and the memory allow. */
    private int mostWorkers(StepConfig shape) {
        int microBatches = shape.rows() / shape.microBatch();
        // a cluster may get more workers later
        int localWorkers =
                Math.max(Integer.highestOneBit(hardware.workers()), shape.lora() && shape.packed() ? cpuWorkers : 1);
        int workers = hardware.local() ? Math.min(microBatches, localWorkers) : microBatches;
        while (workers > 1 && shortageOf(draftForShape(shape, workers)).isPresent()) {
            workers /= 2;
        }
        return workers;
    }

    private RecipeDraft draftForShape(StepConfig shape, int workers) {
        RecipeDraft draftForShape = draft;
        if (kind.readsPromptsOnly()) {
            draftForShape = draftForShape.with("grpo.prompt_tokens", shape.length());
        } else {
            draftForShape = draftForShape.with("data.sequence_length", shape.length());
        }
        if (kind.imitatesAnswers()) {
            draftForShape = draftForShape.with("data.packing", shape.packed() ? "apart" : "none");
        }
        if (shape.lora()) {
            draftForShape = withAdapter(draftForShape, reader.request(), shape.nf4());
        }
        if (cpuWorkers > 1) {
            draftForShape = draftForShape.with(
                    "cluster.threads_per_worker", Runtime.getRuntime().availableProcessors() / workers);
        }
        if (hardware.local() && hardware.hasGpus()) {
            // The workers get the cores of the unused GPUs, so that they can reach the host's bandwidth.
            int cores = Math.min(Runtime.getRuntime().availableProcessors(), ClusterSpec.CUDA_THREADS * gpus());
            draftForShape = draftForShape.with("cluster.threads_per_worker", Math.max(1, cores / workers));
        }
        if (shape.upperLayersOnly()) {
            draftForShape = draftForShape.with("lora.layers", (layers + 1) / 2);
        }
        int microBatches = shape.rows() / shape.microBatch();
        return draftForShape
                .with("train.global_batch", shape.rows())
                .with("train.micro_batch", shape.microBatch())
                .with("train.accumulate", microBatches / workers)
                .with("train.recompute_layers", shape.activationCheckpointing() ? layers : 0)
                .with("cluster.workers.max", workers);
    }

    static RecipeDraft withAdapter(RecipeDraft draft, Request request, boolean nf4) {
        int rank = FinetuneDefaults.rank(request.hasEnvironment());
        RecipeDraft adapted = draft.with("lora.rank", rank)
                .with("lora.alpha", FinetuneDefaults.ALPHA_PER_RANK * rank)
                .with("lora.targets", "all-linear");
        return nf4 ? adapted.with("lora.base", LoraSpec.BaseFormat.NF4.key()) : adapted;
    }

    @Override
    public StepConfig withUserBatch(StepConfig shape) {
        RecipeDraft complete = reader.complete(draftForShape(shape, 1));
        long rows = complete.count(BatchRule.GLOBAL_BATCH).orElse(shape.rows());
        long microBatch = complete.count(BatchRule.MICRO_BATCH).orElse(shape.microBatch());
        return shape.withBatch((int) rows, (int) Math.min(rows, microBatch));
    }

    @Override
    public double stepSeconds(StepConfig shape) {
        return stepSecondsCache.computeIfAbsent(shape, key -> {
            RunSpec.Training run =
                    reader.read(draftForShape(shape).withAll(probeOverrides)).training();
            Workload workload = Workload.of(run);
            int workers = workers(run);
            if (hardware.hasGpus()) {
                return hardware.local()
                        ? measureStepSeconds(run, workload, workers)
                        : assumedStepSeconds(run, workload, workers);
            }
            if (hardware.local()) {
                return measureStepSeconds(run, workload, workers);
            }
            if (!DeviceFingerprint.hasNativeBf16(Placement.HOST)) {
                // This CPU has no native bf16, so measure in fp32 to avoid timing an emulation.
                run = reader.read(draftForShape(shape).withAll(probeOverrides).with("train.precision", "fp32"))
                        .training();
            }
            double leaves = run.train().leaves();
            return measureStepSeconds(run, workload, 1) * Math.ceil(leaves / workers) / leaves;
        });
    }

    private double measureStepSeconds(RunSpec.Training run, Workload workload, int workers) {
        return (run.traits().hasRollouts() ? ROLLOUT_PROBE_CORRECTION : PROBE_CORRECTION)
                * ThroughputProbe.beforeWorkers(run, workload)
                        .repeatUntilStable()
                        .plan(WorkerLayout.local(workers), null)
                        .stepSeconds();
    }

    int workers(RunSpec.Training run) {
        return Math.min(
                Math.max(run.cluster().minWorkers(), Math.max(cpuWorkers, hardware.workers())),
                Math.min(run.cluster().maxWorkers(), run.train().leaves()));
    }

    @Override
    public Optional<MemoryShortage> shortage(StepConfig shape) {
        return shortageOf(draftForShape(shape));
    }

    private Optional<MemoryShortage> shortageOf(RecipeDraft candidate) {
        RunSpec.Training run = reader.read(candidate).training();
        if (hardware.hasGpus()) {
            // The user's overrides may select a precision that the GPU does not support.
            hardware.gpuRefusal(run, run.train().precision()).ifPresent(reason -> {
                throw new DeviceMissingException(reason);
            });
        }
        return hardware.shortage(run, workers(run));
    }

    @Override
    public int cpuWorkers() {
        return cpuWorkers;
    }

    @Override
    public int gpus() {
        return hardware.gpus().size();
    }
}
