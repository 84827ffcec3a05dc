package org.steelworks.core.reward;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reward.ProgramThread.Activity;

class ProgramThreadTest {
    /** {@code clone3}, which has this number on x86-64 and on ARM64. Its caller may wait until the child has started. */
    private static final String CALL = "435 0x7ffd2c1e4a10 0x58 0x0 0x0 0x0 0x0 0x7ffd2c1e4a08 0x7f3b1a2c58f9\n";

    /** A launcher script that counted as UNKNOWN would get its first line before it has started the program. */
    @ParameterizedTest
    @CsvSource({"D (disk sleep), RUNNING", "R (running), RUNNING", "S (sleeping), UNKNOWN"})
    void shouldTakeOnlyAnInterruptibleCallForAPossibleWaitForInput(String state, Activity expected, @TempDir Path task)
            throws IOException {
        Files.writeString(task.resolve("syscall"), CALL);
        Files.writeString(task.resolve("status"), "Name:\tsh\nState:\t" + state + "\n");

        assertThat(ProgramThread.at(task, "pipe:[17]").activity()).isEqualTo(expected);
    }
}
