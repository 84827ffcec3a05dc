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
 * A node's deployment settings ({@code steel.node} and {@code steel.cluster}).
 *
 * @param name this machine's name in worker IDs
 * @param dir the node's folder
 * @param host the control link's address
 * @param port the control link's port, or 0 for any free port
 * @param dataPort the first of the node's UDP ports, or 0 for any free ports
 * @param roles the node's cluster roles
 * @param clusterName must be the same on all nodes
 * @param seedNodes {@code host:port} entries, or empty for a single-node cluster
 * @param jobs the job scheduler's settings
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

    /** The configuration key of the bind address. An empty value means the advertised address. */
    public static final String BIND = "steel.node.bind";

    private static final Set<String> KNOWN_ROLES = Set.of("control", "data", "gpu");
    /**
     * The setting for the number of control nodes needed to form a cluster, and to continue after others are downed.
     */
    static final String QUORUM = "pekko.cluster.role.control.min-nr-of-members";

    private static final String ROLES = "pekko.cluster.roles";
    private static final String NAME_ROLE = "node=";
    private static final String JOURNAL_ROLE = "journal=";
    private static final String FOLDER_ROLE = "folder=";
    /**
     * The interval at which a non-control node retries its seed nodes. A node that may bootstrap the cluster waits
     * longer for a reply; see {@code steel-node.conf}.
     */
    private static final String JOIN_RETRY_INTERVAL = "2s";

    /** The derived Pekko configuration, for use only by {@link Node}. */
    static final class Pekko {
        private final Config config;

        private Pekko(Config config) {
            this.config = config;
        }
    }

    /**
     * Reads the settings.
     *
     * @param root the application configuration, with all {@code reference.conf} files as fallback
     * @throws IllegalArgumentException if a value is invalid. The message gives the key, its value and the allowed
     *     values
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
        Map<String, Object> pekkoOverrides = pekkoOverrides(cluster, host, port, seeds, allRoles);
        pekkoOverrides.putAll(ControlLink.bindSettings(cluster.getConfig("tls"), root.getString(BIND)));
        Config pekko = ConfigFactory.parseMap(pekkoOverrides, "steel.node and steel.cluster")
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

    private static Map<String, Object> pekkoOverrides(
            Config cluster, String host, int port, List<String> seeds, Set<String> roles) {
        Duration stableAfter = cluster.getDuration("stable-after");
        int controlNodes = cluster.getInt("control-nodes");
        if (controlNodes != 1 && controlNodes < 3) {
            throw new IllegalArgumentException("steel.cluster.control-nodes is " + controlNodes
                    + ", it must be 1 or at least 3: with two, neither has a majority alone");
        }
        Map<String, Object> values = new HashMap<>();
        values.put("pekko.remote.artery.canonical.hostname", host);
        values.put("pekko.remote.artery.canonical.port", port);
        values.put(ROLES, List.copyOf(roles));
        values.put(ProtocolCheck.PROTOCOL_KEY, WireProtocol.version());
        values.put(ControlDowning.STABLE_AFTER, stableAfter.toMillis() + "ms");
        values.put(
                "pekko.cluster.failure-detector.acceptable-heartbeat-pause",
                cluster.getDuration("heartbeat-pause").toMillis() + "ms");
        values.put(
                "pekko.cluster.shutdown-after-unsuccessful-join-seed-nodes",
                cluster.getDuration("join-timeout").toMillis() + "ms");
        values.put(QUORUM, controlNodes / 2 + 1);
        if (!roles.contains("control")) {
            values.put("pekko.cluster.seed-node-timeout", JOIN_RETRY_INTERVAL);
        }
        values.put(
                "pekko.cluster.seed-nodes",
                // The first seed may bootstrap the cluster, so it must be the same on all nodes regardless of
                // configured order.
                seeds.stream()
                        .sorted()
                        .map(seed -> "pekko://" + cluster.getString("name") + "@" + seed)
                        .toList());
        values.putAll(ControlLink.transportSettings(cluster.getConfig("tls"), host));
        return values;
    }

    /** Returns the node name encoded in a member's roles, or {@code fallback} if there is none. */
    static String nodeName(Iterable<String> memberRoles, String fallback) {
        return roleValue(NAME_ROLE, memberRoles, fallback);
    }

    /**
     * Returns the journal name encoded in a control node's roles, or empty. Nodes that share a journal have the same
     * name.
     */
    static String journalName(Iterable<String> memberRoles) {
        return roleValue(JOURNAL_ROLE, memberRoles, "");
    }

    /** Returns the marker of a control node's jobs folder, or empty if the folder is private to the node. */
    static String folderMarker(Iterable<String> memberRoles) {
        return roleValue(FOLDER_ROLE, memberRoles, "");
    }

    private static String roleValue(String prefix, Iterable<String> memberRoles, String fallback) {
        for (String role : memberRoles) {
            if (role.startsWith(prefix)) {
                return role.substring(prefix.length());
            }
        }
        return fallback;
    }

    /** Whether a role is a real one, such as {@code gpu}, rather than encoded metadata. */
    static boolean isKnownRole(String role) {
        return KNOWN_ROLES.contains(role);
    }

    /** Returns the setup for this node's actor systems. */
    BootstrapSetup bootstrap() {
        return BootstrapSetup.create(pekko.config);
    }

    /** Returns the setup for a control node whose jobs folder has this marker. */
    BootstrapSetup bootstrap(String folderMarker) {
        List<String> rolesWithMarker = new ArrayList<>(pekko.config.getStringList(ROLES));
        rolesWithMarker.add(FOLDER_ROLE + folderMarker);
        return BootstrapSetup.create(
                ConfigFactory.parseMap(Map.of(ROLES, rolesWithMarker)).withFallback(pekko.config));
    }
}
