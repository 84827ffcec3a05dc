package org.steelworks.core.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.io.Dns;
import org.apache.pekko.io.InetAddressDnsProvider;
import org.apache.pekko.io.SimpleDnsCache;
import org.apache.pekko.io.dns.ARecord;
import org.apache.pekko.io.dns.CachePolicy;
import org.apache.pekko.io.dns.DnsProtocol;
import org.apache.pekko.io.dns.ResourceRecord;
import scala.Option;

/**
 * A worker's end of the control link with its node. A node with {@code steel.node.bind} may be unable to reach its own advertised
 * address, so the two then connect through local addresses.
 */
public final class WorkerLink {
    /**
     * The address that workers listen on if {@code steel.node.bind} is set. It is a loopback address that no node is
     * likely to advertise.
     */
    static final String HOST = "127.77.0.1";

    private WorkerLink() {}

    /** The Pekko settings of a worker process. */
    public static Map<String, Object> settings(Config root) {
        // the worker presents its node's certificate, which is for this address
        String host = root.getString("steel.node.host");
        Map<String, Object> values =
                new HashMap<>(ControlLink.transportSettings(root.getConfig("steel.cluster.tls"), host));
        boolean hasBindAddress = !root.getString(NodeSettings.BIND).isEmpty();
        values.put("pekko.remote.artery.canonical.hostname", hasBindAddress ? HOST : host);
        values.put("pekko.remote.artery.canonical.port", 0);
        if (hasBindAddress) {
            values.put("pekko.io.dns.inet-address.provider-object", Resolver.class.getName());
        }
        return values;
    }

    /**
     * Resolves every host to the node's bind address; a worker connects to its node only. Pekko refuses messages that are not
     * addressed to the advertised address, so the worker cannot simply use the bind address in the node's path.
     */
    public static final class Resolver extends InetAddressDnsProvider {
        private final Dns cache = new SimpleDnsCache() {
            @Override
            public Option<DnsProtocol.Resolved> cached(DnsProtocol.Resolve request) {
                InetAddress bindAddress =
                        new InetSocketAddress(ConfigFactory.load().getString(NodeSettings.BIND), 0).getAddress();
                ResourceRecord nodeRecord = new ARecord(
                        request.name(),
                        CachePolicy.Ttl$.MODULE$.effectivelyForever(),
                        bindAddress.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : bindAddress);
                return Option.apply(new DnsProtocol.Resolved(request.name(), seq(List.of(nodeRecord)), seq(List.of())));
            }
        };

        @Override
        public Dns cache() {
            return cache;
        }

        private static scala.collection.immutable.Seq<ResourceRecord> seq(List<ResourceRecord> records) {
            return scala.jdk.javaapi.CollectionConverters.asScala(records).toSeq();
        }
    }
}
