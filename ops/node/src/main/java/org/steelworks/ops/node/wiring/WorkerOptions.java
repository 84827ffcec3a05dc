package org.steelworks.ops.node.wiring;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.id.WorkerId;
import org.steelworks.gpu.worker.WorkerSettings;

/**
 * The parsed command line of a worker process.
 *
 * @param nodeActor the path of the actor that owns this process
 * @param settings the worker's identity, endpoint and thread count
 * @param aeron the folder of the node's media driver
 */
record WorkerOptions(String nodeActor, WorkerSettings settings, Path aeron) {

    static WorkerOptions parse(String[] arguments) {
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i + 1 < arguments.length; i += 2) {
            values.put(arguments[i], arguments[i + 1]);
        }
        Endpoint inbox = new Endpoint(
                required(values, "--machine"),
                Integer.parseInt(required(values, "--stream")),
                values.getOrDefault("--udp", ""));
        WorkerSettings settings = new WorkerSettings(
                WorkerId.parse(required(values, "--worker")),
                Long.parseLong(required(values, "--incarnation")),
                inbox,
                Integer.parseInt(required(values, "--threads")));
        return new WorkerOptions(required(values, "--node-actor"), settings, Path.of(required(values, "--aeron")));
    }

    private static String required(Map<String, String> values, String name) {
        String value = values.get(name);
        if (value == null) {
            throw new IllegalArgumentException("a worker is started by its node: argument " + name + " is missing");
        }
        return value;
    }
}
