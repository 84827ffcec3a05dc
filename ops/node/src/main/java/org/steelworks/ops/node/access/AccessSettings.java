package org.steelworks.ops.node.access;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigValue;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.recipe.TrackKeys;
import org.steelworks.core.reward.EnvironmentUrl;
import org.steelworks.core.s3.S3Url;

/**
 * The settings of {@code steel.access}, and the node's private paths. All paths are absolute and normalized.
 *
 * @param rewardCommands the allowed reward commands, as whole command lines
 * @param hubModels the allowed hub models, as {@code owner/name} or {@code owner/*}
 * @param nodeDir the node's folder. For a joined node, this is the folder with its keys, which contains
 *     {@code steel.node.dir}.
 * @param secrets the node's key, password and configuration files
 */
public record AccessSettings(
        List<Path> readRoots,
        List<Path> writeRoots,
        List<S3Url> s3ReadPrefixes,
        List<S3Url> s3WritePrefixes,
        List<List<String>> rewardCommands,
        List<String> hubModels,
        List<String> trackers,
        List<String> environments,
        int maxPriority,
        Path nodeDir,
        Path jobsDir,
        Set<Path> secrets) {
    static final String READ_ROOTS = "steel.access.read-roots";
    static final String WRITE_ROOTS = "steel.access.write-roots";
    static final String S3_READ_PREFIXES = "steel.access.s3-read-prefixes";
    static final String S3_WRITE_PREFIXES = "steel.access.s3-write-prefixes";
    static final String REWARD_COMMANDS = "steel.access.reward-commands";
    static final String HUB_MODELS = "steel.access.hub-models";
    static final String TRACKERS = "steel.access.trackers";
    static final String ENVIRONMENTS = "steel.access.environments";
    static final String MAX_PRIORITY = "steel.access.max-priority";

    private static final Pattern SECRET_FILE = Pattern.compile(".*(-file|-store)");

    /**
     * Reads the settings.
     *
     * @throws IllegalArgumentException naming the key, its value and what to do
     */
    public static AccessSettings from(Config config, Path nodeDir, Path jobsDir) {
        Path node = absolute(nodeDir.toString());
        String keyStorePath = config.getString("steel.cluster.tls.key-store");
        boolean joined = !keyStorePath.isEmpty()
                && node.endsWith("state")
                && absolute(keyStorePath).startsWith(node.getParent());
        return new AccessSettings(
                roots(config, READ_ROOTS),
                roots(config, WRITE_ROOTS),
                prefixes(config, S3_READ_PREFIXES),
                prefixes(config, S3_WRITE_PREFIXES),
                commands(config),
                hubModels(config),
                urls(config, TRACKERS, TrackKeys::serverUrl),
                urls(config, ENVIRONMENTS, EnvironmentUrl::parse),
                config.getInt(MAX_PRIORITY),
                joined ? node.getParent() : node,
                absolute(jobsDir.toString()),
                secrets(config));
    }

    private static List<Path> roots(Config config, String key) {
        List<Path> roots = new ArrayList<>();
        for (String root : config.getStringList(key)) {
            if (!root.startsWith("/")) {
                throw new IllegalArgumentException(key + " has the relative path '" + root + "': give absolute paths");
            }
            roots.add(absolute(root));
        }
        return List.copyOf(roots);
    }

    private static List<S3Url> prefixes(Config config, String key) {
        try {
            return config.getStringList(key).stream().map(S3Url::parse).toList();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(key + " has " + e.getMessage(), e);
        }
    }

    private static List<String> urls(Config config, String key, UnaryOperator<String> parser) {
        try {
            return config.getStringList(key).stream().map(parser).toList();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "an entry of " + key + " " + e.getMessage() + ": write \"https://HOST:PORT\"", e);
        }
    }

    private static List<List<String>> commands(Config config) {
        List<List<String>> commands = new ArrayList<>();
        for (ConfigValue command : config.getList(REWARD_COMMANDS)) {
            try {
                commands.add(List.copyOf(command.atKey("words").getStringList("words")));
            } catch (ConfigException.WrongType e) {
                throw new IllegalArgumentException(
                        REWARD_COMMANDS + " has the entry '" + command.unwrapped()
                                + "': write each command as a list of"
                                + " words, such as [[\"/usr/bin/python3\", \"/opt/rewards/math.py\"]]",
                        e);
            }
        }
        return List.copyOf(commands);
    }

    private static List<String> hubModels(Config config) {
        List<String> models = List.copyOf(config.getStringList(HUB_MODELS));
        for (String model : models) {
            if (HubName.parse(model.replaceFirst("^datasets/(?=.*/)", "").replaceFirst("/\\*$", "/any"))
                    .filter(name -> name.revision().isEmpty())
                    .isEmpty()) {
                throw new IllegalArgumentException(
                        HUB_MODELS + " has the entry '" + model + "': write \"owner/name\" or \"owner/*\"");
            }
        }
        return models;
    }

    /**
     * Returns the key and password files referenced by the settings, and the configuration files themselves, which may
     * contain a database password.
     */
    private static Set<Path> secrets(Config config) {
        Set<Path> secrets = new HashSet<>();
        for (var setting : config.getConfig("steel").entrySet()) {
            ConfigValue value = setting.getValue();
            if (SECRET_FILE.matcher(setting.getKey()).matches()
                    && value.unwrapped() instanceof String file
                    && !file.isEmpty()) {
                secrets.add(absolute(file));
            }
            if (value.origin().filename() != null) {
                secrets.add(absolute(value.origin().filename()));
            }
        }
        return Set.copyOf(secrets);
    }

    private static Path absolute(String path) {
        return Path.of(path).toAbsolutePath().normalize();
    }

    boolean allowsHubModel(HubName name) {
        String repository = name.repository();
        return hubModels.contains(repository) || hubModels.contains(repository.replaceFirst("/[^/]*$", "/*"));
    }
}
