package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches a run's folder from control nodes with a newer copy, before this node resumes the run. After a full cluster
 * restart, the node that runs the jobs may be one that was offline for a long time. Blocking and thread-safe.
 *
 * @param dir the jobs folder
 */
public record CatchUp(ActorSystem<?> system, Path dir, StandbyTracker tracker) implements Consumer<Path> {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);

    @Override
    public void accept(Path folder) {
        if (!folder.startsWith(dir)) {
            return;
        }
        String run = dir.relativize(folder).toString();
        Cluster cluster = Cluster.get(system);
        tracker.setCatchingUp(run, true);
        try {
            for (Member other : cluster.state().getMembers()) {
                if (other.hasRole("control")
                        && !other.address().equals(cluster.selfMember().address())
                        && !cluster.state().getUnreachable().contains(other)) {
                    fetch(run, other);
                }
            }
        } finally {
            tracker.setCatchingUp(run, false);
        }
    }

    private void fetch(String run, Member other) {
        // resolve by path, because a new cluster's receptionist may not list the host yet
        String host = other.address() + "/user/" + JobsFolderHost.NAME;
        try {
            if (new FolderCopy(
                            dir,
                            new RemoteFolder(
                                    system, ActorRefResolver.get(system).resolveActorRef(host)))
                    .catchUp(run)) {
                LOG.info("run {} resumes from the newer copy of {}", run, other.address());
            }
        } catch (IOException e) {
            LOG.warn("run {} resumes without the copy of {}: {}", run, other.address(), e.toString());
        }
    }
}
