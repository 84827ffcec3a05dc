package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.node.http.OpenApiContract;

/**
 * Tests the parsing of reasoning and tool calls, using real servers with scripted models. In JSON literals, single
 * quotes stand for double quotes.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReasoningAndCallsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final OpenApiContract CONTRACT = new OpenApiContract("/org/steelworks/ops/serve/page/openapi.json");
    private static final String CHAT = "/v1/chat/completions";
    private static final String ASK = "{'role':'user','content':'hi'}";
    private static final String TOOLS = ",'tools':[{'type':'function','function':{'name':'f','strict':false,"
            + "'parameters':{'properties':{'a':{'enum':[7,8]}},'required':['a']}}}]";
    private static final String STRICT = TOOLS.replace("false", "true");
    private static final String REQUIRED = TOOLS + ",'tool_choice':'required'";
    private static final String AS_JSON = ",'response_format':{'type':'json_object'}";

    private static final String TAGGED = "<call>{{ c.function | tojson }}</call>";
    private static final String BARE = "{{ raise_exception('one call') if not loop.first }}{{ c.function | tojson }}";
    private static final String NINE = "{{ raise_exception('bad id') if c.id | length != 9 }}";
    private static final String SWITCH = "{{ '<think></think>\\n' if enable_thinking is false }}";
    private static final String CALL = "{'name': 'f', 'arguments': {'a': 7}}";
    private static final String WRONG_CALL = CALL.replace('7', '1');
    private static final String DRAFT = "Maybe <call>" + WRONG_CALL + "</call> or not.";
    private static final String SEVEN = "f{'a': 7}";

    private final HttpClient client = HttpClient.newHttpClient();
    private final List<String> models = new ArrayList<>();
    private Path folder;
    private Serving inline;
    private Serving separate;

    private record Reply(String reasoning, String content, String calls, String reason) {}

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        folder = temporary;
        String thought = "\n" + DRAFT + "\n";
        model("added", TAGGED, SWITCH, Set.of(), "<think>", thought, "</think>", "\n\n", "{'b': 1}");
        model(
                "special",
                TAGGED,
                SWITCH,
                Set.of("<think>", "</think>"),
                "<think>",
                thought,
                "</think>",
                "\n\n",
                "{'b': 1}");
        model("spelled", TAGGED, SWITCH, Set.of(), "<th", "ink>" + thought + "</", "think", ">\n", "\n{'b': 1}");
        model("opened", TAGGED, "{{ '<think>\\n' }}", Set.of(), DRAFT, "</think>", "{'b': 1}");
        model("calls", TAGGED, SWITCH, Set.of(), "<think>", DRAFT, "</think>", "\n\n", "<call>", CALL, "</call>");
        model("bareCalls", BARE, SWITCH, Set.of(), "<think>", DRAFT, "</think>", "\n\n", CALL);
        model("wrong", BARE, SWITCH, Set.of(), "<think>", DRAFT, "</think>", WRONG_CALL);
        model("unclosed", TAGGED, SWITCH, Set.of(), "<think>", DRAFT);
        model("python", BARE, "", Set.of("<|python_tag|>"), "<|python_tag|>", CALL);
        model(
                "list",
                NINE + "{{ '[CALLS] [' if loop.first }}"
                        + "{{ {'name': c.function.name, 'arguments': c.function.arguments, 'id': c.id} | tojson }}"
                        + "{{ ']' if loop.last else ', ' }}",
                "",
                Set.of("[CALLS]"),
                "[CALLS]",
                " [" + CALL,
                ", {'name': 'f', 'arguments': {'a': 8}, 'id': 'abcDEF123'}]");
        model(
                "named",
                NINE + "[CALLS]{{ c.function.name }}[CALL_ID]{{ c.id }}[ARGS]{{ c.function.arguments | tojson }}",
                "",
                Set.of("[ARGS]"),
                "[CALLS]f",
                "[ARGS]",
                "{'a': 7}",
                "[CALLS]f[CALL_ID]abcDEF123[ARGS]{'a': 8}");
        model(
                "fenced",
                "{% if m.content is none %}{{ '<calls>' if loop.first else '\\n' }}<one>{{ c.function.name"
                        + " + '\\n```json\\n' + c.function.arguments + '\\n```' }}</one>{{ '</calls>' if loop.last }}{% endif %}",
                "",
                Set.of("<calls>", "</calls>"),
                "<calls>",
                "<one>f\n```json\n{'a': 7}\n```</one>",
                "\n<one>f\n```json\n{'a': 8}\n```</one>",
                "</calls>");
        inline = serve(ReasoningOutput.INLINE);
        separate = serve(ReasoningOutput.SEPARATE);
    }

    private void model(String name, String call, String prompt, Set<String> special, String... pieces)
            throws IOException {
        String template = "{{ tools | tojson if tools }}{% for m in messages %}{{ m.role }}:{{ m.reasoning_content }}"
                + "{{ m.tool_call_id }}{{ m.content or '' }}{% for c in m.tool_calls %}" + call
                + "{% endfor %}<|im_end|>{% endfor %}{% if add_generation_prompt %}assistant:" + prompt + "{% endif %}";
        List<String> answer =
                Stream.of(pieces).map(piece -> piece.replace('\'', '"')).toList();
        models.add(ScriptedModel.write(folder.resolve(name), template, special, answer)
                .toString());
    }

    private Serving serve(ReasoningOutput output) {
        return Serving.start(new Serving.Options(
                models,
                null,
                "127.0.0.1",
                0,
                Optional.empty(),
                Optional.empty(),
                ModelDevice.cpu(1),
                1L << 32,
                1,
                16,
                List.of(),
                output,
                null));
    }

    @AfterAll
    void stop() {
        inline.close();
        separate.close();
    }

    private String post(Serving server, String model, String messages, String fields) throws Exception {
        String body = "{'model':'" + model + "','temperature':0,'messages':[" + messages + "]" + fields + "}";
        HttpResponse<String> response = client.send(
                HttpRequest.newBuilder(URI.create(server.url() + CHAT))
                        .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        String type = response.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        assertThat(CONTRACT.violations("POST", CHAT, 200, type, response.body()))
                .isEmpty();
        return response.body();
    }

    /** Returns the reply, and checks that the streaming and non-streaming responses agree. */
    private Reply ask(Serving server, String model, String fields) throws Exception {
        List<JsonNode> events = new ArrayList<>();
        for (String line :
                post(server, model, ASK, fields + ",'stream':true").lines().toList()) {
            if (line.startsWith("data: {")) {
                events.add(JSON.readTree(line.substring("data: ".length())));
            }
        }
        Reply whole = reply(List.of(JSON.readTree(post(server, model, ASK, fields))));
        assertThat(reply(events)).isEqualTo(whole);
        return whole;
    }

    private static Reply reply(List<JsonNode> bodies) {
        StringBuilder calls = new StringBuilder();
        bodies.stream().flatMap(body -> body.findValues("function").stream()).forEach(call -> calls.append(
                        joined(List.of(call), "name"))
                .append(joined(List.of(call), "arguments")));
        return new Reply(
                joined(bodies, "reasoning_content"),
                joined(bodies, "content"),
                calls.toString(),
                joined(bodies, "finish_reason"));
    }

    private static String joined(List<JsonNode> bodies, String field) {
        StringBuilder text = new StringBuilder();
        bodies.stream()
                .flatMap(body -> body.findValues(field).stream())
                .filter(JsonNode::isTextual)
                .forEach(value -> text.append(value.textValue()));
        return text.toString().replace('"', '\'');
    }

    private int promptTokens(String messages, String fields) throws Exception {
        return JSON.readTree(post(inline, "added", messages, fields))
                .at("/usage/prompt_tokens")
                .asInt();
    }

    @ParameterizedTest
    @ValueSource(strings = {"added", "special", "spelled", "opened", "unclosed"})
    void shouldNeverCallFromInsideTheReasoning(String model) throws Exception {
        Reply plain = ask(inline, model, "");

        assertThat(plain.content()).contains(DRAFT);
        assertThat(plain.reasoning()).isEmpty();
        assertThat(ask(inline, model, TOOLS)).isEqualTo(plain);
        assertThat(ask(inline, model, STRICT)).isEqualTo(plain);
    }

    @ParameterizedTest
    @ValueSource(strings = {"added", "special", "spelled", "opened"})
    void shouldSeparateTheReasoningOnRequestAndBeforeJson(String model) throws Exception {
        Reply expected = new Reply(DRAFT, "{'b': 1}", "", "stop");

        assertThat(ask(separate, model, "")).isEqualTo(expected);
        assertThat(ask(separate, model, TOOLS)).isEqualTo(expected);
        assertThat(ask(inline, model, AS_JSON)).isEqualTo(expected);
        assertThat(ask(inline, model, ",'response_format':{'type':'json_object','schema':{'const':5}}"))
                .extracting(Reply::reasoning, Reply::content)
                .containsExactly(DRAFT, "5");
    }

    @ParameterizedTest
    @ValueSource(strings = {"calls", "bareCalls"})
    void shouldCallAfterTheReasoning(String model) throws Exception {
        assertThat(ask(inline, model, STRICT))
                .isEqualTo(new Reply("", "<think>" + DRAFT + "</think>", SEVEN, "tool_calls"));
        assertThat(ask(inline, model, REQUIRED)).isEqualTo(new Reply(DRAFT, "", SEVEN, "tool_calls"));
    }

    @Test
    void shouldNotEscapeAConstraintThroughTheReasoning() throws Exception {
        assertThat(ask(inline, "wrong", TOOLS).calls()).isEqualTo("f{'a': 1}");
        assertThat(ask(inline, "wrong", STRICT + ",'max_tokens':5").calls()).isEmpty();
        assertThat(ask(inline, "unclosed", AS_JSON + ",'max_tokens':5").reason())
                .isEqualTo("length");
        assertThat(ask(inline, "added", AS_JSON + ",'enable_thinking':false,'max_tokens':1")
                        .content())
                .startsWith("{");
    }

    @Test
    void shouldApplyStopStringsAndLogProbsOnlyToTheContent() throws Exception {
        assertThat(ask(separate, "added", ",'stop':[' or',': 1']")).isEqualTo(new Reply(DRAFT, "{'b'", "", "stop"));
        assertThat(ask(inline, "added", TOOLS + ",'stop':' not.'"))
                .isEqualTo(new Reply("", "<think>\n" + DRAFT.replace(" not.", ""), "", "stop"));
        assertThat(JSON.readTree(post(separate, "added", ASK, ",'logprobs':true"))
                        .findValuesAsText("token"))
                .containsExactly("{\"b\": 1}", "<|im_end|>");
    }

    @Test
    void shouldReturnReasoningThatTheLengthLimitCutsOff() throws Exception {
        assertThat(ask(separate, "added", TOOLS + ",'max_tokens':2")).isEqualTo(new Reply(DRAFT, "", "", "length"));
    }

    @Test
    void shouldGiveReasoningAndIdsOfARequestToTheTemplate() throws Exception {
        String messages = ASK + ",{'role':'assistant','KEY':'abc'},{'role':'tool','ID':'wxyz'}";
        int without = promptTokens(messages, "");

        // the tokenizer has one token for each of these letters
        assertThat(promptTokens(messages.replace("KEY", "reasoning_content"), ""))
                .isEqualTo(without + 3);
        assertThat(promptTokens(messages.replace("KEY", "reasoning"), "")).isEqualTo(without + 3);
        assertThat(promptTokens(messages.replace("ID", "tool_call_id"), "")).isEqualTo(without + 4);
    }

    @Test
    void shouldThinkForAnyReasoningEffort() throws Exception {
        assertThat(promptTokens(ASK, ",'reasoning_effort':'low'"))
                .isEqualTo(promptTokens(ASK, ""))
                .isLessThan(promptTokens(ASK, ",'reasoning_effort':'none'"));
        assertThat(ask(separate, "opened", ",'reasoning_effort':'high'").reasoning())
                .isEqualTo(DRAFT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"list", "named", "fenced", "python"})
    void shouldParseCallsAndAcceptThemBack(String model) throws Exception {
        Reply all = new Reply("", "", model.equals("python") ? SEVEN : SEVEN + "f{'a': 8}", "tool_calls");
        Reply one = new Reply("", "", SEVEN, "tool_calls");

        assertThat(ask(inline, model, TOOLS)).isEqualTo(all);
        assertThat(ask(inline, model, STRICT)).isEqualTo(all);
        assertThat(ask(inline, model, REQUIRED + ",'parallel_tool_calls':true")).isEqualTo(all);
        assertThat(ask(inline, model, REQUIRED)).isEqualTo(one);
        assertThat(ask(inline, model, TOOLS + ",'parallel_tool_calls':false")).isEqualTo(one);

        JsonNode message = JSON.readTree(post(inline, model, ASK, TOOLS)).at("/choices/0/message");
        String id = message.at("/tool_calls/0/id").asText();
        String history = ASK + "," + message + ",{'role':'tool','content':'ok','tool_call_id':'" + id + "'}";
        assertThat(id).matches(Set.of("list", "named").contains(model) ? "[a-z0-9]{9}" : "call_\\w+");
        assertThat(post(inline, model, history, TOOLS)).contains("tool_calls");
        assertThat(post(inline, model, history.replace(id, "toolu_01-of-another-server"), TOOLS))
                .contains("tool_calls");
    }
}
