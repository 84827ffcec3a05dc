package org.steelworks.ops.run.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.ScoringProgram;

/** Tests typical reward programs, written as shell scripts so that they run on every machine. */
class RewardProgramTest {
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

    private static void noOp() {}

    @TempDir
    Path dir;

    private RewardProgram program(String script) throws IOException {
        return program(script, Duration.ofSeconds(30));
    }

    private RewardProgram program(String script, Duration timeout) throws IOException {
        Path file = dir.resolve("reward.sh");
        Files.writeString(file, script.replace("LOG", dir.resolve("starts").toString()));
        return new RewardProgram(List.of("sh", file.toString()), timeout, false);
    }

    @Test
    void shouldExtendTheTimeoutAfterProgressOutputAndEarlierReplies() throws IOException {
        String script =
                """
                echo start >> LOG
                read line; for i in 1 2 3 4 5 6; do echo loading >&2; sleep 0.3; done; echo 1
                read line; sleep 1.8; echo 2
                """;
        try (RewardProgram program = program(script, SHORT_TIMEOUT)) {
            assertThat(program.reward("a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThat(program.reward("b", RewardProgramTest::noOp)).isEqualTo(2);
        }
        assertThat(startCount()).isEqualTo(1);
    }

    private long startCount() throws IOException {
        return Files.readAllLines(dir.resolve("starts")).size();
    }

    @Test
    void shouldReuseAPersistentProgram() throws IOException {
        try (RewardProgram program = program("echo start >> LOG\nwhile read line; do echo ${#line}; done")) {
            assertThat(program.reward("abc", RewardProgramTest::noOp)).isEqualTo(3);
            assertThat(program.reward("abcde", RewardProgramTest::noOp)).isEqualTo(5);
        }
        assertThat(startCount()).isEqualTo(1);
    }

    @Test
    void shouldRestartAOneShotProgram() throws IOException {
        try (RewardProgram program = program("echo start >> LOG\nread line; echo 0.5")) {
            assertThat(program.reward("a", RewardProgramTest::noOp)).isEqualTo(0.5);
            assertThat(program.reward("b", RewardProgramTest::noOp)).isEqualTo(0.5);
        }
        assertThat(startCount()).isEqualTo(2);
    }

    @Test
    void shouldCloseStdinForAProgramThatReadsToEof() throws IOException {
        try (RewardProgram program = program("wc -c", SHORT_TIMEOUT)) {
            assertThat(program.reward("abc", RewardProgramTest::noOp)).isEqualTo(4);
            assertThat(program.reward("abcde", RewardProgramTest::noOp)).isEqualTo(6);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "read line; echo NaN | which is not a finite number",
                "read line; echo good | it printed 'good', which is not a number",
                "echo no such column >&2; exit 3 | it ended without a number, exit code 3; its last output: no such column",
                "sleep 100 | it printed nothing within 1 s"
            })
    void shouldFailAfterThreeAttemptsAndQuoteTheOutput(String script, String message) throws IOException {
        try (RewardProgram program = program("echo start >> LOG\n" + script, SHORT_TIMEOUT)) {
            assertThatThrownBy(() -> program.reward("{\"answer\": 7}", RewardProgramTest::noOp))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContaining("failed 3 times")
                    .hasMessageContaining(message)
                    .hasMessageContaining("{\"answer\": 7}");
        }
        assertThat(startCount()).isEqualTo(3);
    }

    @Test
    void shouldReportAMissingProgram() {
        try (RewardProgram program = new RewardProgram(List.of("/no/such/program"), SHORT_TIMEOUT, false)) {
            assertThatThrownBy(() -> program.reward("a", RewardProgramTest::noOp))
                    .hasMessageContaining("cannot be started");
        }
    }

    @Test
    void shouldDiscardTheReplyToACancelledRequest() throws IOException {
        try (RewardProgram program = program("while read line; do [ $line = slow ] && sleep 2; echo ${#line}; done")) {
            assertThat(program.reward("a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThatThrownBy(() -> program.reward("slow", () -> {
                        throw new IllegalStateException("given up");
                    }))
                    .hasMessage("given up");
            assertThat(program.reward("ab", RewardProgramTest::noOp)).isEqualTo(2);
        }
    }

    /** {@code ConfinedJobSystemTest} covers a token in the node's environment. */
    @Test
    void shouldHideTheHubTokenFileFromAConfinedProgram() {
        List<String> command = List.of("sh", "-c", "[ \"$HF_TOKEN_PATH\" = /dev/null ]; echo $?");
        try (RewardProgram confined = new RewardProgram(command, ScoringProgram.DEFAULT_TIMEOUT, true);
                RewardProgram unconfined = new RewardProgram(command, ScoringProgram.DEFAULT_TIMEOUT, false)) {
            assertThat(confined.reward("{}", () -> {})).isZero();
            assertThat(unconfined.reward("{}", () -> {})).isEqualTo(1);
        }
    }
}
