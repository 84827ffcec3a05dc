package org.steelworks.ops.run.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.reason.ReasonCode;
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
        return new RewardProgram(List.of("sh", file.toString()), List.of(), timeout, false);
    }

    @Test
    void shouldExtendTheTimeoutAfterProgressOutputAndEarlierReplies() throws IOException {
        String script = """
                echo start >> LOG
                read line; for i in 1 2 3 4 5 6; do echo loading >&2; sleep 0.3; done; echo 1
                read line; sleep 1.8; echo 2
                """;
        try (RewardProgram program = program(script, SHORT_TIMEOUT)) {
            assertThat(reward(program, "a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThat(reward(program, "b", RewardProgramTest::noOp)).isEqualTo(2);
        }
        assertThat(startCount()).isEqualTo(1);
    }

    private static double reward(RewardProgram program, String line, Runnable heartbeat) {
        return program.reward(new RewardLine(line, ""), heartbeat).total();
    }

    private long startCount() throws IOException {
        return Files.readAllLines(dir.resolve("starts")).size();
    }

    @Test
    void shouldReuseAPersistentProgram() throws IOException {
        try (RewardProgram program = program("echo start >> LOG\nwhile read line; do echo ${#line}; done")) {
            assertThat(reward(program, "abc", RewardProgramTest::noOp)).isEqualTo(3);
            assertThat(reward(program, "abcde", RewardProgramTest::noOp)).isEqualTo(5);
        }
        assertThat(startCount()).isEqualTo(1);
    }

    @Test
    void shouldRestartAOneShotProgram() throws IOException {
        try (RewardProgram program = program("echo start >> LOG\nread line; echo 0.5")) {
            assertThat(reward(program, "a", RewardProgramTest::noOp)).isEqualTo(0.5);
            assertThat(reward(program, "b", RewardProgramTest::noOp)).isEqualTo(0.5);
        }
        assertThat(startCount()).isEqualTo(2);
    }

    @Test
    void shouldCloseStdinForAProgramThatReadsToEof() throws IOException {
        try (RewardProgram program = program("wc -c", SHORT_TIMEOUT)) {
            assertThat(reward(program, "abc", RewardProgramTest::noOp)).isEqualTo(4);
            assertThat(reward(program, "abcde", RewardProgramTest::noOp)).isEqualTo(6);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "read line; echo NaN | which is not a finite number | 30",
                "read line; echo good | it printed 'good', which is not a number | 30",
                "echo no such column >&2; exit 3 | it ended without a number, exit code 3; its last output: no such column | 30",
                "sleep 100 | it printed nothing within 1 s | 1"
            })
    void shouldFailAfterThreeAttemptsAndQuoteTheOutput(String script, String message, int timeoutSeconds)
            throws IOException {
        try (RewardProgram program = program("echo start >> LOG\n" + script, Duration.ofSeconds(timeoutSeconds))) {
            assertThatThrownBy(() -> reward(program, "{\"answer\": 7}", RewardProgramTest::noOp))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContaining("failed 3 times")
                    .hasMessageContaining(message)
                    .hasMessageContaining("{\"answer\": 7}");
        }
        assertThat(startCount()).isEqualTo(3);
    }

    /** The pauses time the fault: the second line arrives after the next input could have been sent. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "while read line; do echo 1; echo 42; done",
                "while read line; do echo 42; sleep 0.2; echo 1; done",
                "read line; echo 1; sleep 0.2; echo 42",
                "echo 42; sleep 0.2; while read line; do echo 1; done",
                "cat | while read line; do echo 42; sleep 0.2; echo 1; done",
                "sleep 100 & cat | while read line; do echo 42; sleep 0.2; echo 1; done",
                "read line; yes 42"
            })
    void shouldReturnNoRewardForALineWithStrayOutput(String script) throws IOException {
        try (RewardProgram program = program("echo start >> LOG\n" + script)) {
            assertThatThrownBy(() -> reward(program, "a", RewardProgramTest::noOp))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContainingAll("more than one line", "'42'", "standard error");
        }
        assertThat(startCount()).isEqualTo(1);
    }

    @Test
    void shouldNotTakeALateLineOfABackgroundProcessForTheNextReward() throws IOException {
        // The background process prints only once the second input has arrived.
        String script = """
                mkfifo LOG
                (read go < LOG; echo 42) &
                read line; echo 1
                read line; echo go > LOG; wait; echo 2
                read line
                """;
        try (RewardProgram program = program(script)) {
            assertThat(reward(program, "a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThatThrownBy(() -> reward(program, "b", RewardProgramTest::noOp))
                    .hasMessageContaining("'42', and then '2'");
        }
    }

    @Test
    void shouldFailForAFloodOfBlankLines() throws IOException {
        try (RewardProgram program = program("read line; echo 1; yes ''")) {
            assertThatThrownBy(() -> reward(program, "a", RewardProgramTest::noOp))
                    .hasMessageContaining("more than one line");
        }
    }

    @Test
    void shouldNotTakeTheOutputOfCodeThatCrashesTheProgram() throws IOException {
        try (RewardProgram program =
                program("while read line; do [ $line = bad ] && echo 42 && exit 9; echo 1; done")) {
            assertThat(reward(program, "a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThatThrownBy(() -> reward(program, "bad", RewardProgramTest::noOp))
                    .hasMessageContaining("it printed '42' and crashed, exit code 9");
        }
    }

    @Test
    void shouldNotTakeTheOutputOfCodeThatReadsTheInputOfTheProgram() throws IOException {
        try (RewardProgram program = program("while read line; do sh -c 'echo 42; read more'; echo 1; done")) {
            assertThatThrownBy(() -> reward(program, "a", RewardProgramTest::noOp))
                    .hasMessageContainingAll("'42'", "reads its standard input", "/dev/null");
        }
    }

    /** A reward program on the JVM, whose main thread is not the first thread of its process. */
    static final class JavaProgram {
        public static void main(String[] args) throws IOException {
            BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            Runnable serve = () -> lines.lines().forEach(line -> System.out.println(line.length()));
            if (args.length == 0) {
                serve.run();
            } else {
                new Thread(serve).start();
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "sh -c \"$LOOP\" && true; true",
                "cat | sh -c \"$LOOP\"; true",
                "jvm; true",
                "jvm thread; false",
                "sleep 100 >/dev/null & cat | sh -c \"$LOOP\"; false"
            })
    void shouldKeepAProgramRunningUnlessOnlyItsEndConfirmsAReply(String launcher, boolean isConfirmed)
            throws IOException {
        String definitions = """
                echo start >> LOG
                LOOP='while read line; do printf "${#line}\\r\\n\\n"; done'
                jvm() { exec '%s/bin/java' -cp '%s' '%s' "$@"; }
                """.formatted(
                System.getProperty("java.home"), System.getProperty("java.class.path"), JavaProgram.class.getName());
        try (RewardProgram program = program(definitions + launcher)) {
            assertThat(List.of("a", "ab", "abc"))
                    .map(line -> reward(program, line, RewardProgramTest::noOp))
                    .containsExactly(1.0, 2.0, 3.0);
            assertThat(program.warning().is(ReasonCode.REWARD_UNCONFIRMED)).isEqualTo(!isConfirmed);
            program.finish(RewardProgramTest::noOp);
        }
        assertThat(startCount()).isEqualTo(isConfirmed ? 1 : 3);
    }

    /** The pause times the fault: it is longer than the wait for a program that was never seen to finish. */
    @Test
    void shouldAwaitASlowSecondLineOfAProgramThatWasSeenToFinish() throws IOException {
        String script = "cat | while read line; do [ $line = bad ] && echo 42 && sleep 3.5; echo 1; done";
        try (RewardProgram program = program(script)) {
            assertThat(reward(program, "a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThatThrownBy(() -> reward(program, "bad", RewardProgramTest::noOp))
                    .hasMessageContaining("'42', and then '1'");
        }
    }

    @Test
    void shouldNeverTakeALateLineOfAnOpaqueProgramForAReward() throws IOException {
        String script = "sleep 100 & cat | while read line; do [ $line = a ] || { echo 42; sleep 0.5; }; echo 1; done";
        try (RewardProgram program = program(script)) {
            assertThat(reward(program, "a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThatThrownBy(() -> reward(program, "b", RewardProgramTest::noOp))
                    .hasMessageContaining("'42', and then '1'");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"sleep 100 & cat | while read line; do echo 1; done; wait", "line=$(cat); echo 1; exec sleep 100"
            })
    void shouldSayHowToConfirmAnOpaqueProgramThatNeverEnds(String script) throws IOException {
        try (RewardProgram program = program(script, SHORT_TIMEOUT)) {
            assertThatThrownBy(() -> reward(program, "a", RewardProgramTest::noOp))
                    .hasMessageContainingAll("does not exit at the end of its input", "steelworks_id");
        }
    }

    @Test
    void shouldAcceptAProgramThatIgnoresTheEndOfItsInput() throws IOException {
        try (RewardProgram program = program("while true; do read line; echo ${#line}; done", SHORT_TIMEOUT)) {
            assertThat(reward(program, "a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThat(reward(program, "ab", RewardProgramTest::noOp)).isEqualTo(2);
            program.finish(RewardProgramTest::noOp);
        }
    }

    @Test
    void shouldAcceptASummaryButNoNumberAtTheEnd() throws IOException {
        try (RewardProgram program = program("while read line; do echo 1; last=$line; done; echo $last; exit 1")) {
            reward(program, "2 rows done", RewardProgramTest::noOp);
            program.finish(RewardProgramTest::noOp);

            reward(program, "0.5", RewardProgramTest::noOp);
            assertThatThrownBy(() -> program.finish(RewardProgramTest::noOp))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContaining("'0.5' at the end of its input");
        }
    }

    @Test
    void shouldReportAMissingProgram() {
        try (RewardProgram program = new RewardProgram(List.of("/no/such/program"), List.of(), SHORT_TIMEOUT, false)) {
            assertThatThrownBy(() -> reward(program, "a", RewardProgramTest::noOp))
                    .hasMessageContaining("cannot be started");
        }
    }

    @Test
    void shouldDiscardTheReplyToACancelledRequest() throws IOException {
        try (RewardProgram program = program("while read line; do [ $line = slow ] && sleep 2; echo ${#line}; done")) {
            assertThat(reward(program, "a", RewardProgramTest::noOp)).isEqualTo(1);
            assertThatThrownBy(() -> reward(program, "slow", () -> {
                        throw new IllegalStateException("given up");
                    }))
                    .hasMessage("given up");
            assertThat(reward(program, "ab", RewardProgramTest::noOp)).isEqualTo(2);
        }
    }

    /** {@code ConfinedJobSystemTest} covers a token in the node's environment. */
    @Test
    void shouldHideTheHubTokenFileFromAConfinedProgram() {
        List<String> command = List.of("sh", "-c", "[ \"$HF_TOKEN_PATH\" = /dev/null ]; echo $?");
        try (RewardProgram confined = new RewardProgram(command, List.of(), ScoringProgram.DEFAULT_TIMEOUT, true);
                RewardProgram unconfined =
                        new RewardProgram(command, List.of(), ScoringProgram.DEFAULT_TIMEOUT, false)) {
            assertThat(reward(confined, "{}", () -> {})).isZero();
            assertThat(reward(unconfined, "{}", () -> {})).isEqualTo(1);
        }
    }
}
