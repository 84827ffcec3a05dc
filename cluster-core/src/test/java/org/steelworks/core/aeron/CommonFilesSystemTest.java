package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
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

    /** Starts a {@link CommonProcess} and checks its first line of output. */
    private Process start(String mode, String line) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        CommonProcess.class.getName(),
                        folder.toString(),
                        mode)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        processes.add(process);
        assertThat(line(process)).isEqualTo(line);
        return process;
    }

    /** The next line of output. Unlike a plain read, the test's time limit can interrupt it. */
    private static String line(Process process) throws InterruptedException, ExecutionException {
        FutureTask<String> line = new FutureTask<>(process.inputReader(StandardCharsets.UTF_8)::readLine);
        new Thread(line).start();
        return line.get();
    }

    private static List<String> lines(List<Process> users) throws InterruptedException, ExecutionException {
        List<String> lines = new ArrayList<>();
        for (Process user : users) {
            lines.add(line(user));
        }
        return lines;
    }

    private static void advance(List<Process> users) throws IOException {
        for (Process user : users) {
            user.getOutputStream().write(0);
            user.getOutputStream().flush();
        }
    }

    private List<Process> users(int count) throws Exception {
        List<Process> users = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            users.add(start("rounds", "ready"));
        }
        return users;
    }

    private SharedReadOnlyBuffer map(int[] fillCount) throws IOException {
        return new CommonFiles(folder).map(CommonProcess.NAME, CommonProcess.BYTES, bytes -> {
            fillCount[0]++;
            CommonProcess.fill(bytes);
        });
    }

    @Test
    void firstUserFillsTheFileAndLastUserRemovesIt() throws Exception {
        Process first = start("use", "has 7");
        int[] fillCount = new int[1];

        SharedReadOnlyBuffer buffer = map(fillCount);

        assertThat(fillCount[0]).isZero();
        assertThat(buffer.bytes().isReadOnly()).isTrue();
        assertThat(buffer.bytes().get(CommonProcess.BYTES - 1)).isEqualTo((byte) 7);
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
    void fiftyStartsOfFourProcessesNeverBlock() throws Exception {
        List<Process> users = users(4);

        for (int round = 0; round < 50; round++) {
            advance(users);
            assertThat(lines(users)).containsExactlyInAnyOrder("filled 7", "has 7", "has 7", "has 7");
            advance(users);
            assertThat(lines(users)).containsOnly("released");
            assertThat(folder).isEmptyDirectory();
        }
    }

    @Test
    void oneWaitingProcessReplacesAKilledFiller() throws Exception {
        Process filler = start("hang", "filling");
        List<Process> users = users(2);
        advance(users);
        // Starting a third process gives the first two time to block on the lock.
        users.addAll(users(1));
        advance(users.subList(2, 3));

        filler.destroyForcibly().waitFor();

        assertThat(lines(users)).containsExactlyInAnyOrder("filled 7", "has 7", "has 7");
    }
}
