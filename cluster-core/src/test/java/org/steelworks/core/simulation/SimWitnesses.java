package org.steelworks.core.simulation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactStore;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.JournalSite;
import org.steelworks.core.witness.Witness;
import org.steelworks.core.witness.WitnessLink;

/** The disks of both control nodes, with the production witnesses. Each disk also has a copy of the jobs' results. */
public final class SimWitnesses {
    /** A control node's disk. It can be saved, and put back later. */
    public static final class Disk implements FactStore {
        /** The step of the newest checkpoint in each job's folder. */
        public final Map<String, Long> copiedSteps = new HashMap<>();
        /** The notes of folders that lack their job's result. */
        public final Map<String, JobRecord.Result> notes = new HashMap<>();

        private final Map<String, Fact> facts = new HashMap<>();

        /** A disk changes only while its node is down, so no write arrives before a scheduler has listed it again. */
        private boolean unlisted;

        private void replaceWith(Disk other) {
            unlisted = true;
            List.of(copiedSteps, notes, facts).forEach(Map::clear);
            copiedSteps.putAll(other.copiedSteps);
            notes.putAll(other.notes);
            facts.putAll(other.facts);
        }

        private void onFact(Fact fact) throws IOException {
            if (Fact.isOfAJob(fact.key())) {
                notes.remove(fact.key());
                JobRecord.of(fact)
                        .resultInFolder()
                        .filter(result -> result.step() > copiedSteps.getOrDefault(fact.key(), 0L))
                        .ifPresent(result -> notes.put(fact.key(), result));
            }
        }

        @Override
        public NavigableMap<String, Long> versions() {
            unlisted = false;
            NavigableMap<String, Long> versions = new TreeMap<>();
            facts.forEach((key, fact) -> versions.put(key, fact.version()));
            return versions;
        }

        @Override
        public Optional<Fact> read(String key) {
            return Optional.ofNullable(facts.get(key));
        }

        @Override
        public long version(String key) {
            return read(key).map(Fact::version).orElse(0L);
        }

        @Override
        public void write(Fact fact) throws IOException {
            if (unlisted) {
                throw new IOException("the node has restarted");
            }
            facts.put(fact.key(), fact);
        }

        private boolean hasAllOf(SimJournal journal) {
            try {
                return facts.containsKey(Fact.MARK)
                        && journal.endsAt(
                                facts.get(Fact.MARK).read(JournalMark.class).term());
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
    }

    public boolean enabled;

    private final SimWorld world;
    private final List<Disk> disks = List.of(new Disk(), new Disk());
    private final List<List<Disk>> backups = List.of(new ArrayList<>(), new ArrayList<>());
    private final List<WitnessLink.Address> actors = new ArrayList<>();
    private int leader;
    private int restarts;
    private long otherAwayUntilNs;

    SimWitnesses(SimWorld world) {
        this.world = world;
    }

    public Disk leadersDisk() {
        return disks.get(leader);
    }

    /** Starts both witnesses in the actor system of the node that begins to lead. */
    JournalSite start(ActorContext<?> guardian, int node) {
        if (!enabled) {
            return JournalSite.NONE;
        }
        leader = node;
        world.countIf(!leadersDisk().copiedSteps.equals(disks.get(1 - node).copiedSteps), Situation.RESULT_ELSEWHERE);
        actors.clear();
        for (int i = 0; i < disks.size(); i++) {
            Disk disk = disks.get(i);
            actors.add(new WitnessLink.Address(
                    "", name(i), guardian.spawnAnonymous(Witness.create(disk, () -> "", disk::onFact))));
        }
        long process = world.control.process();
        return new JournalSite() {
            @Override
            public String nodeName() {
                return name(node);
            }

            @Override
            public List<WitnessLink.Address> witnesses() {
                return world.control.process() == process ? reachable() : List.of();
            }
        };
    }

    List<WitnessLink.Address> actors() {
        return List.copyOf(actors);
    }

    private static String name(int node) {
        return "control-" + node;
    }

    private List<WitnessLink.Address> reachable() {
        WitnessLink.Address own = actors.get(leader);
        WitnessLink.Address other = actors.get(1 - leader);
        WitnessLink.Address local = new WitnessLink.Address("own", own.node(), own.actor());
        return isOtherAway()
                ? List.of(local)
                : List.of(local, new WitnessLink.Address("other " + restarts, other.node(), other.actor()));
    }

    boolean isOtherAway() {
        return world.now() < otherAwayUntilNs;
    }

    void sendOtherAway(long durationNs) {
        world.note(() -> name(1 - leader) + " is away for " + durationNs / 1_000_000 + " ms");
        otherAwayUntilNs = world.now() + durationNs;
        restarts++;
    }

    /** The leader has saved a checkpoint. The other node copies it unless it is away. */
    void onCheckpoint(SimJob job, long step) {
        leadersDisk().copiedSteps.put(job.id.value(), step);
        if (!isOtherAway()) {
            disks.get(1 - leader).copiedSteps.put(job.id.value(), step);
        }
    }

    void backUp() {
        for (int i = 0; i < disks.size(); i++) {
            Disk copy = new Disk();
            copy.replaceWith(disks.get(i));
            backups.get(i).add(copy);
        }
    }

    /** Whether the next scheduler will find everything that the journal has on both disks. */
    boolean areBothCurrent() {
        return !isOtherAway() && disks.stream().allMatch(disk -> disk.hasAllOf(world.journal));
    }

    /** Whether only the leader's witness can be reached, and it has everything that the journal has. */
    boolean isOnlyTheLeadersCurrent() {
        return isOtherAway() && leadersDisk().hasAllOf(world.journal);
    }

    /** Replaces a stopped node's disk by one of its backups, or by an empty one. */
    void putBack(int node) {
        List<Disk> saved = backups.get(node);
        int index = world.random.nextInt(saved.size() + 1);
        disks.get(node).replaceWith(index == saved.size() ? new Disk() : saved.get(index));
        restarts++;
        world.count(Situation.DISK_WENT_BACK);
        world.note(() -> "the disk of " + name(node) + " goes back");
    }

    int leader() {
        return leader;
    }
}
