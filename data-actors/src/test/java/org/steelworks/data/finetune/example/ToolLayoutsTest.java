package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Tests that calls in tagged text and in typed parts reach a template whose own format is different. In expected texts,
 * {@code <role>} starts a turn, | ends it, and brackets enclose the target tokens.
 */
class ToolLayoutsTest {
    private static final String TEMPLATE = "{% if tools %}<|im_start|>tools\n{% for t in tools %}"
            + "{{ (t.function or t).name }};{% endfor %}<|im_end|>\n{% endif %}{% for m in messages %}<|im_start|>"
            + "{{ m.role }}\n{{ m.content or '' }}{% for c in m.tool_calls or [] %}<call>{{ c.function.name }} "
            + "{{ c.function.arguments | tojson }}</call>{% endfor %}<|im_end|>\n{% endfor %}"
            + "{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}";

    private static final String TOOL = "{\"type\": \"function\", \"function\": {\"name\": \"bake\"}}";
    private static final String TOOLS = "[" + TOOL + "]";
    private static final String JSON = "{\"name\": \"bake\", \"arguments\": {\"n\": 1}}";
    private static final String TAGGED = "<tool_call>\n" + JSON + "\n</tool_call>";
    private static final String RESULT = "<tool_response>\n180\n</tool_response>";
    private static final String CALL = "<call>bake {\"n\": 1}</call>";
    private static final String PROMPT = "<tools>bake;|<user>Oven?|<assistant>";
    private static final Map<String, Object> QUESTION = message("user", "Oven?");

    @TempDir
    private Path folder;

    private final RowsRequestBuilder requests = new RowsRequestBuilder();
    private final List<ExamplePreview.Sample> samples = new ArrayList<>();
    private ExampleCounts counts;

    @BeforeEach
    void useAnotherFormatOfCalls() throws IOException {
        requests.useTemplate(folder, TEMPLATE);
        requests.maxLength = 4096;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                TAGGED,
                "<tool_call>" + JSON + "</tool_call>\r\n",
                "<tool_call>[" + JSON + "]</tool_call>",
                "<tool_call>{\"arguments\": \"{\\\"n\\\": 1}\", \"name\": \"bake\"}</tool_call>"
            })
    void shouldLearnTaggedCallsInTheTemplatesFormat(String answer) throws IOException {
        assertThat(read(
                        withTools(QUESTION, message("assistant", answer)),
                        Map.of("question", "Oven?", "answer", answer, "tools", TOOLS)))
                .containsExactly(PROMPT + "[" + CALL + "|]", PROMPT + "[" + CALL + "|]");
        assertThat(report()).contains("messages[].content as tool call (1 row)").doesNotContain("warning");
    }

    @ParameterizedTest
    @ValueSource(strings = {"tool", "human"})
    void shouldReadSeveralCallsWithTheirTextAndResults(String resultRole) throws IOException {
        List<Object> turns = List.of(
                Map.of("from", "human", "value", "Oven?"),
                Map.of("from", "gpt", "value", "I `look`.\n" + TAGGED + TAGGED + "\nWait."),
                Map.of("from", "gpt", "value", TAGGED),
                Map.of("from", resultRole, "value", RESULT + "\n" + RESULT),
                Map.of("from", resultRole, "value", RESULT),
                Map.of("from", "gpt", "value", "Again " + TAGGED + " now."),
                Map.of("from", resultRole, "value", RESULT),
                Map.of("from", "gpt", "value", "Hot."));

        assertThat(read(Map.of("conversations", turns, "tools", TOOLS)))
                .containsExactly(PROMPT + "[I `look`.\nWait." + CALL.repeat(3) + "|]" + "<tool>180|".repeat(3)
                        + "<assistant>[Again\nnow." + CALL + "|]<tool>180|<assistant>[Hot.|]");
        assertThat(report()).doesNotContain("warning");
    }

    @Test
    void shouldReadGemmasResponsesBetweenTheCallAndTheAnswer() throws IOException {
        Map<String, Object> calling = Map.of(
                "role", "assistant",
                "tool_calls", List.of(Map.of("function", Map.of("name", "bake", "arguments", Map.of("n", 1)))),
                "tool_responses", List.of(Map.of("name", "bake", "response", Map.of("heat", 180))));
        Map<String, Object> answering = new HashMap<>(calling);
        answering.put("content", "Hot.");
        Map<String, Object> inOne = withTools(QUESTION, answering);
        Map<String, Object> inTwo = withTools(QUESTION, calling, message("assistant", "Hot."));

        assertThat(read(inOne, inTwo))
                .hasSize(2)
                .containsOnly(PROMPT + "[" + CALL + "|]<tool>{\"heat\":180}|<assistant>[Hot.|]");
        assertThat(report()).contains("messages[].tool_responses[].response as tool result (2 rows)");

        samples.clear();
        requests.useTemplate(
                folder,
                TEMPLATE.replace(
                        "</call>{% endfor %}<|im_end|>\n",
                        "</call>{% endfor %}<|im_end|>\n{% for r in m.tool_responses or [] %}"
                                + "<|im_start|>{{ r.name }}\n{{ r.response.heat }}<|im_end|>\n{% endfor %}"));
        assertThat(read(inOne)).containsExactly(PROMPT + "[" + CALL + "|]<bake>180|<assistant>[Hot.|]");
    }

    @Test
    void shouldKeepTagsInsideArgumentsAndReasoning() throws IOException {
        String thought = "<think>\n" + TAGGED + "\n</think>";
        String answer =
                thought + "\n<tool_call>{\"name\": \"bake\", \"arguments\": {\"n\": \"</tool_call>\"}}</tool_call>";

        assertThat(read(withTools(QUESTION, message("assistant", answer))))
                .containsExactly(PROMPT + "[" + thought + "<call>bake {\"n\": \"</tool_call>\"}</call>|]");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Calls go between <tool_call> and </tool_call>.",
                "Write <tool_call>" + JSON + "</tool_call> to bake.",
                "Write `<tool_call>" + JSON + "</tool_call>`",
                "Write:\n```xml\n" + TAGGED + "\n```",
                "~~~\n```\n" + TAGGED + "\n~~~",
                "Write:\n\n    <tool_call>" + JSON + "</tool_call>"
            })
    void shouldKeepTextAboutCalls(String answer) throws IOException {
        assertThat(read(withTools(QUESTION, message("assistant", answer))))
                .containsExactly(PROMPT + "[" + answer + "|]");
        assertThat(report()).doesNotContain("warning");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<tool_call>{\"name\": \"bake\", </tool_call>",
                "<tool_call>{'name': 'bake', 'arguments': {}}</tool_call>",
                "<tool_call>" + JSON,
                "<tool_call>{\"name\": \"fry\", \"arguments\": {}}</tool_call>",
                "<tool_call>{\"name\": \"bake\", \"n\": 1}</tool_call>",
                "<tool_call>\n<function=bake>\n</function>\n</tool_call>",
                TAGGED + "\n" + RESULT + "\nHot."
            })
    void shouldKeepAndCountCallsThatCannotBeRead(String answer) throws IOException {
        Map<String, Object> row = withTools(QUESTION, message("assistant", answer));

        assertThat(read(row, row)).containsOnly(PROMPT + "[" + answer + "|]");
        assertThat(report())
                .contains("warning: rows.jsonl: messages[].content has a <tool_call> that stays text in 2 rows");
    }

    @Test
    void shouldKeepCallsWithoutToolsAndWhenTheRoleIsOff() throws IOException {
        String text = "<user>Oven?|<assistant>[" + TAGGED + "|]";
        assertThat(read(List.of(QUESTION, message("assistant", TAGGED)))).containsExactly(text);
        assertThat(report()).contains("the row defines no tools");

        requests.fields = Map.of(FieldRole.TOOLS, "");
        String system = "<tools>" + TOOLS + "</tools>";
        assertThat(read(List.of(message("system", system), QUESTION, message("assistant", TAGGED))))
                .containsExactly("<system>" + system + "|" + text);
        assertThat(report()).doesNotContain("warning");
    }

    @ParameterizedTest
    @ValueSource(strings = {TOOLS, TOOL, TOOL + "\n" + TOOL, "[{'name': 'bake', 'strict': True}]"})
    void shouldTakeToolsAndTheirFormatOutOfTheSystemMessage(String definitions) throws IOException {
        Map<String, Object> system = message(
                "system",
                "You bake. Signatures are in <tools></tools> tags. Be brief.\nHere are the available tools:\n<tools>\n"
                        + definitions
                        + "\n</tools>\nPut calls in <tool_call></tool_call> tags, like this:\n<tool_call>\n"
                        + "{\"name\": <name>,\n\"arguments\": <dict>}\n</tool_call>\nUse °C.");
        String prompt = "<system>You bake. Be brief.\nUse °C.|<user>Oven?|<assistant>";

        assertThat(read(
                        List.of(system, QUESTION, message("assistant", TAGGED)),
                        List.of(system, QUESTION, message("assistant", "No.")),
                        withTools(system, QUESTION, message("assistant", TAGGED))))
                .allMatch(text -> text.startsWith("<tools>bake;"))
                .map(text -> text.substring(text.indexOf('|') + 1))
                .containsExactly(prompt + "[" + CALL + "|]", prompt + "[No.|]", prompt + "[" + CALL + "|]");
        assertThat(report())
                .contains("as tool definitions in the chat template's own words")
                .doesNotContain("warning");
    }

    @Test
    void shouldReadCallsInPairs() throws IOException {
        requests.kind = RunKind.DPO;
        Map<String, Object> system = message("system", "<tools>" + TOOLS + "</tools>");
        String wrong = "<tool_call>{bake}</tool_call>";

        assertThat(read(
                        Map.of("prompt", "Oven?", "chosen", TAGGED, "rejected", wrong, "tools", TOOLS),
                        Map.of(
                                "chosen", List.of(system, QUESTION, message("assistant", "No.")),
                                "rejected", List.of(system, QUESTION, message("assistant", TAGGED)))))
                .containsExactly(
                        PROMPT + "[" + CALL + "|]",
                        PROMPT + "[" + wrong + "|]",
                        PROMPT + "[No.|]",
                        PROMPT + "[" + CALL + "|]");
    }

    @Test
    void shouldKeepWhatARewardDependsOn() throws IOException {
        requests.kind = RunKind.GRPO;
        Map<String, Object> call = message("assistant", TAGGED);
        String system = "Use <tool_call> tags.\n<tools>" + TOOLS + "</tools>";

        assertThat(read(
                        withTools(QUESTION, call, message("tool", RESULT), call),
                        List.of(message("system", system), QUESTION, call)))
                .containsExactly(
                        PROMPT + CALL + "|<tool>180|<assistant>", "<system>" + system + "|<user>Oven?|<assistant>");
        for (ExamplePreview.Sample sample : samples) {
            assertThat(new ObjectMapper()
                            .readTree(sample.fields())
                            .path("answer")
                            .asText())
                    .isEqualTo(TAGGED);
        }
    }

    @Test
    void shouldReadTypedPartsWithValuesAndLossWeights() throws IOException {
        Map<String, Object> call = weighted("assistant", 0.0, "tool_call", JSON, "tool_call", JSON);
        Map<String, Object> answer = weighted("assistant", 1.0, "reasoning", "It is 180.", "text", "Hot.");
        Map<String, Object> question = weighted("user", 0.0, "text", "Oven?");
        Map<String, Object> readings = message("tool", List.of(Map.of("value", 180)));

        assertThat(read(withTools(question, call, weighted("tool", 0.0, "text", "180"), readings, answer)))
                .containsExactly(PROMPT + CALL + CALL + "|<tool>180|<tool>[{\"value\":180}]|<assistant>"
                        + "[<think>\nIt is 180.\n</think>\n\nHot.|]");
        assertThat(report()).doesNotContain("warning");

        assertThat(read(withTools(question, weighted("assistant", 0.5, "text", "Hot."))))
                .isEmpty();
        assertThat(counts.invalidCount()).isEqualTo(1);

        requests.kind = RunKind.DPO;
        assertThat(read(Map.of(
                        "chosen_messages", List.of(question, weighted("assistant", 1.0, "tool_call", JSON)),
                        "rejected_messages", List.of(question, answer),
                        "tools", TOOLS)))
                .containsExactly(PROMPT + "[" + CALL + "|]", PROMPT + "[<think>\nIt is 180.\n</think>\n\nHot.|]");
        assertThat(report()).doesNotContain("warning");
    }

    private static Map<String, Object> message(String role, Object content) {
        return Map.of("role", role, "content", content);
    }

    private static Map<String, Object> weighted(String role, double weight, String... typesAndValues) {
        List<Object> parts = new ArrayList<>();
        for (int i = 0; i < typesAndValues.length; i += 2) {
            parts.add(Map.of("type", typesAndValues[i], "value", typesAndValues[i + 1]));
        }
        Map<String, Object> message = new HashMap<>(message(role, parts));
        message.put("loss_weight", weight);
        return message;
    }

    private static Map<String, Object> withTools(Object... messages) {
        return Map.of("messages", List.of(messages), "tools", TOOLS);
    }

    private String report() {
        return String.join("\n", counts.input().lines());
    }

    private List<String> read(Object... rows) throws IOException {
        List<String> lines = new ArrayList<>();
        for (Object row : rows) {
            lines.add(new ObjectMapper().writeValueAsString(row));
        }
        Path file = RowsRequestBuilder.writeFile(folder, "rows.jsonl", lines.toArray(String[]::new));
        samples.clear();
        try (Tokenizer tokenizer = Tokenizer.open(requests.tokenizer)) {
            counts = new ExamplePreview(requests.build(file)).forEach(tokenizer, samples::add);
            return samples.stream()
                    .flatMap(sample -> sample.rows().stream())
                    .map(row -> RowsRequestBuilder.text(tokenizer, row)
                            .replaceAll("<\\|im_start\\|>(\\w+)\n", "<$1>")
                            .replaceAll("<\\|im_end\\|>(]?)\n?", "|$1"))
                    .toList();
        }
    }
}
