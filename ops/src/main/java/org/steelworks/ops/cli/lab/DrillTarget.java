package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.lab.LabCluster;
import org.steelworks.ops.node.process.WorkerProcesses;

/**
 * The worker or node that a drill is aimed at, as the cluster's status shows it.
 *
 * @param workers it itself, or those of the node
 * @param control whether it is a node that can have the jobs
 */
record DrillTarget(String name, List<JsonNode> workers, boolean control) {
    /** @throws CommandFailure where the cluster has nothing of that name with a worker */
    static DrillTarget find(JsonNode status, String name) {
        List<JsonNode> workers = new ArrayList<>(with(status.path("workers"), "id", name));
        workers.addAll(with(status.path("workers"), "node", name));
        if (workers.isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    "there is no worker '" + name + "', and no such node with workers; steel status lists them");
        }
        boolean control = false;
        for (JsonNode node : with(status.path("nodes"), "name", name)) {
            for (JsonNode member :
                    with(status.path("members"), "address", node.path("address").asText())) {
                for (JsonNode role : member.path("roles")) {
                    control |= role.asText().equals("control");
                }
            }
        }
        return new DrillTarget(name, workers, control);
    }

    private static List<JsonNode> with(JsonNode list, String field, String value) {
        List<JsonNode> found = new ArrayList<>();
        for (JsonNode one : list) {
            if (one.path(field).asText().equals(value)) {
                found.add(one);
            }
        }
        return found;
    }

    boolean isNode() {
        return !name.contains("/");
    }

    /** Those that it works for. */
    List<String> jobs() {
        return workers.stream()
                .map(worker -> worker.path("job").asText(""))
                .filter(job -> !job.isEmpty())
                .distinct()
                .toList();
    }

    /**
     * Its processes, that of a node first.
     *
     * @throws CommandFailure where it runs on another machine
     */
    List<ProcessHandle> processes() {
        List<ProcessHandle> found = new ArrayList<>();
        for (JsonNode worker : workers) {
            // machines that start alike give out the same process ids
            ProcessHandle.of(worker.path("pid").asLong(-1))
                    .filter(process ->
                            WorkerProcesses.is(process, worker.path("id").asText()))
                    .ifPresent(found::add);
        }
        if (found.isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    name + " does not run on this machine: run the command on the machine of "
                            + workers.get(0).path("node").asText());
        }
        if (isNode()) {
            WorkerProcesses.node(found.get(0)).ifPresent(node -> found.add(0, node));
        }
        return found;
    }

    /**
     * Its number in a lab.
     *
     * @throws CommandFailure where it is no machine of one
     */
    int machine() {
        return LabCluster.machine(name)
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE,
                        name + " is not a lab machine, such as machine-2. A drill never changes the network of a real"
                                + " machine; use steel drill hang NODE to make one unresponsive"));
    }
}
