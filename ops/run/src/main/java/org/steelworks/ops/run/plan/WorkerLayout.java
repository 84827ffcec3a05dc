package org.steelworks.ops.run.plan;

import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.RankInputs;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.plan.TrafficPlan;
import org.steelworks.ops.platform.machine.CudaDevices;

/**
 * The distribution of a run's workers over machines.
 *
 * @param workers the total number of workers
 * @param machines the number of machines, each assumed to be like this one
 * @param lab whether the machines share this machine's CPUs, as those of {@code steel lab} do
 */
public record WorkerLayout(int workers, int machines, boolean lab) {
    /**
     * The background CPU load, in cores, of a machine's node, media driver and worker polling threads. Measured with
     * {@code steel lab}.
     */
    private static final double BACKGROUND_CORES = 0.2;

    /**
     * The background load with several machines, whose drivers also poll the network and whose nodes monitor each
     * other.
     */
    private static final double NETWORK_BACKGROUND_CORES = 0.28;

    /**
     * The maximum fraction of a machine's CPU that background threads take. With less than one core, they compete with
     * the workers. Measured with three lab machines on two cores.
     */
    private static final double MAX_BACKGROUND_FRACTION = 0.35;

    public static WorkerLayout local(int workers) {
        return new WorkerLayout(workers, 1, false);
    }

    /** The largest number of workers on one machine. */
    public int workersPerMachine() {
        return (workers + machines - 1) / machines;
    }

    /** The GPUs of a machine: those of this one, or one for each planned worker. */
    public int machineGpus() {
        return Math.max(workersPerMachine(), CudaDevices.detect().names().size());
    }

    /** Scales to another number of machines, with the same workers per machine. */
    public WorkerLayout withMachines(int count) {
        return new WorkerLayout(workersPerMachine() * count, count, lab);
    }

    /** The layout after the loss of the machine with the most workers. */
    public WorkerLayout withoutOneMachine() {
        return new WorkerLayout(workers - workersPerMachine(), machines - 1, lab);
    }

    /** Returns the number of workers that share this physical host's CPUs. */
    public int workersOnHost() {
        return lab ? workers : workersPerMachine();
    }

    /** Returns the cores per machine that remain for computation and transfers after the background load. */
    public double usableCores() {
        double totalCores = Runtime.getRuntime().availableProcessors() / (lab ? (double) machines : 1);
        return Math.max(
                totalCores * (1 - MAX_BACKGROUND_FRACTION),
                totalCores - (machines > 1 ? NETWORK_BACKGROUND_CORES : BACKGROUND_CORES));
    }

    /** Returns the number of workers that hold a replica of each bucket. */
    public int replicas(RunSpec.Training run) {
        return Math.min(run.cluster().replicas(), activeWorkers(run));
    }

    /** Returns the number of workers that get at least one leaf. The others stay idle. */
    public int activeWorkers(RunSpec.Training run) {
        return (int) Math.min(workers, run.train().leaves());
    }

    /** The network traffic between machines in one step. */
    public TrafficPlan traffic(RunSpec.Training run) {
        return TrafficPlan.of(ParameterTable.of(run.model().spec()), run.train(), activeMachines(run), replicas(run));
    }

    /** The network traffic with the given leaf ranges. */
    public TrafficPlan traffic(RunSpec.Training run, RankPlan ranks) {
        return TrafficPlan.of(ParameterTable.of(run.model().spec()), run.train(), ranks, replicas(run));
    }

    /**
     * Plans the leaf ranges as a run's coordinator does.
     *
     * @param leafSeconds 0 if unknown
     */
    public RankPlan ranks(RunSpec.Training run, WorkerMemory memory, double leafSeconds) {
        return RankPlan.of(
                RankInputs.uniform(run.train().leaves(), activeMachines(run), replicas(run), memory, leafSeconds));
    }

    private Machines activeMachines(RunSpec.Training run) {
        int active = activeWorkers(run);
        return Machines.even(Math.min(machines, active), active);
    }
}
