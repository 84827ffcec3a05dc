package org.steelworks.core.node;

import javax.net.ssl.SSLEngine;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.remote.artery.tcp.ConfigSSLEngineProvider;

/** TLS of the control link. A worker at {@link WorkerLink#HOST} must present a certificate for its node's address. */
public final class LinkTls extends ConfigSSLEngineProvider {
    private final String ownHost;

    /** Called by Pekko. */
    public LinkTls(ActorSystem system) {
        super(system);
        this.ownHost = system.settings().config().getString("steel.node.host");
    }

    @Override
    public SSLEngine createClientSSLEngine(String host, int port) {
        return super.createClientSSLEngine(host.equals(WorkerLink.HOST) ? ownHost : host, port);
    }
}
