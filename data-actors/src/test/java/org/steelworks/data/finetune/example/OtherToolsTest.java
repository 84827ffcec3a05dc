package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.ExamplesSpec.LossScope;
import org.steelworks.core.spec.ExamplesSpec.OverlengthPolicy;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Tests reading the dataset row formats of other fine-tuning frameworks, and the report of used and unused fields.
 *
 * <p>In input rows, ' stands for " and ´ for '. In expected texts, {@code <role>} starts a turn, | ends it, and
 * brackets enclose the target tokens.
 */
class OtherToolsTest {
    private static final String USER = "{'role': 'user', 'content': 'Oven?'}";
    private static final String HOT = "{'role': 'assistant', 'content': 'Hot.'}";
    private static final String COLD = "{'role': 'assistant', 'content': 'Cold.'}";
    private static final String PROMPT = "<user>Oven?|<assistant>";
    private static final String BAKE = "{'name': 'bake', 'arguments': {'n': 1}}";
    private static final String CALL = "<tool_call>\n{\"name\":\"bake\",\"arguments\":{\"n\":1}}\n</tool_call>";

    private static Tokenizer tokenizer;

    @TempDir
    private Path folder;

    private final Requests requests = new Requests();
    private final List<ExamplePreview.Sample> shown = new ArrayList<>();
    private ExamplePreview view;
    private ExampleCounts counts;

    @BeforeAll
    static void open() throws IOException {
        tokenizer = Tokenizer.open(Requests.TOKENIZER);
    }

    @AfterAll
    static void close() {
        tokenizer.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[" + USER + ", " + HOT + "]",
                "{'messages': [" + USER + "], 'response': 'Hot.'}",
                "{'prompt': [" + USER + "], 'completion': [" + USER + ", " + HOT + "], 'label': true}",
                "{'prompt': '\\n\\nHuman: Oven?\\n\\nAssistant:', 'completion': ' Hot.'}",
                "{'conversation': [{'system': '', 'input': 'Oven?', 'output': 'Hot.'}], 'tools': ''}",
                "{'contents': [{'role': 'user', 'parts': [{'text': 'Oven?'}]}, {'role': 'model', 'parts': [{'text': 'Hot.'}]}]}",
                "{'messages': '', 'history': '[]', 'instruction': '', 'Question': 'Oven?', 'ANSWER': 'Hot.'}",
                "{'messages': '[{´role´: ´user´, ´content´: ´Oven?´}, {´role´: ´assistant´, ´content´: ´Hot\\\\x2e´}]'}",
                "{'messages': '[{´content´: ´Oven?´, ´role´: ´user´, ´name´: None}\\n {´content´: \\'Hot.\\', ´role´: ´assistant´}]'}",
                "{'messages': 'array([{´from´: np.str_(´human´), ´value´: ´Oven?´},\\n {´from´: ´gpt´, ´value´: ´Hot.´, ´weight´: np.float64(1.0)}], dtype=object)'}",
                "{'prompt': '[{´role´: ´user´, ´content´: ´Oven?´}]', 'completion': '[{´role´: ´assistant´, ´content´: ´Hot.´}]'}"
            })
    void shouldReadAConversationAndUseAllOfIt(String row) throws IOException {
        assertThat(read(row, row)).containsExactly(PROMPT + "[Hot.|]", PROMPT + "[Hot.|]");
        assertThat(unused()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"7, 7", "-2.5, -2.5", "12345678.9, 12345678.9", "1e-7, 0.0000001", "3.0, 3.0", "true, true"})
    void shouldTrainOnNumbers(String json, String text) throws IOException {
        assertThat(read("{'question': 'Oven?', 'answer': " + json + "}")).containsExactly(PROMPT + "[" + text + "|]");
    }

    @Test
    void shouldKeepAnAnswerThatIsJsonText() throws IOException {
        assertThat(read("{'question': 'Oven?', 'answer': '[{´role´: ´cook´, ´text´: ´a´}]'}"))
                .containsExactly(PROMPT + "[[{'role': 'cook', 'text': 'a'}]|]");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'weight': 0",
                "'weight': 0.0",
                "'loss': false",
                "'Train': 'False'",
                "'masked': true",
                "'train_detail': [{'begin_offset': 0, 'end_offset': 4, 'train': false}]"
            })
    void shouldNotTrainOnFlaggedAnswers(String flag) throws IOException {
        String wrong = USER + ", {'role': 'assistant', 'content': 'Cold.', " + flag + "}";
        String row = "{'messages': [" + wrong + ", " + USER + ", " + HOT + "]}";

        assertThat(read(row, "{'messages': [" + wrong + "]}")).containsExactly(PROMPT + "Cold.|" + PROMPT + "[Hot.|]");
        assertThat(counts.leftOut()).isEqualTo(Map.of("no answer is flagged for training", 1L));
        assertThat(unused()).isEmpty();
        requests.learn = LossScope.ALL;
        assertThat(read(row).get(0)).contains("]Cold.|[");
    }

    @Test
    void shouldReportLossFlagsThatHaveNoEffect() throws IOException {
        String row = "{'messages': [{'role': 'user', 'content': 'Oven?', 'train': false}, " + HOT + "]}";
        read(row);
        assertThat(unused()).isEmpty();
        requests.learn = LossScope.ALL;
        read(row);
        assertThat(unused()).containsExactly("messages[].train 1 false");

        requests.learn = LossScope.ANSWERS;
        requests.kind = RunKind.DPO;
        assertThat(read("{'prompt': 'Oven?', 'chosen': {'role': 'assistant', 'content': 'Hot.', 'weight': 0.5},"
                        + " 'rejected': {'role': 'assistant', 'content': 'Cold.', 'loss': false}}"))
                .containsExactly(PROMPT + "[Hot.|]", PROMPT + "[Cold.|]");
        assertThat(unused()).containsExactly("chosen.weight 1 0.5", "rejected.loss 1 false");
    }

    @Test
    void shouldNotTakeOtherColumnsForMessages() throws IOException {
        assertThat(read("{'question': 'Oven?', 'contents': ['a', 'b'], 'answer': 'Hot.'}"))
                .containsExactly(PROMPT + "[Hot.|]");
        assertThat(read("[{'question': 'Oven?', 'answer': 'Hot.', 'author': 'human', 'text': 'a'}]"))
                .containsExactly(PROMPT + "[Hot.|]");
    }

    @Test
    void shouldEscapeControlCharactersInARefusal() throws IOException {
        read("{'a\\u001b[2J': 'b'}", "{'question': 'Oven?', 'answer': 'Hot.'}");

        assertThat(view.rejectionReason()).contains("a\\u001b[2j").doesNotContain("\033");
    }

    @Test
    void shouldSkipUndesirableAnswersButNotClassNumbers() throws IOException {
        assertThat(read(
                        "{'prompt': 'Oven?', 'completion': 'Cold.', 'label': false}",
                        "{'messages': [" + USER + ", " + COLD + "], 'label': 0}",
                        "{'instruction': 'Oven?', 'output': 'Cold.', 'kto_tag': 'False'}",
                        "{'instruction': 'Oven?', 'output': 'Hot.', 'label': 0}"))
                .containsExactly(PROMPT + "[Hot.|]");
        assertThat(counts.leftOut()).isEqualTo(Map.of("labelled as undesirable", 3L));
        assertThat(unused()).containsExactly("label 1 0");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[" + USER + ", {'role': 'assistant', 'content': 'Hot.', 'reasoning_content': 'It glows.'}]",
                "[" + USER + ", {'role': 'assistant', 'thinking': 'It glows.'}, " + HOT + "]",
                "[" + USER + ", {'role': 'assistant', 'content': [{'type': 'thinking', 'thinking': 'It glows.'},"
                        + " {'type': 'text', 'text': 'Hot.'}]}]",
                "{'question': 'Oven?', 'thinking': 'It glows.', 'answer': 'Hot.'}"
            })
    void shouldTrainOnReasoningUnlessItIsTurnedOff(String row) throws IOException {
        assertThat(read(row)).containsExactly(PROMPT + "[<think>\nIt glows.\n</think>\n\nHot.|]");
        requests.fields = Map.of(FieldRole.REASONING, "");
        assertThat(read(row)).containsExactly(PROMPT + "[Hot.|]");
        assertThat(unused()).singleElement().asString().endsWith(" 1 It glows.");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                HOT + ", {'role': 'tool_call', 'content': " + BAKE + "}, {'from': 'function_call', 'value': " + BAKE
                        + "}, {'role': 'tool_response', 'content': {'ok': 1}}",
                "{'role': 'assistant', 'content': 'Hot.', 'tool_calls': [{'type': 'function', 'function': " + BAKE
                        + "}]}, {'role': 'assistant', 'content': null, 'function_call': " + BAKE
                        + "}, {'role': 'tool', 'content': '{\\'ok\\':1}'}",
                "{'role': 'assistant', 'content': [{'type': 'text', 'text': 'Hot.'}, {'type': 'tool_use', 'name': 'bake',"
                        + " 'input': {'n': 1}}, {'type': 'tool_use', 'name': 'bake', 'input': '{´n´: 1, ´other´: None}'}]},"
                        + " {'role': 'user', 'content': [{'type': 'tool_result', 'content': '{\\'ok\\':1}'}]}"
            })
    void shouldJoinWordsAndCallsInOneAnswer(String calls) throws IOException {
        requests.length = 256;
        assertThat(read("{'messages': [" + USER + ", " + calls + ", " + COLD + "]}"))
                .containsExactly(PROMPT + "[Hot.\n" + CALL + "\n" + CALL + "|]<tool>{\"ok\":1}|<assistant>[Cold.|]");
        assertThat(unused()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'messages': [" + USER + ", " + HOT + "], 'rejected_response': 'Cold.'}",
                "{'messages': [" + USER + ", " + HOT + "], 'rejected_messages': [" + USER + ", " + COLD + "]}",
                "{'query': 'Oven?', 'response': 'Hot.', 'rejected_response': [" + COLD + "]}",
                "{'chosen': '\\n\\nHuman: Oven?\\n\\nAssistant: Hot.', 'rejected': 'Human: Oven?\\r\\n\\r\\nAssistant: Cold.'}",
                "{'prompt': '\\n\\nHuman: Oven?\\n\\nAssistant:', 'chosen': ' Hot.', 'rejected': ' Cold.'}",
                "{'input': {'messages': [" + USER + "], 'tools': []}, 'preferred_output': [" + HOT
                        + "], 'non_preferred_output': [" + COLD + "]}",
                "{'Prompt': 'Oven?', 'Chosen': '[{´role´: ´user´, ´content´: ´Oven?´}\\n {´role´: ´assistant´, ´content´: ´Hot.´}]',"
                        + " 'Rejected': '{\\'from\\': \\'gpt\\', \\'value\\': \\'Cold.\\'}'}"
            })
    void shouldReadAPairAndTrainSftOnItsChosenAnswer(String row) throws IOException {
        requests.kind = RunKind.DPO;
        assertThat(read(row)).containsExactly(PROMPT + "[Hot.|]", PROMPT + "[Cold.|]");
        assertThat(unused()).isEmpty();
        requests.kind = RunKind.SFT;
        assertThat(read(row)).containsExactly(PROMPT + "[Hot.|]");
        assertThat(unused()).isNotEmpty().allMatch(field -> field.matches("(?is)(rejected|non_preferred).*"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'QUESTION': 'Oven?', 'Answer': '180'}",
                "{'instruction': 'Oven?', 'Output': '180'}",
                "{'problem': 'Oven?', 'Ground Truth': '180'}",
                "{'messages': [" + USER + "], 'solution': '180'}",
                "[" + USER + ", {'role': 'assistant', 'content': '180'}]"
            })
    void shouldFindTheReferenceAnswerByTheNamesOfSft(String row) throws IOException {
        requests.kind = RunKind.GRPO;
        assertThat(read(row)).containsExactly(PROMPT);
        assertThat(shown.get(0).fields()).contains("\"prompt\":\"Oven?\"", "\"answer\":\"180\"");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{'question': 'a', 'answer': '[{´role´: ´assistant´, ´content´: ´cut of'} | answer starts as a list of messages",
                "{'question': 'a', 'answer': ['b', 'c']} | answer is a list of 2 values",
                "{'question': 'a', 'answer': NaN} | the record has no answer",
                "[" + USER + ", {'role': 'assistant', 'content': 'b', 'weight': 0.5}] | row[1].weight is 0.5"
            })
    void shouldSayWhyARowIsInvalid(String row, String problem) throws IOException {
        assertThat(read(row)).isEmpty();
        assertThat(view.firstInvalidRow()).contains("rows.jsonl, line 1: " + problem);
    }

    @Test
    void shouldPutInstructionContextAndQuestionInThePrompt() throws IOException {
        assertThat(read("{'instruction': 'Read.', 'context': 'It glows.', 'question': 'Oven?', 'response': 'Hot.'}"))
                .containsExactly("<user>Read.\nIt glows.\nOven?|<assistant>[Hot.|]");
    }

    @Test
    void shouldReportFilesUsesAndEveryUnusedField() throws IOException {
        String row = "{'id': 4, 'blank': ' ', 'meta': {'tags': ['a\\u001b[2J', 'b']}, 'messages': [" + USER
                + ", {'role': 'assistant', 'name': 'Ida', 'content': 'Hot.'}, {'role': 'user', 'content': 'Sure?'}]}";
        read(row, row, "{'messages': [" + USER + ", " + HOT + "]}");

        assertThat(counts.input().lines())
                .containsExactly(
                        "read " + folder.resolve("rows.jsonl") + ": 3 rows",
                        "rows.jsonl: used messages[].role as role (3 rows), messages[].content as prompt (3 rows),"
                                + " messages[].content as answer (3 rows)",
                        "warning: rows.jsonl: not used: id, meta.tags[], messages[].name, messages[].role,"
                                + " messages[].content. data.fields maps a field to a role",
                        "  id: 2 rows, such as \"4\"",
                        "  meta.tags[]: 2 rows, such as \"a\\u001b[2J\"",
                        "  messages[].name: 2 rows, such as \"Ida\"",
                        "  messages[].role: 2 rows, such as \"user\"",
                        "  messages[].content: 2 rows, such as \"Sure?\"");
    }

    @Test
    void shouldBoundTheReportWhereKeysAreData() throws IOException {
        read(Stream.iterate(0, i -> i + 1)
                .limit(600)
                .map(i -> "{'question': 'a', 'answer': 'b', 'votes': {'u" + i + "': 1}"
                        + (i == 599 ? ", 'hint': 'c'}" : "}"))
                .toArray(String[]::new));

        assertThat(unused()).hasSizeLessThan(260).contains("votes.* 352 1", "hint 1 c");
    }

    @Test
    void shouldKeepToolsAndReasoningThatTheModelsTemplateOmits() throws IOException {
        requests.length = 1000;
        requests.useTemplate(
                folder,
                "{% for m in messages %}{{ m.role }}: {{ m.content.split('</think>')[-1] | trim }}<|im_end|>{% endfor %}"
                        + "{{ 'assistant:' if add_generation_prompt }}");

        assertThat(read("{'tools': [" + BAKE + "], 'messages': [" + USER + ", {'role': 'assistant', 'content': 'Cold.',"
                        + " 'weight': 0}, " + USER + ", {'role': 'assistant', 'content': 'Hot.', 'thinking': 'Hm.'}]}"))
                .singleElement()
                .asString()
                .contains("<tools>", "assistant: Cold.<|im_end|>")
                .endsWith("assistant:[ <think>\nHm.\n</think>\n\nHot.<|im_end|>]");
        assertThat(unused()).isEmpty();
    }

    @Test
    void shouldMapColumnsAndFillTemplates() throws IOException {
        requests.fields = Map.of(
                FieldRole.PROMPT, "{item.Stem} {{$}}\n{options:letters}",
                FieldRole.ANSWER, "{right[0]:letters}",
                FieldRole.SYSTEM, "instruction");

        assertThat(read(
                        "{'instruction': 'Pick.', 'item': {'stem': 'Oven?', 'by': 'Ida'}, 'options': '[´hot´ ´cold´]', 'right': [1]}",
                        "{'question': 'Oven?', 'answer': 'Hot.'}",
                        "{'item': {'stem': 'Oven?'}, 'right': [1]}"))
                .containsExactly("<system>Pick.|<user>Oven? {$}\nA. hot\nB. cold|<assistant>[B|]", PROMPT + "[Hot.|]");
        assertThat(unused()).containsExactly("item.by 1 Ida");
        assertThat(view.firstInvalidRow()).contains("line 3: options is not among the fields (item, right)");
    }

    @Test
    void shouldRefuseAMappedColumnThatNoRowHas() throws IOException {
        requests.fields = Map.of(FieldRole.INPUT, "pasage");
        read("{'question': 'Oven?', 'passage': 'It glows.', 'answer': 'Hot.'}");

        assertThat(view.rejectionReason()).startsWith("data.fields.input names pasage, but no row has a value there");
    }

    @ParameterizedTest
    @ValueSource(ints = {48, 49, 50, 77})
    void shouldCutTextAndKeepTheMarkersOfTurns(int length) throws IOException {
        requests.tooLong = OverlengthPolicy.CUT;
        requests.length = length;
        String longer = "炉🔥".repeat(200);
        String cut = "[炉🔥]+";

        List<String> texts = read(
                "{'question': '" + longer + "', 'answer': 'Hot.'}",
                "{'question': 'Oven?', 'answer': '" + longer + "'}",
                "{'question': '" + longer + "', 'answer': '" + longer + "'}",
                "{'question': 'Oven?', 'thinking': '" + longer + "', 'answer': 'Hot.'}");

        assertThat(texts).hasSize(3);
        assertThat(texts.get(0)).matches("<user>" + cut + "\\|<assistant>\\[Hot.\\|]");
        assertThat(texts.get(1)).matches("<user>Oven\\?\\|<assistant>\\[" + cut + "\\|]");
        assertThat(texts.get(2)).matches("<user>" + cut + "\\|<assistant>\\[" + cut + "\\|]");
        // Truncating at a character boundary removes at most four extra byte tokens from each of the two texts.
        assertThat(shown)
                .allSatisfy(sample -> assertThat(sample.rows().get(0).length).isBetween(length - 8, length));

        requests.kind = RunKind.DPO;
        assertThat(read("{'prompt': '" + longer + "', 'chosen': 'Hot.', 'rejected': '" + longer + "'}"))
                .hasSize(2)
                .allMatch(text -> text.matches("<user>" + cut + "\\|<assistant>\\[(Hot.|" + cut + ")\\|]"));
        assertThat(shown.get(0).rows()).allMatch(row -> row.length <= length);
    }

    @Test
    void shouldDropWholeExchangesFromTheEndOrFromTheStart() throws IOException {
        requests.tooLong = OverlengthPolicy.CUT;
        requests.length = 60;
        String row = "[" + USER + ", " + HOT + (", " + USER + ", " + COLD).repeat(30) + "]";

        assertThat(read(row).get(0)).startsWith(PROMPT + "[Hot.|]").endsWith(PROMPT + "[Cold.|]");
        requests.learn = LossScope.LAST_ANSWER;
        assertThat(read(row).get(0)).startsWith(PROMPT).doesNotContain("Hot").endsWith(PROMPT + "[Cold.|]");
    }

    private List<String> read(String... rows) throws IOException {
        Path file = Requests.file(
                folder,
                "rows.jsonl",
                Stream.of(rows)
                        .map(row -> row.replace('\'', '"').replace('´', '\''))
                        .toArray(String[]::new));
        shown.clear();
        view = new ExamplePreview(requests.of(file));
        counts = view.forEach(tokenizer, shown::add);
        return shown.stream()
                .flatMap(example -> example.rows().stream())
                .map(row -> Requests.text(tokenizer, row)
                        .replace("<|im_start|>system\nYou are a helpful assistant.<|im_end|>\n", "")
                        .replaceAll("<\\|im_start\\|>(\\w+)\n", "<$1>")
                        .replace("<|im_end|>\n", "|"))
                .toList();
    }

    /** Returns the name, row count and an example value of each unused field. */
    private List<String> unused() {
        return counts.input().fields().stream()
                .filter(field -> field.use() == null)
                .map(field -> field.name() + " " + field.rows() + " " + field.example())
                .toList();
    }
}
