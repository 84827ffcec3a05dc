package org.steelworks.ops.lab.drill;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/** Generates a seeded, reproducible schedule of faults with random times, kinds and machines. */
public final class FaultPlan {
    /** The cycle of worker counts for scaling, which alternates between up and down. */
    private static final int[] WORKER_COUNTS = {4, 2, 3, 1};

    /** The possible intervals, in seconds, between two machine failures in a burst. */
    private static final int[] BURST_GAPS = {2, 4, 8, 12};
    /** One in this many machine failures starts a burst. */
    private static final int BURST_ONE_IN = 3;
    /**
     * How long a burst lasts after its last failure. By default, the cluster removes an unresponsive machine after
     * about 14 s.
     */
    private static final double BURST_TAIL_SECONDS = 18;
    /** The number of control nodes in a cluster with a shared database. */
    private static final int SHARED_CONTROLS = 3;

    private FaultPlan() {}

    /**
     * Generates a plan with exponentially distributed times between faults. Some machine failures start a burst, in
     * which all worker machines are killed or partitioned 2, 4, 8 or 12 s apart.
     *
     * @param mtbfSeconds the mean time between faults
     * @param machines the number of machines, of which the first is the control node
     */
    public static List<Fault> of(long seed, double mtbfSeconds, double seconds, int machines) {
        return of(seed, mtbfSeconds, seconds, machines, machines, false);
    }

    /**
     * Generates a plan for a cluster that may have several control nodes.
     *
     * @param workers the maximum worker count to scale to
     * @param sharedDatabase whether control nodes share a database; if so, any machine and the database can fail
     */
    public static List<Fault> of(
            long seed, double mtbfSeconds, double seconds, int machines, int workers, boolean sharedDatabase) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Fault> faults = new ArrayList<>();
        int scales = 0;
        for (double at = nextInterval(random, mtbfSeconds); at < seconds; at += nextInterval(random, mtbfSeconds)) {
            FaultKind kind = kind(random, sharedDatabase);
            int machine = sharedDatabase ? 1 + random.nextInt(machines) : 2 + random.nextInt(Math.max(1, machines - 1));
            double durationSeconds = 2 + 8 * random.nextDouble();
            faults.add(
                    switch (kind) {
                        case KILL_WORKER -> new Fault(at, kind, 1 + random.nextInt(machines), 0, 0);
                        case HANG_WORKER -> new Fault(at, kind, 1 + random.nextInt(machines), durationSeconds, 0);
                        case KILL_CONTROL -> new Fault(at, kind, 1, durationSeconds, 0);
                        case SCALE ->
                            new Fault(
                                    at, kind, 0, 0, Math.min(workers, WORKER_COUNTS[scales++ % WORKER_COUNTS.length]));
                        case STOP_DATABASE -> new Fault(at, kind, 0, durationSeconds, 0);
                        case KILL_MACHINE, CUT_MACHINE, SLOW_MACHINE ->
                            new Fault(at, kind, machine, durationSeconds, 0);
                    });
        }
        return withBursts(faults, sharedDatabase ? SHARED_CONTROLS + 1 : 2, machines, random);
    }

    /**
     * Expands some machine failures into bursts. A burst replaces as many of the following faults as it adds, which
     * preserves the mean time between faults.
     */
    private static List<Fault> withBursts(
            List<Fault> independentFaults, int firstMachine, int machines, SplittableRandom random) {
        int burstSize = machines - firstMachine + 1;
        List<Fault> faults = new ArrayList<>();
        double burstEnd = 0;
        int index = 0;
        while (index < independentFaults.size()) {
            Fault fault = independentFaults.get(index);
            boolean fits =
                    burstSize > 1 && index + burstSize <= independentFaults.size() && fault.atSeconds() >= burstEnd;
            boolean isMachineFailure = fault.kind() == FaultKind.KILL_MACHINE || fault.kind() == FaultKind.CUT_MACHINE;
            if (fits && isMachineFailure && random.nextInt(BURST_ONE_IN) == 0) {
                int gap = BURST_GAPS[random.nextInt(BURST_GAPS.length)];
                burstEnd = fault.atSeconds() + (burstSize - 1) * gap + BURST_TAIL_SECONDS;
                for (int i = 0; i < burstSize; i++) {
                    double at = fault.atSeconds() + i * gap;
                    FaultKind kind = random.nextBoolean() ? FaultKind.KILL_MACHINE : FaultKind.CUT_MACHINE;
                    faults.add(new Fault(at, kind, firstMachine + (fault.machine() + i) % burstSize, burstEnd - at, 0));
                }
                index += burstSize;
            } else {
                faults.add(fault);
                index++;
            }
        }
        faults.sort(Comparator.comparingDouble(Fault::atSeconds));
        return faults;
    }

    private static double nextInterval(SplittableRandom random, double mtbfSeconds) {
        return -mtbfSeconds * StrictMath.log(1 - random.nextDouble());
    }

    private static FaultKind kind(SplittableRandom random, boolean sharedDatabase) {
        List<FaultKind> kinds = Arrays.stream(FaultKind.values())
                .filter(kind -> sharedDatabase || kind != FaultKind.STOP_DATABASE)
                .toList();
        int drawn = random.nextInt(kinds.stream().mapToInt(FaultKind::weight).sum());
        for (FaultKind kind : kinds) {
            drawn -= kind.weight();
            if (drawn < 0) {
                return kind;
            }
        }
        throw new IllegalStateException("weights do not add up");
    }
}
