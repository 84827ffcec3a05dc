package org.steelworks.ops.jobs.plan;

import org.steelworks.core.generation.Machines;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.plan.TrafficPlan;

/**
 * Where a run's workers are.
 *
 * @param workers in all
 * @param machines like this one
 * @param lab whether the machines share this machine's CPUs, as those of {@code steel lab} do
 */
public record Layout(int workers, int machines, boolean lab) {
    public static Layout local(int workers) {
        return new Layout(workers, 1, false);
    }

    /** Workers of the fullest machine. */
    public int perMachine() {
        return (workers + machines - 1) / machines;
    }

    /** Another number of machines, each with as many workers. */
    public Layout withMachines(int count) {
        return new Layout(perMachine() * count, count, lab);
    }

    /** Cores of one machine. */
    public double cores() {
        return Runtime.getRuntime().availableProcessors() / (lab ? (double) machines : 1);
    }

    /** Holders of each bucket. */
    public int replicas(RunSpec run) {
        return Math.min(run.cluster().replicas(), activeWorkers(run));
    }

    /** A worker without a leaf stays idle. */
    int activeWorkers(RunSpec run) {
        return (int) Math.min(workers, run.train().leaves());
    }

    /** What a step sends between the machines. */
    public TrafficPlan traffic(RunSpec run) {
        int active = activeWorkers(run);
        return TrafficPlan.of(
                ParameterTable.of(run.model().spec()),
                run.train(),
                Machines.even(Math.min(machines, active), active),
                replicas(run));
    }
}
