package org.steelworks.core.node;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.LruMap;

/**
 * Tracks the certificates of an actor system's peers and enforces {@link Revocations} and {@link Dismissals} on its
 * connections. Thread-safe.
 */
public final class PeerCertificates implements Extension {
    private static final Logger LOG = LoggerFactory.getLogger(PeerCertificates.class);
    /** Far more addresses than a cluster has members. */
    private static final int MAX_ADDRESSES = 65_536;

    private static final AbstractExtensionId<PeerCertificates> ID = new AbstractExtensionId<>() {
        @Override
        public PeerCertificates createExtension(ExtendedActorSystem system) {
            return new PeerCertificates(system);
        }
    };

    private final ExtendedActorSystem system;
    private final Path file;
    private final Set<SSLEngine> engines = Collections.newSetFromMap(new WeakHashMap<>());
    private final Map<String, MachineCertificate> byAddress = new LruMap<>(MAX_ADDRESSES);
    private Revocations revocations = Revocations.NONE;
    private Dismissals dismissals = Dismissals.NONE;
    private boolean lastReadFailed;

    private PeerCertificates(ExtendedActorSystem system) {
        this.system = system;
        this.file = Path.of(system.settings().config().getString("steel.cluster.tls.key-store"))
                .resolveSibling(Revocations.FILE);
        refresh();
    }

    /** Returns the instance for an actor system. The system's control link must use TLS. */
    public static PeerCertificates of(ClassicActorSystemProvider system) {
        return ID.get(system.classicSystem());
    }

    synchronized SSLEngine track(SSLEngine engine) {
        engines.add(engine);
        return engine;
    }

    /** Records the peer certificate of an outbound connection. */
    synchronized void recordPeer(SSLSession session) {
        MachineCertificate.ofPeer(session)
                .ifPresent(peer -> byAddress.put(session.getPeerHost() + ":" + session.getPeerPort(), peer));
    }

    /** Returns the certificate last presented at an address. */
    synchronized Optional<MachineCertificate> certificateAt(Address address) {
        return Optional.ofNullable(byAddress.get(
                address.getHost().orElse("") + ":" + address.getPort().orElse(0)));
    }

    /** Returns the reason for rejecting a session's peer, or an empty string if the peer is accepted. */
    String rejectionReason(SSLSession session) {
        return MachineCertificate.ofPeer(session).map(this::rejectionReason).orElse("");
    }

    synchronized String rejectionReason(MachineCertificate peer) {
        String reason = revocationReason(peer);
        return reason.isEmpty() ? dismissals.rejectionReason(peer) : reason;
    }

    private synchronized String revocationReason(MachineCertificate peer) {
        return revocations.rejectionReason(peer);
    }

    /** Reloads both lists. If one has changed, closes all connections to revoked and dismissed machines. */
    void refresh() {
        List<SSLEngine> enginesToCheck;
        synchronized (this) {
            Revocations previous = revocations;
            Dismissals previousDismissals = dismissals;
            try {
                revocations = Revocations.read(file);
                dismissals = Dismissals.read(file.resolveSibling(Dismissals.FILE));
                lastReadFailed = false;
            } catch (IOException e) {
                if (!lastReadFailed) {
                    LOG.error("The list of revoked machines cannot be read: {}", e.toString());
                }
                lastReadFailed = true;
            }
            enginesToCheck = revocations.equals(previous) && dismissals.equals(previousDismissals)
                    ? List.of()
                    : new ArrayList<>(engines);
        }
        enginesToCheck.stream()
                .filter(engine -> !rejectionReason(engine.getSession()).isEmpty())
                .forEach(PeerCertificates::close);
    }

    private static void close(SSLEngine engine) {
        engine.closeOutbound();
        try {
            engine.closeInbound();
        } catch (SSLException e) {
            // The engine is closed anyway. The exception only means that the peer did not close first.
            LOG.debug("Closed a connection of a revoked machine", e);
        }
    }

    /** The names of the members that are not leaving, and whether each is a control node. */
    public Map<String, Boolean> members() {
        Set<MemberStatus> activeStatuses = Set.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.up());
        Map<String, Boolean> names = new LinkedHashMap<>();
        for (Member member : Cluster.get(system).state().getMembers()) {
            if (activeStatuses.contains(member.status())) {
                names.put(
                        NodeSettings.nodeName(
                                member.getRoles(), member.address().toString()),
                        member.hasRole("control"));
            }
        }
        return names;
    }

    /**
     * Marks cluster members with revoked certificates as down. Called on control nodes. Dismissals do not count here: a
     * member is never dismissed, and a new member may have the address at which a dismissed machine was last seen.
     */
    public void downRevoked() {
        refresh();
        Cluster cluster = Cluster.get(system);
        for (Member member : cluster.state().getMembers()) {
            String rejectionReason =
                    certificateAt(member.address()).map(this::revocationReason).orElse("");
            if (!rejectionReason.isEmpty() && !member.status().equals(MemberStatus.down())) {
                LOG.warn("Downing {}: {}", member.address(), rejectionReason);
                cluster.down(member.address());
            }
        }
    }
}
