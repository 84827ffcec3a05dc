package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Prints a table of a cluster's nodes with their hardware and build. */
final class MemberTable {
    private static final double GIB = 1L << 30;

    private MemberTable() {}

    /** @param status the API's status response; earlier releases omit some fields */
    static void print(JsonNode status, PrintWriter out) {
        ClusterTable table = new ClusterTable(
                "MEMBER", "ROLES", "STATUS", "NODE", "WORKERS", "CORES", "FREE MEMORY", "DEVICES", "BUILD");
        Set<String> ephemeral = new HashSet<>();
        status.path("ephemeral_nodes").forEach(node -> ephemeral.add(ClusterTable.text(node, "name")));
        for (JsonNode member : status.path("members")) {
            JsonNode machine = machine(status, member.path("address").asText());
            String name = ClusterTable.text(machine, "name");
            table.row(
                    ClusterTable.text(member, "address"),
                    roles(member),
                    ClusterTable.text(member, "status") + (ephemeral.contains(name) ? ", ephemeral" : ""),
                    name,
                    machine.isMissingNode() ? "-" : workers(status, name),
                    ClusterTable.text(machine, "cores"),
                    memory(machine),
                    devices(machine),
                    build(machine));
        }
        for (JsonNode node : status.path("missing_nodes")) {
            table.row(
                    ClusterTable.text(node, "address"),
                    roles(node),
                    ClusterTable.text(node, "status"),
                    ClusterTable.text(node, "name"),
                    "-",
                    "-",
                    "-",
                    "-",
                    "-");
        }
        for (JsonNode node : status.path("ephemeral_nodes")) {
            if (node.path("away").asBoolean()) {
                table.row(
                        "-", roles(node), "away, ephemeral", ClusterTable.text(node, "name"), "-", "-", "-", "-", "-");
            }
        }
        table.print(out);
    }

    private static String roles(JsonNode member) {
        List<String> roles = new ArrayList<>();
        member.path("roles").forEach(role -> roles.add(role.asText()));
        return String.join(",", roles);
    }

    /** Returns the hardware that a member has reported. It is missing for the first seconds after the member joins. */
    private static JsonNode machine(JsonNode status, String address) {
        for (JsonNode node : status.path("nodes")) {
            if (node.path("address").asText().equals(address)) {
                return node;
            }
        }
        return status.path("unknown");
    }

    private static String workers(JsonNode status, String name) {
        int count = 0;
        for (JsonNode worker : status.path("workers")) {
            count += worker.path("node").asText().equals(name) ? 1 : 0;
        }
        return Integer.toString(count);
    }

    private static String memory(JsonNode machine) {
        long totalBytes = machine.path("memory_bytes").asLong();
        return totalBytes == 0
                ? "-"
                : String.format(
                        Locale.ROOT,
                        "%.1f of %.1f GiB",
                        machine.path("memory_free_bytes").asLong() / GIB,
                        totalBytes / GIB);
    }

    private static String devices(JsonNode machine) {
        int count = machine.path("devices").size();
        long bytes = 0;
        for (JsonNode device : machine.path("devices")) {
            bytes += device.path("memory_bytes").asLong();
        }
        return count == 0
                ? "-"
                : String.format(Locale.ROOT, "%d GPU%s, %.0f GiB", count, count == 1 ? "" : "s", bytes / GIB);
    }

    private static String build(JsonNode machine) {
        if (machine.isMissingNode()) {
            return "-";
        }
        String build = machine.path("build").isTextual()
                ? ClusterTable.text(machine, "version") + " " + ClusterTable.text(machine, "build")
                : "unknown";
        return machine.path("other_build").asBoolean() ? build + ", not the control node's" : build;
    }
}
