package org.steelworks.ops.node.wiring;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.core.database.Database;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.node.NodeSettings;
import org.steelworks.core.recipe.type.NearestName;
import org.steelworks.ops.admin.join.BindAddress;
import org.steelworks.ops.admin.join.HostRule;
import org.steelworks.ops.admin.join.LocalSettings;
import org.steelworks.ops.node.process.WorkerSettings;

/**
 * A node's configuration file, which overrides the modules' {@code reference.conf}. Unknown keys, wrong types and
 * unsupported values are rejected with the line, the key and a remedy.
 */
public final class NodeFile {
    private static final String DIR = "steel.node.dir";
    private static final List<String> REQUIRED_KEYS = List.of("steel.node.name", DIR, "steel.node.roles");

    private final Config overrides;
    private final Config mergedConfig;
    private final NodeSettings settings;

    private NodeFile(Config overrides, Config merged, NodeSettings settings) {
        this.overrides = overrides;
        this.mergedConfig = merged;
        this.settings = settings;
    }

    /**
     * Reads the file that {@code steel node --join} wrote, and adds the machine's own settings.
     *
     * @param local the result of {@link #local}. A key that {@code file} also sets is rejected.
     */
    public static NodeFile read(Path file, LocalSettings local) {
        try {
            Config reference = ConfigFactory.defaultReference();
            Config joinConfig = parse(file);
            rejectDuplicateKeys(joinConfig, local.values());
            Config fileConfig = joinConfig.withFallback(local.values());
            for (String key : REQUIRED_KEYS) {
                if (!fileConfig.hasPath(key)) {
                    throw new IllegalArgumentException(
                            file + ": the key " + key + " is missing; every node of a cluster sets its own");
                }
            }
            Config overrides = fileConfig
                    .withValue(
                            DIR,
                            ConfigValueFactory.fromAnyRef(file.toAbsolutePath()
                                    .resolveSibling(fileConfig.getString(DIR))
                                    .normalize()
                                    .toString()))
                    .resolve();
            Config merged = overrides.withFallback(ConfigFactory.load());
            merged.checkValid(reference, "steel");
            NodeSettings settings = NodeSettings.from(merged);
            rejectUnsupportedValues(file, overrides, merged, settings);
            return new NodeFile(overrides, merged, settings);
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /**
     * Reads the settings that a machine adds to those of its join file.
     *
     * @throws IllegalArgumentException naming file, line and key
     */
    public static LocalSettings local(Path file) {
        try {
            Config local = parse(file).resolve();
            local.withFallback(ConfigFactory.load()).checkValid(ConfigFactory.defaultReference(), "steel");
            return new LocalSettings(local);
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static Config parse(Path file) {
        Config fileConfig = ConfigFactory.parseFile(
                file.toFile(),
                ConfigParseOptions.defaults()
                        .setAllowMissing(false)
                        .setSyntax(ConfigSyntax.CONF)
                        .setOriginDescription(file.toString()));
        rejectUnknownKeys(file, fileConfig.root(), "", knownKeys(ConfigFactory.defaultReference()));
        return fileConfig;
    }

    private static void rejectDuplicateKeys(Config joinConfig, Config local) {
        for (Map.Entry<String, ConfigValue> entry : local.entrySet()) {
            if (joinConfig.hasPath(entry.getKey())) {
                throw new IllegalArgumentException(location(entry.getValue()) + ": " + entry.getKey()
                        + " comes from the join file or from --workers, --dir or --https: remove it here");
            }
        }
    }

    /** File and line of a value. */
    private static String location(ConfigValue value) {
        return value.origin().withLineNumber(-1).description() + " line "
                + value.origin().lineNumber();
    }

    private static Set<String> knownKeys(Config reference) {
        Set<String> knownKeys = new TreeSet<>();
        reference.getConfig("steel").entrySet().forEach(entry -> knownKeys.add("steel." + entry.getKey()));
        return knownKeys;
    }

    private static void rejectUnknownKeys(Path file, ConfigObject object, String prefix, Set<String> knownKeys) {
        for (Map.Entry<String, ConfigValue> entry : object.entrySet()) {
            String key = prefix + ConfigUtil.quoteString(entry.getKey()).replaceAll("^\"([A-Za-z0-9-]+)\"$", "$1");
            boolean isSection = knownKeys.stream().anyMatch(name -> name.startsWith(key + "."));
            if (isSection && entry.getValue() instanceof ConfigObject inner) {
                rejectUnknownKeys(file, inner, key + ".", knownKeys);
            } else if (!knownKeys.contains(key)) {
                throw new IllegalArgumentException(
                        file + " line " + entry.getValue().origin().lineNumber() + ": "
                                + (isSection ? key + " is a section, not a key" : key + " is unknown")
                                + NearestName.of(key, knownKeys)
                                        .map(name -> "; did you mean " + name + "?")
                                        .orElse("; all keys are described in the reference.conf files"));
            }
        }
    }

    private static void rejectUnsupportedValues(Path file, Config overrides, Config merged, NodeSettings settings) {
        boolean control = settings.roles().contains("control");
        if (!control && settings.seedNodes().isEmpty()) {
            throw unsupported(
                    file,
                    overrides,
                    "steel.node.roles",
                    "a node without the role control must join a control node: name one in"
                            + " steel.cluster.seed-nodes");
        }
        String error = HostRule.validationError(settings.host());
        if (!error.isEmpty()) {
            throw unsupported(file, overrides, "steel.node.host", error);
        }
        try {
            error = BindAddress.validationError(merged.getString(NodeSettings.BIND));
        } catch (SocketException e) {
            error = "this machine's addresses cannot be listed (" + e.getMessage() + ")";
        }
        if (!error.isEmpty()) {
            throw unsupported(file, overrides, NodeSettings.BIND, error);
        }
        NodeFeed.shardCopies(merged);
        if (merged.getInt("steel.data.threads") < 0 || merged.getInt("steel.data.threads") > 1024) {
            throw unsupported(file, overrides, "steel.data.threads", "it must be from 0 to 1024");
        }
        if (merged.getInt("steel.worker.slots") < 0 || merged.getInt("steel.worker.slots") > 1022) {
            throw unsupported(file, overrides, "steel.worker.slots", "it must be from 0 to 1022");
        }
        if (merged.getInt("steel.worker.threads") < 1 || merged.getInt("steel.worker.threads") > 1024) {
            throw unsupported(file, overrides, "steel.worker.threads", "it must be from 1 to 1024");
        }
    }

    private static IllegalArgumentException unsupported(Path file, Config overrides, String key, String reason) {
        String location = overrides.hasPath(key) ? location(overrides.getValue(key)) : file.toString();
        return new IllegalArgumentException(location + ": " + key + ": " + reason);
    }

    public String name() {
        return settings.name();
    }

    /** Whether this is a control node, which runs the job scheduler, the API and the dashboard. */
    public boolean isControl() {
        return settings.roles().contains("control");
    }

    /** The database of the jobs, if this is a control node. */
    public Database database() {
        return settings.jobs().database();
    }

    /** The node's complete configuration, including defaults. */
    Config config() {
        return mergedConfig;
    }

    /** The startup options for a control node. */
    public LocalNode.Options options() {
        Map<String, Object> values = new HashMap<>();
        overrides
                .entrySet()
                .forEach(entry -> values.put(entry.getKey(), entry.getValue().unwrapped()));
        return new LocalNode.Options(
                settings.dir(),
                settings.roles().contains("gpu") ? mergedConfig.getInt("steel.worker.slots") : 0,
                mergedConfig.getInt("steel.worker.threads"),
                mergedConfig.getInt("steel.http.port"),
                values);
    }

    /** The log file of each of the node's workers. */
    public Map<WorkerId, Path> workerLogs() {
        Map<WorkerId, Path> logs = new TreeMap<>();
        for (int slot = 0; slot < options().slots(); slot++) {
            logs.put(new WorkerId(name(), slot), WorkerSettings.log(settings.dir(), slot));
        }
        return logs;
    }

    /** The names or addresses of the control nodes that this node joins. */
    public List<String> seedHosts() {
        return settings.seedNodes().stream()
                .map(seed -> seed.replaceFirst(":[0-9]+$", ""))
                .toList();
    }

    /** Formats the control nodes that this node joins, for a message. */
    public String seedNodesText() {
        return String.join(" or ", settings.seedNodes());
    }

    /** Formats the node's name, roles and address, for a message. */
    public String description() {
        return settings.name() + " " + new TreeSet<>(settings.roles()) + " at " + settings.host()
                + (settings.port() == 0 ? ", a free port" : ":" + settings.port())
                + (mergedConfig.getString(NodeSettings.BIND).isEmpty()
                        ? ""
                        : ", listens at " + mergedConfig.getString(NodeSettings.BIND))
                + (settings.seedNodes().isEmpty() ? "" : ", joins " + String.join(", ", settings.seedNodes()));
    }

    /** The local address at which the node listens. */
    public String bindAddress() {
        String bind = mergedConfig.getString(NodeSettings.BIND);
        return bind.isEmpty() ? settings.host() : bind;
    }
}
