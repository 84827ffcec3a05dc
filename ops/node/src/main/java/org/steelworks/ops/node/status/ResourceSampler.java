package org.steelworks.ops.node.status;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.io.SystemMemory;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.platform.machine.GpuMonitor;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;
import org.steelworks.ops.platform.machine.SystemStatsParser;
import org.steelworks.ops.platform.version.ProductVersion;

/**
 * Samples the machine's resource usage every few seconds: CPU, memory, GPUs, and the file systems of the node and of
 * active runs. Unreadable values are omitted.
 *
 * <p>Queries disks and GPUs, so spawn it on the blocking dispatcher.
 */
public final class ResourceSampler extends AbstractBehavior<ResourceSampler.Command> {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(5);
    private static final Path SHARED_MEMORY = Path.of("/dev/shm");

    /** Internal messages only: timer ticks and job updates. */
    public sealed interface Command {}

    private record Read() implements Command {}

    private record Job(JobView job) implements Command {}

    private final String node;
    private final List<Path> dirs;
    private final int controlNodes;
    private final ProductVersion version;
    private final Clock clock;
    private final Consumer<NodeFigures> listener;
    private final Map<String, Path> runDirs = new HashMap<>();
    private final Processors processors = Processors.read();
    private SystemStatsParser.Ticks previousCpuTicks;

    private ResourceSampler(
            ActorContext<Command> context,
            String node,
            List<Path> dirs,
            int controlNodes,
            ProductVersion version,
            Clock clock,
            Consumer<NodeFigures> listener) {
        super(context);
        this.node = node;
        this.dirs = dirs;
        this.controlNodes = controlNodes;
        this.version = version;
        this.clock = clock;
        this.listener = listener;
        ActorRef<JobView> jobs = context.messageAdapter(JobView.class, Job::new);
        context.getSystem().receptionist().tell(Receptionist.register(JobScheduler.WATCHERS, jobs));
    }

    /**
     * Creates the actor. Each node runs one.
     *
     * @param dirs the node's folder, and on a control node the folder of jobs
     * @param controlNodes the expected number of control nodes
     * @param version the version that the node runs
     * @param listener receives each sample, on the actor's thread
     */
    public static Behavior<Command> create(
            String node,
            List<Path> dirs,
            int controlNodes,
            ProductVersion version,
            Clock clock,
            Consumer<NodeFigures> listener) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Read(), Duration.ZERO, SAMPLE_INTERVAL);
            return new ResourceSampler(context, node, dirs, controlNodes, version, clock, listener);
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Read.class, read -> {
                    listener.accept(read());
                    return this;
                })
                .onMessage(Job.class, this::onJob)
                .build();
    }

    private Behavior<Command> onJob(Job changed) {
        JobView job = changed.job();
        if (job.state().active()) {
            runDirs.put(job.id().value(), Path.of(job.dir()));
        } else {
            runDirs.remove(job.id().value());
        }
        return this;
    }

    private NodeFigures read() {
        Double cpuUtilization = null;
        String stat = readOrEmpty(Path.of("/proc/stat"));
        if (!stat.isEmpty()) {
            SystemStatsParser.Ticks cpuTicks = SystemStatsParser.ticks(stat);
            cpuUtilization = previousCpuTicks == null ? null : cpuTicks.utilizationSince(previousCpuTicks);
            previousCpuTicks = cpuTicks;
        }
        // Before the timestamp, so that a slow GPU does not look like a wrong clock.
        List<NodeFigures.Device> devices = GpuMonitor.LOCAL.sample(clock.millis());
        SystemMemory memory = SystemMemory.read();
        return new NodeFigures(
                node,
                clock.millis(),
                controlNodes,
                Runtime.getRuntime().availableProcessors(),
                cpuUtilization,
                memory.total(),
                memory.available(),
                disks(dirs, runDirs.values()),
                devices,
                processors,
                version.product(),
                version.build(),
                version.commit(),
                0);
    }

    private static String readOrEmpty(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the usage of each distinct file system among the node's folders, the runs' folders and /dev/shm. */
    public static List<NodeFigures.Disk> disks(List<Path> dirs, Collection<Path> runDirs) {
        List<Path> paths = new ArrayList<>(dirs);
        runDirs.stream().sorted().forEach(paths::add);
        paths.add(SHARED_MEMORY);
        List<NodeFigures.Disk> disks = new ArrayList<>();
        Set<FileStore> seen = new HashSet<>();
        for (Path path : paths) {
            try {
                if (Files.isDirectory(path)) {
                    FileStore store = Files.getFileStore(path);
                    if (store.getTotalSpace() > 0 && seen.add(store)) {
                        disks.add(new NodeFigures.Disk(
                                path.toString(),
                                path.equals(SHARED_MEMORY),
                                store.getTotalSpace(),
                                store.getUsableSpace()));
                    }
                }
            } catch (IOException e) {
                // The folder was just deleted, or this node cannot access it.
                continue;
            }
        }
        return disks;
    }
}
