package org.steelworks.ops.node.wiring;

import com.typesafe.config.Config;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.kryo.KryoRegistry;
import org.steelworks.core.protocol.WorkerProtocol;

/**
 * Starts and stops a node and a worker's control link on loopback, so that the JVM can write the loaded classes to a
 * class data sharing archive. Nodes and workers that start from the archive skip reading and verifying those classes.
 */
public final class ClassArchiveWarmup {
    /**
     * The classes that workers use. They are only loaded, not initialized, because initialization would load libtorch,
     * which takes seconds.
     */
    private static final Pattern WORKER_CLASSES = Pattern.compile(
            "(org/steelworks/(gpu|checkpoint|core/(aeron|digest|frame|generation|protocol|step|tcp))/.*)\\.class");

    /** The classes with which child tasks read recipes, examples and models. */
    private static final Pattern TASK_CLASSES = Pattern.compile(
            "((org/steelworks/(core/(example|family|model|recipe|spec)|data/(finetune|shard)|eval/inference"
                    + "|text/(bpe|chat|merges|tokens)|ops/(node/access|jobs/(child|data|files|finetune|inputs|train)))"
                    + "|com/fasterxml/jackson/(core|databind|dataformat/yaml)|org/yaml/snakeyaml)/.*)\\.class");

    private static final long LINK_SECONDS = 60;

    private ClassArchiveWarmup() {}

    /** @param arguments a folder for the node's files */
    public static void main(String[] arguments) {
        int exitCode = 1;
        try {
            KryoRegistry.standard();
            LocalNode.start(new LocalNode.Options(Path.of(arguments[0]), 0, 1, 0, Map.of()))
                    .close();
            useControlLink();
            loadWorkerClasses();
            exitCode = 0;
        } catch (NodeFailure | IOException | ClassNotFoundException | CompletionException e) {
            System.err.println(e.getMessage());
        } finally {
            // Exit even if non-daemon threads remain.
            System.exit(exitCode);
        }
    }

    /** Sends a worker's first message from one actor system to another. */
    private static void useControlLink() {
        CompletableFuture<Void> received = new CompletableFuture<>();
        Config config = WorkerMain.config();
        ActorSystem<WorkerProtocol.FromWorker> node = ActorSystem.create(
                Behaviors.receiveMessage(message -> {
                    received.complete(null);
                    return Behaviors.same();
                }),
                "node",
                config);
        ActorSystem<WorkerProtocol.ToWorker> worker = ActorSystem.create(Behaviors.ignore(), "worker", config);
        ActorRefResolver.get(worker)
                .resolveActorRef(ActorRefResolver.get(node).toSerializationFormat(node))
                .tell(new WorkerProtocol.Up(worker, 0));
        received.orTimeout(LINK_SECONDS, TimeUnit.SECONDS).join();
    }

    private static void loadWorkerClasses() throws IOException, ClassNotFoundException {
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (entry.endsWith(".jar")) {
                try (JarFile jar = new JarFile(entry)) {
                    for (JarEntry file : Collections.list(jar.entries())) {
                        Matcher name = WORKER_CLASSES.matcher(file.getName());
                        if (name.matches() || name.usePattern(TASK_CLASSES).matches()) {
                            Class.forName(name.group(1).replace('/', '.'), false, ClassLoader.getSystemClassLoader());
                        }
                    }
                }
            }
        }
    }
}
