package org.steelworks.data.clean.program;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.OperatorFailure;
import org.steelworks.data.clean.recipe.OperatorRecipeException;
import org.steelworks.data.clean.recipe.OperatorRecipeReader.RecipeFile;
import org.steelworks.data.clean.recipe.RecipeText;

/** The programs are shell scripts, so that they run on every machine. */
@Timeout(60)
final class ProgramFilterTest {
    private static final String LENGTHS = "echo $$ >> LOG\nwhile read -r line; do echo ${#line}; done";

    @TempDir
    Path folder;

    private Filter filter;

    @AfterEach
    void stop() {
        if (filter != null) {
            filter.release();
        }
    }

    private RecipeFile read(String script, String parameters) throws IOException {
        Files.writeString(
                folder.resolve("score.sh"),
                script.replace("LOG", folder.resolve("log").toString()));
        return new RecipeText(
                        folder.resolve("mine.yaml").toString(), "process:\n  - program_filter: {" + parameters + "}")
                .read();
    }

    private void start(String script, String parameters) throws IOException {
        filter = (Filter) read(script, "command: [sh, score.sh], " + parameters)
                .recipe()
                .operators()
                .get(0);
    }

    @Test
    void shouldKeepScoresWithinInclusiveBounds() throws IOException {
        start(LENGTHS, "min_score: 13, max_score: 14");
        // {"text":""} has 11 characters
        assertThat(List.of("a", "ab", "abc", "abcd"))
                .map(text -> filter.evaluate(text).keep())
                .containsExactly(false, true, true, false);
        assertThat(Files.readAllLines(folder.resolve("log"))).hasSize(1);
    }

    @Test
    void shouldSendAnyTextAsOneLineOfJson() throws IOException {
        start(
                "while read -r line; do printf '%s\\n' \"$line\" > LOG; printf -- '-2.5e-1\\r\\n\\n'; done",
                "min_score: -1");
        String text = "\"一\"\\\n\r\u2028\u0085$(two) 🐐";

        assertThat(filter.measure("first")).isEqualTo(-0.25);
        assertThat(filter.measure(text)).isEqualTo(-0.25);

        String line = Files.readString(folder.resolve("log")).strip();
        assertThat(line).doesNotContain("\n", "\r", "\u2028", "\u0085");
        assertThat(new ObjectMapper().readTree(line).get("text").asText()).isEqualTo(text);
    }

    @Test
    void shouldLimitItsCopiesAndStopThem() throws Exception {
        start(LENGTHS, "min_score: 0, max_processes: 1");
        assertThat(IntStream.range(0, 200).parallel().allMatch(n -> filter.measure("x".repeat(n)) == 11 + n))
                .isTrue();
        List<String> started = Files.readAllLines(folder.resolve("log"));
        assertThat(started).hasSize(1);
        ProcessHandle process = ProcessHandle.of(Long.parseLong(started.get(0))).orElseThrow();

        filter.release();

        assertThat(process.onExit().get(30, TimeUnit.SECONDS).isAlive()).isFalse();
    }

    @Test
    void shouldRestartAProgramThatScoresOneDocument() throws IOException {
        start("read -r line; echo ${#line}", "min_score: 0");
        assertThat(List.of("a", "ab", "abc")).map(filter::measure).containsExactly(12.0, 13.0, 14.0);
    }

    @Test
    void shouldCloseTheInputOfAProgramThatWaitsForItsEnd() {
        filter = new ProgramFilter(List.of("wc", "-c"), 0, 99, 1, Duration.ofMillis(400), false);
        assertThat(List.of("a", "ab")).map(filter::measure).containsExactly(13.0, 14.0);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "echo no model >&2; exit 3 | it ended without a number, exit code 3; its last output: no model",
                "exit 0 | it ended without a number",
                "read line; echo 1; read line; exit 4 | exit code 4",
                "read line; echo 1; read line; kill -9 $$ | exit code 137",
                "read line; echo good | it printed 'good', which is not a number",
                "read line; echo NaN | not a finite number",
                "while read line; do printf '1\\n2\\n'; done | more than one line",
                "while true; do printf xxxxxxxxxxxxxxxx; done | which is not a number",
            })
    void shouldFailForAProgramThatDiesOrPrintsNoNumber(String script, String message) throws IOException {
        start(script, "min_score: 0");
        assertThatThrownBy(() -> List.of("a", "b").forEach(filter::evaluate))
                .isInstanceOf(OperatorFailure.class)
                .hasMessageContainingAll("score.sh", message);
    }

    @Test
    void shouldCountTheFilesOfItsCommandInTheDigest() throws IOException {
        String parameters = "command: [sh, score.sh, 7], min_score: 0";
        assertThat(read("echo 1", parameters).digest())
                .isEqualTo(read("echo 1", parameters).digest())
                .isNotEqualTo(read("echo 2", parameters).digest());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "min_score: 0 | needs a program",
                "command: sh score.sh, min_score: 0 | a list with a program and its arguments",
                "command: [sh] | needs min_score or max_score",
                "command: [sh], min_score: 0, max_processes: 0 | below 1",
            })
    void shouldRefuseIncompleteParameters(String parameters, String message) {
        assertThatThrownBy(() -> read("", parameters))
                .isInstanceOf(OperatorRecipeException.class)
                .hasMessageContaining(message);
    }
}
