package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Change;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Copied;
import org.steelworks.ops.transfer.standby.StandbyProtocol.ToHost;

/**
 * Replicates the jobs folder from the oldest control node, which runs the jobs. It does nothing on that node itself.
 *
 * <p>Copying blocks the actor, so spawn it on the blocking dispatcher. Each node has two instances: one for the runs'
 * top-level records, which training waits for, and one for their subfolders.
 */
public final class Standby extends AbstractBehavior<Standby.Command> {
    private static final Duration RECORDS_INTERVAL = Duration.ofMillis(100);
    private static final Duration SUBFOLDERS_INTERVAL = Duration.ofSeconds(1);
    /** The interval for repeating an acknowledgement. It must be well below {@link StandbyTracker#ACK_TIMEOUT_NS}. */
    private static final long ACK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    /** The interval for rescanning all runs. Inactive runs change only through user actions. */
    private static final long RESCAN_INTERVAL_NS = TimeUnit.MINUTES.toNanos(10);

    private static final int INACTIVE_RUNS_PER_POLL = 10;

    private static final long WARN_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    public sealed interface Command {}

    private record Poll() implements Command {}

    private record JobChanged(JobView job) implements Command {}

    private record Hosts(Set<ActorRef<ToHost>> hosts) implements Command {}

    private record Ack(long version, long atNs) {}

    private final Path dir;
    private final String node;
    private final boolean subfolders;
    private final Map<String, Ack> sentAcks = new HashMap<>();
    /** The jobs whose folder is in the jobs folder. The view of a deleted job no longer says that. */
    private final Set<String> copiedJobs = new HashSet<>();

    private final Set<String> deletedRuns = new HashSet<>();

    /** Inactive runs that remain to be copied in the current rescan. */
    private final Deque<String> inactiveRuns = new ArrayDeque<>();

    private Set<ActorRef<ToHost>> hosts = Set.of();
    private ActorRef<ToHost> leaderHost;
    private long lastRescanNs;
    private long warnedNs = System.nanoTime() - WARN_INTERVAL_NS;

    private Standby(
            ActorContext<Command> context, TimerScheduler<Command> timers, Path dir, String node, boolean subfolders) {
        super(context);
        this.dir = dir;
        this.node = node;
        this.subfolders = subfolders;
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, listing -> new Hosts(listing.getServiceInstances(StandbyProtocol.HOSTS)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(StandbyProtocol.HOSTS, listings));
        // The receptionist fails if one actor both subscribes and registers, and all adapters of an actor count as one.
        ActorRef<Command> self = context.getSelf();
        ActorRef<JobView> watcher = context.spawnAnonymous(Behaviors.receiveMessage(job -> {
            self.tell(new JobChanged(job));
            return Behaviors.same();
        }));
        context.getSystem().receptionist().tell(Receptionist.register(JobScheduler.WATCHERS, watcher));
        timers.startTimerWithFixedDelay(new Poll(), subfolders ? SUBFOLDERS_INTERVAL : RECORDS_INTERVAL);
    }

    /**
     * Creates one of the two instances.
     *
     * @param dir the jobs folder
     * @param node the name of this node
     * @param subfolders true to copy checkpoints and other subfolders, false to copy top-level files
     */
    public static Behavior<Command> create(Path dir, String node, boolean subfolders) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new Standby(context, timers, dir, node, subfolders)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Hosts.class, changed -> {
                    hosts = changed.hosts();
                    return this;
                })
                .onMessage(JobChanged.class, changed -> onJob(changed.job()))
                .onMessage(Poll.class, poll -> {
                    poll();
                    return this;
                })
                .build();
    }

    /** Both instances delete a copy, because either may have been writing to it. */
    private Behavior<Command> onJob(JobView job) {
        String run = job.id().value();
        if (job.dir().equals(dir.resolve(run).toString())) {
            copiedJobs.add(run);
        } else if (copiedJobs.remove(run) && job.cause().is(ReasonCode.FILES_DELETED) && leaderHost != null) {
            deletedRuns.add(run);
            synchronized (Standby.class) {
                try {
                    Disk.delete(dir.resolve(run));
                } catch (IOException e) {
                    getContext()
                            .getLog()
                            .warn("The copy of deleted job {} may remain in {}: {}", run, dir, e.toString());
                }
            }
        }
        return this;
    }

    private void poll() {
        ActorRef<ToHost> host = hosts.stream()
                .filter(candidate -> leaderAddress()
                        .filter(candidate.path().address()::equals)
                        .isPresent())
                .findAny()
                .orElse(null);
        if (host == null) {
            leaderHost = null;
            return;
        }
        if (!host.equals(leaderHost)) {
            leaderHost = host;
            sentAcks.clear();
            inactiveRuns.clear();
            lastRescanNs = System.nanoTime() - RESCAN_INTERVAL_NS;
            getContext()
                    .getLog()
                    .info("copies of runs come from {}", host.path().address());
        }
        RemoteFolder source = new RemoteFolder(getContext().getSystem(), host);
        FolderCopy copy = new FolderCopy(dir, source);
        try {
            List<Change> active = source.activeRuns();
            sentAcks.keySet().retainAll(active.stream().map(Change::run).toList());
            for (Change run : active) {
                replicate(copy, run);
            }
            copyInactive(source, copy);
        } catch (IOException e) {
            warn("runs", e);
        }
    }

    /** The address of the control node that runs the jobs, or empty if that is this node. */
    private Optional<Address> leaderAddress() {
        Cluster cluster = Cluster.get(getContext().getSystem());
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.hasRole("control"))
                .filter(member -> member.status() != MemberStatus.joining()
                        && member.status() != MemberStatus.weaklyUp()
                        && member.status() != MemberStatus.removed())
                .reduce((first, other) -> first.isOlderThan(other) ? first : other)
                .map(Member::address)
                .filter(address -> !address.equals(cluster.selfMember().address()));
    }

    private void replicate(FolderCopy copy, Change run) {
        Ack lastAck = sentAcks.get(run.run());
        long now = System.nanoTime();
        if (lastAck != null && lastAck.version() == run.change() && now - lastAck.atNs() < ACK_INTERVAL_NS) {
            return;
        }
        long version = run.change();
        try {
            copy(copy, run.run());
        } catch (IOException e) {
            warn(run.run(), e);
            version = -1;
        }
        sentAcks.put(run.run(), new Ack(version, now));
        leaderHost.tell(new Copied(node, run.run(), version, subfolders));
    }

    private void copy(FolderCopy copy, String run) throws IOException {
        if (deletedRuns.contains(run)) {
            return;
        }
        if (subfolders) {
            copy.copySubfolders(run);
        } else {
            copy.copyTopLevelFiles(run);
        }
    }

    /** Copies a few inactive runs per poll, so that active runs are not delayed for long. */
    private void copyInactive(Source source, FolderCopy copy) throws IOException {
        if (inactiveRuns.isEmpty() && System.nanoTime() - lastRescanNs >= RESCAN_INTERVAL_NS) {
            lastRescanNs = System.nanoTime();
            List<String> page = source.runs("");
            while (!page.isEmpty()) {
                inactiveRuns.addAll(page);
                page = source.runs(page.get(page.size() - 1));
            }
        }
        for (int i = 0; i < INACTIVE_RUNS_PER_POLL && !inactiveRuns.isEmpty(); i++) {
            String run = inactiveRuns.remove();
            if (!sentAcks.containsKey(run)) {
                copy(copy, run);
            }
        }
    }

    private void warn(String subject, IOException cause) {
        if (System.nanoTime() - warnedNs >= WARN_INTERVAL_NS) {
            warnedNs = System.nanoTime();
            getContext()
                    .getLog()
                    .warn(
                            "{} cannot be copied from {}: {}",
                            subject,
                            leaderHost.path().address(),
                            cause.toString());
        }
    }
}
