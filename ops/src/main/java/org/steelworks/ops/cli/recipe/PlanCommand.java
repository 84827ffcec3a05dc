package org.steelworks.ops.cli.recipe;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelException;
import org.steelworks.gpu.plan.DevicePlan;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.gpu.plan.NetworkPlan;
import org.steelworks.gpu.plan.OverheadPlan;
import org.steelworks.gpu.plan.PacePlan;
import org.steelworks.gpu.plan.TrafficPlan;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.GpuProbe;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.lab.LinkRate;
import org.steelworks.ops.lab.bench.ExchangeSettings;
import org.steelworks.ops.node.wiring.RecipeFiles;
import org.steelworks.ops.platform.machine.MachineFacts;
import org.steelworks.ops.run.data.SourcePasses;
import org.steelworks.ops.run.finetune.ExampleCount;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.Layout;
import org.steelworks.ops.run.plan.PaceProbe;
import org.steelworks.ops.run.plan.TransportProbe;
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
    private static final int STATE_BYTES = 12;
    /** A spare is recommended if the loss of a worker multiplies the busiest worker's leaves by this much. */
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
            converter = Rate.class,
            description =
                    "Network bandwidth per machine, such as 1Gbit, 25Gbit or 400Mbit (default: ${DEFAULT-VALUE}).")
    private LinkRate link = LinkRate.of("10Gbit");

    @Option(names = "--lab", description = "The machines are those of steel lab, so they share this machine's CPUs.")
    private boolean lab;

    @Option(
            names = "--gpu-memory",
            paramLabel = "GiB",
            description = "Memory of one GPU (default: that of this machine's first GPU).")
    private Double gpuMemory;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Folder of a fine-tuning run that has started, from which the number of examples is read.")
    private Path dir;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        Recipe resolved = dir == null ? recipe.read() : RecipeOptions.resuming(recipe.read(dir), dir);
        if (!(resolved.spec() instanceof RunSpec.Training run)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    recipe.file() + ": a recipe of kind "
                            + resolved.spec().kind().key() + " trains nothing");
        }
        int count = workers != null
                ? workers
                : Math.max(
                        run.cluster().minWorkers(),
                        Math.min(
                                run.cluster().maxWorkers(), Runtime.getRuntime().availableProcessors()));
        if (machines < 1 || machines > count) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--machines " + machines + ": " + count + " workers can be on 1 to " + count
                            + " machines; --workers says how many there are in all");
        }
        if (gpuMemory != null && !(gpuMemory > 0)) {
            throw new CommandFailure(CommandFailure.USAGE, "--gpu-memory must be a positive number of GiB, such as 80");
        }
        Layout layout = new Layout(count, machines, lab);
        if (dir != null && !Files.isDirectory(dir.resolve(TuningRun.FOLDER))) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    "--dir " + dir + ": there is no folder " + TuningRun.FOLDER
                            + " in it, so no fine-tuning run has started there; omit --dir, or correct it");
        }
        S3Arguments.fetchForPreview(spec, run);
        run = dir == null ? ExampleCount.withEstimatedSteps(run) : TuningRun.read(run, dir);
        if (run.kind().isFineTuning()) {
            // the estimates depend on the examples' lengths in tokens
            HubRecipes.downloadTokenizer(spec, resolved);
        }
        Workload workload = Workload.of(run);
        Optional<GpuBudget> gpu = run.train().device() == TrainSpec.Device.CUDA ? gpu() : Optional.empty();
        ObjectNode plan = plan(run.withSteps(workload.steps()), workload, layout, gpu);
        boolean encoded = dir != null && run.kind().isFineTuning() && run.fork() == null;
        SourcePasses passes = encoded ? TuningRun.passes(run, dir) : RecipePasses.of(resolved, workload);
        put(plan.putArray("sources"), passes);
        if (json) {
            spec.commandLine().getOut().println(plan.toPrettyString());
        } else {
            PlanText.print(spec.commandLine().getOut(), plan, passes.lines());
        }
        passes.warnings().forEach(spec.commandLine().getErr()::println);
        RecipeWarnings.printEndToken(resolved, spec.commandLine().getErr());
        RecipeWarnings.print(
                resolved,
                RecipeWarnings.localCpus(resolved, count, lab ? 1 : machines),
                spec.commandLine().getErr());
        List<RecipeFiles.Missing> missing = RecipeFiles.missing(resolved);
        missing.forEach(each -> spec.commandLine().getErr().println(each.problem()));
        List<String> shortages = shortages(plan, layout.onHost());
        gpu.flatMap(WorkerNeeds.onGpu(run, workload.longest())::shortage).ifPresent(shortages::add);
        shortages.forEach(shortage -> spec.commandLine().getErr().println("does not fit: " + shortage));
        if (shortages.isEmpty()) {
            warnOfLoss(plan, layout);
        }
        if (!missing.isEmpty()) {
            return CommandFailure.USAGE;
        }
        return shortages.isEmpty() ? 0 : CommandFailure.FAILED;
    }

    private static void put(ArrayNode sources, SourcePasses passes) {
        for (SourcePasses.Passes source : passes.sources()) {
            sources.addObject()
                    .put("path", source.path())
                    .put("samples", source.samples() == 0 ? null : Long.valueOf(source.samples()))
                    .put("passes", source.passes() == 0 ? null : Double.valueOf(source.passes()));
        }
    }

    /** @param perWorkerPointer JSON pointer to the bytes of one worker */
    private static long hostBytes(ObjectNode plan, String perWorkerPointer, int workers) {
        JsonNode memory = plan.path("memory_per_worker");
        // the workers of a machine share the reference or frozen weights
        long sharedBytes = memory.path("reference").asLong()
                + memory.path("frozen_weights").asLong();
        return plan.at(perWorkerPointer).asLong() * workers - sharedBytes * (workers - 1);
    }

    /**
     * Warns if memory would run out after a worker is lost, when the others take over its optimizer state and leaves.
     */
    private void warnOfLoss(ObjectNode plan, Layout layout) {
        int localWorkers = Math.min(layout.onHost(), layout.workers() - 1);
        long needed = hostBytes(plan, "/one_worker_fewer/memory_bytes", localWorkers);
        long available = MachineFacts.read().memoryBytes();
        if (localWorkers > 0 && needed > available && plan.has("pace")) {
            spec.commandLine()
                    .getErr()
                    .println("warning: after the loss of a worker, those on this machine need up to "
                            + PlanText.size(needed) + ", and it has " + PlanText.size(available)
                            + "; keep a spare worker in the cluster");
        }
    }

    /** @param localWorkers the number of workers on this machine */
    private static List<String> shortages(ObjectNode plan, int localWorkers) {
        List<String> shortages = new ArrayList<>();
        long needed = hostBytes(plan, "/memory_per_worker/total", localWorkers);
        long available = MachineFacts.read().memoryBytes();
        // a machine that lacks the recipe's device is not the one that will train
        if (needed > available && plan.has("pace")) {
            shortages.add(localWorkers + " workers need " + PlanText.size(needed) + ", this machine has "
                    + PlanText.size(available)
                    + "; use fewer workers, cluster.replicas below all, or a smaller train.micro_batch");
        }
        return shortages;
    }

    /** Parses a link rate, and reports the expected format if it is invalid. */
    static final class Rate implements ITypeConverter<LinkRate> {
        @Override
        public LinkRate convert(String text) {
            try {
                return LinkRate.of(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    private ObjectNode plan(RunSpec.Training run, Workload workload, Layout layout, Optional<GpuBudget> gpu)
            throws IOException {
        int workers = layout.workers();
        ParameterTable table = ParameterTable.of(run.model().spec());
        TrainSpec train = run.train();
        int replicas = Math.min(run.cluster().replicas(), workers);
        long free = gpu.map(GpuBudget::freeBytes).orElse(0L);
        WorkerNeeds needs = WorkerNeeds.of(run, workers, workload.longest(), free);
        MemoryPlan memory = needs.host();
        ObjectNode plan = JsonNodeFactory.instance.objectNode();
        plan.put("parameters", table.base().elements());
        if (table.spec().hasLora()) {
            plan.put("trained_parameters", table.elements());
        }
        plan.put("buckets", BucketPlan.of(table).buckets().size());
        plan.put("workers", workers).put("replicas", replicas).put("leaves", train.leaves());
        int rows = run.objective() == null ? 1 : run.objective().rows();
        long tokensPerStep = (long) train.globalBatch() * rows * run.data().sequenceLength();
        if (run.objective() != null) {
            plan.put("rows_per_step", (long) train.globalBatch() * rows);
            plan.put("longest_row", run.data().sequenceLength());
            plan.put("mean_padded_row", workload.length()).put("longest_padded_row", workload.longest());
        }
        plan.put("steps", train.steps()).put("tokens_per_step", tokensPerStep);
        plan.put("tokens", Math.multiplyExact(tokensPerStep, train.steps()));
        ObjectNode parts = plan.putObject("memory_per_worker")
                .put("master_weights", memory.masterWeights())
                .put("compute_weights", memory.computeWeights())
                .put("gradients", memory.gradients())
                .put("inbox", memory.inbox());
        if (memory.reference() > 0) {
            parts.put(table.spec().hasLora() ? "frozen_weights" : "reference", memory.reference());
        }
        parts.put("moments", memory.moments())
                .put("snapshots", memory.snapshots())
                .put("activations", memory.activations())
                .put("fragments", memory.fragments())
                .put("process", memory.process())
                .put("total", memory.total());
        if (train.device() == TrainSpec.Device.CUDA) {
            DevicePlan device = needs.device();
            plan.putObject("device_memory_per_worker")
                    .put("weights", device.weights())
                    .put("gradients", device.gradients())
                    .put("activations", device.activations())
                    .put("total", device.total());
            gpu.ifPresent(
                    card -> plan.put("device_memory_bytes", card.totalBytes()).put("device_free_bytes", free));
            plan.put("partial_sums_on_host", needs.offloadsSums());
        }
        plan.put("leaves_per_worker", needs.leaves());
        if (workers > 1) {
            oneFewer(plan, workers, needs, WorkerNeeds.of(run, workers - 1, workload.longest(), free));
        }
        long checkpoint = table.elements() * STATE_BYTES;
        NetworkPlan network = machines > 1 ? network(plan, run, layout) : null;
        try {
            PaceProbe probe = new PaceProbe(run, workload, layout.onHost());
            PacePlan pace = probe.plan(layout, network);
            if (network != null) {
                scaling(plan, probe, layout, network);
            }
            plan.putObject("pace")
                    .put("tokens_per_second", pace.tokensPerSecond())
                    .put("step_seconds", pace.stepSeconds())
                    .put("validation_seconds", pace.validationSeconds())
                    .put("total_seconds", pace.totalSeconds())
                    .put(
                            "overhead_seconds",
                            OverheadPlan.seconds(
                                    memory.total(),
                                    checkpoint,
                                    train.steps(),
                                    run.checkpoint().everySteps()));
        } catch (DeviceMissingException e) {
            plan.put("pace_unknown", e.getMessage());
        } catch (KernelException e) {
            if (train.device() != TrainSpec.Device.CUDA) {
                throw e;
            }
            plan.put("pace_unknown", "the GPU cannot compute a micro-batch: " + e.getMessage());
        }
        plan.put("checkpoint_bytes", checkpoint);
        double minutes = plan.path("pace").path("total_seconds").asDouble(Double.POSITIVE_INFINITY) / 60;
        long keepEvery = run.checkpoint().keepEvery();
        long permanent = keepEvery == 0 ? 0 : run.train().steps() / keepEvery;
        plan.put(
                "checkpoints_bytes",
                checkpoint
                        * (permanent
                                + run.checkpoint().keep()
                                + 1L
                                + run.checkpoint().timedKept(minutes)));
        return plan;
    }

    /** Adds the estimates for running with one worker fewer. */
    private static void oneFewer(ObjectNode plan, int workers, WorkerNeeds before, WorkerNeeds after) {
        ObjectNode fewer = plan.putObject("one_worker_fewer")
                .put("workers", workers - 1)
                .put("leaves_per_worker", after.leaves())
                .put("memory_bytes", after.host().total())
                .put(
                        "spare_recommended",
                        after.leaves() >= SPARE_THRESHOLD * before.leaves()
                                || (after.offloadsSums() && !before.offloadsSums()));
        if (after.device() != null) {
            fewer.put("device_memory_bytes", after.device().total()).put("partial_sums_on_host", after.offloadsSums());
        }
    }

    private Optional<GpuBudget> gpu() {
        return gpuMemory == null ? GpuProbe.find() : Optional.of(GpuBudget.ofSize((long) (gpuMemory * (1L << 30))));
    }

    /** Measures the data plane, and adds a step's traffic between machines. */
    private NetworkPlan network(ObjectNode plan, RunSpec.Training run, Layout layout) throws IOException {
        int cores = Runtime.getRuntime().availableProcessors();
        int threads = layout.perMachine() * ExchangeSettings.aeron().tcpThreadsFor(cores);
        NetworkPlan network =
                new NetworkPlan(link.bytesPerSecond(), TransportProbe.cpuSecondsPerByte(), Math.min(cores, threads));
        TrafficPlan traffic = layout.traffic(run);
        plan.putObject("network")
                .put("machines", machines)
                .put("reduce_dtype", run.train().reduceDtype().key())
                .put("link_bytes_per_second", link.bytesPerSecond())
                .put("data_plane_bytes_per_second", network.dataPlaneBytesPerSecond())
                .put("gradient_bytes", traffic.gradients())
                .put("result_bytes", traffic.results())
                .put("all_bytes", traffic.all())
                .put("step_seconds", network.seconds(traffic));
        return network;
    }

    /** Adds the step time with one machine, and with half, as many and twice as many as planned. */
    private void scaling(ObjectNode plan, PaceProbe probe, Layout layout, NetworkPlan network) {
        ArrayNode rows = plan.putArray("scaling");
        IntStream.of(1, machines / 2, machines, 2 * machines).distinct().forEach(count -> {
            Layout other = count == machines ? layout : layout.withMachines(count);
            rows.addObject()
                    .put("machines", count)
                    .put("workers", other.workers())
                    .put("step_seconds", probe.plan(other, network).stepSeconds());
        });
    }
}
