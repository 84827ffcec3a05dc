package org.steelworks.ops.cli;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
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

    /** Holds the jars and the archive. The test JVMs of all runs share them for as long as no class changes. */
    private static final Path FOLDER = Path.of("target/class-archive").toAbsolutePath();

    private static final Path ARCHIVE = FOLDER.resolve("node.jsa");

    /** Making the archive takes longer than the few processes of the quick tier would gain. */
    private static final boolean IS_WORTH_ITS_TIME = !Boolean.getBoolean("steel.test.quick");

    /** The children's class path. The first system test of a JVM finds or creates the archive. */
    private static final class Packed {
        private static final String CLASS_PATH = prepare();
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (usesArchive(test)) {
            System.setProperty(CLASS_PATH, Packed.CLASS_PATH);
            System.setProperty(WorkerJvm.CDS_ARCHIVE_PROPERTY, ARCHIVE.toString());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (usesArchive(test)) {
            System.setProperty(CLASS_PATH, ORIGINAL_CLASS_PATH);
            System.clearProperty(WorkerJvm.CDS_ARCHIVE_PROPERTY);
        }
    }

    private static boolean usesArchive(TestIdentifier test) {
        return IS_WORTH_ITS_TIME
                && test.getSource().orElse(null) instanceof ClassSource source
                && source.getClassName().endsWith("SystemTest");
    }

    private static String prepare() {
        List<Path> entries = Stream.of(ORIGINAL_CLASS_PATH.split(File.pathSeparator))
                .map(Path::of)
                .toList();
        String classPath = IntStream.range(0, entries.size())
                .mapToObj(i -> (Files.isDirectory(entries.get(i)) ? jar(i) : entries.get(i)).toString())
                .collect(Collectors.joining(File.pathSeparator));
        Path stampFile = FOLDER.resolve("stamp");
        try (FileChannel lock = FileChannel.open(FOLDER.resolveSibling("class-archive.lock"), CREATE, WRITE)) {
            lock.lock();
            String stamp = stamp(entries);
            if (!Files.exists(stampFile) || !Files.readString(stampFile).equals(stamp)) {
                new DirectoryStore(FOLDER.getParent())
                        .delete(FOLDER.getFileName().toString());
                Files.createDirectories(FOLDER);
                pack(entries);
                archive(classPath);
                Files.writeString(stampFile, stamp);
            }
            return classPath;
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException("no archive of classes: processes start without", e);
        }
    }

    private static Path jar(int position) {
        return FOLDER.resolve(position + ".jar");
    }

    /** Identifies the JVM and the class path. Maven copies resources in every run, so their times mean nothing. */
    private static String stamp(List<Path> entries) throws IOException {
        CRC32C contents = new CRC32C();
        for (Path entry : entries.stream().filter(Files::isDirectory).toList()) {
            try (Stream<Path> files = Files.walk(entry)) {
                for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                    contents.update(file.toString().getBytes(StandardCharsets.UTF_8));
                    contents.update(Files.readAllBytes(file));
                }
            }
        }
        return String.join("\n", Runtime.version().toString(), ORIGINAL_CLASS_PATH, Long.toString(contents.getValue()));
    }

    private static void pack(List<Path> entries) throws IOException {
        ToolProvider jar = ToolProvider.findFirst("jar").orElseThrow();
        for (int i = 0; i < entries.size(); i++) {
            String entry = entries.get(i).toString();
            if (Files.isDirectory(entries.get(i))
                    && jar.run(System.out, System.err, "c0f", jar(i).toString(), "-C", entry, ".") != 0) {
                throw new IOException(entry + " cannot be packed");
            }
        }
    }

    private static void archive(String classPath) throws IOException, InterruptedException {
        List<String> flags = List.of("-XX:ArchiveClassesAtExit=" + ARCHIVE, "-Xlog:disable");
        List<String> command = WorkerJvm.command(512, 1024, flags, ClassArchiveWarmup.class.getName());
        command.set(command.indexOf("-cp") + 1, classPath);
        command.add(FOLDER.resolve("node").toString());
        Path log = FOLDER.resolve("log");
        Process warmup = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        if (warmup.waitFor() != 0) {
            throw new IOException(Files.readString(log));
        }
    }
}
