package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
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
    private static final Duration RECORDS_EVERY = Duration.ofMillis(100);
    private static final Duration REST_EVERY = Duration.ofSeconds(1);
    /** The interval for repeating an acknowledgement. It must be well below {@link StandbyBook#SILENT_NS}. */
    private static final long SAY_AGAIN_NS = TimeUnit.SECONDS.toNanos(1);
    /** The interval for rescanning all runs. Inactive runs change only through user actions. */
    private static final long ALL_AGAIN_NS = TimeUnit.MINUTES.toNanos(10);

    private static final int OTHERS_AT_ONCE = 10;

    private static final long WARN_AGAIN_NS = TimeUnit.MINUTES.toNanos(1);

    public sealed interface Command {}

    private record Look() implements Command {}

    private record Hosts(Set<ActorRef<ToHost>> hosts) implements Command {}

    private record Said(long change, long atNs) {}

    private final Path dir;
    private final String node;
    private final boolean within;
    private final Map<String, Said> said = new HashMap<>();
    /** Inactive runs that remain to be copied in the current rescan. */
    private final Deque<String> others = new ArrayDeque<>();

    private Set<ActorRef<ToHost>> hosts = Set.of();
    private ActorRef<ToHost> followed;
    private long allNs;
    private long warnedNs = System.nanoTime() - WARN_AGAIN_NS;

    private Standby(
            ActorContext<Command> context, TimerScheduler<Command> timers, Path dir, String node, boolean within) {
        super(context);
        this.dir = dir;
        this.node = node;
        this.within = within;
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, listing -> new Hosts(listing.getServiceInstances(StandbyProtocol.HOSTS)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(StandbyProtocol.HOSTS, listings));
        timers.startTimerWithFixedDelay(new Look(), within ? REST_EVERY : RECORDS_EVERY);
    }

    /**
     * Creates one of the two instances.
     *
     * @param dir the jobs folder
     * @param node the name of this node
     * @param within true to copy checkpoints and other subfolders, false to copy top-level files
     */
    public static Behavior<Command> create(Path dir, String node, boolean within) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new Standby(context, timers, dir, node, within)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Hosts.class, changed -> {
                    hosts = changed.hosts();
                    return this;
                })
                .onMessage(Look.class, look -> {
                    look();
                    return this;
                })
                .build();
    }

    private void look() {
        ActorRef<ToHost> host = hosts.stream()
                .filter(each -> running().filter(each.path().address()::equals).isPresent())
                .findAny()
                .orElse(null);
        if (host == null) {
            followed = null;
            return;
        }
        if (!host.equals(followed)) {
            followed = host;
            said.clear();
            others.clear();
            allNs = System.nanoTime() - ALL_AGAIN_NS;
            getContext()
                    .getLog()
                    .info("copies of runs come from {}", host.path().address());
        }
        RemoteFolder source = new RemoteFolder(getContext().getSystem(), host);
        FolderCopy copy = new FolderCopy(dir, source);
        try {
            List<Change> active = source.active();
            said.keySet().retainAll(active.stream().map(Change::run).toList());
            for (Change run : active) {
                follow(copy, run);
            }
            copyOthers(source, copy);
        } catch (IOException e) {
            warn("runs", e);
        }
    }

    /** The address of the control node that runs the jobs, or empty if that is this node. */
    private Optional<Address> running() {
        Cluster cluster = Cluster.get(getContext().getSystem());
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.hasRole("control"))
                .filter(member -> member.status() != MemberStatus.joining()
                        && member.status() != MemberStatus.weaklyUp()
                        && member.status() != MemberStatus.removed())
                .reduce((one, other) -> one.isOlderThan(other) ? one : other)
                .map(Member::address)
                .filter(address -> !address.equals(cluster.selfMember().address()));
    }

    private void follow(FolderCopy copy, Change run) {
        Said before = said.get(run.run());
        long now = System.nanoTime();
        if (before != null && before.change() == run.change() && now - before.atNs() < SAY_AGAIN_NS) {
            return;
        }
        long change = run.change();
        try {
            copy(copy, run.run());
        } catch (IOException e) {
            warn(run.run(), e);
            change = -1;
        }
        said.put(run.run(), new Said(change, now));
        followed.tell(new Copied(node, run.run(), change, within));
    }

    private void copy(FolderCopy copy, String run) throws IOException {
        if (within) {
            copy.rest(run);
        } else {
            copy.records(run);
        }
    }

    /** Copies a few inactive runs per poll, so that active runs are not delayed for long. */
    private void copyOthers(Source source, FolderCopy copy) throws IOException {
        if (others.isEmpty() && System.nanoTime() - allNs >= ALL_AGAIN_NS) {
            allNs = System.nanoTime();
            List<String> page = source.runs("");
            while (!page.isEmpty()) {
                others.addAll(page);
                page = source.runs(page.get(page.size() - 1));
            }
        }
        for (int i = 0; i < OTHERS_AT_ONCE && !others.isEmpty(); i++) {
            String run = others.remove();
            if (!said.containsKey(run)) {
                copy(copy, run);
            }
        }
    }

    private void warn(String what, IOException why) {
        if (System.nanoTime() - warnedNs >= WARN_AGAIN_NS) {
            warnedNs = System.nanoTime();
            getContext()
                    .getLog()
                    .warn(
                            "{} cannot be copied from {}: {}",
                            what,
                            followed.path().address(),
                            why.toString());
        }
    }
}
