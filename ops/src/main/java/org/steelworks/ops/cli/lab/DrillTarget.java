package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.lab.LabCluster;
import org.steelworks.ops.node.process.WorkerProcesses;

/**
 * The worker or node that a drill targets, taken from the cluster's status.
 *
 * @param workers the target worker, or all workers of the target node
 * @param control whether the target is a control node
 */
record DrillTarget(String name, List<JsonNode> workers, boolean control) {
    /** @throws CommandFailure if there is no such worker, and no such node with workers */
    static DrillTarget find(JsonNode status, String name) {
        List<JsonNode> workers = new ArrayList<>(filterBy(status.path("workers"), "id", name));
        workers.addAll(filterBy(status.path("workers"), "node", name));
        if (workers.isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    "there is no worker '" + name + "', and no such node with workers; steel status lists them");
        }
        boolean control = false;
        for (JsonNode node : filterBy(status.path("nodes"), "name", name)) {
            for (JsonNode member : filterBy(
                    status.path("members"), "address", node.path("address").asText())) {
                for (JsonNode role : member.path("roles")) {
                    control |= role.asText().equals("control");
                }
            }
        }
        return new DrillTarget(name, workers, control);
    }

    private static List<JsonNode> filterBy(JsonNode list, String field, String value) {
        List<JsonNode> found = new ArrayList<>();
        for (JsonNode entry : list) {
            if (entry.path(field).asText().equals(value)) {
                found.add(entry);
            }
        }
        return found;
    }

    boolean isNode() {
        return !name.contains("/");
    }

    /** Returns the jobs that the target's workers are running. */
    List<String> jobs() {
        return workers.stream()
                .map(worker -> worker.path("job").asText(""))
                .filter(job -> !job.isEmpty())
                .distinct()
                .toList();
    }

    /**
     * Returns the target's processes. For a node, the node process comes first.
     *
     * @throws CommandFailure if the target runs on another machine
     */
    List<ProcessHandle> processes() {
        List<ProcessHandle> found = new ArrayList<>();
        for (JsonNode worker : workers) {
            // check the process's identity, because identical machines assign the same process ids
            ProcessHandle.of(worker.path("pid").asLong(-1))
                    .filter(process -> WorkerProcesses.isWorkerWithId(
                            process, worker.path("id").asText()))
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
     * Returns the target's machine number in a lab.
     *
     * @throws CommandFailure if the target is not a lab machine
     */
    int machine() {
        return LabCluster.machine(name)
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE,
                        name + " is not a lab machine, such as machine-2. A drill never changes the network of a real"
                                + " machine; use steel drill hang NODE to make one unresponsive"));
    }
}
