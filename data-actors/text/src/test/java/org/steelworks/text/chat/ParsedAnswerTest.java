package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.steelworks.text.chat.ParsedAnswer.Call;

/** Tests calls with missing or repeated parts. The accepted forms are those of vLLM's Qwen3 and Hermes parsers. */
class ParsedAnswerTest {
    private static final JsonNode SCHEMA = new PythonLiteral(
                    "{'properties': {'port': {'type': 'string'}, 'at': {'type': 'integer'}}}")
            .read()
            .orElseThrow();
    private static final CallOptions XML = options(new CallFormat(
            "<tool_call>\n<function=",
            "",
            "\n</tool_call>",
            "\n</tool_call>\n<tool_call>\n<function=",
            CallFormat.Arguments.XML));
    private static final CallOptions JSON = options(CallFormat.PLAIN);

    private static final String OPEN = "<tool_call>\n";
    private static final String CLOSE = "\n</tool_call>";
    private static final String FUNCTION =
            "<function=tide>\n<parameter=port>\nOslo\n</parameter>\n<parameter=at>\n6\n</parameter>\n</function>";
    private static final String OBJECT = "{\"name\": \"tide\", \"arguments\": {\"port\": \"Oslo\", \"at\": 6}}";
    private static final String XML_CALL = OPEN + FUNCTION + CLOSE;
    private static final String JSON_CALL = OPEN + OBJECT + CLOSE;
    private static final Call CALL = new Call("tide", "{\"port\": \"Oslo\", \"at\": 6}");

    private static CallOptions options(CallFormat format) {
        return new CallOptions(List.of(format), Map.of("tide", SCHEMA));
    }

    /** Parses an answer, and checks that streams of it give the same parts. */
    private static ParsedAnswer parse(CallOptions options, String output, boolean isComplete) {
        ParsedAnswer whole = ParsedAnswer.of(output, ReasoningTags.ANGLE, false, options, isComplete);
        for (int size : List.of(1, 2, 3, 7, 19)) {
            assertThat(stream(options, output, isComplete, size)).as(output).isEqualTo(whole);
        }
        return whole;
    }

    private static ParsedAnswer stream(CallOptions options, String output, boolean isComplete, int size) {
        ReasoningScanner reasoning = new ReasoningScanner(ReasoningTags.ANGLE, false, options);
        List<ReasoningScanner.Parts> parts = new ArrayList<>();
        for (int at = 0; at < output.length(); at += size) {
            parts.add(reasoning.accept(output.substring(at, Math.min(output.length(), at + size))));
        }
        parts.add(reasoning.end(isComplete));
        assertThat(parts.stream()
                        .map(part -> part.block() + part.gap() + part.answer())
                        .collect(Collectors.joining()))
                .isEqualTo(output);
        StringBuilder content = new StringBuilder();
        List<Call> calls = new ArrayList<>();
        CallScanner scanner =
                new CallScanner(options, ReasoningTags.ANGLE, Integer.MAX_VALUE, new CallScanner.Listener() {
                    @Override
                    public void text(String text) {
                        content.append(text);
                    }

                    @Override
                    public void call(String name, String arguments) {
                        calls.add(new Call(name, arguments));
                    }
                });
        parts.forEach(part -> scanner.accept(part.answer()));
        scanner.end(isComplete);
        return new ParsedAnswer(
                parts.stream().map(ReasoningScanner.Parts::reasoning).collect(Collectors.joining()),
                content.toString(),
                calls);
    }

    private static void assertCalls(CallOptions options, String text, Call... calls) {
        assertThat(parse(options, "Wait.\n" + text, true)).isEqualTo(new ParsedAnswer("", "Wait.", List.of(calls)));
        assertThat(parse(options, "<think>\nHm.\n\n" + text + "\n", true))
                .isEqualTo(new ParsedAnswer("Hm.", "", List.of(calls)));
        assertThat(parse(options, "<think>Hm. " + text + "\n</think>No.", true))
                .isEqualTo(new ParsedAnswer("Hm. " + text, "No.", List.of()));
        assertThat(parse(options, "<think>Hm. " + text, false))
                .isEqualTo(new ParsedAnswer("Hm. " + text, "", List.of()));
    }

    private static void assertText(CallOptions options, String text, boolean isComplete) {
        assertThat(parse(options, text, isComplete)).isEqualTo(new ParsedAnswer("", text, List.of()));
        assertThat(parse(options, "<think>" + text, isComplete))
                .isEqualTo(new ParsedAnswer(text.strip(), "", List.of()));
    }

    @Test
    void shouldAcceptXmlCallsWithoutOuterTags() {
        List<String> forms = List.of(XML_CALL, FUNCTION + CLOSE, OPEN + FUNCTION, FUNCTION);
        for (String first : forms) {
            assertCalls(XML, first, CALL);
            forms.forEach(second -> assertCalls(XML, first + "\n" + second, CALL, CALL));
        }
    }

    @Test
    void shouldAcceptAJsonCallWithoutItsClosingTag() {
        assertCalls(JSON, OPEN + OBJECT, CALL);
        assertCalls(JSON, JSON_CALL + "\n" + OPEN + OBJECT, CALL, CALL);
        assertText(JSON, OBJECT + CLOSE, true);
    }

    @Test
    void shouldEndAValueAtTheNextParameter() {
        assertCalls(XML, XML_CALL.replaceFirst("</parameter>\n", ""), CALL);
        assertCalls(XML, XML_CALL.replaceFirst("\n</parameter>\n", ""), CALL);
        assertCalls(XML, XML_CALL.replaceFirst("</parameter>", "").replace("\n", ""), CALL);
        assertCalls(
                XML,
                XML_CALL.replace("Oslo", "a <parameter=at> b"),
                new Call("tide", CALL.arguments().replace("Oslo", "a <parameter=at> b")));
    }

    @Test
    void shouldTakeTheLastValueOfARepeatedParameter() {
        assertCalls(XML, XML_CALL.replace("tide>", "tide>\n<parameter=port>\nBergen\n</parameter>"), CALL);
        assertCalls(JSON, JSON_CALL.replace("{\"port\"", "{\"port\": \"Bergen\", \"port\""), CALL);
    }

    @Test
    void shouldKeepTextThatOnlyResemblesACall() {
        for (String text : List.of(
                "Write " + FUNCTION + " to ask.",
                "```\n" + FUNCTION + "\n" + FUNCTION + "\n```",
                FUNCTION.replace("tide", "ebb"),
                "It starts with <function=tide>",
                OPEN + FUNCTION.replace("</function>", ""))) {
            assertText(XML, text, true);
        }
        String twoBroken = XML_CALL.replace("6\n</parameter>", "6") + XML_CALL;
        assertThat(parse(XML, twoBroken, true)).isEqualTo(new ParsedAnswer("", twoBroken, List.of()));
    }

    @Test
    void shouldGiveNoCallThatTheLimitCutsOff() {
        for (int end = 1; end < XML_CALL.length(); end++) {
            assertText(XML, XML_CALL.substring(0, end), false);
        }
        for (int end = 1; end < JSON_CALL.length(); end++) {
            assertText(JSON, JSON_CALL.substring(0, end), false);
        }
    }

    @Test
    void shouldFindACallAfterAMentionOrADraft() {
        for (String mention : List.of("Use <function=tide> now.", "Use <function=tide><parameter=at> now.")) {
            assertThat(parse(XML, mention + XML_CALL, true)).isEqualTo(new ParsedAnswer("", mention, List.of(CALL)));
        }
        for (String draft : List.of(XML_CALL + " No.", OPEN + "<function=tide>\n<parameter=at>\nNo.", "A <think>.")) {
            assertThat(parse(XML, "<think>" + draft + "\n" + XML_CALL, true))
                    .isEqualTo(new ParsedAnswer(draft, "", List.of(CALL)));
        }
        for (String draft : List.of(JSON_CALL + " No.", OPEN + "{\"name\": no.", OPEN + "{\"name\": \"no.")) {
            assertThat(parse(JSON, "<think>" + draft + " \n" + JSON_CALL, true))
                    .isEqualTo(new ParsedAnswer(draft, "", List.of(CALL)));
        }
    }

    @Test
    void shouldLoseNothingOfRandomAnswers() {
        List<String> words = List.of(
                OPEN,
                CLOSE,
                FUNCTION,
                OBJECT,
                "<function=tide>",
                "<parameter=at>",
                "</parameter>",
                "</function>",
                "<think>",
                "</think>",
                "{",
                "\"",
                "<",
                "\n",
                " ",
                "tide");
        long seed = Long.getLong("steel.seed", 7);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (int i = 0; i < 3000; i++) {
            String output = (random.nextBoolean() ? "<think>" : "")
                    + random.ints(random.nextInt(9), 0, words.size())
                            .mapToObj(words::get)
                            .collect(Collectors.joining());

            ParsedAnswer answer = parse(random.nextBoolean() ? XML : JSON, output, random.nextBoolean());

            if (answer.calls().isEmpty()) {
                assertThat(new Reasoning(answer.reasoning(), answer.content()))
                        .as(output)
                        .isEqualTo(Reasoning.split(output, false));
            }
        }
    }

    /** A scan that reads its buffer again at each character or tag reads over 10^10 characters for each of these. */
    @Test
    void shouldReadLongRepetitions() {
        String space = " ".repeat(200_000);
        String tags = "</function>".repeat(50_000);

        assertThat(stream(XML, space + "<think>Hm." + space + OPEN + space + FUNCTION + space + CLOSE, true, 1))
                .isEqualTo(new ParsedAnswer("Hm.", "", List.of(CALL)));
        assertThat(stream(XML, XML_CALL.replace("Oslo", tags), true, 1).calls())
                .containsExactly(new Call("tide", CALL.arguments().replace("Oslo", tags)));
        assertThat(stream(XML, "<think>" + "<function=tide><parameter=at>".repeat(30_000) + XML_CALL, true, 1)
                        .calls())
                .containsExactly(CALL);
    }
}
