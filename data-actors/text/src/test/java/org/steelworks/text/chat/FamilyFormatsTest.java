package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.text.chat.sample.SampleRule;
import org.steelworks.text.chat.sample.TextSample;
import org.steelworks.text.chat.template.value.MarkedText;

/** Tests the formats of Gemma 4 and EXAONE 4. {@code tools/make_chat_cases.py} records what transformers renders. */
class FamilyFormatsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final ChatMessage QUESTION = new ChatMessage("user", "When?");
    private static final ChatMessage RESULT = new ChatMessage("tool", "6");
    private static final ToolCall NOW = new ToolCall("now", JSON.createObjectNode());
    private static final String CALL = "<|tool_call>call:now{}<tool_call|>";
    private static final String RESPONSE = "response:now{value:<|\"|>6<|\"|>}<tool_response|>";
    private static JsonNode cases;

    @BeforeAll
    static void read() throws IOException {
        cases = JSON.readTree(FamilyFormatsTest.class.getResource("/chat/cases.json"));
    }

    static List<Named<JsonNode>> answers() {
        List<Named<JsonNode>> answers = new ArrayList<>();
        cases.get("family_answers")
                .forEach(answer -> answers.add(Named.of(answer.get("name").asText(), answer)));
        return answers;
    }

    private static ChatRenderer renderer(JsonNode expected) throws IOException {
        return FamilyFormat.valueOf(expected.get("family").asText()).renderer();
    }

    /** The messages have reasoning in both modes, and their calls have no IDs. */
    private static List<ChatMessage> messages(JsonNode expected) {
        List<ChatMessage> messages = new ArrayList<>();
        for (JsonNode message : expected.get("messages")) {
            List<ToolCall> calls = message.findValues("function").stream()
                    .map(call -> new ToolCall(call.get("name").asText(), call.get("arguments")))
                    .toList();
            messages.add(new ChatMessage(
                            message.get("role").asText(), message.get("content").asText(), calls)
                    .withReasoning(message.path("reasoning_content").asText()));
        }
        return messages;
    }

    private static Map<String, JsonNode> thinking(boolean isOn) {
        return Map.of("enable_thinking", BooleanNode.valueOf(isOn));
    }

    /** Returns the first sample of the answers, with its targets between « and ». */
    private static String learnt(ChatRenderer renderer, ChatRequest request, Integer... answers) {
        TextSample sample = new SampleRule(renderer).firstSample(renderer.adapt(request), List.of(answers));
        StringBuilder text = new StringBuilder(sample.text().toString());
        for (int i = sample.targets().size() - 1; i >= 0; i--) {
            TextSample.Span target = sample.targets().get(i);
            text.insert(target.end(), '»').insert(target.start(), '«');
        }
        return text.toString().stripTrailing();
    }

    @ParameterizedTest
    @MethodSource("answers")
    void shouldPromptAndTrainAsTransformersRenders(JsonNode expected) throws IOException {
        ChatRenderer renderer = renderer(expected);
        List<ChatMessage> messages = messages(expected);
        int last = messages.size() - 1;
        Map<String, JsonNode> options = thinking(expected.get("thinking").asBoolean());
        String prompt = expected.get("prompt").asText();

        assertThat(renderer.prompt(
                        new ChatRequest(messages.subList(0, last), cases.get("tools"), options),
                        ModelTemplate.FIXED_DATE))
                .hasToString(prompt);
        assertThat(learnt(renderer, new ChatRequest(messages, cases.get("tools"), options), last))
                .isEqualTo(prompt + "«" + expected.get("answer").asText() + "»");
    }

    @ParameterizedTest
    @MethodSource("answers")
    void shouldParseWhatTheTemplateWrites(JsonNode expected) throws IOException {
        ChatRenderer renderer = renderer(expected);
        List<ChatMessage> messages = messages(expected);
        ChatMessage answer = messages.get(messages.size() - 1);
        String end = answer.calls().isEmpty() || renderer.callEndToken().isEmpty()
                ? renderer.endToken()
                : renderer.callEndToken();
        String output = expected.get("answer").asText();
        assertThat(output).endsWith(end);

        ParsedAnswer parsed = ParsedAnswer.of(
                output.substring(0, output.length() - end.length()),
                renderer.reasoningTags(),
                Reasoning.endsWithOpenTag(expected.get("prompt").asText()),
                options(renderer),
                true);

        assertThat(parsed.reasoning()).isEqualTo(expected.get("thinking").asBoolean() ? answer.reasoning() : "");
        assertThat(parsed.content()).isEqualTo(answer.content());
        List<ToolCall> calls = new ArrayList<>();
        for (ParsedAnswer.Call call : parsed.calls()) {
            calls.add(new ToolCall(call.name(), JSON.readTree(call.arguments())));
        }
        assertThat(calls).isEqualTo(answer.calls());
    }

    private static CallOptions options(ChatRenderer renderer) {
        return new CallOptions(renderer.toolSupport().formats(), Map.of(), Map.of(), true);
    }

    @Test
    void shouldContinueTheTurnAfterEachResultAndKeepWordsBeforeTheirCall() throws IOException {
        ChatRenderer renderer = FamilyFormat.GEMMA4.renderer();
        ChatRequest request = new ChatRequest(List.of(
                QUESTION,
                new ChatMessage("assistant", "Wait.", List.of(NOW)),
                RESULT,
                new ChatMessage("assistant", "", List.of(NOW)),
                RESULT,
                new ChatMessage("assistant", "At six.")));

        assertThat(learnt(renderer, request, 1, 3, 5))
                .endsWith("model\n«Wait." + CALL + "<|tool_response>»" + RESPONSE + "«" + CALL + "<|tool_response>»"
                        + RESPONSE + "«At six.<turn|>»");

        SampleRule rule = new SampleRule(renderer);
        TextSample last = rule.firstSample(renderer.adapt(request), List.of(5));
        assertThat(rule.maskedAnswerSpans(last.text(), 0, last.targets().get(0).start(), index -> index % 2 == 1))
                .map(span -> last.text().toString().substring(span.start(), span.end()))
                .containsExactly("Wait." + CALL + "<|tool_response>", CALL + "<|tool_response>");
    }

    @ParameterizedTest
    @ValueSource(strings = {"<think>Hm.</think> Six.", "<|channel>thought\nHm.\n<channel|>Six.", "Hm.<channel|>Six."})
    void shouldLearnInlineReasoningInTheChannelEvenIfTheTemplateDropsIt(String answer) throws IOException {
        ChatRequest request = new ChatRequest(
                List.of(QUESTION, new ChatMessage("assistant", answer)),
                null,
                Map.of("enable_thinking", BooleanNode.TRUE, "early", BooleanNode.TRUE));

        assertThat(learnt(FamilyFormat.GEMMA4.renderer(), request, 1))
                .endsWith("model\n«<|channel>thought\nHm.\n<channel|>Six.<turn|>»");
    }

    @Test
    void shouldCloseAnOpenedChannelForAnAnswerWithoutReasoning() throws IOException {
        List<ChatMessage> messages = List.of(
                QUESTION, new ChatMessage("assistant", "", List.of(NOW)), RESULT, new ChatMessage("assistant", "Six."));

        assertThat(learnt(FamilyFormat.GEMMA4.renderer(), new ChatRequest(messages, null, thinking(true)), 3))
                .endsWith(RESPONSE + "<|channel>thought\n«<channel|>Six.<turn|>»");
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepMarkersInMessagesAsText(FamilyFormat family) throws IOException {
        ChatRenderer renderer = family.renderer();
        List<List<String>> tokens = new ArrayList<>();
        for (String text : List.of("plain", String.join("", family.specialTokens()))) {
            ObjectNode arguments = JSON.createObjectNode().put(text, text);
            JsonNode tools = cases.get("tools").deepCopy();
            tools.get(0).withObject("/function").put("description", text);
            List<ChatMessage> messages = List.of(
                    new ChatMessage("user", text),
                    new ChatMessage("assistant", "", List.of(new ToolCall("tide", arguments))).withReasoning(text),
                    new ChatMessage("tool", text));

            MarkedText prompt =
                    renderer.prompt(new ChatRequest(messages, tools, thinking(true)), ModelTemplate.FIXED_DATE);

            assertThat(prompt.toString()).contains("\n" + text + renderer.endToken());
            tokens.add(renderer.tokens().templateTokensIn(prompt, 0, prompt.length()).stream()
                    .map(MatchResult::group)
                    .toList());
        }
        assertThat(tokens.get(1)).isNotEmpty().isEqualTo(tokens.get(0));
    }

    /** In the cases, ~ stands for the quote token. Without a second column, the call is text. */
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            value = {
                "{a:~}<tool_call|>\\n\"~}<tool_call|>; {\"a\": \"}<tool_call|>\\\\n\\\"\"}",
                "{ a: [1, {b c:None}], ~k~:\"v\\n\"}<tool_call|>; {\"a\": [1, {\"b c\": null}], \"k\": \"v\\n\"}",
                "{a:~~,b:~<|~}; {\"a\": \"\", \"b\": \"<|\"}",
                "{a:word}<tool_call|>;",
                "{a:1,}<tool_call|>;",
                "{a:[1}}<tool_call|>;",
                "{a:1<tool_call|>;",
                "{a:~open}<tool_call|>;"
            })
    void shouldReadGemmasArgumentsInAnyChunksOrReturnThemAsText(String written, String json) throws IOException {
        ChatRenderer renderer = FamilyFormat.GEMMA4.renderer();
        String output = "<|tool_call>call:f" + written.replace("~", GemmaArguments.QUOTE);
        for (List<String> chunks : List.of(List.of(output), List.of(output.split("")))) {
            StringBuilder read = new StringBuilder();
            CallScanner scanner =
                    new CallScanner(options(renderer), ReasoningTags.CHANNEL, 9, new CallScanner.Listener() {
                        @Override
                        public void text(String text) {
                            read.append(text);
                        }

                        @Override
                        public void call(String name, String arguments) {
                            read.append(name).append(arguments);
                        }
                    });

            chunks.forEach(scanner::accept);
            scanner.end(true);

            assertThat(read).hasToString(json == null ? output : "f" + json);
        }
    }
}
