package org.steelworks.ops.lab.drill;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.PriorityQueue;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.steelworks.ops.lab.LabCluster;
import org.steelworks.ops.node.process.Signals;
import org.steelworks.ops.platform.machine.LinkRate;

/**
 * Injects planned faults into a lab cluster during training and measures the recovery time of each. Not thread-safe.
 */
public final class Campaign {
    private static final long POLL_MS = 20;
    /** How long a fault that cannot be injected on time is retried. */
    private static final double RETRY_SECONDS = 60;
    /** The last steps that a lost worker took part in reach the metrics file within this time. */
    private static final double METRICS_LAG_SECONDS = 5;

    /**
     * Covers a full checkpoint interval after the warm-up steps, so that the reference step time includes the amortized
     * cost of checkpointing.
     */
    private static final int CALIBRATION_STEPS = TimeBudget.WARMUP_STEPS + DrillRun.CHECKPOINT_EVERY;

    /** Changes the number of workers of the run. */
    @FunctionalInterface
    public interface Scale {
        /** @return whether the request succeeded; the control node may be down */
        boolean to(int workers);
    }

    /** Controls the job database that the control nodes share. */
    public interface Database {
        void stop() throws IOException;

        void start() throws IOException;
    }

    private record Undo(double atSeconds, int machine, InjectedFault.Action act) {}

    private record PendingFault(Fault planned, double deadlineSeconds) {}

    /**
     * An injected fault that awaits recovery. {@code generation} is the one that it hit, or -1 if it does not change
     * the membership.
     */
    private record PendingRecovery(FaultOutcome initialOutcome, long generation) {}

    private final LabCluster lab;
    private final Database database;
    private final StepClock steps;
    private final Scale scale;
    private final Consumer<String> progress;
    private final long startNs = System.nanoTime();
    private final PriorityQueue<Undo> undos = new PriorityQueue<>(Comparator.comparingDouble(Undo::atSeconds));
    /** The machines with an active fault. */
    private final TreeSet<Integer> faultedMachines = new TreeSet<>();

    /** The machines that are killed, partitioned from the network, or still restarting. */
    private final TreeSet<Integer> downMachines = new TreeSet<>();

    private final List<PendingFault> pendingFaults = new ArrayList<>();
    private final List<PendingRecovery> recovering = new ArrayList<>();
    private final List<FaultOutcome> outcomes = new ArrayList<>();

    /** Creates a campaign for a cluster with one control node. */
    public Campaign(LabCluster lab, StepClock steps, Scale scale, Consumer<String> progress) {
        this(lab, null, steps, scale, progress);
    }

    /** @param database the database shared by several control nodes, or null */
    public Campaign(LabCluster lab, Database database, StepClock steps, Scale scale, Consumer<String> progress) {
        this.database = database;
        this.lab = lab;
        this.steps = steps;
        this.scale = scale;
        this.progress = progress;
    }

    /** Returns the seconds since this campaign was created. */
    public double now() {
        return (System.nanoTime() - startNs) / 1e9;
    }

    /**
     * Injects each fault at its planned time or as soon as possible afterwards, and undoes it later. Then waits up to
     * {@code timeoutSeconds} for the run to recover from all of them.
     */
    public List<FaultOutcome> run(List<Fault> plan, double timeoutSeconds) throws IOException, InterruptedException {
        double from = now();
        for (Fault fault : plan) {
            pollUntil(from + fault.atSeconds());
            pendingFaults.add(new PendingFault(fault, now() + RETRY_SECONDS));
        }
        while (!undos.isEmpty() || !pendingFaults.isEmpty()) {
            pollUntil(now() + POLL_MS / 1e3);
        }
        double last = now();
        while (!recovering.isEmpty() && now() < last + timeoutSeconds) {
            pollUntil(now() + POLL_MS / 1e3);
        }
        recovering.forEach(entry -> outcomes.add(entry.initialOutcome));
        outcomes.sort(Comparator.comparingDouble(FaultOutcome::startSeconds));
        List<FaultOutcome> results = List.copyOf(outcomes);
        recovering.clear();
        outcomes.clear();
        return results;
    }

    /**
     * Trains without faults on 1 to {@code workers} workers in turn, to give {@link TimeBudget} its reference step
     * times. Call before injecting faults.
     *
     * @throws IOException if any worker count takes longer than {@code timeoutSeconds}
     */
    public void calibrate(int workers, double timeoutSeconds) throws IOException, InterruptedException {
        for (int count = 1; count <= workers; count++) {
            double end = now() + timeoutSeconds;
            long from = steps.lastStep();
            boolean scaled = false;
            while (!scaled || steps.countSteadyStepsAfter(from, count) < CALIBRATION_STEPS) {
                if (now() > end) {
                    throw new IOException(String.format(
                            Locale.ROOT,
                            "the undisturbed run did not complete %d steps in a row with %d workers within"
                                    + " %.0f s: see the logs in the lab's folder",
                            CALIBRATION_STEPS,
                            count,
                            timeoutSeconds));
                }
                scaled = scaled || scale.to(count);
                pollUntil(now());
            }
        }
    }

    /**
     * Polls the run's metrics, and injects or undoes the faults that are due, until the given time. Polls at least
     * once.
     */
    public void pollUntil(double seconds) throws IOException, InterruptedException {
        do {
            while (!undos.isEmpty() && undos.peek().atSeconds() <= now()) {
                Undo undo = undos.remove();
                undo.act().run();
                faultedMachines.remove(undo.machine());
            }
            for (int machine : List.copyOf(downMachines)) {
                if (faultedMachines.contains(machine)) {
                    continue;
                }
                if (!lab.workers(machine).isEmpty()) {
                    downMachines.remove(machine);
                } else if (database != null && lab.hasEnded(machine)) {
                    // A node exits if the database is down at start-up. Restart it as a service manager would.
                    lab.start(machine);
                }
            }
            steps.poll(now());
            collectRecoveries();
            for (PendingFault entry : List.copyOf(pendingFaults)) {
                if (tryInject(entry.planned(), now() > entry.deadlineSeconds())) {
                    pendingFaults.remove(entry);
                }
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        } while (now() < seconds);
    }

    private void collectRecoveries() {
        recovering.removeIf(entry -> {
            FaultOutcome initialOutcome = entry.initialOutcome;
            double recoverySeconds = recoveryTime(entry) - initialOutcome.startSeconds();
            if (Double.isNaN(recoverySeconds)) {
                return false;
            }
            FaultOutcome done = new FaultOutcome(
                    initialOutcome.fault(), initialOutcome.startSeconds(), initialOutcome.step(), recoverySeconds, "");
            outcomes.add(done);
            progress.accept(formatOutcome(done));
            return true;
        });
    }

    /** Returns the time at which training resumed after a fault, or NaN if it has not yet. */
    private double recoveryTime(PendingRecovery entry) {
        if (entry.generation < 0) {
            return steps.lastStep() > entry.initialOutcome.step() ? now() : Double.NaN;
        }
        double began = entry.initialOutcome.startSeconds();
        if (steps.lastStepTimeOf(entry.generation) > began + METRICS_LAG_SECONDS) {
            // The generation kept completing steps, which requires all members. The lost worker therefore was not a
            // member.
            return steps.firstStepTimeAfter(began);
        }
        return steps.generation() > entry.generation ? now() : Double.NaN;
    }

    static String formatOutcome(FaultOutcome entry) {
        String where = entry.fault().machine() == 0
                ? ""
                : " of machine " + entry.fault().machine();
        return String.format(
                Locale.ROOT,
                "%6.1f s  step %d  %s%s: %s",
                entry.startSeconds(),
                entry.step(),
                entry.fault().kind().key(),
                entry.fault().workers() > 0 ? " to " + entry.fault().workers() : where,
                entry.skipReason().isEmpty()
                        ? String.format(Locale.ROOT, "next step after %.2f s", entry.recoverySeconds())
                        : entry.skipReason());
    }

    /**
     * Tries to inject a fault.
     *
     * @return whether it was injected or permanently skipped
     */
    private boolean tryInject(Fault planned, boolean deadlinePassed) throws IOException {
        Fault fault = planned.kind() == FaultKind.KILL_CONTROL ? planned.onMachine(lab.leader()) : planned;
        steps.poll(now());
        FaultOutcome initialOutcome = new FaultOutcome(fault, now(), steps.lastStep(), Double.NaN, "");
        String skipReason = skipReason(fault);
        if (skipReason.isEmpty()) {
            skipReason = act(fault);
        }
        if (!skipReason.isEmpty()) {
            if (deadlinePassed) {
                FaultOutcome skipped = new FaultOutcome(
                        fault, initialOutcome.startSeconds(), initialOutcome.step(), Double.NaN, skipReason);
                outcomes.add(skipped);
                progress.accept(formatOutcome(skipped));
            }
            return deadlinePassed;
        }
        if (fault.durationSeconds() > 0) {
            faultedMachines.add(fault.machine());
        }
        // A slow machine remains a member.
        recovering.add(new PendingRecovery(initialOutcome, keepsMembership(fault.kind()) ? -1 : steps.generation()));
        return true;
    }

    private static boolean takesMachineDown(FaultKind kind) {
        return kind == FaultKind.KILL_MACHINE || kind == FaultKind.KILL_CONTROL || kind == FaultKind.CUT_MACHINE;
    }

    private static boolean keepsMembership(FaultKind kind) {
        return kind == FaultKind.SLOW_MACHINE || kind == FaultKind.STOP_DATABASE;
    }

    /**
     * Returns why a fault cannot be injected now, or an empty string. A machine has at most one fault at a time, and a
     * majority of shared control nodes must stay up.
     */
    private String skipReason(Fault fault) {
        if (fault.kind() != FaultKind.SCALE && faultedMachines.contains(fault.machine())) {
            return fault.machine() == 0
                    ? "skipped: the database is already down"
                    : "skipped: the machine already has a fault";
        }
        // Control nodes have the lowest numbers. Any number of worker machines may be down.
        boolean controlNodeDown = !downMachines.isEmpty() && lab.isControl(downMachines.first());
        return database != null && takesMachineDown(fault.kind()) && controlNodeDown && lab.isControl(fault.machine())
                ? "skipped: machine " + downMachines.first() + " is down, and two of three must stay up"
                : "";
    }

    /** Injects a fault. Returns an empty string on success, or else the reason for skipping it. */
    private String act(Fault fault) throws IOException {
        int machine = fault.machine();
        switch (fault.kind()) {
            case KILL_WORKER, HANG_WORKER -> {
                List<ProcessHandle> workers = lab.workers(machine);
                if (workers.isEmpty()) {
                    return "skipped: no worker runs there";
                }
                if (fault.kind() == FaultKind.KILL_WORKER) {
                    workers.get(0).destroyForcibly();
                } else {
                    Signals.send("STOP", workers.get(0).pid());
                    scheduleUndo(
                            fault, () -> Signals.send("CONT", workers.get(0).pid()));
                }
            }
            case KILL_MACHINE -> {
                lab.kill(machine);
                scheduleUndo(fault, () -> lab.start(machine));
            }
            case KILL_CONTROL -> {
                lab.killControl(machine);
                scheduleUndo(fault, () -> lab.start(machine));
            }
            case STOP_DATABASE -> {
                database.stop();
                scheduleUndo(fault, database::start);
            }
            case CUT_MACHINE -> {
                lab.disconnect(machine);
                scheduleUndo(fault, () -> lab.heal(machine));
            }
            case SLOW_MACHINE -> {
                lab.throttle(machine, LinkRate.of("50Mbit"));
                scheduleUndo(fault, () -> lab.heal(machine));
            }
            case SCALE -> {
                return scale.to(fault.workers()) ? "" : "skipped: the machine that runs the jobs does not respond";
            }
        }
        return "";
    }

    private void scheduleUndo(Fault fault, InjectedFault.Action act) {
        if (takesMachineDown(fault.kind())) {
            downMachines.add(fault.machine());
        }
        undos.add(new Undo(now() + fault.durationSeconds(), fault.machine(), act));
    }
}
