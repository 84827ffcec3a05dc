package org.steelworks.ops.admin.hosts;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Machines that belong together.
 *
 * @param directory on each of them, where archives are unpacked; its link {@code current} is the one that runs
 * @param start shell command that starts the node
 * @param stop shell command that ends it, and returns once it has ended
 * @param running shell command that succeeds while it runs
 * @param ssh further options of ssh
 * @param hosts by name, in the order in which they are upgraded
 */
public record Inventory(
        String directory, String start, String stop, String running, List<String> ssh, Map<String, Host> hosts) {
    private static final ObjectMapper YAML =
            new ObjectMapper(new YAMLFactory()).enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    private static final String NAME = "[a-z0-9-]{1,64}";
    private static final long LARGEST = 1 << 20;

    /** @param address as ssh takes it: HOST or USER@HOST */
    public record Host(String address) {}

    public Inventory {
        directory = directory == null ? "/opt/steelworks" : directory;
        start = start == null ? "sudo -n systemctl start steel-node" : start;
        stop = stop == null ? "sudo -n systemctl stop steel-node" : stop;
        running = running == null ? "systemctl is-active --quiet steel-node" : running;
        ssh = ssh == null ? List.of() : List.copyOf(ssh);
        hosts = hosts == null ? Map.of() : new LinkedHashMap<>(hosts);
    }

    /**
     * Reads a file.
     *
     * @throws IOException that says what is wrong and where
     */
    public static Inventory read(Path file) throws IOException {
        if (!Files.isRegularFile(file) || Files.size(file) > LARGEST) {
            throw new IOException("the inventory " + file + " does not exist or is larger than a megabyte");
        }
        Inventory read;
        try {
            read = YAML.readValue(Files.readString(file), Inventory.class);
        } catch (UnrecognizedPropertyException e) {
            throw new IOException(
                    file + ":" + e.getLocation().getLineNr() + ": there is no key '" + e.getPropertyName()
                            + "'; valid keys: " + e.getKnownPropertyIds(),
                    e);
        } catch (JsonProcessingException e) {
            int line = e.getLocation() == null ? 1 : e.getLocation().getLineNr();
            throw new IOException(
                    file + ":" + line + ": "
                            + e.getOriginalMessage().lines().findFirst().orElse(""),
                    e);
        }
        if (read == null || read.hosts.isEmpty()) {
            throw new IOException(file + ": it lists no hosts; write hosts: {gpu-1: {address: ops@10.0.0.1}}");
        }
        read.hosts.forEach((name, host) -> {
            if (!name.matches(NAME) || host == null || host.address == null || !host.address.matches("[^\\s-]\\S*")) {
                throw new IllegalArgumentException(file + ": the host '" + name
                        + "' needs a name of letters, digits and hyphens, and an address such as ops@10.0.0.1");
            }
        });
        return read;
    }

    /**
     * Some of the hosts.
     *
     * @param names empty for all
     * @throws IllegalArgumentException where there is none of a name
     */
    public Map<String, Host> chosen(List<String> names) {
        Map<String, Host> chosen = new LinkedHashMap<>(hosts);
        for (String name : names) {
            if (!hosts.containsKey(name)) {
                throw new IllegalArgumentException("there is no host '" + name + "' in the inventory; it has "
                        + String.join(", ", hosts.keySet()));
            }
        }
        if (!names.isEmpty()) {
            chosen.keySet().retainAll(names);
        }
        return chosen;
    }
}
