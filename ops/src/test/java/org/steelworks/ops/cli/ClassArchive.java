package org.steelworks.ops.cli;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.node.wiring.ClassArchiveWarmup;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * Starts the child processes of system tests from a class data sharing archive, as the launcher does. The JVM only
 * archives classes from jars, so jars replace the folders on the children's class path during such a test.
 */
public final class ClassArchive implements TestExecutionListener {
    private static final String CLASS_PATH = "java.class.path";
    private static final String ORIGINAL_CLASS_PATH = System.getProperty(CLASS_PATH);

    /** The archive, created once per JVM for the first system test. */
    private static final class LazyArchive {
        private static final LazyArchive INSTANCE = new LazyArchive();

        private final String classPath;
        private final Path archive;

        private LazyArchive() {
            try {
                Path folder = Files.createTempDirectory("steel-classes");
                Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(folder)));
                classPath = packClassPath(folder);
                archive = folder.resolve("node.jsa");
                List<String> flags = List.of("-XX:ArchiveClassesAtExit=" + archive, "-Xlog:disable");
                List<String> command = WorkerJvm.command(512, 1024, flags, ClassArchiveWarmup.class.getName());
                command.set(command.indexOf("-cp") + 1, classPath);
                command.add(folder.resolve("node").toString());
                Path log = folder.resolve("log");
                Process warmup = new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
                if (warmup.waitFor() != 0) {
                    throw new IOException(Files.readString(log));
                }
            } catch (IOException | InterruptedException e) {
                throw new IllegalStateException("no archive of classes: processes start without", e);
            }
        }
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (startsProcesses(test)) {
            System.setProperty(CLASS_PATH, LazyArchive.INSTANCE.classPath);
            System.setProperty(WorkerJvm.CDS_ARCHIVE_PROPERTY, LazyArchive.INSTANCE.archive.toString());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (startsProcesses(test)) {
            System.setProperty(CLASS_PATH, ORIGINAL_CLASS_PATH);
            System.clearProperty(WorkerJvm.CDS_ARCHIVE_PROPERTY);
        }
    }

    private static boolean startsProcesses(TestIdentifier test) {
        return test.getSource().orElse(null) instanceof ClassSource source
                && source.getClassName().endsWith("SystemTest");
    }

    private static String packClassPath(Path folder) throws IOException {
        List<String> entries = new ArrayList<>();
        for (String entry : ORIGINAL_CLASS_PATH.split(File.pathSeparator)) {
            if (!Files.isDirectory(Path.of(entry))) {
                entries.add(entry);
                continue;
            }
            String jar = folder.resolve(entries.size() + ".jar").toString();
            if (ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, "c0f", jar, "-C", entry, ".")
                    != 0) {
                throw new IOException(entry + " cannot be packed");
            }
            entries.add(jar);
        }
        return String.join(File.pathSeparator, entries);
    }

    private static void delete(Path folder) {
        try {
            new DirectoryStore(folder.getParent()).delete(folder.getFileName().toString());
        } catch (IOException e) {
            System.err.println(folder + " stays: " + e);
        }
    }
}
