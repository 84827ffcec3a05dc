package org.steelworks.ops.node.wiring;

import com.typesafe.config.Config;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.node.NodeSettings;
import org.steelworks.ops.node.process.WorkerSettings;
import org.steelworks.ops.platform.machine.WorkerJvm;

/** Derives the settings of a node's worker processes from the node's configuration. */
final class NodeWorkers {
    /** Settings of a node that its workers need for their link with it. */
    private static final List<String> LINK_KEYS = List.of(
            "steel.node.host",
            NodeSettings.BIND,
            "steel.cluster.tls.key-store",
            "steel.cluster.tls.trust-store",
            "steel.cluster.tls.password-file");

    /** This whole section is passed to workers, because both ends of a stream must use the same settings. */
    private static final String AERON = "steel.aeron";

    private NodeWorkers() {}

    static WorkerSettings settings(
            Config config,
            NodeSettings node,
            Path driver,
            int slots,
            int threads,
            int incarnation,
            boolean waitsForGpuMemory) {
        List<String> flags =
                new ArrayList<>(List.of("-Dsteel.log.level=INFO", "-Dsteel.node.incarnation=" + incarnation));
        LINK_KEYS.forEach(key -> flags.add("-D" + key + "=" + config.getString(key)));
        config.getConfig(AERON)
                .entrySet()
                .forEach(entry -> flags.add("-D" + AERON + "." + entry.getKey() + "="
                        + entry.getValue().unwrapped()));
        return new WorkerSettings(
                node.name(),
                node.dir(),
                driver,
                node.name(),
                IntStream.range(0, slots)
                        .mapToObj(slot -> NodeFeed.udpOfWorker(node, slot))
                        .toList(),
                node.jobs().replicated(),
                waitsForGpuMemory,
                threads,
                WorkerJvm.modelHeapMb(),
                WorkerJvm.machineMb(),
                WorkerSettings.MAIN_CLASS,
                flags);
    }
}
