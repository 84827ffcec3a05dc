package org.steelworks.core.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.BootstrapSetup;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.protocol.WireProtocol;

/**
 * Deployment of a node ({@code steel.node} and {@code steel.cluster}).
 *
 * @param name this machine's name in worker ids
 * @param dir folder of its files
 * @param host address of the control link
 * @param port of the control link, 0 for a free one
 * @param dataPort first of its UDP ports, 0 for free ones
 * @param roles of its cluster membership
 * @param clusterName the same on all nodes
 * @param seedNodes {@code host:port}; empty for a cluster of one
 * @param jobs of the job scheduler
 */
public record NodeSettings(
        String name,
        Path dir,
        String host,
        int port,
        int dataPort,
        Set<String> roles,
        String clusterName,
        List<String> seedNodes,
        JobSettings jobs,
        Pekko pekko) {

    /** The setting of the local address to listen at; empty means the advertised one. */
    public static final String BIND = "steel.node.bind";

    private static final Set<String> KNOWN_ROLES = Set.of("control", "data", "gpu");
    /** How many control nodes a cluster needs to begin, and to go on once others were given up. */
    static final String QUORUM = "pekko.cluster.role.control.min-nr-of-members";

    private static final String ROLES = "pekko.cluster.roles";
    private static final String NAME_ROLE = "node=";
    private static final String JOURNAL_ROLE = "journal=";
    private static final String FOLDER_ROLE = "folder=";
    /**
     * A node that can only join asks its control nodes so often whether they are up. One that may found the cluster instead
     * waits longer for an answer, see {@code steel-node.conf}.
     */
    private static final String ASK_AGAIN = "2s";

    /** The Pekko settings that follow; opaque to everybody but {@link Node}. */
    static final class Pekko {
        private final Config config;

        private Pekko(Config config) {
            this.config = config;
        }
    }

    /**
     * Reads the settings.
     *
     * @param root application settings over every {@code reference.conf}
     * @throws IllegalArgumentException naming the key, its value and what is allowed
     */
    public static NodeSettings from(Config root) {
        Config node = root.getConfig("steel.node");
        Config cluster = root.getConfig("steel.cluster");
        String name = node.getString("name");
        if (!name.matches("[a-z0-9-]{1,64}")) {
            throw new IllegalArgumentException("steel.node.name is '" + name + "', it must match [a-z0-9-]{1,64}");
        }
        Set<String> roles = new LinkedHashSet<>(node.getStringList("roles"));
        if (roles.isEmpty() || !KNOWN_ROLES.containsAll(roles)) {
            throw new IllegalArgumentException(
                    "steel.node.roles is " + roles + ", it must be one or more of " + KNOWN_ROLES);
        }
        Path dir = Path.of(node.getString("dir")).toAbsolutePath().normalize();
        String host = node.getString("host");
        int port = node.getInt("port");
        List<String> seeds = cluster.getStringList("seed-nodes");
        if (port == 0 && !seeds.isEmpty() && roles.contains("control")) {
            throw new IllegalArgumentException(
                    "steel.node.port is 0 and steel.cluster.seed-nodes is not empty: a node that others join needs a"
                            + " fixed port");
        }
        JobSettings jobs = JobSettings.from(root, dir);
        Set<String> allRoles = new HashSet<>(roles);
        allRoles.add(NAME_ROLE + name);
        if (roles.contains("control")) {
            allRoles.add(JOURNAL_ROLE + (jobs.database().shared() ? "shared" : name));
        }
        Map<String, Object> derived = derived(cluster, host, port, seeds, allRoles);
        derived.putAll(ControlLink.binding(cluster.getConfig("tls"), root.getString(BIND)));
        Config pekko = ConfigFactory.parseMap(derived, "steel.node and steel.cluster")
                .withFallback(jobs.pekkoConfig())
                .withFallback(ConfigFactory.parseResources("steel-node.conf"))
                .withFallback(root)
                .resolve();
        return new NodeSettings(
                name,
                dir,
                host,
                port,
                node.getInt("data-port"),
                Set.copyOf(roles),
                cluster.getString("name"),
                seeds,
                jobs,
                new Pekko(pekko));
    }

    private static Map<String, Object> derived(
            Config cluster, String host, int port, List<String> seeds, Set<String> roles) {
        Duration stable = cluster.getDuration("stable-after");
        int controlNodes = cluster.getInt("control-nodes");
        if (controlNodes != 1 && controlNodes < 3) {
            throw new IllegalArgumentException("steel.cluster.control-nodes is " + controlNodes
                    + ", it must be 1 or at least 3: with two, neither has a majority alone");
        }
        Map<String, Object> values = new HashMap<>();
        values.put("pekko.remote.artery.canonical.hostname", host);
        values.put("pekko.remote.artery.canonical.port", port);
        values.put(ROLES, List.copyOf(roles));
        values.put(ProtocolCheck.PROTOCOL, WireProtocol.version());
        values.put(ControlDowning.STABLE_AFTER, stable.toMillis() + "ms");
        values.put(
                "pekko.cluster.failure-detector.acceptable-heartbeat-pause",
                cluster.getDuration("heartbeat-pause").toMillis() + "ms");
        values.put(
                "pekko.cluster.shutdown-after-unsuccessful-join-seed-nodes",
                cluster.getDuration("join-timeout").toMillis() + "ms");
        values.put(QUORUM, controlNodes / 2 + 1);
        if (!roles.contains("control")) {
            values.put("pekko.cluster.seed-node-timeout", ASK_AGAIN);
        }
        values.put(
                "pekko.cluster.seed-nodes",
                // the first one may found the cluster: it has to be the same for all, whatever order each was given
                seeds.stream()
                        .sorted()
                        .map(seed -> "pekko://" + cluster.getString("name") + "@" + seed)
                        .toList());
        values.putAll(ControlLink.transport(cluster.getConfig("tls"), host));
        return values;
    }

    /** The node name that a member carries among its roles; the address's text where it carries none. */
    static String nodeName(Iterable<String> memberRoles, String otherwise) {
        return behind(NAME_ROLE, memberRoles, otherwise);
    }

    /** What a control node's journal is called among its roles, equal for those that share one; empty where none is. */
    static String journal(Iterable<String> memberRoles) {
        return behind(JOURNAL_ROLE, memberRoles, "");
    }

    /** The mark of the folder that a control node keeps jobs in; empty where that is its own. */
    static String folder(Iterable<String> memberRoles) {
        return behind(FOLDER_ROLE, memberRoles, "");
    }

    private static String behind(String prefix, Iterable<String> memberRoles, String otherwise) {
        for (String role : memberRoles) {
            if (role.startsWith(prefix)) {
                return role.substring(prefix.length());
            }
        }
        return otherwise;
    }

    /** Whether a role says what a node does, and not what it is called. */
    static boolean isDuty(String role) {
        return KNOWN_ROLES.contains(role);
    }

    /** What an actor system of this node starts from. */
    BootstrapSetup bootstrap() {
        return BootstrapSetup.create(pekko.config);
    }

    /** The same for a control node that keeps jobs in a folder with this mark. */
    BootstrapSetup bootstrap(String folder) {
        List<String> marked = new ArrayList<>(pekko.config.getStringList(ROLES));
        marked.add(FOLDER_ROLE + folder);
        return BootstrapSetup.create(
                ConfigFactory.parseMap(Map.of(ROLES, marked)).withFallback(pekko.config));
    }
}
