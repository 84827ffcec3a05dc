package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.text.chat.sample.SampleRule;
import org.steelworks.text.chat.sample.TextCoverage;
import org.steelworks.text.chat.sample.TextSample;

/**
 * Gives one conversation in OpenAI's form to templates that expect other forms. {@code tools/make_chat_cases.py} records
 * what transformers renders from each template's own form.
 */
class MessageLayoutTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final ChatMessage QUESTION = new ChatMessage("user", "Thanks");
    private static JsonNode cases;

    @BeforeAll
    static void read() throws IOException {
        cases = JSON.readTree(MessageLayoutTest.class.getResource("/chat/cases.json"));
    }

    static List<Named<JsonNode>> layouts() {
        List<Named<JsonNode>> layouts = new ArrayList<>();
        cases.get("layouts")
                .forEach(layout -> layouts.add(Named.of(layout.get("name").asText(), layout)));
        return layouts;
    }

    private static Set<String> tokens(JsonNode layout) {
        Set<String> tokens = new HashSet<>(Set.of("<|end|>"));
        layout.get("tokens").forEach(token -> tokens.add(token.asText()));
        return tokens;
    }

    private static ChatRenderer renderer(JsonNode layout) {
        return new ChatRenderer(ModelTemplate.of(layout.get("template").asText(), Map.of()), tokens(layout), Set.of());
    }

    private static ChatRequest request(int length) {
        List<ToolCall> calls = new ArrayList<>();
        cases.get("calls").forEach(call -> calls.add(new ToolCall("tide", call.get("arguments"))));
        List<ChatMessage> messages = List.of(
                new ChatMessage("system", " Be brief. "),
                QUESTION,
                new ChatMessage("assistant", "", calls).withReasoning("Hm."),
                new ChatMessage("tool", "Six."));
        return new ChatRequest(messages.subList(0, length), cases.get("tools"), Map.of());
    }

    @ParameterizedTest
    @MethodSource("layouts")
    void shouldTrainOnTheModelsOwnFormat(JsonNode layout) {
        ChatRenderer renderer = renderer(layout);
        ChatRequest request = renderer.adapt(request(3));

        TextSample sample = new SampleRule(renderer).firstSample(request, List.of(2));

        assertThat(sample.text()).hasToString(layout.at("/answered/text").asText());
        assertThat(sample.targets())
                .containsExactly(new TextSample.Span(
                        2,
                        layout.at("/prompt/text").asText().length(),
                        sample.text().length()));
        assertThat(renderer.tokens()
                        .templateTokensIn(sample.text(), 0, sample.text().length()))
                .extracting(MatchResult::group)
                .containsAll(tokens(layout));
        TextCoverage coverage = new TextCoverage(request);
        coverage.add(sample.text());
        assertThat(coverage.omitted()).isEmpty();
        assertThat(coverage.omitsTools()).isFalse();
    }

    @ParameterizedTest
    @MethodSource("layouts")
    void shouldLetOtherProgramsRenderWhatWasTrained(JsonNode layout) {
        assertRendersAlone(renderer(layout), layout.get("template").asText());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}<|im_end|>\n{% endfor %}"
                        + "{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}",
                "{% if messages[0].role != 'system' %}<|im_start|>system\nYou're BODY.<|im_end|>\n{% endif %}"
                        + "{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}<|im_end|>\n{% endfor %}"
                        + "{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}",
                "{% for m in messages %}{{ raise_exception('role') if m.role == 'tool' }}[{{ m.role }}]{{ m.content }}<|end|>{% endfor %}"
            })
    void shouldLetOtherProgramsRenderToolsThatATemplateLacks(String template) {
        assertRendersAlone(
                new ChatRenderer(ModelTemplate.of(template, Map.of()), Set.of("<|end|>"), Set.of()), template);
    }

    /** The exported template gets OpenAI's form, as in transformers and llama.cpp. */
    private static void assertRendersAlone(ChatRenderer renderer, String template) {
        ModelTemplate exported = ModelTemplate.of(renderer.toolPrelude() + template, Map.of());
        List<ChatMessage> all = new ArrayList<>(request(4).messages());
        all.set(2, all.get(2).withReasoning("").withContent("I look."));
        all.addAll(List.of(new ChatMessage("tool", "Seven."), new ChatMessage("assistant", "At six."), QUESTION));
        for (ChatRequest request : List.of(
                new ChatRequest(all.subList(0, 2)),
                new ChatRequest(all.subList(1, all.size()), cases.get("tools"), Map.of()),
                new ChatRequest(all.subList(0, 5), cases.get("tools"), Map.of()))) {
            assertThat(exported.render(request, true, ModelTemplate.FIXED_DATE))
                    .hasToString(
                            renderer.prompt(request, ModelTemplate.FIXED_DATE).toString());
        }
    }

    @ParameterizedTest
    @MethodSource("layouts")
    void shouldPromptWithEarlierCallsAndResults(JsonNode layout) {
        String expected = layout.at("/continued/text").asText();
        // A prompt has earlier reasoning only if the template has a place for it.
        if (!layout.get("template").asText().matches("(?s).*(thinking|reasoning_content).*")) {
            expected = expected.replace("<think>\nHm.\n</think>\n\n", "");
        }

        assertThat(renderer(layout).prompt(request(4), ModelTemplate.FIXED_DATE))
                .hasToString(expected);
    }

    @ParameterizedTest
    @MethodSource("layouts")
    void shouldReadTheReasoningAndCallsOfAnAnswer(JsonNode layout) throws IOException {
        ChatRenderer renderer = renderer(layout);
        String prompt = layout.at("/prompt/text").asText();
        String output =
                layout.at("/answered/text").asText().substring(prompt.length()).replace("<|end|>", "");
        List<String> parts = new ArrayList<>();
        CallScanner scanner = new CallScanner(
                new CallOptions(
                        renderer.toolSupport().formats(), Map.of("tide", cases.at("/tools/0/function/parameters"))),
                renderer.reasoningTags(),
                9,
                new CallScanner.Listener() {
                    @Override
                    public void text(String text) {
                        parts.add(text);
                    }

                    @Override
                    public void call(String name, String arguments) {
                        parts.add(arguments);
                    }
                });

        Reasoning reasoning = Reasoning.split(output, Reasoning.endsWithOpenTag(prompt), renderer.reasoningTags());
        scanner.accept(reasoning.answer());
        scanner.end(true);

        assertThat(reasoning.text()).isEqualTo("Hm.");
        assertThat(JSON.readTree(parts.toString()))
                .containsExactlyElementsOf(cases.get("calls").findValues("arguments"));
    }

    @Test
    void shouldWriteABlockInEitherTagsWithTheModelsTokens() {
        ChatRenderer renderer = new ChatRenderer(
                ModelTemplate.of("{% for m in messages %}{{ m.content }}<|end|>{% endfor %}", Map.of()),
                Set.of("<|end|>", "[THINK]", "[/THINK]"),
                Set.of());
        for (String answer : List.of("<think>\nHm.\n</think>\n\nSix.", "[THINK]Hm.[/THINK]Six.")) {
            ChatRequest request = new ChatRequest(List.of(QUESTION, new ChatMessage("assistant", answer)));

            assertThat(renderer.tokens().split(renderer.prompt(request, ModelTemplate.FIXED_DATE)))
                    .containsExactly(
                            new SpecialTokenMatcher.Piece(false, "Thanks<|end|>[THINK]Hm.[/THINK]Six.<|end|>"));
        }
    }
}
