package org.steelworks.ops.cli.recipe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelException;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.gpu.plan.NetworkPlan;
import org.steelworks.gpu.plan.OverheadPlan;
import org.steelworks.gpu.plan.ThroughputPlan;
import org.steelworks.gpu.plan.TrafficPlan;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.GpuProbe;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.lab.LinkRate;
import org.steelworks.ops.lab.bench.ExchangeSettings;
import org.steelworks.ops.node.wiring.RecipeFiles;
import org.steelworks.ops.platform.machine.MachineFacts;
import org.steelworks.ops.run.data.ShardCheck;
import org.steelworks.ops.run.data.SourceEpochs;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.run.finetune.ExampleCount;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.BatchLayoutRule;
import org.steelworks.ops.run.plan.ThroughputProbe;
import org.steelworks.ops.run.plan.TransportProbe;
import org.steelworks.ops.run.plan.WorkerLayout;
import org.steelworks.ops.run.plan.WorkerNeeds;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** {@code steel plan}: estimates the resources that a recipe needs, without running it. */
@Command(
        name = "plan",
        description = "Estimate the parameters, memory, disk space and time of a training recipe. Exits with code 2"
                + " if files that it names are missing, and with 1 if it does not fit this machine.",
        mixinStandardHelpOptions = true)
public final class PlanCommand implements Callable<Integer> {
    /** Bytes per parameter: the weight and two optimizer moments in fp32. */
    private static final int STATE_BYTES_PER_PARAMETER = 12;
    /**
     * A spare worker is recommended if losing a worker would multiply the busiest worker's load, in leaves, by at least
     * this factor.
     */
    private static final double SPARE_THRESHOLD = 1.5;

    @Spec
    private CommandSpec spec;

    @Mixin
    private RecipeOptions recipe;

    @Option(
            names = "--workers",
            paramLabel = "N",
            description = "Number of workers (default: the recipe's maximum, at most the number of CPU cores).")
    private Integer workers;

    @Option(
            names = "--machines",
            paramLabel = "M",
            description = "Number of machines like this one that the workers are spread over"
                    + " (default: ${DEFAULT-VALUE}).")
    private int machines = 1;

    @Option(
            names = "--link",
            paramLabel = "RATE",
            converter = LinkRateConverter.class,
            description =
                    "Network bandwidth per machine, such as 1Gbit, 25Gbit or 400Mbit (default: ${DEFAULT-VALUE}).")
    private LinkRate link = LinkRate.of("10Gbit");

    @Option(names = "--lab", description = "The machines are those of steel lab, so they share this machine's CPUs.")
    private boolean lab;

    @Option(
            names = "--gpu-memory",
            converter = GibConverter.class,
            paramLabel = "GiB",
            description = "Memory of one GPU, such as 80 or 80GiB (default: that of this machine's first GPU).")
    private Double gpuMemory;

    @Option(
            names = "--host-memory",
            converter = GibConverter.class,
            paramLabel = "GiB",
            description = "Memory of one machine in the plan for one machine fewer (default: that of this machine).")
    private Double hostMemory;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Folder of a fine-tuning run that has started, from which the number of examples is read.")
    private Path dir;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        Recipe resolved = dir == null ? recipe.read() : RecipeOptions.forResume(recipe.read(dir), dir);
        if (!(resolved.spec() instanceof RunSpec.Training run)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    recipe.file() + ": a recipe of kind "
                            + resolved.spec().kind().key() + " trains nothing");
        }
        ShardCheck.require(resolved);
        int workerCount = workers != null
                ? workers
                : Math.max(
                        run.cluster().minWorkers(),
                        Math.min(
                                run.cluster().maxWorkers(), Runtime.getRuntime().availableProcessors()));
        if (machines < 1 || machines > workerCount) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--machines " + machines + ": " + workerCount + " workers can be on 1 to " + workerCount
                            + " machines; --workers says how many there are in all");
        }
        if (gpuMemory != null && !(gpuMemory > 0)) {
            throw new CommandFailure(CommandFailure.USAGE, "--gpu-memory must be a positive number of GiB, such as 80");
        }
        if (hostMemory != null && !(hostMemory > 0)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--host-memory must be a positive number of GiB, such as 512");
        }
        if (hostMemory != null && machines == 1) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--host-memory applies to the plan for one machine fewer; set --machines to 2 or more");
        }
        WorkerLayout layout = new WorkerLayout(workerCount, machines, lab);
        if (dir != null && !Files.isDirectory(dir.resolve(TuningRun.FOLDER))) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    "--dir " + dir + ": there is no folder " + TuningRun.FOLDER
                            + " in it, so no fine-tuning run has started there; omit --dir, or correct it");
        }
        S3Arguments.fetchForPreview(spec, run);
        HubRecipes.downloadData(spec, resolved, dir);
        run = dir == null ? ExampleCount.withEstimatedSteps(run) : TuningRun.read(run, dir);
        if (run.kind().isFineTuning()) {
            // the estimates depend on the examples' lengths in tokens
            HubRecipes.downloadTokenizer(spec, resolved);
        }
        Workload workload = Workload.of(run);
        Optional<GpuBudget> gpu = run.train().device() == TrainSpec.Device.CUDA ? gpu() : Optional.empty();
        boolean encoded = dir != null && run.kind().isFineTuning() && run.fork() == null;
        SourceEpochs epochs = encoded ? TuningRun.passes(run, dir) : RecipeEpochs.of(resolved, workload);
        PlanReport plan = plan(run.withSteps(workload.steps()), workload, layout, gpu, epochs);
        if (json) {
            spec.commandLine().getOut().println(Mappers.JSON.valueToTree(plan).toPrettyString());
        } else {
            PlanText.print(spec.commandLine().getOut(), plan, epochs.lines());
        }
        epochs.warnings().forEach(spec.commandLine().getErr()::println);
        RecipeWarnings.printEndTokenWarning(resolved, spec.commandLine().getErr());
        RecipeWarnings.print(
                resolved,
                RecipeWarnings.localCpus(resolved, workerCount, lab ? 1 : machines),
                spec.commandLine().getErr());
        List<RecipeFiles.Missing> missing = RecipeFiles.missing(resolved);
        missing.forEach(each -> spec.commandLine().getErr().println(each.problem()));
        List<String> memoryShortages = memoryShortages(plan, layout.workersOnHost());
        gpu.flatMap(WorkerNeeds.onGpu(run, workload.maxLength())::shortageMessage)
                .ifPresent(memoryShortages::add);
        memoryShortages.forEach(shortage -> spec.commandLine().getErr().println("does not fit: " + shortage));
        if (memoryShortages.isEmpty() && plan.oneWorkerFewer() != null) {
            warnIfWorkerLossExceedsMemory(plan, layout);
        }
        PlanReport.OneMachineFewer afterLoss = plan.oneMachineFewer();
        if (afterLoss != null && Boolean.FALSE.equals(afterLoss.fits())) {
            spec.commandLine()
                    .getErr()
                    .println("warning: after the loss of a machine, another one needs "
                            + PlanText.size(afterLoss.neededHostBytes()) + ", and it has "
                            + PlanText.size(afterLoss.hostMemoryBytes())
                            + "; keep a spare machine in the cluster, or use fewer workers per machine");
        }
        if (!missing.isEmpty()) {
            return CommandFailure.USAGE;
        }
        return memoryShortages.isEmpty() ? 0 : CommandFailure.FAILED;
    }

    private static PlanReport.Source source(SourceEpochs.Passes source) {
        return new PlanReport.Source(
                source.path(),
                source.samples() == 0 ? null : source.samples(),
                source.passes() == 0 ? null : source.passes());
    }

    /**
     * Returns the host memory that a machine's workers need. They share one copy of the reference model or frozen
     * weights.
     */
    private static long hostBytes(PlanReport plan, long workerBytes, int workers) {
        Map<String, Long> memory = plan.memoryPerWorker();
        long shared = memory.getOrDefault("reference", 0L) + memory.getOrDefault("frozen_weights", 0L);
        return workerBytes * workers - shared * (workers - 1);
    }

    /**
     * Warns if memory would run out after a worker is lost, when the others take over its optimizer state and leaves.
     */
    private void warnIfWorkerLossExceedsMemory(PlanReport plan, WorkerLayout layout) {
        int localWorkers = Math.min(layout.workersOnHost(), layout.workers() - 1);
        long needed = hostBytes(plan, plan.oneWorkerFewer().memoryBytes(), localWorkers);
        long available = MachineFacts.read().memoryBytes();
        if (needed > available && plan.pace() != null) {
            spec.commandLine()
                    .getErr()
                    .println("warning: after the loss of a worker, those on this machine need up to "
                            + PlanText.size(needed) + ", and it has " + PlanText.size(available)
                            + "; keep a spare worker in the cluster");
        }
    }

    /**
     * Returns a message if the run does not fit in this machine's memory.
     *
     * @param localWorkers the number of workers on this machine
     */
    private static List<String> memoryShortages(PlanReport plan, int localWorkers) {
        List<String> memoryShortages = new ArrayList<>();
        long needed = hostBytes(plan, plan.memoryPerWorker().get("total"), localWorkers);
        long available = MachineFacts.read().memoryBytes();
        // Without a speed estimate, this machine lacks the recipe's device. It will not run the training, so its memory
        // is irrelevant.
        if (needed > available && plan.pace() != null) {
            memoryShortages.add(localWorkers + " workers need " + PlanText.size(needed) + ", this machine has "
                    + PlanText.size(available)
                    + "; use fewer workers, cluster.replicas below all, or a smaller train.micro_batch");
        }
        return memoryShortages;
    }

    /** Parses a number of GiB, or a size with a unit. Vendors write GB for GiB of memory. */
    static final class GibConverter implements ITypeConverter<Double> {
        private static final Pattern SIZE = Pattern.compile("(?i)(.*?) ?(?:([MGT])(?:i?B)?)?");

        @Override
        public Double convert(String text) {
            Matcher size = SIZE.matcher(text);
            try {
                String unit =
                        size.matches() && size.group(2) != null ? size.group(2).toUpperCase(Locale.ROOT) : "G";
                return Math.scalb(
                        Double.parseDouble(size.matches() ? size.group(1) : text), 10 * ("MGT".indexOf(unit) - 1));
            } catch (NumberFormatException e) {
                throw new TypeConversionException(
                        "'" + text + "' is not a size: write one such as 80, 80GiB or 512MiB");
            }
        }
    }

    /** Parses a link rate, and reports the expected format if it is invalid. */
    static final class LinkRateConverter implements ITypeConverter<LinkRate> {
        @Override
        public LinkRate convert(String text) {
            try {
                return LinkRate.of(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    private PlanReport plan(
            RunSpec.Training run, Workload workload, WorkerLayout layout, Optional<GpuBudget> gpu, SourceEpochs epochs)
            throws IOException {
        int workers = layout.workers();
        ParameterTable table = ParameterTable.of(run.model().spec());
        TrainSpec train = run.train();
        int replicas = Math.min(run.cluster().replicas(), workers);
        long freeGpuBytes = gpu.map(GpuBudget::freeBytes).orElse(0L);
        WorkerNeeds needs = WorkerNeeds.of(run, workers, workload.maxLength(), freeGpuBytes);
        boolean lora = table.spec().hasLora();
        int sequenceLength = run.data().sequenceLength();
        long rows = (long) train.globalBatch()
                * (run.objective() == null ? 1 : run.objective().sequencesPerSample());
        long tokens = Math.multiplyExact(rows * sequenceLength, train.steps());
        long checkpointBytes = table.elements() * STATE_BYTES_PER_PARAMETER;
        NetworkPlan network = machines > 1 ? measureNetwork(layout) : null;
        List<PlanReport.Scaling> scaling = null;
        PlanReport.Pace throughput = null;
        String throughputUnknownReason = null;
        ThroughputProbe probe = null;
        try {
            probe = new ThroughputProbe(run, workload, layout.workersOnHost());
            ThroughputPlan timing = probe.plan(layout, network);
            scaling = network == null ? null : scaling(probe, layout, network);
            double overhead = OverheadPlan.seconds(
                    needs.host().total(),
                    checkpointBytes,
                    train.steps(),
                    run.checkpoint().everySteps());
            throughput = new PlanReport.Pace(
                    timing.tokensPerSecond(),
                    timing.stepSeconds(),
                    timing.validationSeconds(),
                    timing.totalSeconds(),
                    overhead);
        } catch (DeviceMissingException e) {
            throughputUnknownReason = e.getMessage();
        } catch (KernelException e) {
            if (train.device() != TrainSpec.Device.CUDA) {
                throw e;
            }
            throughputUnknownReason = "the GPU cannot compute a micro-batch: " + e.getMessage();
        }
        return new PlanReport(
                table.base().elements(),
                lora ? table.elements() : null,
                BucketPlan.of(table, train.optimizer().name()).size(),
                workers,
                replicas,
                train.leaves(),
                run.objective() == null
                        ? null
                        : new PlanReport.Rows(rows, sequenceLength, workload.length(), workload.maxLength()),
                train.steps(),
                rows * sequenceLength,
                tokens,
                hostMemory(needs.host(), lora),
                train.device() == TrainSpec.Device.CUDA ? gpuMemory(needs, gpu) : null,
                needs.leaves(),
                workers > 1
                        ? afterWorkerLoss(
                                workers, needs, WorkerNeeds.of(run, workers - 1, workload.maxLength(), freeGpuBytes))
                        : null,
                network == null
                        ? null
                        : afterMachineLoss(run, layout.withoutOneMachine(), probe, network, freeGpuBytes),
                network == null ? null : traffic(run, layout, network),
                scaling,
                throughput,
                throughputUnknownReason,
                checkpointBytes,
                checkpointBytes * checkpointsOnDisk(run, throughput),
                epochs.sources().stream().map(PlanCommand::source).toList());
    }

    private static long checkpointsOnDisk(RunSpec.Training run, PlanReport.Pace throughput) {
        double minutes = throughput == null ? Double.POSITIVE_INFINITY : throughput.totalSeconds() / 60;
        long keepEvery = run.checkpoint().keepEvery();
        long permanent = keepEvery == 0 ? 0 : run.train().steps() / keepEvery;
        boolean audited = run.cluster().auditEvery() != ClusterSpec.AUDIT_OFF
                && run.cluster().maxWorkers() > 1;
        return permanent
                + (audited ? 1 : 0)
                + run.checkpoint().keep()
                + 1L
                + run.checkpoint().maxTimedCheckpoints(minutes)
                + ShardIntegrityTracker.maxFallbackCheckpoints(minutes);
    }

    private static Map<String, Long> hostMemory(MemoryPlan memory, boolean lora) {
        Map<String, Long> parts = new LinkedHashMap<>();
        parts.put("master_weights", memory.masterWeights());
        parts.put("compute_weights", memory.computeWeights());
        parts.put("gradients", memory.gradients());
        parts.put("inbox", memory.receivedGradients());
        if (memory.reference() > 0) {
            parts.put(lora ? "frozen_weights" : "reference", memory.reference());
        }
        parts.put("moments", memory.moments());
        parts.put("snapshots", memory.snapshots());
        parts.put("activations", memory.activations());
        parts.put("fragments", memory.fragmentation());
        parts.put("process", memory.processOverhead());
        parts.put("total", memory.total());
        return parts;
    }

    private static PlanReport.Gpu gpuMemory(WorkerNeeds needs, Optional<GpuBudget> gpu) {
        Map<String, Long> parts = new LinkedHashMap<>();
        parts.put("weights", needs.device().weights());
        parts.put("gradients", needs.device().gradients());
        parts.put("activations", needs.device().activations());
        parts.put("total", needs.device().total());
        return new PlanReport.Gpu(
                parts,
                gpu.map(GpuBudget::totalBytes).orElse(null),
                gpu.map(GpuBudget::freeBytes).orElse(null),
                needs.offloadsSums());
    }

    private static PlanReport.OneFewer afterWorkerLoss(int workers, WorkerNeeds before, WorkerNeeds after) {
        return new PlanReport.OneFewer(
                workers - 1,
                after.leaves(),
                after.host().total(),
                after.leaves() >= SPARE_THRESHOLD * before.leaves() || (after.offloadsSums() && !before.offloadsSums()),
                after.device() == null ? null : after.device().total(),
                after.device() == null ? null : after.offloadsSums());
    }

    /** @param probe null if this machine cannot run the recipe, which also makes its memory irrelevant */
    private PlanReport.OneMachineFewer afterMachineLoss(
            RunSpec.Training run,
            WorkerLayout remaining,
            ThroughputProbe probe,
            NetworkPlan network,
            long freeGpuBytes) {
        long localBytes = probe == null ? 0 : MachineFacts.read().memoryBytes();
        long machineBytes = hostMemory == null ? localBytes : (long) Math.ceil(hostMemory * (1L << 30));
        RankPlan ranks = remaining.ranks(
                run,
                WorkerNeeds.reported(run, machineBytes, freeGpuBytes),
                probe == null ? 0 : probe.plan(remaining, network).leafSeconds());
        TrafficPlan traffic = remaining.traffic(run, ranks);
        return new PlanReport.OneMachineFewer(
                remaining.machines(),
                remaining.workers(),
                ranks.maxLeaves(),
                probe == null ? null : probe.plan(remaining, network, ranks).stepSeconds(),
                traffic.reduceBytes() + traffic.broadcastBytes(),
                ranks.fullestMachine().neededBytes(),
                machineBytes == 0 ? null : machineBytes,
                machineBytes == 0 ? null : ranks.fits());
    }

    private Optional<GpuBudget> gpu() {
        return gpuMemory == null ? GpuProbe.find() : Optional.of(GpuBudget.ofSize((long) (gpuMemory * (1L << 30))));
    }

    private NetworkPlan measureNetwork(WorkerLayout layout) throws IOException {
        int cores = Runtime.getRuntime().availableProcessors();
        int threads = layout.workersPerMachine() * ExchangeSettings.aeron().tcpThreadsFor(cores);
        return new NetworkPlan(link.bytesPerSecond(), TransportProbe.cpuSecondsPerByte(), Math.min(cores, threads));
    }

    private PlanReport.Network traffic(RunSpec.Training run, WorkerLayout layout, NetworkPlan network) {
        TrafficPlan traffic = layout.traffic(run);
        return new PlanReport.Network(
                machines,
                run.train().reduceDtype().key(),
                link.bytesPerSecond(),
                network.dataPlaneBytesPerSecond(),
                traffic.reduceBytes(),
                traffic.broadcastBytes(),
                traffic.totalBytes(),
                network.seconds(traffic),
                BatchLayoutRule.advise(
                                run.train().globalBatch(),
                                run.train().microBatch(),
                                run.train().accumulate(),
                                layout)
                        .map(PlanReport.BetterBatch::of)
                        .orElse(null));
    }

    /** Estimates the step time for one machine, and for 0.5, 1 and 2 times the planned number of machines. */
    private List<PlanReport.Scaling> scaling(ThroughputProbe probe, WorkerLayout layout, NetworkPlan network) {
        return IntStream.of(1, machines / 2, machines, 2 * machines)
                .distinct()
                .mapToObj(count -> count == machines ? layout : layout.withMachines(count))
                .map(other -> new PlanReport.Scaling(
                        other.machines(),
                        other.workers(),
                        probe.plan(other, network).stepSeconds()))
                .toList();
    }
}
