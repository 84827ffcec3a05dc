package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.util.List;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.transfer.standby.UploadProtocol.Fetch;
import org.steelworks.ops.transfer.standby.UploadProtocol.Fetched;
import org.steelworks.ops.transfer.standby.UploadProtocol.ToHost;
import org.steelworks.ops.transfer.upload.UploadRefused;
import org.steelworks.ops.transfer.upload.UploadReplicator;
import org.steelworks.ops.transfer.upload.UploadStore;

/**
 * Replicates uploads between all reachable control nodes, because a user may upload to a node that is not the leader.
 *
 * @param localHost this node's {@link UploadHost}
 */
public record UploadPeers(ActorSystem<?> system, ActorRef<ToHost> localHost) implements UploadReplicator {
    private static final Logger LOG = LoggerFactory.getLogger(UploadPeers.class);

    /** Starts this node's host. */
    public static UploadPeers start(ActorSystem<?> system, UploadStore store) {
        return new UploadPeers(
                system, system.systemActorOf(UploadHost.create(store), UploadHost.NAME, DispatcherSelector.blocking()));
    }

    @Override
    public boolean replicate(UploadId upload) throws UploadRefused {
        boolean fullyReplicated = true;
        for (ActorRef<ToHost> peer : peers()) {
            try {
                Fetched fetched =
                        RemoteFolder.<ToHost, Fetched>ask(system, peer, reply -> new Fetch(upload, localHost, reply));
                if (!fetched.failure().isEmpty()) {
                    throw new IOException(fetched.failure());
                }
                fullyReplicated &= fetched.done();
            } catch (IOException e) {
                throw new UploadRefused(
                        UploadRefused.Reason.UNAVAILABLE,
                        "the control node " + peer.path().address().hostPort() + " cannot copy the upload: "
                                + e.getMessage(),
                        "Try again, or ask an administrator to check that node");
            }
        }
        return fullyReplicated;
    }

    @Override
    public void fetch(UploadId upload) {
        for (ActorRef<ToHost> peer : peers()) {
            try {
                if (new RemoteUpload(system, peer, upload, "", 0).hasMore()) {
                    localHost.tell(new Fetch(upload, peer, system.ignoreRef()));
                    return;
                }
            } catch (IOException e) {
                LOG.debug("{} does not provide upload {}", peer.path().address(), upload.id(), e);
            }
        }
    }

    @Override
    public void remove(UploadId upload) {
        peers().forEach(peer -> peer.tell(new UploadProtocol.Remove(upload)));
    }

    private List<ActorRef<ToHost>> peers() {
        Cluster cluster = Cluster.get(system);
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.hasRole("control") && member.status().equals(MemberStatus.up()))
                .filter(member -> !member.address().equals(cluster.selfMember().address()))
                .filter(member -> !cluster.state().getUnreachable().contains(member))
                .map(member -> ActorRefResolver.get(system)
                        .<ToHost>resolveActorRef(member.address() + "/system/" + UploadHost.NAME))
                .toList();
    }
}
