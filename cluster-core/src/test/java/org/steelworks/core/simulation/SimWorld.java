package org.steelworks.core.simulation;

import ch.qos.logback.classic.Level;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.simulation.invariant.Invariant;
import org.steelworks.core.step.StepMachine;

/**
 * A deterministic simulation of a cluster, which runs one seeded schedule in virtual time. The scheduler, the decisions
 * of launchers and slots, the coordinators and the step machines are production code. Devices, the network, the clock,
 * disks and the object store are models. Every {@link Invariant} observes them.
 */
public final class SimWorld {
    public static final long MS = 1_000_000L;
    /** Whether a single schedule is replayed with a trace. */
    static final boolean REPLAY = Long.getLong("steel.seed") != null && Integer.getInteger("steel.schedules") == null;
    /** The duration of a long leaf, as a multiple of a normal step. */
    static final int LONG_LEAF_FACTOR = 50;
    /** The number of steps between long leaves. It exceeds the number needed to estimate the normal step time. */
    static final int LONG_LEAF_INTERVAL = 7;

    private static final int HISTORY_LINES = 30;
    private static final long TIME_CHECK_NS = 1000 * MS;
    /** A coordinator takes a gap of 500 ms between its ticks for a pause of its process. */
    private static final long MAX_TICK_NS = 490 * MS;

    private record Event(long atNs, long order, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return atNs != other.atNs ? Long.compare(atNs, other.atNs) : Long.compare(order, other.order);
        }
    }

    private record Note(long atNs, Supplier<String> text) {}

    final long seed;
    final SplittableRandom random;
    public final SimDurations durations;
    final SimNetwork network = new SimNetwork(this);
    public final SimLinks links = new SimLinks(this);
    final SimJournal journal = new SimJournal(this);
    public final SimControlNode control = new SimControlNode(this);
    public final SimWitnesses witnesses = new SimWitnesses(this);
    final SimTokens tokens = new SimTokens(this);
    public final SimUser user = new SimUser(this);
    final SimCards cards = new SimCards(this);
    final SimFaults faults = new SimFaults(this);
    public final SimSharedDevice sharedDevice = new SimSharedDevice(this);
    public final SimKinds kinds = new SimKinds(this);
    public final List<SimSlot> slots = new ArrayList<>();
    public final List<SimJob> jobs = new ArrayList<>();

    // The settings of the schedule
    public long faultsEndNs;
    /** The factor on the rates of {@link #chance}. */
    double chanceFactor = 1;

    long minTickNs = 20 * MS;
    /** The longest time that a launcher's child process takes. */
    int childTaskMs = 20;
    /** Whether the transfers of buckets' state are slow. */
    boolean slowCopies;
    /** Whether some leaves take fifty times as long as others. */
    boolean longLeaves;
    /** If positive, the time of each leaf, which then dominates a step. */
    public long leafNs;
    /** The factor on the first worker's {@link #leafNs}. */
    double slowdown = 1;
    /** Whether it is an error when a worker does the same load, validation batch or snapshot twice. */
    public boolean failOnRepeatedWork;
    /** Whether it is an error when a worker idles for long while a job could use it. */
    public boolean failOnIdleWorkers;

    // The state of the machines
    /** Whether the runs' folders cannot be written. The journal has its reserve. */
    public boolean diskFull;

    long mirrorHangsUntilNs;
    /** How many times all machines were replaced by ones with different numerics. */
    int hardwareVersion;
    /** Each host's shared copy of a run's weights, by the name of its file. */
    final Map<String, SimMachineWeights> machineWeights = new HashMap<>();
    /** By host, the buckets of weights that other hosts sent to its workers while those were catching up. */
    final Map<String, Integer> catchUpWeightsByHost = new HashMap<>();

    private final List<Invariant> invariants = Invariant.all();
    private final PriorityQueue<Event> queue = new PriorityQueue<>();
    private final Deque<Note> history = new ArrayDeque<>();
    private final long[] situations = new long[Situation.values().length];
    private AssertionError failure;
    private long nowNs;
    private long nextTimeCheckNs;
    private long events;
    private long order;

    /** @param slow see {@link SimDurations} */
    SimWorld(long seed, boolean slow) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.durations = new SimDurations(seed, slow);
    }

    SimSlot addSlot(int host) {
        SimSlot slot = new SimSlot(this, new WorkerId("host-" + host, slots.size()));
        slots.add(slot);
        return slot;
    }

    /** The first job. */
    public SimJob job() {
        return jobs.get(0);
    }

    public SimJob job(String id) {
        return jobs.stream()
                .filter(job -> job.id != null && job.id.value().equals(id))
                .findFirst()
                .orElseThrow(() -> fail("the job " + id + " is gone", null));
    }

    SimJob jobIn(Path dir) {
        return jobs.stream().filter(job -> job.dir.equals(dir)).findFirst().orElseThrow();
    }

    // ---- time

    /** Simulates until every job has ended. Throws if an invariant is violated. */
    void run() {
        drive(this::runToEnd);
    }

    /** Starts the cluster, and runs a script that advances it with {@link #runUntil}. */
    void drive(Runnable script) {
        ch.qos.logback.classic.Logger log =
                (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level level = log.getLevel();
        log.setLevel(Level.OFF);
        try {
            control.start();
            user.poll();
            script.run();
        } catch (RuntimeException | AssertionError e) {
            throw fail(e.toString(), e);
        } finally {
            control.close();
            log.setLevel(level);
        }
    }

    void runToEnd() {
        runUntil(() -> events % 64 == 63 && user.isDone());
    }

    /** Tests the condition before each event. */
    void runUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            Event event = queue.remove();
            events++;
            nowNs = event.atNs;
            if (nowNs >= nextTimeCheckNs) {
                nextTimeCheckNs = nowNs + TIME_CHECK_NS;
                observe(each -> each.onTime(this));
            }
            event.action.run();
            control.runActors();
            if (failure != null) {
                throw failure;
            }
        }
    }

    public long now() {
        return nowNs;
    }

    void schedule(long delayNs, Runnable action) {
        queue.add(new Event(nowNs + delayNs, order++, action));
    }

    /** Runs the action once, as soon as the condition holds. */
    void when(BooleanSupplier condition, Runnable action) {
        schedule(tickNs(5 * MS), () -> {
            if (condition.getAsBoolean()) {
                action.run();
            } else {
                when(condition, action);
            }
        });
    }

    /** Returns a random delay below {@code withinMs}, scaled to the durations of this schedule's operations. */
    long randomDelay(int withinMs) {
        return random.nextInt(withinMs) * MS * durations.faultIntervalScale();
    }

    /** Returns the interval of a timer. It grows with the time, which keeps hours of virtual time cheap to simulate. */
    long tickNs(long usualNs) {
        long minNs = nowNs > 30_000 * MS ? StepMachine.HEARTBEAT_NS : minTickNs;
        return Math.max(usualNs, nowNs > 300_000 * MS ? MAX_TICK_NS : minNs);
    }

    // ---- faults

    boolean faultsEnded() {
        return nowNs >= faultsEndNs;
    }

    boolean chance(double rate) {
        return !faultsEnded() && random.nextDouble() < rate * chanceFactor;
    }

    boolean isMirrorHanging() {
        return nowNs < mirrorHangsUntilNs;
    }

    /** Whether workers read gradients in one another's memory instead of sending them. */
    boolean sharesMemory() {
        return seed % 2 == 1;
    }

    /** Whether workers start a step during the previous update, as GPU workers do. */
    boolean overlapsUpdates() {
        return Math.floorMod(seed, 5) == 4;
    }

    /** Whether the workers of a host try to share one copy of the weights, as GPU workers do. */
    boolean sharesWeights() {
        return sharesMemory() && Math.floorMod(seed, 6) != 1;
    }

    // ---- observations

    /** Reports something to every invariant. Throws if it violates one. */
    public void observe(Consumer<Invariant> observation) {
        try {
            for (Invariant invariant : invariants) {
                observation.accept(invariant);
            }
        } catch (AssertionError violation) {
            throw fail(violation.getMessage(), violation);
        }
    }

    void count(Situation situation) {
        situations[situation.ordinal()]++;
    }

    void countIf(boolean condition, Situation situation) {
        if (condition) {
            count(situation);
        }
    }

    long times(Situation situation) {
        return situations[situation.ordinal()];
    }

    /** Adds a line to the history that a failure prints. */
    void note(Supplier<String> line) {
        trace(line);
        history.add(new Note(nowNs, line));
        if (history.size() > HISTORY_LINES) {
            history.remove();
        }
    }

    /** Prints a line during a {@link #REPLAY}. */
    void trace(Supplier<String> line) {
        if (REPLAY) {
            System.out.println(nowNs / MS + " ms " + line.get());
        }
    }

    /** Returns the schedule's first failure. It is remembered, because an actor that throws it only ends itself. */
    AssertionError fail(String message, Throwable cause) {
        if (failure == null) {
            failure = new AssertionError(
                    "seed " + seed + " at " + nowNs / MS + " ms: " + message + "\n" + describe() + "\n"
                            + repeatCommand(),
                    cause);
        }
        return failure;
    }

    String describe() {
        return Stream.of(
                        history.stream().map(note -> note.atNs / MS + " ms " + note.text.get()),
                        jobs.stream().map(SimJob::describe),
                        slots.stream().limit(HISTORY_LINES).map(SimSlot::describe))
                .flatMap(lines -> lines)
                .collect(Collectors.joining("\n  ", "  ", ""));
    }

    private String repeatCommand() {
        String test = StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> frame.getMethodName().startsWith("should"))
                        .map(frame -> frame.getClassName().replaceAll(".*\\.", "") + "#" + frame.getMethodName())
                        .findFirst()
                        .orElse("TEST"));
        return "Repeat it with: mvn test -pl cluster-core -am -Dsurefire.failIfNoSpecifiedTests=false -Dtest=" + test
                + " -Dsteel.seed=" + seed;
    }
}
