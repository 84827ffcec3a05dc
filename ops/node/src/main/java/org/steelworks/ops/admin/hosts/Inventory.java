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
 * The machines of a cluster, and how to manage them over ssh.
 *
 * @param directory the folder on each machine into which releases are unpacked. Its link {@code current} points to the
 *     active release.
 * @param start the shell command that starts the node
 * @param stop the shell command that stops the node and waits for it to exit
 * @param running the shell command that succeeds if the node is running
 * @param ssh extra ssh options
 * @param hosts the hosts by name, in upgrade order
 */
public record Inventory(
        String directory, String start, String stop, String running, List<String> ssh, Map<String, Host> hosts) {
    private static final ObjectMapper YAML =
            new ObjectMapper(new YAMLFactory()).enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    private static final String NAME = "[a-z0-9-]{1,64}";
    private static final long MAX_FILE_BYTES = 1 << 20;

    /** @param address the ssh destination: HOST or USER@HOST */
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
     * Reads an inventory file.
     *
     * @throws IOException if the file is invalid, with the location and cause
     */
    public static Inventory read(Path file) throws IOException {
        if (!Files.isRegularFile(file) || Files.size(file) > MAX_FILE_BYTES) {
            throw new IOException("the inventory " + file + " does not exist or is larger than a megabyte");
        }
        Inventory inventory;
        try {
            inventory = YAML.readValue(Files.readString(file), Inventory.class);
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
        if (inventory == null || inventory.hosts.isEmpty()) {
            throw new IOException(file + ": it lists no hosts; write hosts: {gpu-1: {address: ops@10.0.0.1}}");
        }
        inventory.hosts.forEach((name, host) -> {
            if (!name.matches(NAME) || host == null || host.address == null || !host.address.matches("[^\\s-]\\S*")) {
                throw new IllegalArgumentException(file + ": the host '" + name
                        + "' needs a name of letters, digits and hyphens, and an address such as ops@10.0.0.1");
            }
        });
        return inventory;
    }

    /**
     * Selects hosts by name.
     *
     * @param names the host names, or empty for all hosts
     * @throws IllegalArgumentException if a name is unknown
     */
    public Map<String, Host> select(List<String> names) {
        Map<String, Host> selected = new LinkedHashMap<>(hosts);
        for (String name : names) {
            if (!hosts.containsKey(name)) {
                throw new IllegalArgumentException("there is no host '" + name + "' in the inventory; it has "
                        + String.join(", ", hosts.keySet()));
            }
        }
        if (!names.isEmpty()) {
            selected.keySet().retainAll(names);
        }
        return selected;
    }
}
