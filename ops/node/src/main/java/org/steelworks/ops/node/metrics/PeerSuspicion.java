package org.steelworks.ops.node.metrics;

import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.remote.DefaultFailureDetectorRegistry;
import org.apache.pekko.remote.PhiAccrualFailureDetector;

/** Reads this node's suspicion level (phi) for its peers from Pekko's failure detector. Thread-safe. */
public final class PeerSuspicion {
    private final Cluster cluster;

    public PeerSuspicion(ActorSystem<?> system) {
        this.cluster = Cluster.get(system);
    }

    /** Returns phi by address, for the peers that this node monitors. */
    Map<String, Double> phi() {
        Map<String, Double> phi = new TreeMap<>();
        if (cluster.failureDetector()
                instanceof DefaultFailureDetectorRegistry<org.apache.pekko.actor.Address> registry) {
            for (Member member : cluster.state().getMembers()) {
                var detector = registry.failureDetector(member.address());
                if (detector.isDefined() && detector.get() instanceof PhiAccrualFailureDetector accrual) {
                    phi.put(member.address().hostPort(), accrual.phi());
                }
            }
        }
        return phi;
    }
}
