package org.steelworks.ops.node.wiring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.steelworks.core.database.ClusterId;
import org.steelworks.core.database.JournalRows;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.node.ControlPeer;
import org.steelworks.core.node.NodeSettings;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.core.witness.JobFolders;
import org.steelworks.core.witness.JournalSite;
import org.steelworks.core.witness.Witness;
import org.steelworks.core.witness.WitnessLink.Address;
import org.steelworks.ops.transfer.standby.CopiedJobs;

/** Starts a control node's witnesses, and shows its scheduler those of all control nodes. */
final class NodeWitnesses implements JournalSite {
    private static final String OF_NODE = "witness";
    private static final String OF_JOBS = "jobs-witness";

    private final ActorSystem<?> system;
    private final NodeSettings settings;
    private final JobSettings jobs;
    private final List<Address> local = new ArrayList<>();

    NodeWitnesses(ActorContext<?> guardian, NodeSettings settings, CopiedJobs copies) {
        this.system = guardian.getSystem();
        this.settings = settings;
        this.jobs = settings.jobs();
        boolean jobsHaveWitness = jobs.witnessDirs().contains(jobs.dir());
        spawn(
                guardian,
                OF_NODE,
                FactFolder.in(settings.dir()),
                jobsHaveWitness ? Witness.Listener.NONE : this::noteFolder);
        if (jobsHaveWitness) {
            spawn(guardian, OF_JOBS, copies.facts(), fact -> {
                if (jobs.hasLostDir()) {
                    throw new IOException(jobs.dir() + " is missing or empty: is its disk mounted?");
                }
                noteFolder(fact);
                if (fact.key().equals(Fact.MARK)) {
                    ClusterId.copy(settings.dir(), jobs.dir());
                } else if (jobs.replicated()) {
                    copies.onFact(fact);
                }
            });
        }
    }

    private void noteFolder(Fact fact) {
        JobFolders.note(jobs.dir(), cluster(), fact);
    }

    private void spawn(ActorContext<?> guardian, String name, FactFolder facts, Witness.Listener listener) {
        local.add(new Address(
                name,
                settings.name(),
                guardian.spawn(Witness.create(facts, this::cluster, listener), name, DispatcherSelector.blocking())));
    }

    @Override
    public String nodeName() {
        return settings.name();
    }

    @Override
    public String cluster() {
        try {
            return ClusterId.of(settings.dir());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** On shared storage, this node's witness of the jobs folder stands for those of the others. */
    @Override
    public List<Address> witnesses() {
        List<Address> all = new ArrayList<>(local);
        for (ControlPeer peer : jobs.database().shared() ? ControlPeer.reachable(system) : List.<ControlPeer>of()) {
            for (String name : jobs.replicated() ? List.of(OF_NODE, OF_JOBS) : List.of(OF_NODE)) {
                all.add(new Address(
                        peer.address() + name,
                        peer.node(),
                        ActorRefResolver.get(system).resolveActorRef(peer.pathOf(name))));
            }
        }
        return all;
    }

    @Override
    public JobFolders jobFolders() throws IOException {
        return JobFolders.read(jobs.dir(), cluster());
    }

    @Override
    public void prune(long snapshot, Set<String> deletedJobs) throws SQLException {
        JournalRows.prune(jobs.database(), snapshot, JobEvent.SchedulerStarted.class, deletedJobs);
    }
}
