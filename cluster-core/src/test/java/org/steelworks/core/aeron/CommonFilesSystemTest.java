package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.tensor.SharedReadOnlyBuffer;
import org.steelworks.core.testkit.InterruptAfter;

/** Tests read-only memory shared between processes, some of which are killed. */
@InterruptAfter(90)
class CommonFilesSystemTest {
    @TempDir
    private Path folder;

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void stop() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    /** Starts a {@link SharedBufferProcess} and checks its first line of output. */
    private Process start(String mode, String expectedLine) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SharedBufferProcess.class.getName(),
                        folder.toString(),
                        mode)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        processes.add(process);
        assertThat(line(process)).isEqualTo(expectedLine);
        return process;
    }

    /** The next line of output. Unlike a plain read, the test's time limit can interrupt it. */
    private static String line(Process process) throws InterruptedException, ExecutionException {
        FutureTask<String> line = new FutureTask<>(process.inputReader(StandardCharsets.UTF_8)::readLine);
        new Thread(line).start();
        return line.get();
    }

    private static List<String> lines(List<Process> clients) throws InterruptedException, ExecutionException {
        List<String> lines = new ArrayList<>();
        for (Process user : clients) {
            lines.add(line(user));
        }
        return lines;
    }

    private static void triggerNextAction(List<Process> clients) throws IOException {
        for (Process user : clients) {
            user.getOutputStream().write(0);
            user.getOutputStream().flush();
        }
    }

    private List<Process> clients(int count) throws Exception {
        List<Process> clients = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            clients.add(start("rounds", "ready"));
        }
        return clients;
    }

    private SharedReadOnlyBuffer map(int[] fillCount) throws IOException {
        return new CommonFiles(folder).map(SharedBufferProcess.NAME, SharedBufferProcess.BYTES, bytes -> {
            fillCount[0]++;
            SharedBufferProcess.fill(bytes);
        });
    }

    @Test
    void processThatFillsAFileMapsItOnlyOnce() throws Exception {
        // The reference keeps a garbage collection from removing the mapping.
        List<ByteBuffer> filled = new ArrayList<>();

        try (SharedReadOnlyBuffer buffer = new CommonFiles(folder).map("once", 4096, filled::add)) {
            assertThat(Files.readAllLines(Path.of("/proc/self/maps")))
                    .filteredOn(
                            line -> line.endsWith(folder.resolve("common-once").toString()))
                    .hasSize(1);
            assertThat(filled).hasSize(1);
        }
    }

    @Test
    void firstUserFillsTheFileAndLastUserRemovesIt() throws Exception {
        Process first = start("use", "has 7");
        int[] fillCount = new int[1];

        SharedReadOnlyBuffer buffer = map(fillCount);

        assertThat(fillCount[0]).isZero();
        assertThat(buffer.bytes().isReadOnly()).isTrue();
        assertThat(buffer.bytes().get(SharedBufferProcess.BYTES - 1)).isEqualTo((byte) 7);
        first.destroyForcibly().waitFor();
        start("use", "has 7");
        buffer.close();
        assertThat(folder).as("another process uses it").isNotEmptyDirectory();
        stop();
        new CommonFiles(folder).removeUnused();
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void partlyFilledFileIsRefilled() throws Exception {
        start("hang", "filling").destroyForcibly().waitFor();
        int[] fillCount = new int[1];

        SharedReadOnlyBuffer buffer = map(fillCount);

        assertThat(fillCount[0]).isEqualTo(1);
        assertThat(buffer.bytes().get(0)).isEqualTo((byte) 7);
        buffer.close();
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void exactlyOneOfFourConcurrentProcessesFillsTheFile() throws Exception {
        List<Process> clients = clients(4);

        for (int round = 0; round < 50; round++) {
            triggerNextAction(clients);
            assertThat(lines(clients)).containsExactlyInAnyOrder("filled 7", "has 7", "has 7", "has 7");
            triggerNextAction(clients);
            assertThat(lines(clients)).containsOnly("released");
            assertThat(folder).isEmptyDirectory();
        }
    }

    @Test
    void oneWaitingProcessReplacesAKilledFiller() throws Exception {
        Process filler = start("hang", "filling");
        List<Process> clients = clients(2);
        triggerNextAction(clients);
        // Starting a third process gives the first two time to block on the lock.
        clients.addAll(clients(1));
        triggerNextAction(clients.subList(2, 3));

        filler.destroyForcibly().waitFor();

        assertThat(lines(clients)).containsExactlyInAnyOrder("filled 7", "has 7", "has 7");
    }
}
