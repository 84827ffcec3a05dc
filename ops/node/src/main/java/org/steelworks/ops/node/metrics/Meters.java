package org.steelworks.ops.node.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.KnownNode;
import org.steelworks.ops.node.status.RunFacts;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.StepListener;
import org.steelworks.ops.run.curves.StepMetrics;

/**
 * The node's Prometheus meters, in base units. Labels have low cardinality: roles, nodes, states and active jobs, but
 * never actor paths or worker ids. Thread-safe.
 */
public final class Meters implements StepListener {
    private static final int MAX_ACTORS = 20_000;
    private static final String DEAD_LETTER_HELP = "Messages without a receiver";
    private static final String UNHANDLED_HELP = "Messages that their actor did not handle";

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final Map<String, MultiGauge> gauges = new HashMap<>();
    private final Map<String, Integer> restarts = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Integer> eldest) {
            return size() > MAX_ACTORS;
        }
    };
    private final Map<String, StepMetrics> lastSteps = new ConcurrentHashMap<>();
    private final Map<String, Goodput> goodputByJob = new ConcurrentHashMap<>();
    private final Map<String, Double> nativeArrays = new ConcurrentHashMap<>();
    private final Map<String, ActorView> previousViews = new HashMap<>();
    private final Map<Tags, ProcessingTotals> processingByRole = new HashMap<>();
    private final AtomicReference<PeerSuspicion> peers = new AtomicReference<>();

    /** Tracks goodput: the fraction of a run's time spent on steps that were kept. */
    private static final class Goodput {
        private long startNs = Long.MAX_VALUE;
        private double seconds;

        /**
         * Adds a step's duration. Steps may be reported late and in batches, so the start time is estimated from their
         * total duration.
         */
        synchronized void recordWork(double stepSeconds, long nowNs) {
            seconds += stepSeconds;
            startNs = Math.min(startNs, nowNs - Math.round(seconds * 1e9));
        }

        synchronized double ratio(long nowNs) {
            return Math.min(1, seconds * 1e9 / Math.max(1, nowNs - startNs));
        }
    }

    /** The message count and processing time of the actors of one role. */
    private static final class ProcessingTotals {
        private long count;
        private double seconds;
    }

    public Meters() {
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        // Register these counters now, because monitoring does not treat an absent counter as zero.
        staleFrames(0);
        counter("steel.dead.letters", DEAD_LETTER_HELP, Tags.empty()).increment(0);
        counter("steel.unhandled", UNHANDLED_HELP, Tags.empty()).increment(0);
    }

    /** Sets the source of the failure detector's phi values. */
    public void peers(PeerSuspicion suspicion) {
        peers.set(suspicion);
    }

    /** Records a stable step of a job's run. */
    @Override
    public void onStep(String job, StepMetrics metrics) {
        double seconds = amount(metrics, "seconds");
        goodputByJob.computeIfAbsent(job, key -> new Goodput()).recordWork(seconds, System.nanoTime());
        Counter.builder("steel.train.tokens")
                .description("Tokens trained in stable steps")
                .tags("job", job)
                .register(registry)
                .increment(amount(metrics, "tokens"));
        Counter.builder("steel.train.data.wait.seconds")
                .description("Time that steps waited for data, at the worker that waited longest")
                .tags("job", job)
                .register(registry)
                .increment(amount(metrics, MetricNames.DATA_WAIT));
        Timer.builder("steel.train.step")
                .description("Duration of a step")
                .tags("job", job)
                .register(registry)
                .record(nanos(seconds));
        metrics.byStep().forEach(step -> lastSteps.merge(job, step, Meters::keepValidation));
    }

    /** An unknown amount counts as 0, because NaN would stay in a sum forever. */
    private static double amount(StepMetrics metrics, String name) {
        double value = metrics.value(name);
        return Double.isNaN(value) ? 0 : value;
    }

    /** Keeps the last validation result until the next one, because a scrape rarely sees the validated step. */
    private static StepMetrics keepValidation(StepMetrics previous, StepMetrics next) {
        Map<String, Double> values = new HashMap<>(previous.values());
        values.keySet().removeIf(name -> !MetricNames.isValidation(name));
        values.putAll(next.values());
        return new StepMetrics(next.step(), values);
    }

    /** Removes the meters of a run that has ended. */
    @Override
    public void onEnded(String job) {
        goodputByJob.remove(job);
        lastSteps.remove(job);
        registry.getMeters().stream()
                .filter(meter -> job.equals(meter.getId().getTag("job")))
                .forEach(registry::remove);
    }

    /** Records the time from a worker's exit to the next decided step. */
    public void recordRecovery(double seconds) {
        timer("steel.recovery", "Time from a worker's exit to the next decided step", seconds);
    }

    /** Records the time from the start of a checkpoint to its manifest. */
    public void recordCheckpoint(double seconds) {
        timer("steel.checkpoint", "Time from the start of a checkpoint to its manifest", seconds);
    }

    /** Records the time from a job's submission or resumption to its start. */
    public void recordQueueTime(double seconds) {
        timer("steel.job.queue", "Time that jobs waited in the queue before they started", seconds);
    }

    /** Records a message from or to another process. {@code direction} is {@code in} or {@code out}. */
    void remoteMessage(String direction, int bytes, long nanos) {
        DistributionSummary.builder("steel.remote.message.bytes")
                .description("Sizes of messages between processes")
                .tags("direction", direction)
                .register(registry)
                .record(bytes);
        Timer.builder("steel.serialization")
                .description("Time to serialize and deserialize messages between processes")
                .tags("direction", direction)
                .register(registry)
                .record(Duration.ofNanos(nanos));
    }

    /** Sets the number of live libtorch tensors in a worker process. */
    public void nativeArrays(String worker, long count) {
        nativeArrays.put(worker, (double) count);
    }

    private void timer(String name, String description, double seconds) {
        Timer.builder(name).description(description).register(registry).record(nanos(seconds));
    }

    private static Duration nanos(double seconds) {
        return Duration.ofNanos(Math.round(seconds * 1e9));
    }

    /** Counts frames that were dropped because they belong to an old generation. */
    public void staleFrames(long count) {
        counter("steel.stale.frames", "Frames dropped because they belong to an old generation", Tags.empty())
                .increment(count);
    }

    /** Counts a message without a receiver. */
    public void deadLetter() {
        counter("steel.dead.letters", DEAD_LETTER_HELP, Tags.empty()).increment();
    }

    /** Counts a message that an actor did not handle. */
    public void unhandled() {
        counter("steel.unhandled", UNHANDLED_HELP, Tags.empty()).increment();
    }

    /**
     * Counts the documents of a preprocessing operator. {@code result} is {@code kept}, {@code dropped} or
     * {@code quarantined}.
     */
    public void documents(String operator, String result, long count) {
        counter("steel.data.documents", "Documents that passed an operator", Tags.of("op", operator, "result", result))
                .increment(count);
    }

    private Counter counter(String name, String description, Tags tags) {
        return Counter.builder(name).description(description).tags(tags).register(registry);
    }

    /** Updates the cluster gauges from the snapshot, and returns all meters in the Prometheus text format. */
    public synchronized String scrape(ClusterSnapshot snapshot) {
        cluster(snapshot);
        alerts(snapshot);
        nodes(snapshot.nodes());
        actors(snapshot.actors());
        HealthGauges.of(snapshot).forEach(gauge -> setGauge(gauge.name(), gauge.description(), gauge.rows()));
        checkpoints(snapshot);
        runs();
        return registry.scrape();
    }

    private void cluster(ClusterSnapshot snapshot) {
        Map<Tags, Double> members = new HashMap<>();
        double unreachable = 0;
        for (ClusterView.Member member : snapshot.members()) {
            members.merge(Tags.of("status", member.status()), 1.0, Double::sum);
            unreachable += member.reachable() ? 0 : 1;
        }
        setGauge("steel.cluster.members", "Members of the cluster", members);
        setGauge(
                "steel.cluster.unreachable", "Members whose heartbeats are missing", Map.of(Tags.empty(), unreachable));
        double lost = snapshot.missing().stream()
                .filter(node -> node.state() == KnownNode.State.LOST)
                .count();
        setGauge(
                "steel.cluster.lost", "Nodes that disappeared without leaving the cluster", Map.of(Tags.empty(), lost));
        Map<Tags, Double> jobs = new HashMap<>();
        for (JobState state : JobState.values()) {
            jobs.put(Tags.of("state", label(state)), 0.0);
        }
        Map<Tags, Double> generations = new HashMap<>();
        Map<Tags, Double> lostSteps = new HashMap<>();
        for (JobView job : snapshot.jobs()) {
            jobs.merge(Tags.of("state", label(job.state())), 1.0, Double::sum);
            if (job.state().active()) {
                generations.put(Tags.of("job", job.id().value()), (double) job.generation());
                lostSteps.put(Tags.of("job", job.id().value()), (double) job.lostSteps());
            }
        }
        setGauge("steel.job.state", "Jobs by state", jobs);
        setGauge("steel.generation", "Membership version of a run", generations);
        setGauge("steel.train.lost.steps", "Steps that a job lost in rollbacks", lostSteps);
        Map<Tags, Double> workers = new HashMap<>();
        for (WorkerView worker : snapshot.workers()) {
            workers.merge(Tags.of("node", worker.node(), "state", label(worker.state())), 1.0, Double::sum);
        }
        setGauge("steel.workers", "Workers by node and state", workers);
    }

    private static Map<Tags, Double> countByKind(List<Alert> alerts) {
        Map<Tags, Double> kinds = new HashMap<>();
        for (Alert.Kind kind : Alert.Kind.values()) {
            kinds.put(kind(kind), 0.0);
        }
        alerts.forEach(alert -> kinds.merge(kind(alert.kind()), 1.0, Double::sum));
        return kinds;
    }

    private void alerts(ClusterSnapshot snapshot) {
        setGauge(
                "steel.attention",
                "Problems that need an operator's attention now",
                countByKind(snapshot.openAlerts()));
        setGauge(
                "steel.acknowledged",
                "Problems that an operator has acknowledged",
                countByKind(snapshot.acknowledgedAlerts()));
        PeerSuspicion suspicion = peers.get();
        Map<Tags, Double> phi = new HashMap<>();
        if (suspicion != null) {
            suspicion.phi().forEach((peer, value) -> phi.put(Tags.of("peer", peer), value));
        }
        setGauge("steel.failure.detector.phi", "Failure detector's suspicion level (phi) for a peer", phi);
    }

    private static Tags kind(Alert.Kind kind) {
        return Tags.of("kind", kind.key(), "severity", label(kind.severity()));
    }

    private void nodes(List<NodeFigures> nodes) {
        Map<Tags, Double> cpuUtilization = new HashMap<>();
        Map<Tags, Double> memory = new HashMap<>();
        Map<Tags, Double> disks = new HashMap<>();
        for (NodeFigures node : nodes) {
            if (node.busy() != null) {
                cpuUtilization.put(Tags.of("node", node.node()), node.busy());
            }
            memory.put(Tags.of("node", node.node()), (double) node.memoryFree());
            node.disks()
                    .forEach(
                            disk -> disks.put(Tags.of("node", node.node(), "path", disk.path()), (double) disk.free()));
        }
        setGauge("steel.node.cpu.ratio", "CPU utilization of a machine, as a share of its cores", cpuUtilization);
        setGauge("steel.node.memory.free.bytes", "Memory available to programs", memory);
        setGauge("steel.node.disk.free.bytes", "Free space on the file systems of a node and its runs", disks);
        GpuGauge.ALL.forEach(gauge -> setGauge(gauge.name(), gauge.description(), gauge.rows(nodes)));
    }

    private void checkpoints(ClusterSnapshot snapshot) {
        Map<Tags, Double> ages = new HashMap<>();
        for (JobView job : snapshot.jobs()) {
            RunFacts run = snapshot.runs().get(job.id().value());
            if (run != null && run.lastCheckpointAtMs() != 0 && job.state().active()) {
                ages.put(Tags.of("job", job.id().value()), (snapshot.takenAtMs() - run.lastCheckpointAtMs()) / 1000.0);
            }
        }
        setGauge("steel.checkpoint.age.seconds", "Time since a run's newest checkpoint", ages);
    }

    private void actors(List<ActorView> actors) {
        Map<Tags, Double> mailboxes = new HashMap<>();
        Map<Tags, Double> oldest = new HashMap<>();
        Map<Tags, Double> progress = new HashMap<>();
        for (ActorView actor : actors) {
            Tags tags = Tags.of("role", actor.role(), "node", actor.node());
            mailboxes.merge(tags, (double) actor.mailbox(), Double::sum);
            oldest.merge(tags, actor.oldestMs() / 1000.0, Double::max);
            recordRestarts(actor);
            recordWork(tags, actor);
            progress.merge(tags, actor.progressMs() / 1000.0, Double::max);
        }
        setGauge("steel.actor.mailbox.messages", "Messages waiting in a mailbox", mailboxes);
        setGauge("steel.actor.mailbox.oldest.seconds", "Time that the oldest message in a mailbox has waited", oldest);
        Set<String> liveActors =
                actors.stream().map(actor -> actor.node() + actor.path()).collect(Collectors.toSet());
        previousViews.keySet().retainAll(liveActors);
        setGauge(
                "steel.actor.last.progress.timestamp.seconds",
                "Time of the last handled message, in seconds since 1970",
                progress);
    }

    /** Adds an actor's work since the last scrape, so that the total of its role never decreases. */
    private void recordWork(Tags tags, ActorView actor) {
        ActorView before = previousViews.put(actor.node() + actor.path(), actor);
        ProcessingTotals sum = processingByRole.computeIfAbsent(tags, key -> {
            ProcessingTotals created = new ProcessingTotals();
            FunctionTimer.builder(
                            "steel.actor.processing",
                            created,
                            totals -> totals.count,
                            totals -> totals.seconds,
                            TimeUnit.SECONDS)
                    .description("Messages that actors handled, and the time they took")
                    .tags(key)
                    .register(registry);
            return created;
        });
        boolean sameInstance = before != null && before.handled() <= actor.handled();
        sum.count += actor.handled() - (sameInstance ? before.handled() : 0);
        sum.seconds += Math.max(0, actor.busySeconds() - (sameInstance ? before.busySeconds() : 0));
    }

    /** Adds an actor's restarts since the last scrape, so that the counter outlives the actor. */
    private void recordRestarts(ActorView actor) {
        String key = actor.node() + actor.path();
        int before = restarts.getOrDefault(key, 0);
        if (actor.restarts() > before) {
            counter("steel.actor.restarts", "Restarts of actors", Tags.of("role", actor.role(), "cause", cause(actor)))
                    .increment(actor.restarts() - before);
        }
        restarts.put(key, actor.restarts());
    }

    /** Returns the simple class name of an actor's last failure, as a low-cardinality label. */
    private static String cause(ActorView actor) {
        String failure = actor.lastFailure() == null ? "unknown" : actor.lastFailure();
        int end = failure.indexOf(':');
        String type = end < 0 ? failure : failure.substring(0, end);
        String name = type.substring(type.lastIndexOf('.') + 1);
        return name.matches("[A-Za-z0-9$_]{1,60}") ? name : "other";
    }

    private void runs() {
        Map<Tags, Double> loss = new HashMap<>();
        Map<Tags, Double> mfu = new HashMap<>();
        Map<Tags, Double> named = new HashMap<>();
        lastSteps.forEach((job, metrics) -> {
            Tags tags = Tags.of("job", job);
            loss.put(tags, metrics.value(MetricNames.LOSS));
            if (!Double.isNaN(metrics.value("mfu"))) {
                mfu.put(tags, metrics.value("mfu"));
            }
            named.put(tags.and("name", "step"), (double) metrics.step());
            metrics.values().forEach((name, value) -> named.put(tags.and("name", name), value));
        });
        setGauge("steel.train.metric", "Newest value of each field of metrics.jsonl, such as reward", named);
        Map<Tags, Double> goodput = new HashMap<>();
        long now = System.nanoTime();
        goodputByJob.forEach((job, tracker) -> goodput.put(Tags.of("job", job), tracker.ratio(now)));
        setGauge("steel.train.goodput.ratio", "Goodput: share of a run's time spent on steps that were kept", goodput);
        double arrays =
                nativeArrays.values().stream().mapToDouble(Double::doubleValue).sum();
        setGauge("steel.native.arrays", "Tensors that this node's workers have open", Map.of(Tags.empty(), arrays));
        setGauge("steel.train.loss", "Loss of the last stable step", loss);
        setGauge("steel.train.mfu.ratio", "Model FLOPs utilization (MFU): share of the device's peak rate", mfu);
    }

    private void setGauge(String name, String description, Map<Tags, Double> values) {
        MultiGauge gauge = gauges.computeIfAbsent(
                name, key -> MultiGauge.builder(key).description(description).register(registry));
        List<MultiGauge.Row<?>> rows = values.entrySet().stream()
                .<MultiGauge.Row<?>>map(entry -> MultiGauge.Row.of(entry.getKey(), entry.getValue()))
                .toList();
        gauge.register(rows, true);
    }

    private static String label(Enum<?> state) {
        return state.name().toLowerCase(Locale.ROOT);
    }
}
