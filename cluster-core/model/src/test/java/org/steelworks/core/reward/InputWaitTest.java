package org.steelworks.core.reward;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InputWaitTest {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    /** The sleeping child stands for a JVM's timer threads. Beside it, only the main thread's read is a proof. */
    @Test
    void shouldSeeTheReadOfAScriptWhoseOutputWasRedirectedAtFirst(@TempDir Path folder) throws Exception {
        String script = "sleep 100 >/dev/null & until [ -e go ]; do sleep 0.02; done >log; read line";
        Process program = new ProcessBuilder("sh", "-c", script)
                .directory(folder.toFile())
                .start();
        try {
            assertThat(eventually(() -> ProgramThread.target(program.pid(), 1).endsWith("log")))
                    .isTrue();
            InputWait wait = new InputWait(program.pid());

            Files.createFile(folder.resolve("go"));

            assertThat(eventually(() -> wait.stateBeforeFirstLine() == InputWait.State.WAITING))
                    .isTrue();
        } finally {
            program.descendants().forEach(ProcessHandle::destroyForcibly);
            program.destroyForcibly();
        }
    }

    private static boolean eventually(BooleanSupplier condition) throws InterruptedException {
        long deadlineNs = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNs > 0) {
                return false;
            }
            Thread.sleep(10);
        }
        return true;
    }
}
