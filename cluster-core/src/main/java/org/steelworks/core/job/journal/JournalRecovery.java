package org.steelworks.core.job.journal;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.NullUnmarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.JobFolders;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.JournalSite;
import org.steelworks.core.witness.WitnessLink;
import org.steelworks.core.witness.WitnessProtocol;

/**
 * Compares the journal with its witnesses whenever it is opened, and whenever a witness appears. It passes what they know
 * to the {@link JournalRecoveryRule}, and afterwards keeps them current. Runs in the scheduler's actor.
 */
@NullUnmarked
public final class JournalRecovery implements WitnessLink.Facts {
    private static final Logger LOG = LoggerFactory.getLogger(JobScheduler.class);

    public record Answered(WitnessProtocol.Answer answer) implements JobScheduler.Internal {}

    private record FolderFence(long fence, boolean ranBefore) {}

    private final JournalSite site;
    private final boolean sharedDatabase;
    private final Clock clock;
    private final ActorRef<WitnessProtocol.Answer> replyTo;
    private final Map<String, WitnessLink> links = new LinkedHashMap<>();
    private final Map<JobId, FolderFence> folderFences = new LinkedHashMap<>();
    private final Set<String> revocations = new LinkedHashSet<>();
    /** The control nodes that remember the journal. A node with a new folder does not. */
    private final Set<String> witnessNodes = new HashSet<>();
    /** The control nodes with a restore that the journal has not recorded yet. */
    private final Set<String> restoredNodes = new HashSet<>();

    private JobTable table;
    private boolean hasGap;
    private boolean compared;
    private long requests;
    /** The newest {@link Fact#RESTORED} of any witness, or null. */
    private Fact restore;

    public JournalRecovery(
            JournalSite site, boolean sharedDatabase, Clock clock, ActorRef<WitnessProtocol.Answer> replyTo) {
        this.site = site;
        this.sharedDatabase = sharedDatabase;
        this.clock = clock;
        this.replyTo = replyTo;
        this.requests = clock.millis() << 16;
    }

    /**
     * Starts the comparison, and returns the events that add what the scheduler's previous table has.
     *
     * @param held that table, or null
     */
    public List<JobEvent> onOpened(JobTable opened, boolean gap, JobTable held) {
        table = opened;
        hasGap = gap;
        compared = false;
        links.clear();
        onTick();
        JournalRecoveryRule rule = new JournalRecoveryRule(table, clock.millis());
        if (held != null && (gap || !table.mark().includes(held.mark()))) {
            held.records().forEach(record -> rule.addJob(record, gap));
            rule.addDevices(held.devices().stored());
            rule.addMark(held.mark());
        }
        return rule.events();
    }

    /** Follows the witnesses that come and go. */
    public void onTick() {
        if (table == null) {
            return;
        }
        List<WitnessLink.Address> present = site.witnesses();
        links.keySet().retainAll(present.stream().map(WitnessLink.Address::id).toList());
        present.forEach(address -> links.computeIfAbsent(
                address.id(),
                id -> new WitnessLink(address, () -> new WitnessProtocol.Sender(++requests, site.cluster(), replyTo))));
    }

    public void onAnswer(WitnessProtocol.Answer answer) {
        links.values().forEach(link -> link.onAnswer(answer));
    }

    public void onFolderFence(JobId job, long fence, boolean ranBefore) {
        folderFences.put(job, new FolderFence(fence, ranBefore));
    }

    public void onRevocations(List<String> names) {
        revocations.addAll(names);
    }

    /** Whether every witness that answers has been compared since the journal was opened. */
    public boolean hasCompared() {
        return compared;
    }

    /** Whether every witness that answers has every change. */
    public boolean areWitnessesCurrent() {
        return links.values().stream().noneMatch(link -> link.isBehind(clock.millis()));
    }

    public List<WitnessLink.Problem> problems() {
        return links.values().stream()
                .flatMap(link -> link.problem(clock.millis()).stream())
                .toList();
    }

    /** Whether there is nothing to send or to wait for. */
    public boolean isIdle() {
        return links.values().stream().allMatch(WitnessLink::isIdle);
    }

    /**
     * Returns the events of the next write, or none. Call it only while no write is in flight, so that witnesses get only
     * committed facts.
     */
    public List<JobEvent> nextEvents() {
        List<String> changed = table.takeChanged();
        links.values().forEach(link -> link.onChanged(changed));
        for (WitnessLink link : links.values()) {
            List<JobEvent> events =
                    link.takeFetched().map(batch -> recover(link.node(), batch)).orElse(List.of());
            if (!events.isEmpty()) {
                return events;
            }
            link.advance(this, clock.millis());
        }
        if (!compared && links.values().stream().anyMatch(this::delaysServing)) {
            return List.of();
        }
        return compared && restore == null && folderFences.isEmpty() && revocations.isEmpty()
                ? List.of()
                : otherEvidence();
    }

    /** This node's witnesses mark the folders that are older than their jobs, so they must have every fact first. */
    private boolean delaysServing(WitnessLink link) {
        return link.isComparing(clock.millis())
                || (link.node().equals(site.nodeName()) && link.isBehind(clock.millis()));
    }

    private List<JobEvent> recover(String node, WitnessProtocol.Fetched batch) {
        JournalRecoveryRule rule = new JournalRecoveryRule(table, clock.millis());
        List<String> damaged = new ArrayList<>(batch.damaged());
        for (Fact fact : batch.facts()) {
            try {
                switch (fact.key()) {
                    case Fact.MARK -> {
                        rule.addMark(fact.read(JournalMark.class));
                        witnessNodes.add(node);
                    }
                    case Fact.DEVICES -> rule.addDevices(fact.read(DeviceRecord.Stored.class));
                    case Fact.RESTORED -> onRestored(node, fact);
                    default -> rule.addJob(JobRecord.of(fact), hasGap);
                }
            } catch (JsonProcessingException e) {
                LOG.warn("A witness's copy of {} cannot be read: {}", fact.key(), e.getOriginalMessage());
                damaged.add(fact.key());
            }
        }
        damaged.stream().filter(JobTable::isGeneratedId).forEach(rule::addDamaged);
        return rule.events();
    }

    private void onRestored(String node, Fact fact) {
        if (fact.version() > table.restoredMs()) {
            restoredNodes.add(node);
            restore = restore == null || restore.version() < fact.version() ? fact : restore;
        }
    }

    /**
     * The witnesses come first, because they may explain a backup's or a folder's jobs. The evidence is kept until it adds
     * nothing to the journal, so a failed write loses none.
     */
    private List<JobEvent> otherEvidence() {
        JournalRecoveryRule rule = new JournalRecoveryRule(table, clock.millis());
        if (!compared) {
            rule.addFolders(jobFolders());
        }
        if (restore != null) {
            boolean hasOtherWitness = !restoredNodes.containsAll(witnessNodes);
            rule.addRestore(restore.version(), Long.parseLong(restore.content()), sharedDatabase, hasOtherWitness);
        }
        folderFences.forEach((job, found) -> rule.addFolderFence(job, found.fence(), found.ranBefore()));
        rule.addRevocations(List.copyOf(revocations));
        List<JobEvent> events = rule.events();
        if (events.isEmpty()) {
            compared = true;
            hasGap = false;
            restore = null;
            witnessNodes.add(site.nodeName());
            restoredNodes.clear();
            folderFences.clear();
            revocations.clear();
        }
        return events;
    }

    private JobFolders jobFolders() {
        try {
            return site.jobFolders();
        } catch (IOException e) {
            LOG.warn("The folder of jobs cannot be compared with the journal: {}", e.toString());
            return JobFolders.NONE;
        }
    }

    // ---- the journal's facts

    @Override
    public Collection<String> keys() {
        return Stream.concat(table.versions().keySet().stream().sorted(), Stream.of(Fact.DEVICES, Fact.MARK))
                .filter(key -> version(key) > 0)
                .toList();
    }

    @Override
    public long version(String key) {
        return switch (key) {
            case Fact.MARK -> table.mark().clock();
            case Fact.DEVICES -> table.devicesVersion();
            default -> table.versions().getOrDefault(key, 0L);
        };
    }

    @Override
    public Fact fact(String key) {
        return Fact.of(
                key,
                version(key),
                switch (key) {
                    case Fact.MARK -> table.mark();
                    case Fact.DEVICES -> table.devices().stored();
                    default -> table.record(key);
                });
    }

    @Override
    public boolean hasGap() {
        return hasGap;
    }
}
