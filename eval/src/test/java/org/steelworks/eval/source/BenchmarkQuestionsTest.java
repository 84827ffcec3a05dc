package org.steelworks.eval.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.data.clean.contamination.DecontaminationFilter;
import org.steelworks.data.clean.contamination.Question;
import org.steelworks.data.read.input.SkippedFiles;

final class BenchmarkQuestionsTest {
    private static final String QUESTION = "How many goats does the ferry carry across the river?";
    private static final String OTHER = "Which miller grinds the barley of the northern farms?";

    @TempDir
    Path folder;

    private final SkippedFiles notes = new SkippedFiles();

    /** Writes a file in which {@code <Q>} and {@code <R>} are two questions, and apostrophes are quotation marks. */
    private Path write(String name, String content) throws IOException {
        Path file = folder.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(
                file, content.replace("<Q>", QUESTION).replace("<R>", OTHER).replace('\'', '"') + "\n");
    }

    private List<Question> read(Path path) throws IOException {
        return new BenchmarkQuestions().read(path, file -> {}, notes);
    }

    private boolean drops(Path benchmark, String text) throws IOException {
        return !new DecontaminationFilter(read(benchmark), List.of(), List.of())
                .evaluate(text)
                .keep();
    }

    static Stream<Arguments> formats() {
        return Stream.of(
                Arguments.of("test/farming_test.csv", "<Q>,one,two,three,four,B\n<R>,a,b,c,d,A"),
                Arguments.of("test/farming.csv", ",Question,A,B,C,D,Answer\n0,<Q>,1,2,3,4,B"),
                Arguments.of("test/farming_test.csv", "id,question,A,B,C,D\n0,<Q>,1,2,3,4"),
                Arguments.of("test/farming.tsv", "题目\t选项A\t选项B\t选项C\t选项D\t答案\n<Q>\t1\t2\t3\t4\tB"),
                Arguments.of(
                        "all/test.jsonl",
                        "{'passage': 'A ferry.', 'question': '<Q>', 'choices': ['1', '2'], 'answer': 0}"),
                Arguments.of("test.json", "[{'prompt': '<Q>', 'options': {'A': '1', 'B': '2'}, 'label': 'A'}]"),
                Arguments.of("test.jsonl", "{'question': '<Q>', 'answer': 'Count them. #### 4'}"),
                Arguments.of(
                        "HumanEval.jsonl",
                        "{'task_id': 'a', 'prompt': '# <Q>', 'entry_point': 'f', 'canonical_solution': 'x', 'test': 'y'}"),
                Arguments.of(
                        "hellaswag_val.jsonl",
                        "{'activity_label': 'Ferries', 'ctx_a': '[header] <Q>', 'ctx_b': 'it', 'endings': ['a', 'b'], 'label': 0}"),
                Arguments.of(
                        "ARC-Easy/ARC-Easy-Test.jsonl",
                        "{'question': {'stem': '<Q>', 'choices': [{'text': '1', 'label': 'A'}]}, 'answerKey': 'A'}"),
                Arguments.of(
                        "main/test.jsonl",
                        "{'question_stem': '<Q>', 'choices': {'text': ['1', '2'], 'label': ['A', 'B']}, 'answerKey': 'A'}"),
                Arguments.of("valid.jsonl", "{'goal': '<Q>', 'sol1': 'a', 'sol2': 'b'}"),
                Arguments.of("valid.csv", "goal,sol1,sol2,label\n<Q>,a,b,0"),
                Arguments.of(
                        "dev.jsonl",
                        "{'sentence': 'How many _ does the ferry carry across the river?', 'option1': 'hens', 'option2': 'goats', 'answer': '2'}"),
                Arguments.of("mine.jsonl", "{'prompt': '<Q>', 'completion': 'Four'}"),
                Arguments.of("mine.jsonl", "{'prompt': '<Q>'}"),
                Arguments.of("mine.jsonl", "{'prompt': '<Q>', 'chosen': 'Four', 'rejected': 'None'}"),
                Arguments.of("mine.jsonl", "{'problem': '<Q>', 'solution': 'Four'}"),
                Arguments.of(
                        "mine.jsonl",
                        "{'messages': [{'role': 'system', 'content': 'Be brief.'}, {'role': 'user', 'content': '<Q>'}, {'role': 'assistant', 'content': 'Four'}]}"),
                Arguments.of("mine.jsonl", "{'prompt': [{'role': 'user', 'content': '<Q>'}], 'answer': '4'}"),
                Arguments.of(
                        "mine.json",
                        "[{'conversations': [{'from': 'human', 'value': '<Q>'}, {'from': 'gpt', 'value': 'Four'}]}]"),
                Arguments.of(
                        "mine.json",
                        "[{'instruction': 'Translate.', 'input': '<Q>', 'output': 'a'}, {'instruction': 'Translate.', 'input': '<R>', 'output': 'b'}]"),
                Arguments.of("mine.csv", "id,instruction,input,output,source,license\n1,<Q>,,Four,village,public"),
                Arguments.of("mine.csv", "text,label\n<Q>,boats\n<R>,mills"),
                Arguments.of("held-out.jsonl", "{'text': '<Q>'}"),
                Arguments.of("questions.txt", "<R>\n<Q>"));
    }

    @ParameterizedTest
    @MethodSource("formats")
    void shouldFindTheQuestionOfAnyFormatInAFileOrAFolder(String name, String content) throws IOException {
        Path file = write(name, content);
        write("README.md", "What would the authors of this benchmark like you to cite?");
        for (Path path : List.of(file, folder)) {
            assertThat(drops(path, "A page asks: " + QUESTION + " Nobody knows."))
                    .isTrue();
            assertThat(drops(path, "What would the authors of this benchmark like you to cite?"))
                    .isFalse();
        }
    }

    @Test
    void shouldReadTheOptionsOfShortQuestions() throws IOException {
        write("a.csv", "Why?,The river is frozen,The ferry is broken,It is night,Nobody came,B");
        write(
                "b.jsonl",
                "{'question': {'stem': 'When?', 'choices': [{'text': 'After the barley harvest', 'label': 'A'}, {'text': 'Before the first snow', 'label': 'B'}]}}");
        assertThat(drops(folder, "Why? When?")).isFalse();
        assertThat(drops(folder, "Why? The river is frozen; the ferry is broken; it is night; nobody came"))
                .isTrue();
        assertThat(drops(folder, "When? A. After the barley harvest B. Before the first snow"))
                .isTrue();
    }

    @Test
    void shouldFindAFunctionWithoutItsImports() throws IOException {
        Path file = write(
                "HumanEval.jsonl", "{'prompt': 'import math\\n\\ndef goats(n):\\n    # <Q>', 'entry_point': 'goats'}");
        assertThat(drops(file, "def goats(n):\n\t# " + QUESTION + "\n\treturn n"))
                .isTrue();
    }

    @Test
    void shouldReadTheHubsParquetLayouts() throws IOException {
        List<Question> questions = read(Path.of("src/test/resources/hub").toAbsolutePath());
        assertThat(questions).extracting(Question::benchmark).contains("ceval", "gsm8k", "mmlu");
        assertThat(questions)
                .filteredOn(question -> question.benchmark().equals("mmlu"))
                .allMatch(question -> question.options().size() == 4);
    }

    @Test
    void shouldNameBenchmarksAfterTheirFoldersAndFiles() throws IOException {
        String row = "{'question': '<Q>', 'answer': '4'}";
        write("suite/mmlu/anatomy/test-00000-of-00001.jsonl", row);
        write("suite/riddles.jsonl", row);
        Path test = write("elsewhere/sums/main/test.jsonl", row);
        Files.createSymbolicLink(folder.resolve("suite/linked"), folder.resolve("elsewhere/sums"));

        assertThat(read(folder.resolve("suite")))
                .extracting(Question::benchmark)
                .containsExactly("linked", "mmlu", "riddles");
        assertThat(read(folder.resolve("suite/mmlu")))
                .extracting(Question::benchmark)
                .containsExactly("mmlu");
        assertThat(read(folder.resolve("elsewhere/sums")))
                .extracting(Question::benchmark)
                .containsExactly("sums");
        assertThat(read(test)).extracting(Question::benchmark).containsExactly("sums");
        assertThat(notes.summarize()).isEmpty();
    }

    @Test
    void shouldNameTheFilesWithoutQuestions() throws IOException {
        write("test.jsonl", "{'question': '<Q>', 'answer': '4'}");
        write("subjects.json", "{'farming': ['Farming', 'Other']}");
        write("corpus.txt", "<R>");

        assertThat(read(folder)).hasSize(1);
        assertThat(String.join("\n", notes.summarize())).contains("subjects.json", "corpus.txt");
    }

    @Test
    void shouldRefuseMissingEmptyAndDamagedData() throws IOException {
        assertThatThrownBy(() -> read(folder.resolve("absent"))).hasMessageContaining("no such file");
        assertThatThrownBy(() -> read(folder)).hasMessageContaining("has no question");
        write("good.jsonl", "{'question': '<Q>', 'answer': '4'}");
        write("test.jsonl", "{'question': '<Q>', 'answer': '4'}\n{'question': 'cut");
        assertThatThrownBy(() -> read(folder)).hasMessageContaining("test.jsonl, line 2");
        Files.delete(folder.resolve("test.jsonl"));
        write("test.parquet", "version https://git-lfs.github.com/spec/v1");
        assertThatThrownBy(() -> read(folder)).hasMessageContainingAll("test.parquet", "git lfs pull");
    }
}
