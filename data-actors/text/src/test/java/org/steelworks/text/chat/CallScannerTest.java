package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CallScannerTest {
    private static final String CALL = "<tool_call>\n{\"name\": \"tide\", \"arguments\": {\"at\": 1.50}}\n</tool_call>";
    private static final String PARSED_CALL = "[tide {\"at\": 1.50}]";
    private static final CallFormat UNTAGGED_FORMAT = new CallFormat("{\"name\": ", ", \"parameters\": ", "}", "");

    private static final CallFormat XML = new CallFormat(
            "<tool_call>\n<function=",
            "",
            "\n</tool_call>",
            "\n</tool_call>\n<tool_call>\n<function=",
            CallFormat.Arguments.XML);
    private static final CallFormat PYTHON =
            new CallFormat("<calls>[", "", "]</calls>", ", ", CallFormat.Arguments.PYTHON);
    private static final JsonNode SCHEMA = new PythonLiteral(
                    "{'$defs': {'code': {'enum': ['1', '2']}}, 'properties': {'port': {'type': 'string'}, 'at': {'type': 'number'},"
                            + " 'code': {'$ref': '#/$defs/code'}, 'note': {'anyOf': [{'type': 'string'}, {'type': 'null'}]}, 'high': {'type': ['boolean']}}}")
            .read()
            .orElseThrow();

    private static String xml(String... namesAndValues) {
        StringBuilder call = new StringBuilder("<tool_call>\n<function=tide>\n");
        for (int i = 0; i < namesAndValues.length; i += 2) {
            call.append("<parameter=" + namesAndValues[i] + ">\n" + namesAndValues[i + 1] + "\n</parameter>\n");
        }
        return call + "</function>\n</tool_call>";
    }

    /** Scans an answer with every chunk size, checks that the results agree, and returns the result. */
    private static String scan(CallFormat format, int maxCalls, String answer) {
        Set<String> results = new HashSet<>();
        for (int chunkSize = 1; chunkSize <= answer.length(); chunkSize++) {
            results.add(scan(format, maxCalls, SCHEMA, answer, chunkSize));
        }
        assertThat(results).hasSize(1);
        return results.iterator().next();
    }

    private static String scan(CallFormat format, int maxCalls, JsonNode schema, String answer, int chunkSize) {
        StringBuilder parts = new StringBuilder();
        CallScanner scanner = new CallScanner(
                new CallOptions(List.of(format), Map.of("tide", schema)),
                ReasoningTags.ANGLE,
                maxCalls,
                new CallScanner.Listener() {
                    @Override
                    public void text(String text) {
                        parts.append(text);
                    }

                    @Override
                    public void call(String name, String arguments) {
                        parts.append('[')
                                .append(name)
                                .append(' ')
                                .append(arguments)
                                .append(']');
                    }
                });
        for (int offset = 0; offset < answer.length(); offset += chunkSize) {
            scanner.accept(answer.substring(offset, Math.min(answer.length(), offset + chunkSize)));
        }
        scanner.end(true);
        return parts.toString();
    }

    @Test
    void shouldSeparateCallsFromText() {
        assertThat(scan(CallFormat.PLAIN, 9, "If a <b, <" + CALL + "\n" + CALL + "\n"))
                .isEqualTo("If a <b, <" + PARSED_CALL + PARSED_CALL);
        assertThat(scan(CallFormat.PLAIN, 1, "Wait.\n" + CALL + "\n" + CALL)).isEqualTo("Wait." + PARSED_CALL);
    }

    @Test
    void shouldTypeXmlArgumentsByTheSchema() {
        assertThat(scan(
                        XML,
                        9,
                        "Wait.\n\n" + xml("port", "42", "at", "1.50", "code", "2", "high", "True") + "\n" + xml()))
                .isEqualTo("Wait.[tide {\"port\": \"42\", \"at\": 1.50, \"code\": \"2\", \"high\": true}][tide {}]");
        assertThat(scan(XML, 9, xml("note", "None", "at", "noon", "other", "[1, {\"a\": null}]", "port", "")))
                .isEqualTo("[tide {\"note\": null, \"at\": \"noon\", \"other\": [1, {\"a\": null}], \"port\": \"\"}]");
        assertThat(scan(XML, 9, xml("note", "  \"a\" </function> </parameter> b\n")))
                .isEqualTo("[tide {\"note\": \"  \\\"a\\\" </function> </parameter> b\\n\"}]");
    }

    @Test
    void shouldReadPythonCalls() {
        assertThat(scan(PYTHON, 9, "<calls>[tide(port='St John's (N)', at=-1.50,), tide()]</calls>Done."))
                .isEqualTo("[tide {\"port\": \"St John's (N)\", \"at\": -1.50}][tide {}]Done.");
        assertThat(scan(PYTHON, 9, "<calls>[tide(a=[True, null, (1, 2)], b={'c': \"\\u00e9\\n\\d)\"})]</calls>"))
                .isEqualTo("[tide {\"a\": [true, null, [1, 2]], \"b\": {\"c\": \"é\\n\\\\d)\"}}]");
    }

    @Test
    void shouldKeepUnescapedQuotesInsideAPythonString() {
        assertThat(scan(PYTHON, 9, "<calls>[tide(port='print('a')', note='x = ['b', 'c']')]</calls>"))
                .isEqualTo("[tide {\"port\": \"print('a')\", \"note\": \"x = ['b', 'c']\"}]");
    }

    /** A scan that parses the call again at each bracket reads 10^11 characters here. */
    @Test
    void shouldReadAPythonStringFullOfBrackets() {
        String code = "f()".repeat(250_000);

        assertThat(scan(PYTHON, 9, SCHEMA, "<calls>[tide(port=\"" + code + "\")]</calls>", 1))
                .isEqualTo("[tide {\"port\": \"" + code + "\"}]");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'additionalProperties': {'type': 'string'}}",
                "{'$ref': '#/$defs/a', '$defs': {'a': {'properties': {'at': {'type': 'string'}}}}}",
                "{'allOf': [{'required': ['at']}, {'properties': {'at': {'type': 'string'}}}]}",
                "{'properties': {'at': {'type': ['string', 'integer']}}}"
            })
    void shouldKeepAnXmlValueAStringWhereverTheSchemaSaysSo(String schema) throws IOException {
        assertThat(scan(XML, 9, new ObjectMapper().readTree(schema.replace('\'', '"')), xml("at", "1.5"), 1))
                .isEqualTo("[tide {\"at\": \"1.5\"}]");
    }

    @Test
    void shouldReturnMalformedXmlAndPythonCallsAsText() {
        for (String answer : List.of(
                xml("at", "1").replace("tide", "tides"),
                xml("at", "1").replace("</parameter>", ""),
                xml("at", "1").replace("</tool_call>", "</tool_"),
                xml().replace("</function>", "words</function>"))) {
            assertThat(scan(XML, 9, answer)).isEqualTo(answer);
        }
        for (String call : List.of(
                "tide(1)",
                "tide(at=x)",
                "tide(at=1 b=2)",
                "tide(at=1, at=2)",
                "tide(at=\"1)",
                "ebb()",
                "tide(at=" + "[".repeat(101) + ")")) {
            String answer = "<calls>[" + call + "]</calls>";
            assertThat(scan(PYTHON, 9, answer)).isEqualTo(answer);
        }
        assertThat(scan(PYTHON, 9, "<calls>[tide(1)]</calls><calls>[tide()]</calls>"))
                .isEqualTo("<calls>[tide(1)]</calls>[tide {}]");
    }

    @Test
    void shouldAcceptMissingAndQuotedArguments() {
        for (String rest : List.of("", ", \"arguments\": null", ", \"arguments\": \"{}\"")) {
            assertThat(scan(CallFormat.PLAIN, 9, "<tool_call>{\"name\": \"tide\"" + rest + "}</tool_call>"))
                    .isEqualTo("[tide {}]");
        }
        assertThat(scan(UNTAGGED_FORMAT, 9, "{\"name\": \"tide\", \"at\": 1}"))
                .isEqualTo("{\"name\": \"tide\", \"at\": 1}");
    }

    @Test
    void shouldIgnoreToolCallsInsideAMidAnswerThinkBlock() {
        String draft = "Well. <think>" + CALL + "</think>";

        assertThat(scan(CallFormat.PLAIN, 9, draft + CALL)).isEqualTo(draft + PARSED_CALL);
        assertThat(scan(CallFormat.PLAIN, 9, "About <think>:" + CALL)).isEqualTo("About <think>:" + PARSED_CALL);
        assertThat(scan(CallFormat.PLAIN, 9, CALL.replace("1.50", "\"<think>\"")))
                .isEqualTo("[tide {\"at\": \"<think>\"}]");
    }

    @Test
    void shouldReadAListWithAnyWhiteSpace() {
        CallFormat list = new CallFormat("[CALLS][{\"name\": ", ", \"arguments\": ", "}]", "}, {\"name\": ");
        String call = "{\"arguments\": {\"at\": 1.50}, \"name\": \"tide\"}";

        assertThat(scan(list, 9, "See [1]. [CALLS] [\n" + call + "," + call + "\n]\nDone."))
                .isEqualTo("See [1]." + PARSED_CALL + PARSED_CALL + "\n\nDone.");
        assertThat(scan(list, 9, "[CALLS][" + call + ", {\"na")).isEqualTo(PARSED_CALL + ", {\"na");
    }

    @Test
    void shouldReadCallsAfterThePythonTagAndHideIt() {
        String call = "{\"type\": \"function\", \"name\": \"tide\", \"parameters\": {\"at\": 1.50}}";

        assertThat(scan(UNTAGGED_FORMAT.withPythonTagPrefix(), 9, "Wait.<|python_tag|>" + call + "; " + call))
                .isEqualTo("Wait." + PARSED_CALL + PARSED_CALL);
        assertThat(scan(UNTAGGED_FORMAT.withPythonTagPrefix(), 9, "<|python_tag|>print(1)"))
                .isEqualTo("print(1)");
    }

    @Test
    void shouldNotEndACallInsideAString() {
        assertThat(scan(CallFormat.PLAIN, 9, CALL.replace("1.50", "\"\\\"}}</tool_call>\\\\\"")))
                .isEqualTo("[tide {\"at\": \"\\\"}}</tool_call>\\\\\"}]");
    }

    @Test
    void shouldReturnAMalformedCallAsText() {
        for (String answer : List.of(
                " plain text \n",
                "ends with <tool_",
                CALL.replace("tide", "unknown"),
                CALL.replace("1.50", "one"),
                CALL.replace("1.50", "\"open"),
                CALL.replace("}}", "}} {}"),
                CALL.replace("{\"at\": 1.50}", "[]"),
                CALL.replace("</tool_call>", "words"),
                "<tool_call></tool_call>")) {
            assertThat(scan(CallFormat.PLAIN, 9, answer)).isEqualTo(answer);
        }
    }

    @Test
    void shouldFindACallWithoutTagsOnlyAtTheStart() {
        String call = "{\"name\": \"tide\", \"parameters\": {\"at\": 1.50}}";

        assertThat(scan(UNTAGGED_FORMAT, 9, call)).isEqualTo(PARSED_CALL);
        assertThat(scan(UNTAGGED_FORMAT, 9, "Write " + call)).isEqualTo("Write " + call);
        assertThat(scan(UNTAGGED_FORMAT, 9, "{\"other\": 1} and")).isEqualTo("{\"other\": 1} and");
    }
}
