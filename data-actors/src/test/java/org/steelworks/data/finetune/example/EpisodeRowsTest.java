package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.tokens.Tokenizer;

/** Tests the rows of a run with an environment. */
class EpisodeRowsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final AnswerKeyRule EPISODES = new AnswerKeyRule() {
        @Override
        public String validationError(JsonNode row) {
            return "";
        }

        @Override
        public boolean hasEnvironment() {
            return true;
        }

        @Override
        public List<String> inputFields(JsonNode row) {
            return List.of();
        }
    };

    @TempDir
    Path folder;

    private final RowsRequestBuilder requests = new RowsRequestBuilder();

    @BeforeEach
    void useAnEnvironment() {
        requests.kind = RunKind.GRPO;
        requests.answerKeyRule = EPISODES;
    }

    private Path file(String name, String... rows) throws IOException {
        return RowsRequestBuilder.writeFile(
                folder, name, Stream.of(rows).map(row -> row.replace('\'', '"')).toArray(String[]::new));
    }

    private Path repeated(String name, String row, int count) throws IOException {
        return file(name, Collections.nCopies(count, row).toArray(String[]::new));
    }

    /** Returns each row's reset, answer and messages. */
    private List<String> starts(Path file) throws IOException {
        List<String> starts = new ArrayList<>();
        for (ExamplePreview.Sample sample : requests.samples(file)) {
            JsonNode row = JSON.readTree(sample.fields());
            starts.add((row.get("reset") + " " + row.get("answer") + " "
                            + EpisodeRow.of(row).messages().stream()
                                    .map(ChatMessage::content)
                                    .toList())
                    .replace('"', '\''));
        }
        return starts;
    }

    private RowsReport write(Path file) throws IOException {
        return ExampleRows.write(
                requests.build(file),
                DataSpec.Order.PERMUTED,
                Files.createTempDirectory(folder, "rows"),
                null,
                RowsProgress.NONE);
    }

    @Test
    void shouldNeedNeitherAPromptNorAnAnswer() throws IOException {
        assertThat(starts(file(
                        "rows.jsonl",
                        "{}",
                        "{'reset': {'level': 2, 'other': null, 'in': [{'a': null}, null]}, 'answer': 21}",
                        "{'system': 'Play.', 'prompt': '', 'reset': null}",
                        "{'question': 'Where?', 'answer': ['a']}",
                        "{'messages': [{'role': 'user', 'content': 'Go.'}]}",
                        "{'messages': []}")))
                .containsExactly(
                        "{} null []",
                        "{'level':2,'in':[{},null]} 21 []",
                        "{} null [Play.]",
                        "{} ['a'] [Where?]",
                        "{} null [Go.]",
                        "{} null []");
    }

    @Test
    void shouldReadTheResetFromATableCell() throws IOException {
        Path table = RowsRequestBuilder.writeFile(
                folder, "rows.csv", "Reset,answer", "\"{\"\"level\"\": 2}\",a", "{'level': 3},b", ",c");

        assertThat(starts(table)).containsExactly("{'level':2} 'a' []", "{'level':3} 'b' []", "{} 'c' []");
    }

    @ParameterizedTest
    @ValueSource(strings = {"2", "[]", "'level 2'", "'[1]'", "true"})
    void shouldNameTheLineOfAResetThatIsNoObject(String reset) throws IOException {
        ExamplePreview preview =
                new ExamplePreview(requests.build(file("rows.jsonl", "{}", "{'reset': " + reset + "}")));
        try (Tokenizer tokenizer = Tokenizer.open(requests.tokenizer)) {
            assertThat(preview.forEach(tokenizer, sample -> {}).setAside())
                    .isEqualTo(Map.of("reset is not an object", 1L));
        }
        assertThat(preview.firstInvalidRow()).contains("rows.jsonl, line 2: reset is ", "expected an object");
    }

    @Test
    void shouldReportTheToolsOfARowAsUnused() throws IOException {
        Path file = file("rows.jsonl", "{'prompt': 'Go.', 'tools': [{'name': 'lookup'}]}");

        assertThat(requests.text(requests.samples(file).get(0).rows().get(0)))
                .contains("Go.")
                .doesNotContain("lookup");
        assertThat(write(file).examples().input().lines()).anyMatch(line -> line.contains("not used: tools[].name"));
    }

    @Test
    void shouldHoldOutAShareOfEqualRowsUnlessTheyFixTheSeed() throws IOException {
        requests.validationFraction = 0.25;

        RowsReport report = write(repeated("equal.jsonl", "{}", 200));

        // Five standard deviations of the binomial distribution.
        assertThat(report.validation().get(0).samples()).isBetween(20L, 80L);
        assertThat(report.validation().get(0).samples() + report.train().get(0).samples())
                .isEqualTo(200);
        assertThat(requests.samples(repeated("seeded.jsonl", "{'reset': {'seed': 1}}", 50)).stream()
                        .map(ExamplePreview.Sample::isTrain)
                        .distinct())
                .hasSize(1);
    }

    @Test
    void shouldLeaveOutAnOverlapOnlyIfTheSeedIsFixed() throws IOException {
        Path file = file("rows.jsonl", "{}", "{'reset': {'seed': 1, 'level': 2}}", "{'reset': {'seed': 2}}");
        requests.validation.add(
                file("held-out.jsonl", "{}", "{'reset': {'level': 2, 'seed': 1}}", "{'reset': {'seed': 3}}"));

        assertThat(write(file).examples().input().lines()).anyMatch(line -> line.contains("1 of 3 validation rows"));
    }

    private ExampleSplit split(Path file, Path... validation) throws IOException {
        return ExampleSplit.write(
                new DataLayout(List.of(file), DataLayout.Content.QUESTIONS, Map.of()),
                List.of(validation),
                RunKind.GRPO,
                EPISODES,
                Files.createTempDirectory(folder, "split"));
    }

    @Test
    void shouldRemoveOnlyDuplicatesWithAFixedSeed() throws IOException {
        Path equal = repeated("equal.jsonl", "{'prompt': 'Go.'}", 40);
        Path seeded = file(
                "seeded.jsonl",
                IntStream.range(0, 40)
                        .mapToObj(i -> "{'reset': {'seed': " + i / 2 + "}}")
                        .toArray(String[]::new));

        assertThat(split(equal))
                .extracting(ExampleSplit::train, ExampleSplit::heldOut)
                .containsExactly(34, 6);
        assertThat(split(equal, equal))
                .extracting(ExampleSplit::train, ExampleSplit::heldOut)
                .containsExactly(40, 40);
        assertThat(split(seeded))
                .extracting(ExampleSplit::train, ExampleSplit::heldOut)
                .containsExactly(17, 3);
    }
}
