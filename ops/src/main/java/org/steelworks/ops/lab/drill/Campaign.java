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
import org.steelworks.ops.lab.LinkRate;
import org.steelworks.ops.node.process.Signals;

/**
 * Injects planned faults into a lab cluster during training and measures the recovery time of each. Not thread-safe.
 */
public final class Campaign {
    private static final long LOOK_MS = 20;
    /** How long a fault that cannot be injected on time is retried. */
    private static final double TURN_SECONDS = 60;
    /** The last steps that a lost worker took part in reach the metrics file within this time. */
    private static final double UNTOUCHED_SECONDS = 5;

    /**
     * Covers a full checkpoint interval after the cold steps, so that the reference step time includes the usual share
     * of checkpoints.
     */
    private static final int CALIBRATION_STEPS = TimeBudget.COLD_STEPS + DrillRun.CHECKPOINT_EVERY;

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

    private record Undo(double atSeconds, int machine, Damage.Act act) {}

    private record Waiting(Fault planned, double untilSeconds) {}

    /**
     * An injected fault that awaits recovery. {@code generation} is the one that it hit, or -1 if it does not change
     * the membership.
     */
    private record Open(Observed begun, long generation) {}

    private final LabCluster lab;
    private final Database database;
    private final StepClock steps;
    private final Scale scale;
    private final Consumer<String> progress;
    private final long beganNs = System.nanoTime();
    private final PriorityQueue<Undo> undos = new PriorityQueue<>(Comparator.comparingDouble(Undo::atSeconds));
    /** The machines with an active fault. */
    private final TreeSet<Integer> troubled = new TreeSet<>();

    /** Machines that are gone or cut off, and those that are starting. */
    private final TreeSet<Integer> away = new TreeSet<>();

    private final List<Waiting> waiting = new ArrayList<>();
    private final List<Open> open = new ArrayList<>();
    private final List<Observed> observed = new ArrayList<>();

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

    /** Seconds since the campaign was made. */
    public double now() {
        return (System.nanoTime() - beganNs) / 1e9;
    }

    /**
     * Injects each fault at its planned time or as soon as possible afterwards, and undoes it later. Then waits up to
     * {@code patienceSeconds} for the run to recover from all of them.
     */
    public List<Observed> run(List<Fault> plan, double patienceSeconds) throws IOException, InterruptedException {
        double from = now();
        for (Fault fault : plan) {
            watch(from + fault.atSeconds());
            waiting.add(new Waiting(fault, now() + TURN_SECONDS));
        }
        while (!undos.isEmpty() || !waiting.isEmpty()) {
            watch(now() + LOOK_MS / 1e3);
        }
        double last = now();
        while (!open.isEmpty() && now() < last + patienceSeconds) {
            watch(now() + LOOK_MS / 1e3);
        }
        open.forEach(one -> observed.add(one.begun));
        observed.sort(Comparator.comparingDouble(Observed::beganSeconds));
        List<Observed> ofPlan = List.copyOf(observed);
        open.clear();
        observed.clear();
        return ofPlan;
    }

    /**
     * Trains without faults on 1 to {@code workers} workers in turn, to give {@link TimeBudget} its reference step
     * times. Call before injecting faults.
     *
     * @throws IOException if any worker count takes longer than {@code patienceSeconds}
     */
    public void calibrate(int workers, double patienceSeconds) throws IOException, InterruptedException {
        for (int count = 1; count <= workers; count++) {
            double end = now() + patienceSeconds;
            long from = steps.last();
            boolean told = false;
            while (!told || steps.steadyAfter(from, count) < CALIBRATION_STEPS) {
                if (now() > end) {
                    throw new IOException(String.format(
                            Locale.ROOT,
                            "the undisturbed run did not complete %d steps in a row with %d workers within"
                                    + " %.0f s: see the logs in the lab's folder",
                            CALIBRATION_STEPS,
                            count,
                            patienceSeconds));
                }
                told = told || scale.to(count);
                watch(now());
            }
        }
    }

    /** Follows the run and performs what is due until the given time, at least once. */
    public void watch(double seconds) throws IOException, InterruptedException {
        do {
            while (!undos.isEmpty() && undos.peek().atSeconds() <= now()) {
                Undo undo = undos.remove();
                undo.act().run();
                troubled.remove(undo.machine());
            }
            for (int machine : List.copyOf(away)) {
                if (troubled.contains(machine)) {
                    continue;
                }
                if (!lab.workers(machine).isEmpty()) {
                    away.remove(machine);
                } else if (database != null && lab.hasEnded(machine)) {
                    // A node exits if the database is down at start-up. Restart it as a service manager would.
                    lab.start(machine);
                }
            }
            steps.look(now());
            notice();
            for (Waiting one : List.copyOf(waiting)) {
                if (begin(one.planned(), now() > one.untilSeconds())) {
                    waiting.remove(one);
                }
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MS);
        } while (now() < seconds);
    }

    private void notice() {
        open.removeIf(one -> {
            Observed begun = one.begun;
            double after = nextStep(one) - begun.beganSeconds();
            if (Double.isNaN(after)) {
                return false;
            }
            Observed done = new Observed(begun.fault(), begun.beganSeconds(), begun.step(), after, "");
            observed.add(done);
            progress.accept(line(done));
            return true;
        });
    }

    /** Returns the time at which training resumed after a fault, or NaN if it has not yet. */
    private double nextStep(Open one) {
        if (one.generation < 0) {
            return steps.last() > one.begun.step() ? now() : Double.NaN;
        }
        double began = one.begun.beganSeconds();
        if (steps.newestOf(one.generation) > began + UNTOUCHED_SECONDS) {
            // Steps wait for all members, so the lost worker was not a member.
            return steps.firstAfter(began);
        }
        return steps.generation() > one.generation ? now() : Double.NaN;
    }

    static String line(Observed one) {
        String where =
                one.fault().machine() == 0 ? "" : " of machine " + one.fault().machine();
        return String.format(
                Locale.ROOT,
                "%6.1f s  step %d  %s%s: %s",
                one.beganSeconds(),
                one.step(),
                one.fault().kind().key(),
                one.fault().workers() > 0 ? " to " + one.fault().workers() : where,
                one.note().isEmpty()
                        ? String.format(Locale.ROOT, "next step after %.2f s", one.recoverySeconds())
                        : one.note());
    }

    /**
     * Tries to inject a fault.
     *
     * @return whether it was injected or permanently skipped
     */
    private boolean begin(Fault planned, boolean late) throws IOException {
        Fault fault = planned.kind() == FaultKind.KILL_CONTROL ? planned.at(lab.leader()) : planned;
        steps.look(now());
        Observed begun = new Observed(fault, now(), steps.last(), Double.NaN, "");
        String refusal = refusal(fault);
        if (refusal.isEmpty()) {
            refusal = act(fault);
        }
        if (!refusal.isEmpty()) {
            if (late) {
                Observed none = new Observed(fault, begun.beganSeconds(), begun.step(), Double.NaN, refusal);
                observed.add(none);
                progress.accept(line(none));
            }
            return late;
        }
        if (fault.lastsSeconds() > 0) {
            troubled.add(fault.machine());
        }
        // A slow machine remains a member.
        open.add(new Open(begun, changesNobody(fault.kind()) ? -1 : steps.generation()));
        return true;
    }

    private static boolean takesMachine(FaultKind kind) {
        return kind == FaultKind.KILL_MACHINE || kind == FaultKind.KILL_CONTROL || kind == FaultKind.CUT_MACHINE;
    }

    private static boolean changesNobody(FaultKind kind) {
        return kind == FaultKind.SLOW_MACHINE || kind == FaultKind.STOP_DATABASE;
    }

    /**
     * Returns why a fault cannot be injected now, or an empty string. A machine has at most one fault at a time, and a
     * majority of shared control nodes must stay up.
     */
    private String refusal(Fault fault) {
        if (fault.kind() != FaultKind.SCALE && troubled.contains(fault.machine())) {
            return fault.machine() == 0
                    ? "skipped: the database is already down"
                    : "skipped: the machine already has a fault";
        }
        // control nodes have the lowest numbers; any number of worker machines may be away
        boolean controlAway = !away.isEmpty() && lab.isControl(away.first());
        return database != null && takesMachine(fault.kind()) && controlAway && lab.isControl(fault.machine())
                ? "skipped: machine " + away.first() + " is down, and two of three must stay up"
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
                    later(fault, () -> Signals.send("CONT", workers.get(0).pid()));
                }
            }
            case KILL_MACHINE -> {
                lab.kill(machine);
                later(fault, () -> lab.start(machine));
            }
            case KILL_CONTROL -> {
                lab.killControl(machine);
                later(fault, () -> lab.start(machine));
            }
            case STOP_DATABASE -> {
                database.stop();
                later(fault, database::start);
            }
            case CUT_MACHINE -> {
                lab.cut(machine);
                later(fault, () -> lab.heal(machine));
            }
            case SLOW_MACHINE -> {
                lab.slow(machine, LinkRate.of("50Mbit"));
                later(fault, () -> lab.heal(machine));
            }
            case SCALE -> {
                return scale.to(fault.workers()) ? "" : "skipped: the machine that runs the jobs does not respond";
            }
        }
        return "";
    }

    private void later(Fault fault, Damage.Act act) {
        if (takesMachine(fault.kind())) {
            away.add(fault.machine());
        }
        undos.add(new Undo(now() + fault.lastsSeconds(), fault.machine(), act));
    }
}
