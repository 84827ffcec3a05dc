package org.steelworks.data.finetune.convert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.groups.Tuple.tuple;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.text.encoding.Encoding;

/**
 * Tests dataset conversion on synthetic records in each dataset's format. The expected lines were derived from
 * Steel-LLM's rules.
 */
class DatasetConverterTest {
    private static final String MULTIPLE_CHOICE_PROMPT =
            "The following is a multiple-choice question. Please choose the most suitable one"
                    + " among A, B, C and D as the answer to this question.\\n\\n";

    @TempDir
    private Path folder;

    private ReadingRules rules = ReadingRules.CORRECTED;

    private void write(String name, String... lines) throws IOException {
        Path file = folder.resolve("in").resolve(name);
        Files.createDirectories(file.getParent().normalize());
        Files.writeString(file.normalize(), String.join("\n", lines) + "\n");
    }

    private TuningReport convert(FineTuningDataset dataset, Path in) throws IOException {
        return DatasetConverter.run(
                new DatasetConverter.Request(dataset, List.of(in), folder.resolve("out"), rules, Encoding.UTF_8),
                String::length,
                (done, total, records, examples) -> {});
    }

    private TuningReport convert(FineTuningDataset dataset) throws IOException {
        return convert(dataset, folder.resolve("in"));
    }

    private List<String> lines(String name) throws IOException {
        return Files.readAllLines(folder.resolve("out").resolve(name));
    }

    private static Path resource(String name) {
        try {
            return Path.of(
                    DatasetConverterTest.class.getResource("/tuning/" + name).toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void shouldKeepOnlyShortChineseConversationsFromInfinity() throws IOException {
        TuningReport report = convert(FineTuningDataset.INFINITY, resource("infinity.parquet"));

        assertThat(lines("infinity_chinese.jsonl"))
                .containsExactly(
                        "{\"conversations\": [{\"from\": \"human\", \"value\": \"山有多高？\"}, {\"from\": \"gpt\", \"value\":"
                                + " \"三百米。\\n\"}]}",
                        "{\"conversations\": [{\"from\": \"human\", \"value\": \"767\"}, {\"from\": \"gpt\", \"value\": \""
                                + "长".repeat(764) + "\"}]}");
        assertThat(report.skipped())
                .containsEntry("another language than zh-cn", 1L)
                .containsEntry("768 tokens or more", 1L);
        assertThat(report.causes()).singleElement().satisfies(cause -> {
            assertThat(cause.reason()).isEqualTo("key \"value\" is null, expected a string");
            assertThat(cause.line()).isEqualTo(4);
        });
    }

    @Test
    void shouldIncludeExamExplanationsIfPresent() throws IOException {
        write(
                "part-003756-a894b46e.jsonl",
                examRecord("水的沸点？", "A", "标准大气压下是一百度。故选：A。\\n故选A"),
                examRecord("短解析？", "B", "九个字不算是解析"),
                examRecord("略过？", "C", "本题解析从略，答案见书。"),
                examRecord("没有答案？", "", "标准大气压下是一百度。"));

        TuningReport report = convert(FineTuningDataset.EXAM);

        assertThat(lines("wanjuan_exam.jsonl"))
                .containsExactly(
                        "{\"instruction\": \"以下是一道选择题:\\n水的沸点？\\nA. 一\\nB. 二\\nD. 四\\n请先给出解释再给出答案。\\n\","
                                + " \"input\": \"\", \"output\": \"标准大气压下是一百度。答案为A\"}",
                        "{\"instruction\": \"以下是一道单选题:\\n短解析？\\nA. 一\\nB. 二\\nD. 四\\n请给出答案。\\n\", \"input\": \"\","
                                + " \"output\": \"B。九个字不算是解析\"}",
                        "{\"instruction\": \"以下是一道单选题:\\n没有答案？\\nA. 一\\nB. 二\\nD. 四\\n请给出答案。\\n\", \"input\": \"\","
                                + " \"output\": \"。标准大气压下是一百度。\"}");
        assertThat(report.skipped()).containsExactly(Map.entry("the answer says 略, omitted", 1L));

        convert(FineTuningDataset.EXAM_ANSWERS);
        assertThat(lines("wanjuan_exam_answers.jsonl").get(0))
                .isEqualTo("{\"instruction\": \"以下是一道单选题:\\n水的沸点？\\nA. 一\\nB. 二\\nD. 四\\n请给出答案。\\n\", \"input\":"
                        + " \"\", \"output\": \"A。标准大气压下是一百度。故选：A。\\n故选A\"}");
    }

    private static String examRecord(String question, String answer, String detail) {
        return "{\"id\":\"x\",\"q_type\":\"选择题\",\"q_main\":\"" + question + "\",\"option_a\":\"一\",\"option_b\":\"二\","
                + "\"option_c\":\"\",\"option_d\":\"四\",\"option_e\":\"五\",\"std_ans\":\"" + answer
                + "\",\"answer_detail\":\"" + detail + "\"}";
    }

    @Test
    void shouldAddAnEmptyInputFieldToRuozhiba() throws IOException {
        write(
                "ruozhiba_qa.json",
                "[",
                "{\"instruction\": \"问\", \"output\": \"答\\u001f\"},",
                "{\"instruction\": \"问\"}",
                "]");

        assertThat(convert(FineTuningDataset.RUOZHIBA).quarantined()).isEqualTo(1);

        assertThat(lines("ruozhiba.jsonl"))
                .containsExactly("{\"instruction\": \"问\", \"input\": \"\", \"output\": \"答\\u001f\"}");
        assertThat(lines("ruozhiba.quarantine.jsonl"))
                .singleElement()
                .asString()
                .contains("\"source\":\"ruozhiba_qa.json\",\"line\":2,\"reason\":\"key \\\"output\\\" is missing\"");
    }

    /**
     * The sampling fraction of 70/340 keeps two of the ten examples. In Python 3.11, {@code random.seed(666);
     * random.sample(range(10), 2)} gives 7, 6.
     */
    @Test
    void shouldSubsampleCodeFeedback() throws IOException {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            lines.add("{\"id\":" + i + ",\"messages\":[{\"role\":\"user\",\"content\":\"q" + i
                    + "\"},{\"role\":\"assistant\",\"content\":\"a" + i + "\"}]}");
        }
        lines.add("{\"messages\":[{\"role\":\"system\",\"content\":\"s\"}]}");
        write("Code-Feedback.jsonl", lines.toArray(String[]::new));

        TuningReport report = convert(FineTuningDataset.CODE_FEEDBACK);

        assertThat(lines("code_feedback_random20.jsonl"))
                .containsExactly(
                        "{\"conversations\": [{\"from\": \"human\", \"value\": \"q7\"}, {\"from\": \"gpt\", \"value\": \"a7\"}]}",
                        "{\"conversations\": [{\"from\": \"human\", \"value\": \"q6\"}, {\"from\": \"gpt\", \"value\": \"a6\"}]}");
        assertThat(report.examples()).isEqualTo(10);
        assertThat(report.causes().get(0).reason())
                .isEqualTo("role \"system\" is not known, expected user or assistant");
        assertThat(report.causes().get(0).line()).isEqualTo(11);
    }

    @Test
    void shouldKeepOnlyTheConversationsOfOpenHermes() throws IOException {
        List<String> items = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            items.add("{\"source\":\"s\",\"conversations\":[{\"from\":\"system\",\"value\":\"s\",\"weight\":null},"
                    + "{\"from\":\"human\",\"value\":\"" + i + "\"}],\"idx\":" + i + "}");
        }
        write("openhermes2_5.json", "[" + String.join(",\n", items) + "]");

        convert(FineTuningDataset.OPENHERMES);

        assertThat(lines("openhermes_random20.jsonl"))
                .hasSize(2)
                .startsWith(
                        "{\"conversations\": [{\"from\": \"system\", \"value\": \"s\", \"weight\": null}, {\"from\": \"human\","
                                + " \"value\": \"7\"}]}");
    }

    @Test
    void shouldWriteAllOfWebInstructInCompatMode() throws IOException {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            lines.add("{\"orig_question\":\"o\",\"question\":\"q" + i + "\",\"answer\":\"a\"}");
        }
        write("data/train.jsonl", lines.toArray(String[]::new));

        convert(FineTuningDataset.WEBINSTRUCT);
        assertThat(lines("webinstruct_english_random20.jsonl"))
                .containsExactly(
                        "{\"instruction\": \"q7\", \"input\": \"\", \"output\": \"a\"}",
                        "{\"instruction\": \"q6\", \"input\": \"\", \"output\": \"a\"}");

        rules = ReadingRules.COMPAT;
        convert(FineTuningDataset.WEBINSTRUCT);
        assertThat(lines("webinstruct_english_random20.jsonl"))
                .hasSize(10)
                .startsWith("{\"instruction\": \"q0\", \"input\": \"\", \"output\": \"a\"}");
    }

    @Test
    void shouldReadOpenBookQaInSteelLlmsOrder() throws IOException {
        for (String split : List.of("train", "test", "validation")) {
            for (String part : List.of("main", "additional")) {
                Path file = folder.resolve("in/" + part + "/" + split + "-00000-of-00001.parquet");
                Files.createDirectories(file.getParent());
                Files.copy(resource("openbookqa-" + part + "-" + split + ".parquet"), file);
            }
        }

        convert(FineTuningDataset.OPENBOOKQA);

        List<String> lines = lines("openbookqa.jsonl");
        assertThat(lines.get(0))
                .isEqualTo("{\"instruction\": \"" + MULTIPLE_CHOICE_PROMPT
                        + "main train\\nA. red\\nB. green\\nC. blue\\nD. grey\\n\", \"input\":"
                        + " \"\", \"output\": \"C. blue\"}");
        assertThat(lines)
                .extracting(line -> line.replaceAll(".*question\\.\\\\n\\\\n([a-z ]+)\\\\n.*", "$1"))
                .containsExactly(
                        "main train",
                        "main test",
                        "main validation",
                        "additional train",
                        "additional test",
                        "additional validation");
    }

    @Test
    void shouldRepeatThePreviousArcRowOnlyInCompatMode() throws IOException {
        write("ARC-Easy/ARC-Easy-Train.jsonl", arcRecord("easy", "B", "ABCD"));
        write(
                "ARC-Challenge/ARC-Challenge-Train.jsonl",
                arcRecord("letters", "A", "ABCD"),
                arcRecord("numbers", "2", "1234"),
                arcRecord("three", "C", "ABC"),
                arcRecord("five", "E", "ABCDE"));
        write("ARC_Corpus.json", "{\"question\": \"none of the splits\"}");

        TuningReport report = convert(FineTuningDataset.ARC);

        assertThat(lines("ai2_arc.jsonl"))
                .containsExactly(
                        expectedChoiceLine("letters", "A. tA\\nB. tB\\nC. tC\\nD. tD", "A. tA"),
                        expectedChoiceLine("numbers", "A. t1\\nB. t2\\nC. t3\\nD. t4", "B. t2"),
                        expectedChoiceLine("three", "A. tA\\nB. tB\\nC. tC", "C. tC"),
                        expectedChoiceLine("easy", "A. tA\\nB. tB\\nC. tC\\nD. tD", "B. tB"));
        assertThat(report.skipped()).containsEntry("the answer is behind option D", 1L);
        assertThat(report.notes()).singleElement().asString().contains("ARC_Corpus.json was skipped");

        rules = ReadingRules.COMPAT;
        convert(FineTuningDataset.ARC);
        String letters = expectedChoiceLine("letters", "A. tA\\nB. tB\\nC. tC\\nD. tD", "A. tA");
        assertThat(lines("ai2_arc.jsonl"))
                .containsExactly(
                        letters,
                        letters,
                        letters,
                        expectedChoiceLine("five", "A. tA\\nB. tB\\nC. tC\\nD. tD", "E. tE"),
                        expectedChoiceLine("easy", "A. tA\\nB. tB\\nC. tC\\nD. tD", "B. tB"));
    }

    private static String arcRecord(String stem, String key, String labels) {
        List<String> choices = labels.chars()
                .mapToObj(label -> "{\"text\":\"t" + (char) label + "\",\"label\":\"" + (char) label + "\"}")
                .toList();
        return "{\"id\":\"x\",\"question\":{\"stem\":\"" + stem + "\",\"choices\":[" + String.join(",", choices)
                + "]},\"answerKey\":\"" + key + "\"}";
    }

    private static String expectedChoiceLine(String question, String options, String answer) {
        return "{\"instruction\": \"" + MULTIPLE_CHOICE_PROMPT + question + "\\n" + options
                + "\\n\", \"input\": \"\", \"output\": \"" + answer + "\"}";
    }

    @Test
    void shouldIncludeTheContextInLogiQaPrompts() throws IOException {
        String options = "\"options\":[\"w\",\"x\",\"y\",\"z\"]";
        write(
                "LOGIQA/dev.txt",
                "{\"id\":1,\"answer\":3,\"text\":\"c1\",\"question\":\"q1\"," + options + ",\"type\":{}}");
        write("LOGIQA/train.txt", "{\"context\":\"c0\",\"query\":\"q0\"," + options + ",\"correct_option\":0}");
        write("LOGIQA/test.txt", "{\"text\":\"c2\",\"question\":\"q2\",\"answer\":4," + options + "}");
        write("LOGIQA/test_zh.txt", "{}");

        TuningReport report = convert(FineTuningDataset.LOGIQA);

        String lines = "A. w\\nB. x\\nC. y\\nD. z";
        assertThat(lines("logiqa.jsonl"))
                .containsExactly(
                        expectedChoiceLine("context:c0\\n question:q0", lines, "A. w"),
                        expectedChoiceLine("context:c1\\n question:q1", lines, "D. z"));
        assertThat(report.causes()).singleElement().satisfies(cause -> {
            assertThat(cause.source()).isEqualTo("LOGIQA/test.txt");
            assertThat(cause.reason()).isEqualTo("key \"answer\" is 4, expected the place of one of 4 options");
        });
    }

    @Test
    void shouldConvertUltraFeedbackToPreferencePairs() throws IOException {
        write(
                "zh.jsonl",
                "{\"instruction\":\"问\",\"chosen_response\":\"好\",\"rejected_response\":\"差\",\"chosen_rating\":5}");
        convert(FineTuningDataset.ULTRAFEEDBACK_ZH);
        assertThat(lines("ultrafeedback_chinese.jsonl"))
                .containsExactly("{\"instruction\": \"问\", \"input\": \"\", \"chosen\": \"好\", \"rejected\": \"差\"}");

        TuningReport english = convert(FineTuningDataset.ULTRAFEEDBACK_EN, resource("ultrafeedback.parquet"));
        // The order matches Python's random.seed(666); random.sample(range(3), 3).
        assertThat(lines("ultrafeedback_english.jsonl"))
                .containsExactly(
                        "{\"instruction\": \"p1\", \"input\": \"\", \"chosen\": \"good 1\", \"rejected\": \"bad 1\"}",
                        "{\"instruction\": \"p2\", \"input\": \"\", \"chosen\": \"good 2\", \"rejected\": \"bad 2\"}",
                        "{\"instruction\": \"p0\", \"input\": \"\", \"chosen\": \"good 0\", \"rejected\": \"bad 0\"}");
        assertThat(english.causes().get(0).reason())
                .isEqualTo("key \"rejected\" begins with another text than \"prompt\" has");
    }

    private void writeGsm8k() throws IOException {
        write(
                "main/train-00000-of-00001.jsonl",
                "{\"question\":\"How many?\",\"answer\":\"2*600=<<2*600=1200>>1200\\n#### 1,200\"}",
                "{\"question\":\"How many?\",\"answer\":\"no number\"}",
                "{\"question\":\"How cold?\",\"answer\":\"#### -3.5\"}");
        write("socratic/train-00000-of-00001.jsonl", "{\"question\":\"again\",\"answer\":\"#### 1\"}");
        Path test = folder.resolve("in/main/test.jsonl.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(test))) {
            out.write("{\"question\":\"Held out?\",\"answer\":\"#### 7\"}\n".getBytes(StandardCharsets.UTF_8));
        }
    }

    @Test
    void shouldUseOnlyTheGsm8kTrainSplitForSft() throws IOException {
        writeGsm8k();

        TuningReport report = convert(FineTuningDataset.GSM8K);

        assertThat(lines("gsm8k_train.jsonl"))
                .containsExactly(
                        "{\"instruction\": \"Let's think step by step and output the final answer after \\\"####\\\".How many?\","
                                + " \"input\": \"\", \"output\": \"2*600=<<2*600=1200>>1200\\n#### 1,200\"}",
                        "{\"instruction\": \"Let's think step by step and output the final answer after \\\"####\\\".How cold?\","
                                + " \"input\": \"\", \"output\": \"#### -3.5\"}");
        assertThat(report.causes().get(0).line()).isEqualTo(2);
    }

    @Test
    void shouldPreserveTheSplitsOfGsm8kPrompts() throws IOException {
        writeGsm8k();

        convert(FineTuningDataset.GSM8K_PROMPTS);

        assertThat(lines("gsm8k_prompts_train.jsonl"))
                .containsExactly(
                        expectedGsm8kLine("How many?", "1200", "train", 0),
                        expectedGsm8kLine("How cold?", "-3.5", "train", 1));
        assertThat(lines("gsm8k_prompts_test.jsonl")).containsExactly(expectedGsm8kLine("Held out?", "7", "test", 0));
    }

    private static String expectedGsm8kLine(String question, String groundTruth, String split, int index) {
        return "{\"data_source\": \"openai/gsm8k\", \"prompt\": [{\"role\": \"user\", \"content\": \"" + question
                + " Let's think step by step and output the final answer after \\\"####\\\".\"}], \"ability\": \"math\","
                + " \"reward_model\": {\"style\": \"rule\", \"ground_truth\": \"" + groundTruth
                + "\"}, \"extra_info\": {\"split\": \""
                + split + "\", \"index\": " + index + "}}";
    }

    @Test
    void shouldUseTheGsm8kFinalAnswerFormatForLimo() throws IOException {
        write(
                "limo.jsonl",
                "{\"question\":\"Q\",\"solution\":\"\\u3000So it is.\\n\\n**Final Answer**\\n\\\\boxed{4}\",\"answer\":\"4\"}",
                "{\"question\":\"Q\",\"solution\":\"So it is 5.\",\"answer\":\"5\"}");

        assertThat(convert(FineTuningDataset.LIMO).skipped()).containsEntry("a solution without **Final Answer**", 1L);

        assertThat(lines("limo.jsonl"))
                .containsExactly(
                        "{\"instruction\": \"Q Let's think step by step and output the final answer after \\\"####\\\".\","
                                + " \"input\": \"\", \"output\": \"So it is.So, the final answer is:\\n#### 4\"}");
    }

    /** Python 3.11: {@code random.seed(42); l = list(range(12)); random.shuffle(l)} gives 7, 5, 2, 8, … */
    @Test
    void shouldShuffleMultipleChoicePrompts() throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add(examRecord("three options", "A", ""));
        for (int i = 0; i < 12; i++) {
            lines.add(examRecord("题" + i, "AB", "").replace("\"option_c\":\"\"", "\"option_c\":\"三\""));
        }
        lines.add(examRecord("no answer", "", ""));
        write("part-003756-a894b46e.jsonl", lines.toArray(String[]::new));

        TuningReport report = convert(FineTuningDataset.EXAM_PROMPTS);

        assertThat(report.files())
                .extracting(TuningReport.OutputFile::name, TuningReport.OutputFile::examples)
                .containsExactly(
                        tuple("wanjuan_exam_prompts_train.jsonl", 12L),
                        tuple("wanjuan_exam_prompts_test.jsonl", 0L),
                        tuple("wanjuan_exam_prompts_test_50.jsonl", 0L));
        List<String> train = lines("wanjuan_exam_prompts_train.jsonl");
        assertThat(train.get(0))
                .isEqualTo("{\"data_source\": \"chinese_choice\", \"prompt\": [{\"role\": \"user\", \"content\":"
                        + " \"请一步步思考以下选择题的每个选项，然后再给出最终答案。\\n\\n 选择题：\\n题7\\nA. 一\\nB. 二\\nC. 三\\nD. 四\\n\"}],"
                        + " \"ability\": \"math\", \"reward_model\": {\"style\": \"rule\", \"ground_truth\": \"AB\"}, \"extra_info\":"
                        + " {\"split\": \"train\", \"index\": 7, \"choice_list\": [\"一\", \"二\", \"三\", \"四\"]}}");
        assertThat(train.get(1)).contains("题5\\n");
    }

    @Test
    void shouldAddAChainOfThoughtInstructionToOpenBookQaPrompts() throws IOException {
        convert(FineTuningDataset.OPENBOOKQA_PROMPTS, resource("openbookqa-main-train.parquet"));

        assertThat(lines("openbookqa_prompts_train.jsonl"))
                .containsExactly(
                        "{\"data_source\": \"openbookqa\", \"prompt\": [{\"role\": \"user\", \"content\": \"Please think step"
                                + " by step about each option of the following multiple-choice question, and then provide the final"
                                + " answer.\\n\\nMultiple-choice question:\\nmain train\\nA. red\\nB. green\\nC. blue\\nD. grey\\n\"}],"
                                + " \"ability\": \"math\", \"reward_model\": {\"style\": \"rule\", \"ground_truth\": \"C\"}, \"extra_info\":"
                                + " {\"split\": \"train\", \"index\": 0, \"choice_list\": [\"red\", \"green\", \"blue\", \"grey\"]}}");
    }

    @Test
    void shouldNotOverwriteAnInput() throws IOException {
        String line = "{\"question\":\"Q\",\"solution\":\"S **Final Answer**\",\"answer\":4}";
        write("../out/limo.jsonl", line);

        assertThatThrownBy(() -> convert(FineTuningDataset.LIMO, folder.resolve("out")))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("limo.jsonl is an input and lies in the output folder");
        assertThat(lines("limo.jsonl")).containsExactly(line);
    }

    @Test
    void shouldRejectFilesFromADifferentDataset() throws IOException {
        write("other.jsonl", "{\"text\":\"t\"}", "{\"text\":\"u\"}");

        assertThatThrownBy(() -> convert(FineTuningDataset.LIMO))
                .isInstanceOf(PrepareFailure.class)
                .hasMessage(
                        "no record is an example of limo (2: key \"question\" is missing, the first in other.jsonl, "
                                + "line 1); check that --format names the dataset that these files belong to");
        assertThatThrownBy(() -> convert(FineTuningDataset.GSM8K))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("nothing to read in")
                .hasMessageContaining("it is none of the splits");
        assertThat(folder.resolve("out/limo.jsonl")).doesNotExist();
        assertThat(folder.resolve("out")).isDirectoryContaining("glob:**limo.quarantine.jsonl");
    }
}
