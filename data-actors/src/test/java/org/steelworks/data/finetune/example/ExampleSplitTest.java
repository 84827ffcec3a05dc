package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;

class ExampleSplitTest {
    @TempDir
    Path folder;

    /**
     * Writes 30 rows and returns the detected layout. In the template {@code row}, # is replaced by the row index and %
     * by one of three class labels.
     */
    private DataLayout layout(String name, String header, String row) throws IOException {
        StringBuilder text = new StringBuilder(header == null ? "" : header + "\n");
        for (int i = 0; i < 30; i++) {
            text.append(row.replace("#", "" + i)
                            .replace("%", List.of("red", "green", "blue").get(i / 10)) + "\n");
        }
        return DataLayout.of(List.of(Files.writeString(folder.resolve(name), text)), Map.of(), false);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "question,answer     | Is # even?,%                          | QUESTIONS |      |",
                "prompt,chosen,rejected | Is # even?,%,no idea               | PAIRS     |      |",
                "id,text,label       | #,A review of item #,%                | QUESTIONS | text | label",
                "v1,v2               | %,A message about item #              | QUESTIONS | v2   | v1",
                "de,fr               | Haus Nummer #,Maison numéro #         | QUESTIONS | de   | fr",
                "评论,标签             | 第#个很好,%                             | QUESTIONS | 评论  | 标签",
                "a1,b1,label         | Claim #,Fact #,%                      | QUESTIONS | a1: {a1}~b1: {b1} | label",
                "mail,who,colour     | A long mail from P# about %,P#,%      | QUESTIONS | mail | who: {who}~colour: {colour}",
                "passage,question,answer | Box # is %,Which colour has #?,%  | QUESTIONS | passage: {passage}~question: {question} | answer",
                "url,title,text      | u#,Story #,Once there were # frogs    | DOCUMENTS | text |"
            })
    void shouldDetectPromptAndAnswerColumns(
            String header, String row, DataLayout.Content content, String prompt, String answer) throws IOException {
        DataLayout layout = layout("rows.csv", header, row);

        assertThat(layout.content()).isEqualTo(content);
        assertThat(layout.fields().get(FieldRole.PROMPT)).isEqualTo(prompt == null ? null : prompt.replace('~', '\n'));
        assertThat(layout.fields().get(FieldRole.ANSWER)).isEqualTo(answer == null ? null : answer.replace('~', '\n'));
    }

    /** An earlier release stored its answers to such rows by their position among the questions. */
    @Test
    void shouldAskRowsWithToolsInTheSystemMessageOnlyInEarlierSplits() throws IOException {
        String call = "<tool_call>{'name': 'paint', 'arguments': {'colour': '%'}}</tool_call>";
        String row = "[{'role': 'system', 'content': '<tools>[{´name´: ´paint´}]</tools>'},"
                + " {'role': 'user', 'content': 'Box #'}, {'role': 'assistant', 'content': '"
                + call.replace('\'', '´') + "'}]";
        DataLayout layout = layout("rows.jsonl", null, row.replace('\'', '"').replace("´", "\\\""));
        ExamplesSpec earlier =
                layout.spec().withSources(List.of(), layout.spec().train());

        assertThat(ExampleSplit.questions(earlier, RunKind.SFT))
                .hasSize(30)
                .first()
                .returns(call.replace('\'', '"').replace("%", "red"), ExampleSplit.Question::answer);

        ExampleSplit split = ExampleSplit.write(layout, List.of(), RunKind.SFT, AnswerKeyRule.NONE, folder);
        ExamplesSpec heldOut = DataLayout.of(List.of(folder.resolve(ExampleSplit.HELD_OUT)), Map.of(), false)
                .spec();

        RowsRequestBuilder requests = new RowsRequestBuilder();
        requests.maxLength = 1024;
        assertThat(requests.samples(folder.resolve(ExampleSplit.HELD_OUT))).hasSize(split.heldOut());
        assertThat(ExampleSplit.questions(heldOut.withSources(List.of(), heldOut.train()), RunKind.SFT))
                .isEmpty();
    }

    @Test
    void shouldDetectProseWithCommasAsDocuments() throws IOException {
        assertThat(layout("story.txt", null, "On day #, the sky was %, and nobody minded.")
                        .content())
                .isEqualTo(DataLayout.Content.DOCUMENTS);
    }

    @Test
    void shouldKeepVariantsOfAQuestionInOneSplitAndDropDuplicates() throws IOException {
        DataLayout layout = layout("rows.csv", "question,answer", "Is # even?,%\nIs # even?,%\nIS  # EVEN?,maybe");

        ExampleSplit split = ExampleSplit.write(layout, List.of(), RunKind.SFT, AnswerKeyRule.NONE, folder);

        assertThat(split.report()).contains("30 left out: duplicate of another row");
        assertThat(digitsPerRow(ExampleSplit.HELD_OUT))
                .hasSize(10)
                .doesNotContainAnyElementsOf(digitsPerRow(ExampleSplit.TRAIN));
        assertThat(digitsPerRow(ExampleSplit.TRAIN)).hasSize(50);
    }

    @Test
    void shouldListEveryHeldOutPromptBeforeRepeatingOne() throws IOException {
        DataLayout layout = layout("rows.csv", "question,answer", "Is # even?,%\nIs # even?,maybe\nIs # even?,no");

        ExampleSplit.write(layout, List.of(), RunKind.SFT, AnswerKeyRule.NONE, folder);

        assertThat(digitsPerRow(ExampleSplit.HELD_OUT)).hasSize(15);
        assertThat(digitsPerRow(ExampleSplit.HELD_OUT).subList(0, 5)).doesNotHaveDuplicates();
    }

    @Test
    void shouldKeepEachRowOfSeveralFilesOnce() throws IOException {
        Path many =
                layout("many.csv", "question,answer", "Is # even?,%").paths().get(0);
        String row = "{\"instruction\": \"Is 77 even?\", \"output\": \"no\", \"tools\": [{\"name\": \"%s\"}]}";
        Path few = RowsRequestBuilder.writeFile(folder, "few.jsonl", row.replace("%s", "f1"), row.replace("%s", "f2"));

        ExampleSplit.write(
                DataLayout.of(List.of(many, few), Map.of(), false), List.of(), RunKind.SFT, AnswerKeyRule.NONE, folder);

        assertThat(Stream.concat(
                        digitsPerRow(ExampleSplit.TRAIN).stream(), digitsPerRow(ExampleSplit.HELD_OUT).stream()))
                .hasSize(32)
                .doesNotHaveDuplicates()
                .contains("771", "772");
    }

    @Test
    void shouldHoldOutTheUsersFileAndNotTrainOnItsPrompts() throws IOException {
        DataLayout layout = layout("rows.csv", "text,label", "Item #,%");
        Path own = Files.writeString(folder.resolve("own.csv"), "label,text\nred,Item 77\nblue,ITEM 5\n");

        ExampleSplit split = ExampleSplit.write(layout, List.of(own), RunKind.SFT, AnswerKeyRule.NONE, folder);

        assertThat(digitsPerRow(ExampleSplit.HELD_OUT)).containsExactlyInAnyOrder("77", "5");
        assertThat(digitsPerRow(ExampleSplit.TRAIN)).hasSize(29).doesNotContain("5");
        assertThat(split.report()).anyMatch(line -> line.contains("1 left out of training"));
    }

    @Test
    void shouldKeepPromptsThatDifferInAColumnOfTheReward() throws IOException {
        String rows = "{'prompt': 'Guess #', 'secret': 'a', 'n': 1}\n{'prompt': 'Guess #', 'secret': 'b', 'n': 1}\n"
                + "{'n': 1, 'secret': 'b', 'prompt': 'Guess #'}";
        DataLayout layout = new DataLayout(
                List.of(Files.writeString(
                        folder.resolve("games.jsonl"),
                        IntStream.range(0, 30)
                                .mapToObj(i -> rows.replace("#", "" + i).replace('\'', '"'))
                                .collect(Collectors.joining("\n")))),
                DataLayout.Content.QUESTIONS,
                Map.of());
        AnswerKeyRule readsNoColumn = new AnswerKeyRule() {
            @Override
            public String validationError(JsonNode row) {
                return "";
            }

            @Override
            public List<String> inputFields(JsonNode row) {
                return List.of();
            }
        };

        assertThat(List.of(AnswerKeyRule.NONE, readsNoColumn))
                .map(reward -> ExampleSplit.write(
                        layout, List.of(), RunKind.GRPO, reward, Files.createTempDirectory(folder, "split")))
                .map(split -> split.train() + split.heldOut())
                .containsExactly(60, 30);
    }

    private List<String> digitsPerRow(String file) throws IOException {
        return Files.readAllLines(folder.resolve(file)).stream()
                .map(line -> line.replaceAll("\\D", ""))
                .toList();
    }
}
