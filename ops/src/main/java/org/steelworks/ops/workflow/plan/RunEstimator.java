package org.steelworks.ops.workflow.plan;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.model.FlopCount;
import org.steelworks.core.model.HostPlan;
import org.steelworks.core.model.IdleAdvice;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelException;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.gpu.plan.NetworkPlan;
import org.steelworks.gpu.plan.OverheadPlan;
import org.steelworks.gpu.plan.RolloutRule;
import org.steelworks.gpu.plan.ThroughputPlan;
import org.steelworks.gpu.plan.TrafficPlan;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.ops.platform.machine.LinkRate;
import org.steelworks.ops.platform.machine.MachineFacts;
import org.steelworks.ops.run.data.SourceEpochs;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.BatchLayoutRule;
import org.steelworks.ops.run.plan.GpuStepTimeEstimate;
import org.steelworks.ops.run.plan.MachineMemory;
import org.steelworks.ops.run.plan.NetworkShareRule;
import org.steelworks.ops.run.plan.SharedMemoryFolder;
import org.steelworks.ops.run.plan.ThroughputProbe;
import org.steelworks.ops.run.plan.TransportProbe;
import org.steelworks.ops.run.plan.WorkerLayout;
import org.steelworks.ops.run.plan.WorkerNeeds;
import org.steelworks.ops.run.tokens.TokenDescription;

/**
 * Estimates the memory, disk space and time of a training run.
 *
 * @param link the network bandwidth of each machine
 * @param gpu a worker's GPU, or empty if its size is unknown or the run uses CPUs
 * @param hostMemoryGib the memory of one machine, or null for that of this machine
 */
public record RunEstimator(WorkerLayout layout, LinkRate link, Optional<GpuBudget> gpu, Double hostMemoryGib) {
    /** Bytes per parameter: the weight and two optimizer moments in fp32. */
    private static final int STATE_BYTES_PER_PARAMETER = 12;
    /**
     * A spare worker is recommended if losing a worker would multiply the busiest worker's load, in leaves, by at least
     * this factor.
     */
    private static final double SPARE_THRESHOLD = 1.5;

    private static final double MIN_ADVISED_IDLE_SHARE = 0.1;

    /** Measures this machine for a few seconds, and returns the estimates. */
    public PlanReport estimate(
            RunSpec.Training run, Workload workload, SourceEpochs epochs, TokenDescription vocabulary)
            throws IOException {
        int workers = layout.workers();
        ParameterTable table = ParameterTable.of(run.model().spec());
        TrainSpec train = run.train();
        int replicas = Math.min(run.cluster().replicas(), workers);
        long freeGpuBytes = gpu.map(GpuBudget::freeBytes).orElse(0L);
        WorkerNeeds needs = WorkerNeeds.of(run, workload.arithmetic(), workers, workload.maxLength(), freeGpuBytes);
        boolean lora = table.spec().hasLora();
        int sequenceLength = run.data().sequenceLength();
        long rows = (long) train.globalBatch() * run.traits().sequencesPerSample();
        long tokens = Math.multiplyExact(rows * sequenceLength, train.steps());
        long checkpointBytes = table.elements() * STATE_BYTES_PER_PARAMETER;
        NetworkPlan network = layout.machines() > 1 ? measureNetwork() : null;
        List<PlanReport.Scaling> scaling = null;
        PlanReport.Pace throughput = null;
        String throughputUnknownReason = null;
        ThroughputProbe probe = null;
        try {
            probe = new ThroughputProbe(run, workload, layout.workersOnHost());
            ThroughputPlan timing = probe.plan(layout, network);
            scaling = network == null ? null : scaling(probe, network);
            double overhead = OverheadPlan.seconds(
                    needs.host().total()
                            + (needs.device() == null ? 0 : needs.device().teacher()),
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
                run.kind().isFineTuning()
                        ? new PlanReport.Rows(rows, sequenceLength, workload.length(), workload.maxLength())
                        : null,
                train.steps(),
                rows * sequenceLength,
                tokens,
                FlopCount.ofSequence(table.spec(), sequenceLength) / sequenceLength,
                hostMemory(needs.host(), lora),
                machine(new MachineMemory(run, needs.host(), workers, layout.workersPerMachine()), throughput != null),
                train.device() == TrainSpec.Device.CUDA ? gpuMemory(needs, gpu) : null,
                train.device() == TrainSpec.Device.CUDA ? gpuIdle(run, workload, probe) : null,
                needs.leaves(),
                workers > 1
                        ? afterWorkerLoss(
                                workers,
                                needs,
                                WorkerNeeds.of(
                                        run, workload.arithmetic(), workers - 1, workload.maxLength(), freeGpuBytes))
                        : null,
                network == null
                        ? null
                        : afterMachineLoss(run, workload, layout.withoutOneMachine(), probe, network, freeGpuBytes),
                network == null ? null : traffic(run, network, probe),
                scaling,
                throughput,
                throughputUnknownReason,
                checkpointBytes,
                checkpointBytes * checkpointsOnDisk(run, throughput),
                epochs.sources().stream().map(RunEstimator::source).toList(),
                replies(run),
                vocabulary);
    }

    /** Returns null unless the run records replies. */
    private static PlanReport.Replies replies(RunSpec.Training run) {
        if (!run.kind().hasRewards() || !run.objective().grpo().feedback().recorded()) {
            return null;
        }
        ObjectiveSpec.Grpo grpo = run.objective().grpo();
        EnvironmentSpec environment = grpo.feedback().environment();
        long episodes = (long) run.train().globalBatch() * grpo.completions();
        int copies = grpo.command().isEmpty() ? 0 : grpo.feedback().copies();
        if (environment == null) {
            return new PlanReport.Replies(episodes, null, null, null, copies);
        }
        int groups = RolloutRule.groupsPerBatch(
                run.model().spec(), run.train(), grpo, run.train().microBatch());
        return new PlanReport.Replies(
                episodes, environment.url(), environment.turns(), groups * grpo.completions(), copies);
    }

    /** @param runsHere false if this machine lacks the run's device. The other one is assumed to share memory */
    private static PlanReport.Machine machine(MachineMemory memory, boolean runsHere) {
        return new PlanReport.Machine(
                memory.workersOnMachine(),
                memory.bytes(runsHere ? SharedMemoryFolder.ofThisMachine().freeBytes() : Long.MAX_VALUE),
                memory.requiredSharedBytes());
    }

    /** Leaves out the network, which has its own advice. */
    private PlanReport.GpuIdle gpuIdle(RunSpec.Training run, Workload workload, ThroughputProbe probe) {
        int workers = layout.activeWorkers(run);
        int onMachine = Math.min(workers, layout.workersPerMachine());
        HostPlan host = WorkerNeeds.hostPlan(
                run, workers, onMachine, gpu.map(GpuBudget::freeBytes).orElse(0L));
        double busy;
        double idle;
        if (probe == null) {
            double microBatchSeconds =
                    new GpuStepTimeEstimate(run, workload, gpu.orElse(GpuBudget.ofSize(0))).microBatchSeconds();
            busy = host.microBatches() * microBatchSeconds;
            idle = host.idleSeconds(microBatchSeconds, HostPlan.bytesPerSecond(layout.machineGpus()));
        } else {
            ThroughputPlan pace = probe.plan(layout, null);
            busy = host.microBatches() * pace.leafSeconds() / run.train().accumulate();
            idle = Math.max(0, pace.stepSeconds() - busy);
        }
        double share = idle / (idle + busy);
        return new PlanReport.GpuIdle(
                share,
                probe != null,
                share < MIN_ADVISED_IDLE_SHARE
                        ? List.of()
                        : IdleAdvice.of(run).changes(workers, onMachine, busy, idle).stream()
                                .map(change -> new PlanReport.GpuIdle.Change(change.settings(), change.idleShare()))
                                .toList());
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
        if (memory.teacher() > 0) {
            parts.put("teacher", memory.teacher());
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
        if (needs.device().teacher() > 0) {
            parts.put("teacher", needs.device().teacher());
        }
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
            Workload workload,
            WorkerLayout remaining,
            ThroughputProbe probe,
            NetworkPlan network,
            long freeGpuBytes) {
        long localBytes = probe == null ? 0 : MachineFacts.read().memoryBytes();
        long machineBytes = hostMemoryGib == null ? localBytes : (long) Math.ceil(hostMemoryGib * (1L << 30));
        RankPlan ranks = remaining.ranks(
                run,
                WorkerNeeds.reported(run, workload.arithmetic(), machineBytes, freeGpuBytes),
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

    private NetworkPlan measureNetwork() throws IOException {
        int cores = Runtime.getRuntime().availableProcessors();
        int threads = layout.workersPerMachine() * AeronSettings.ofProcess().tcpThreadsFor(cores);
        return new NetworkPlan(link.bytesPerSecond(), TransportProbe.cpuSecondsPerByte(), Math.min(cores, threads));
    }

    private PlanReport.Network traffic(RunSpec.Training run, NetworkPlan network, ThroughputProbe probe) {
        TrafficPlan traffic = layout.traffic(run);
        return new PlanReport.Network(
                layout.machines(),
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
                        .orElse(null),
                probe == null ? null : tenthBatch(run.train(), network, probe));
    }

    private NetworkShareRule.Batch tenthBatch(TrainSpec train, NetworkPlan network, ThroughputProbe probe) {
        ThroughputPlan alone = probe.plan(layout, null);
        long leaves = (train.leaves() + layout.workers() - 1L) / layout.workers();
        return NetworkShareRule.advise(
                train.globalBatch(),
                train.accumulate(),
                alone.stepSeconds(),
                leaves * alone.leafSeconds(),
                probe.plan(layout, network).stepSeconds() - alone.stepSeconds());
    }

    /** Estimates the step time for one machine, and for 0.5, 1 and 2 times the planned number of machines. */
    private List<PlanReport.Scaling> scaling(ThroughputProbe probe, NetworkPlan network) {
        int machines = layout.machines();
        return IntStream.of(1, machines / 2, machines, 2 * machines)
                .distinct()
                .mapToObj(count -> count == machines ? layout : layout.withMachines(count))
                .map(other -> new PlanReport.Scaling(
                        other.machines(),
                        other.workers(),
                        probe.plan(other, network).stepSeconds()))
                .toList();
    }

    private static PlanReport.Source source(SourceEpochs.Passes source) {
        return new PlanReport.Source(
                source.path(),
                source.samples() == 0 ? null : source.samples(),
                source.passes() == 0 ? null : source.passes());
    }
}
