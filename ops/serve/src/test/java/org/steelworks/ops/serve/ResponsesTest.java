package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.testkit.OpenApiContract;

/** Tests {@code /v1/responses} on a {@link ScriptedServer}. In JSON literals, single quotes stand for double quotes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ResponsesTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final OpenApiContract CONTRACT = new OpenApiContract("/org/steelworks/ops/serve/page/openapi.json");
    private static final String PATH = "/v1/responses";
    private static final String FUNCTION =
            "'name':'tide','parameters':{'properties':{'port':{'enum':['Oslo','Bergen']}},'required':['port']}";
    private static final String TOOLS = "'tools':[{'type':'function'," + FUNCTION + "}]";
    private static final String FORMAT = "'text':{'format':{'type':'json_schema','name':'a','strict':true,'schema':";

    private final HttpClient client = HttpClient.newHttpClient();
    private Serving serving;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        serving = ScriptedServer.start(folder);
    }

    @AfterAll
    void stop() {
        serving.close();
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(serving.url() + path))
                .header("Authorization", "Bearer " + ScriptedServer.API_KEY);
    }

    private String send(int status, HttpRequest request) throws Exception {
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        String type = response.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        assertThat(CONTRACT.violations(request.method(), request.uri().getPath(), status, type, response.body()))
                .isEmpty();
        return response.body();
    }

    private String post(String path, int status, String fields) throws Exception {
        return send(
                status,
                request(path)
                        .POST(HttpRequest.BodyPublishers.ofString(
                                "{\"temperature\":0," + fields.replace('\'', '"') + "}"))
                        .build());
    }

    private List<JsonNode> events(String fields) throws Exception {
        List<JsonNode> events = new ArrayList<>();
        for (String text : post(PATH, 200, fields + ",'stream':true").split("\n\n", 0)) {
            JsonNode event = JSON.readTree(text.substring(text.indexOf("\ndata: ") + "\ndata: ".length()));
            assertThat(text).startsWith("event: " + event.path("type").asText() + "\n");
            assertThat(event.path("sequence_number").asInt()).isEqualTo(events.size());
            events.add(event);
        }
        return events;
    }

    private static String types(List<JsonNode> events) {
        return events.stream()
                .map(event -> event.path("type").asText().replace("response.", ""))
                .collect(Collectors.joining(" "));
    }

    /** Returns the response, and checks that a stream ends with the same one. */
    private JsonNode respond(String fields) throws Exception {
        JsonNode response = JSON.readTree(post(PATH, 200, fields));
        List<JsonNode> events = events(fields);
        JsonNode last = events.get(events.size() - 1);
        String unique = "_[0-9a-f]{32}|\"created_at\":\\d+";
        assertThat(last.path("type").asText())
                .isEqualTo("response." + response.path("status").asText());
        assertThat(last.path("response").toString().replaceAll(unique, ""))
                .isEqualTo(response.toString().replaceAll(unique, ""));
        return response;
    }

    private double metric(String name) throws Exception {
        return send(200, request("/metrics").build())
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .sum();
    }

    @Test
    void shouldReturnReasoningAndTextAsItems() throws Exception {
        JsonNode response = respond(
                "'input':'hi','include':['reasoning.encrypted_content'],'tools':[],'store':true,'background':false,"
                        + "'previous_response_id':null,'truncation':'disabled','prompt_cache_options':{'ttl':'30m'},'metadata':{'a':'b'},"
                        + "'reasoning':{'effort':'low','summary':'auto'},'text':{'format':{'type':'text'}},'top_k':5");

        assertThat(response.path("output").findValuesAsText("type"))
                .containsExactly("reasoning", "reasoning_text", "message", "output_text");
        assertThat(response.findValues("content"))
                .extracting(content -> content.at("/0/text").asText())
                .containsExactly("Hm.", "At six.");
        assertThat(response.path("status").asText()).isEqualTo("completed");
        assertThat(response.path("store").asBoolean(true)).isFalse();
        assertThat(response.at("/output/1/content/0/logprobs").isArray()).isTrue();
        assertThat(respond("'input':'hi'").at("/text/format/type").asText()).isEqualTo("text");
        assertThat(response.at("/metadata/a").asText()).isEqualTo("b");
        assertThat(response.at("/usage/input_tokens").asInt())
                .isEqualTo("user:hi".length() + 1 + "assistant:".length());
        assertThat(response.at("/usage/output_tokens").asInt()).isEqualTo(6);
        assertThat(response.at("/usage/output_tokens_details/reasoning_tokens").asInt())
                .isEqualTo(3);
        assertThat(respond("'input':'hi','reasoning':{'effort':'none'}")
                        .at("/usage/input_tokens")
                        .asInt())
                .isGreaterThan(response.at("/usage/input_tokens").asInt());
    }

    @Test
    void shouldOpenAndCloseEachStreamedItem() throws Exception {
        List<JsonNode> events = events("'input':'hi'");

        assertThat(types(events))
                .isEqualTo(
                        "created in_progress output_item.added content_part.added reasoning_text.delta reasoning_text.done"
                                + " content_part.done output_item.done output_item.added content_part.added output_text.delta"
                                + " output_text.delta output_text.done content_part.done output_item.done completed");
        assertThat(events)
                .filteredOn(event -> event.has("delta"))
                .extracting(event ->
                        event.path("output_index") + event.path("delta").asText())
                .containsExactly("0Hm.", "1At ", "1six.");
    }

    @Test
    void shouldMarkAnAnswerThatTheLimitCutsOff() throws Exception {
        JsonNode response = respond("'input':'hi','max_output_tokens':4");

        assertThat(response.path("status").asText()).isEqualTo("incomplete");
        assertThat(response.at("/incomplete_details/reason").asText()).isEqualTo("max_output_tokens");
        assertThat(response.path("output").findValuesAsText("status")).containsExactly("completed", "incomplete");
    }

    @Test
    void shouldReturnFunctionCalls() throws Exception {
        String fields = "'model':'calls','input':'hi'," + TOOLS;
        JsonNode output = respond(fields).path("output");

        assertThat(output.findValuesAsText("type"))
                .containsExactly(
                        "reasoning", "reasoning_text", "message", "output_text", "function_call", "function_call");
        assertThat(output.findValuesAsText("arguments"))
                .containsExactly("{\"port\": \"Oslo\"}", "{\"port\": \"Bergen\"}");
        assertThat(output.findValuesAsText("call_id")).hasSize(2).doesNotHaveDuplicates();
        assertThat(types(events(fields + ",'parallel_tool_calls':false")))
                .endsWith("content_part.done output_item.done output_item.added function_call_arguments.delta"
                        + " function_call_arguments.done output_item.done completed");
        assertThat(respond("'input':'hi','tool_choice':{'type':'function','name':'tide'}," + TOOLS)
                        .at("/output/1/name")
                        .asText())
                .isEqualTo("tide");
    }

    private String nextTurn(JsonNode response, boolean byReference) {
        List<String> items = new ArrayList<>();
        response.path("output")
                .forEach(item -> items.add(
                        byReference ? "{'type':'item_reference','id':" + item.get("id") + "}" : item.toString()));
        return "'input':[{'role':'user','content':'hi'}," + String.join(",", items)
                + ",{'role':'user','content':'and?'}]";
    }

    @Test
    void shouldReadAReferenceAsTheItemOfAnEarlierResponse() throws Exception {
        String fields = "'model':'calls','input':'hi'," + TOOLS;
        List<JsonNode> stream = events(fields);
        for (JsonNode first : List.of(
                JSON.readTree(post(PATH, 200, fields)),
                stream.get(stream.size() - 1).path("response"))) {
            assertThat(JSON.readTree(post(PATH, 200, nextTurn(first, true))).path("usage"))
                    .isEqualTo(JSON.readTree(post(PATH, 200, nextTurn(first, false)))
                            .path("usage"));
        }
        JsonNode unstored = JSON.readTree(post(PATH, 200, "'input':'hi','store':false"));
        assertThat(post(PATH, 400, nextTurn(unstored, true))).contains("input[1].id", "store: false");
    }

    @Test
    void shouldCallOnlyTheAllowedTools() throws Exception {
        String tools = "'model':'calls','input':'hi','tools':[{'type':'function'," + FUNCTION
                + "},{'type':'function','name':'wind'}],";
        String choice = "'tool_choice':{'type':'allowed_tools','mode':'%s','tools':[{'type':'function','name':'%s'}]}";

        assertThat(respond(tools + choice.formatted("auto", "tide"))
                        .path("output")
                        .findValuesAsText("name"))
                .containsOnly("tide");
        assertThat(respond(tools + choice.formatted("auto", "wind"))
                        .path("output")
                        .findValuesAsText("name"))
                .isEmpty();
        assertThat(respond(tools + choice.formatted("required", "wind"))
                        .path("output")
                        .findValuesAsText("name"))
                .containsExactly("wind");
        assertThat(post(PATH, 400, tools + choice.formatted("auto", "rain"))).contains("tool_choice.tools[0].name");
        assertThat(post(
                        "/v1/chat/completions",
                        200,
                        "'messages':[{'role':'user','content':'hi'}],'tools':[{'type':'function','function':{"
                                + FUNCTION
                                + "}},{'type':'function','function':{'name':'wind'}}],'tool_choice':{'type':'allowed_tools','allowed_tools':"
                                + "{'mode':'required','tools':[{'type':'function','function':{'name':'wind'}}]}}"))
                .contains("\"name\":\"wind\"");
    }

    @Test
    void shouldRefuseARequestFarBeyondTheContextByItsSize() throws Exception {
        String messages = "[" + "{'role':'user','content':'a'},".repeat(49_999) + "{'role':'user','content':'a'}]";
        String text = "'" + "a".repeat(4_000_000) + "'";

        assertThat(post(PATH, 400, "'input':" + messages))
                .contains("50000 entries in input", "context_length_exceeded");
        assertThat(post("/v1/chat/completions", 400, "'messages':" + messages)).contains("50000 entries in messages");
        assertThat(post(PATH, 400, "'input':" + text)).contains("characters in input");
        assertThat(post("/v1/completions", 400, "'prompt':" + text)).contains("4000000 characters in prompt");
        assertThat(post(PATH, 400, "'input':'hi','tools':[{'name':'a','description':" + text + "}]"))
                .contains("characters in tools");
        assertThat(post(PATH, 400, "'input':'hi','metadata':{'a':" + text + "}"))
                .contains("metadata has over");
    }

    @Test
    void shouldGiveTheTemplateTheSameConversationAsChat() throws Exception {
        String chat = post(
                "/v1/chat/completions",
                400,
                "'tools':[{'type':'function','function':{" + FUNCTION + "}}],'messages':["
                        + "{'role':'system','content':'Be brief.'},{'role':'user','content':'hi'},"
                        + "{'role':'assistant','reasoning_content':'Why?','content':'Hold on.','tool_calls':["
                        + "{'id':'c1','function':{'name':'tide','arguments':'{}'}},{'id':'c2','function':{'name':'tide','arguments':'{}'}}]},"
                        + "{'role':'tool','tool_call_id':'c1','content':'five'},{'role':'tool','tool_call_id':'c2','content':'nine'},"
                        + "{'role':'assistant','content':'One.'},{'role':'assistant','content':'Two.'},{'role':'user','content':'echo'}]");
        String responses = post(
                PATH,
                400,
                TOOLS
                        + ",'instructions':'Be brief.','input':[{'role':'user','content':[{'type':'input_text','text':'hi'}]},"
                        + "{'type':'reasoning','id':'rs_1','summary':[],'content':[{'type':'reasoning_text','text':'Why?'}]},"
                        + "{'type':'message','id':'msg_1','role':'assistant','content':[{'type':'output_text','text':'Hold on.'}]},"
                        + "{'type':'function_call','id':'fc_1','call_id':'c1','name':'tide','arguments':'{}'},"
                        + "{'type':'function_call','call_id':'c2','name':'tide','arguments':'{}'},"
                        + "{'type':'function_call_output','call_id':'c1','output':'five'},"
                        + "{'type':'function_call_output','call_id':'c2','output':[{'type':'input_text','text':'nine'}]},"
                        + "{'role':'assistant','content':'One.'},{'role':'assistant','content':'Two.'},{'role':'user','content':'echo'}]");

        assertThat(chat).contains("Bergen", "Be brief.", "Why?", "nine", "Two.");
        assertThat(responses).isEqualTo(chat.replace("\"param\":\"messages\"", "\"param\":\"input\""));
    }

    @Test
    void shouldConstrainTheTextAfterTheReasoning() throws Exception {
        assertThat(respond("'input':'hi'," + FORMAT + "{'const':42}}}")
                        .at("/output/1/content/0/text")
                        .asText())
                .isEqualTo("42");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'previous_response_id':'resp_1' | previous_response_id | stores no",
                "'conversation':{'id':'conv_1'} | conversation | stores no",
                "'prompt':{'id':'p'} | prompt | stores no",
                "'background':true | background | stores no",
                "'input':[{'type':'item_reference','id':'a'}] | input[0].id | item_reference",
                "'input':[{'id':'a'}] | input[0].id | item_reference",
                "'input':[{'type':'web_search_call'}] | input[0].type | web_search_call",
                "'input':[] | input | empty",
                "'input':7 | input | must be",
                "'instructions':'a','input':[{'role':'user','content':[{'type':'input_image'}]}] | input[0].content[0].type | only text",
                "'input':[{'type':'function_call_output','output':[{'type':'input_file'}]}] | input[0].output[0].type | only text",
                "'input':[{'type':'function_call'}] | input[0].name | missing",
                "'tools':[{'type':'web_search'}] | tools[0].type | web_search",
                "'tools':[{'type':'function'}] | tools[0].name | missing",
                "'tools':[{'name':'f','strict':true,'parameters':{'not':{}}}] | tools[0].parameters | unsatisfiable",
                "'tool_choice':{'type':'file_search'} | tool_choice.type | one function",
                "'tool_choice':{'type':'function','name':'g'} | tool_choice.name | not among",
                FORMAT + "{'not':{}}}} | text.format.schema | unsatisfiable",
                "'text':{'format':{'type':'xml'}} | text.format.type | json_schema",
                "'reasoning':{'effort':'odd'} | reasoning.effort | no such setting",
                "'max_output_tokens':-1 | max_output_tokens | whole number",
                "'max_output_tokens':5000 | input | maximum context length",
                "'include':['message.output_text.logprobs'] | include | log probabilities",
                "'truncation':'auto' | truncation | drops no input",
                "'messages':[] | messages | use input",
                "'n':2 | n | one answer",
                "'novel':1 | novel | not supported"
            })
    void shouldNameTheCallersFieldInAnError(String fields, String param, String reason) throws Exception {
        JsonNode error = JSON.readTree(post(PATH, 400, fields.contains("'input'") ? fields : "'input':'hi'," + fields))
                .path("error");

        assertThat(error.path("param").asText()).isEqualTo(param);
        assertThat(error.path("message").asText()).contains(param, reason);
        await().pollDelay(Duration.ZERO).until(() -> metric("steel_serve_open") == 0);
    }

    @Test
    void shouldRefuseStoredObjectsAndRequestsWithoutTheKey() throws Exception {
        assertThat(send(404, request(PATH + "/resp_1").build())).contains("resp_1", "stores no responses");
        assertThat(post("/v1/conversations", 404, "'items':[]")).contains("stores no responses");
        assertThat(send(
                        401,
                        HttpRequest.newBuilder(URI.create(serving.url() + PATH))
                                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                                .build()))
                .contains("invalid_api_key");
        assertThat(metric("steel_serve_requests_total{route=\"/v1/responses\",status=\"401\"}"))
                .isOne();
    }

    @Test
    void shouldEndAFailedStreamWithAnError() throws Exception {
        List<JsonNode> events = events("'input':'hi'," + FORMAT + "{'const':'a~'}}}");

        assertThat(types(events)).endsWith("output_text.delta error failed");
        assertThat(events.get(events.size() - 2).at("/error/message").asText())
                .contains("no token for the next character");
        assertThat(events.get(events.size() - 1)
                        .at("/response/output/1/content/0/text")
                        .asText())
                .isEqualTo("\"a");
    }

    @Test
    void shouldCancelGenerationWhenTheClientDisconnects() throws Exception {
        String tokens = "steel_serve_tokens_total{kind=\"answer\"}";
        await().until(() -> metric("steel_serve_open") == 0);
        double before = metric(tokens);
        // The bias makes the model write the letter a up to the limit.
        String body =
                "{\"input\":\"hi\",\"stream\":true,\"max_output_tokens\":2000,\"logit_bias\":{\"97\":100,\"261\":-100}}";
        try (Socket socket = new Socket("127.0.0.1", URI.create(serving.url()).getPort())) {
            socket.getOutputStream()
                    .write(("POST " + PATH + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
                                    + ScriptedServer.API_KEY + "\r\nContent-Length: " + body.length() + "\r\n\r\n"
                                    + body)
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
        }
        await().until(() -> metric("steel_serve_open") == 0);
        assertThat(metric(tokens) - before).isLessThan(2000);
    }
}
