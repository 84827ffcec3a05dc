package org.steelworks.ops.platform.machine;

import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the C2 compiler to the inner loops in {@code worker-compiler.json} (decision 44). That is only an optimization,
 * so a failure is logged and ignored.
 */
public final class CompilerDirectives {
    private static final Logger LOG = LoggerFactory.getLogger(CompilerDirectives.class);

    /** With more cores, compilation takes a small share of the machine, and the node has more workers to feed. */
    private static final int FEW_CORES = 4;

    private static final AtomicBoolean APPLIED = new AtomicBoolean();

    private CompilerDirectives() {}

    /**
     * Writes the directives, and returns the flags with which a new JVM loads them.
     *
     * @param file must be unique to the process, because a JVM fails to start with a partially written file
     */
    public static List<String> flags(Path file) {
        try {
            write(file);
            return List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:CompilerDirectivesFile=" + file);
        } catch (IOException e) {
            LOG.info("a worker starts without compiler directives: {}", e.toString());
            return List.of();
        }
    }

    /** Applies the directives to this process, if it shares few cores with its workers. */
    public static void applyBesideWorkers() {
        if (Runtime.getRuntime().availableProcessors() > FEW_CORES || APPLIED.getAndSet(true)) {
            return;
        }
        try {
            Path file = Files.createTempFile("steel-compiler", ".json");
            try {
                write(file);
                ManagementFactory.getPlatformMBeanServer()
                        .invoke(
                                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                                "compilerDirectivesAdd",
                                new Object[] {new String[] {"\"" + file + "\""}},
                                new String[] {String[].class.getName()});
            } finally {
                Files.delete(file);
            }
        } catch (IOException | JMException e) {
            LOG.info("this process runs without compiler directives: {}", e.toString());
        }
    }

    private static void write(Path file) throws IOException {
        try (InputStream text = CompilerDirectives.class.getResourceAsStream("worker-compiler.json")) {
            Files.write(file, text.readAllBytes());
        }
    }
}
