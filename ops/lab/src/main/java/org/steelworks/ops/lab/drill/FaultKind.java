package org.steelworks.ops.lab.drill;

import org.steelworks.core.spec.Keyed;

/** The faults that can be injected, each with its recovery time objective and expected behaviour. */
public enum FaultKind implements Keyed {
    /** Kills a worker process. */
    KILL_WORKER(2, 40, "the other workers continue from the last decided step"),
    /** Pauses a worker process and resumes it later. */
    HANG_WORKER(6, 12, "it is removed, and rejoins later"),
    /** Kills all processes of a machine and restarts it later. */
    KILL_MACHINE(5, 12, "the other workers continue from the last decided step"),
    /** Kills the active control machine and restarts it later. */
    KILL_CONTROL(90, 6, "its jobs resume automatically, on another control node or once it is back"),
    /** Temporarily partitions a machine from the network. */
    CUT_MACHINE(6, 12, "it is removed, and rejoins later"),
    /** Temporarily throttles a machine's network. */
    SLOW_MACHINE(6, 6, "training continues more slowly"),
    /** Changes the run's number of workers. */
    SCALE(6, 12, "training continues with that many workers"),
    /** Kills the job database and restarts it later. Applies only to clusters that have one. */
    STOP_DATABASE(6, 8, "training continues; changes to jobs are refused until the database is back");

    private final double recoveryObjectiveSeconds;
    private final int weight;
    private final String expectedBehaviour;

    FaultKind(double recoveryObjectiveSeconds, int weight, String expectedBehaviour) {
        this.recoveryObjectiveSeconds = recoveryObjectiveSeconds;
        this.weight = weight;
        this.expectedBehaviour = expectedBehaviour;
    }

    /** Returns the recovery time objective: the maximum time from the fault to the next completed step. */
    public double recoveryObjectiveSeconds() {
        return recoveryObjectiveSeconds;
    }

    /** Returns the relative frequency of this kind in random plans. */
    int weight() {
        return weight;
    }

    /** Describes the expected behaviour, without a final full stop. */
    public String expectedBehaviour() {
        return expectedBehaviour;
    }
}
