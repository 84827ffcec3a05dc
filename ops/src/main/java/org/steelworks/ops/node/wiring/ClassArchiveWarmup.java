package org.steelworks.ops.node.wiring;

import java.nio.file.Path;
import java.util.Map;
import org.steelworks.core.kryo.KryoRegistry;

/**
 * Starts a node without workers on loopback and ends it, so that its JVM can archive the classes that this loads. Nodes and workers
 * that start from such an archive need not read and verify them.
 */
public final class ClassArchiveWarmup {
    private ClassArchiveWarmup() {}

    /** @param arguments a folder for the node's files */
    public static void main(String[] arguments) {
        int exitCode = 1;
        try {
            KryoRegistry.standard();
            LocalNode.start(new LocalNode.Options(Path.of(arguments[0]), 0, 1, 0, Map.of()))
                    .close();
            exitCode = 0;
        } catch (NodeFailure e) {
            System.err.println(e.getMessage());
        } finally {
            // whatever threads are left
            System.exit(exitCode);
        }
    }
}
