package org.steelworks.core.node;

import java.time.Duration;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.remote.artery.tcp.ConfigSSLEngineProvider;
import scala.Option;

/**
 * Provides the TLS engines for the control link, and rejects revoked certificates. A worker at {@link WorkerLink#HOST}
 * must present a certificate for its node's address.
 */
public final class LinkTls extends ConfigSSLEngineProvider {
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

    private final String ownHost;
    private final PeerCertificates peers;

    /** Called by Pekko. */
    public LinkTls(ActorSystem system) {
        super(system);
        this.ownHost = system.settings().config().getString("steel.node.host");
        this.peers = PeerCertificates.of(system);
        system.scheduler()
                .scheduleWithFixedDelay(REFRESH_INTERVAL, REFRESH_INTERVAL, peers::refresh, system.dispatcher());
    }

    @Override
    public SSLEngine createClientSSLEngine(String host, int port) {
        return peers.track(super.createClientSSLEngine(host.equals(WorkerLink.HOST) ? ownHost : host, port));
    }

    @Override
    public SSLEngine createServerSSLEngine(String host, int port) {
        return peers.track(super.createServerSSLEngine(host, port));
    }

    @Override
    public Option<Throwable> verifyClientSession(String host, SSLSession session) {
        peers.recordPeer(session);
        return verify(session);
    }

    @Override
    public Option<Throwable> verifyServerSession(String host, SSLSession session) {
        return verify(session);
    }

    /** Checks revocation here rather than in a trust manager, which a resumed TLS session would bypass. */
    private Option<Throwable> verify(SSLSession session) {
        String refusal = peers.rejectionReason(session);
        return refusal.isEmpty() ? Option.empty() : Option.apply(new SSLPeerUnverifiedException(refusal));
    }
}
