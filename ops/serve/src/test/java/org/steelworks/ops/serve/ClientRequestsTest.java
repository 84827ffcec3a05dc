package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.testkit.OpenApiContract;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Tests compatibility with the requests that OpenAI API clients send, using a real server with a random byte-level
 * model.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientRequestsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final OpenApiContract CONTRACT = new OpenApiContract("/org/steelworks/ops/serve/page/openapi.json");
    private static final String CHAT = "/v1/chat/completions";
    private static final String MESSAGES = "'messages':[{'role':'system','content':''},{'role':'user','content':'hi'}]";
    private static final String FUNCTION =
            "{'name':'f','parameters':{'properties':{'a':{'enum':[7]}},'required':['a']}}";
    private static final String TOOLS = "'tools':[{'type':'function','function':" + FUNCTION + "}]";

    private final HttpClient client = HttpClient.newHttpClient();
    private Serving serving;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        Path model = TinyModel.write(folder);
        ObjectNode config =
                (ObjectNode) JSON.readTree(model.resolve("config.json").toFile());
        JSON.writeValue(model.resolve("config.json").toFile(), config.put("max_position_embeddings", 1024));
        serving = Serving.start(new Serving.Options(
                List.of("org/tiny+1=" + model),
                null,
                "127.0.0.1",
                0,
                Optional.empty(),
                Optional.empty(),
                ModelDevice.cpu(1),
                1L << 30,
                4,
                16,
                List.of("Host.Docker.Internal"),
                ReasoningOutput.INLINE,
                null,
                false));
    }

    @AfterAll
    void stop() {
        serving.close();
    }

    private String post(int status, String fields) throws IOException, InterruptedException {
        HttpResponse<String> response = client.send(
                HttpRequest.newBuilder(URI.create(serving.url() + CHAT))
                        .POST(HttpRequest.BodyPublishers.ofString("{" + fields.replace('\'', '"') + "}"))
                        .build(),
                HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
        String type = response.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        assertThat(CONTRACT.violations("POST", CHAT, status, type, response.body()))
                .isEmpty();
        return response.body();
    }

    private JsonNode choice(String fields) throws IOException, InterruptedException {
        return JSON.readTree(post(200, fields)).at("/choices/0");
    }

    private String get(String path, String host) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", URI.create(serving.url()).getPort())) {
            socket.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** Python's urllib sends such requests. Waiting for "100 Continue" puts the body after the headers. */
    @Test
    void shouldHandleADelayedBodyWithConnectionClose() throws IOException {
        String body = "{\"prompt\":[5,6,7],\"max_tokens\":50,\"temperature\":0}";
        String head = "POST /v1/completions HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                + "Expect: 100-continue\r\nContent-Length: " + body.length() + "\r\n\r\n";
        for (int i = 0; i < 10; i++) {
            try (Socket socket =
                    new Socket("127.0.0.1", URI.create(serving.url()).getPort())) {
                socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
                assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 100");
                socket.getOutputStream().write(body.getBytes(StandardCharsets.US_ASCII));
                assertThat(socket.getInputStream().readAllBytes()).asString().contains("HTTP/1.1 200");
            }
        }
    }

    @Test
    void shouldDescribeAModelWhoseNameHasASlash() throws IOException {
        for (String name : List.of("org/tiny+1", "org%2Ftiny%2B1")) {
            assertThat(get("/v1/models/" + name, "localhost"))
                    .startsWith("HTTP/1.1 200")
                    .contains("\"org/tiny+1\"");
        }
        assertThat(get("/v1/models/org", "localhost"))
                .startsWith("HTTP/1.1 404")
                .contains("model_not_found");
    }

    @Test
    void shouldAcceptOnlyTheAllowedHostNames() throws IOException {
        assertThat(get("/v1/models", "host.docker.internal:8000")).startsWith("HTTP/1.1 200");
        assertThat(get("/v1/models", "other.example"))
                .startsWith("HTTP/1.1 403")
                .contains("--allow-host");
    }

    @Test
    void shouldGiveTheSameOutputWithNoOpParameters() throws Exception {
        JsonNode baseline = choice(MESSAGES + ",'max_tokens':8");

        assertThat(choice("'messages':[{'role':'developer','content':'','id':3},{'role':'user','images':[],'content':"
                        + "[{'type':'text','text':'hi','cache_control':{}}]}],'max_tokens':8,'min_p':0,'typical_p':1.0,"
                        + "'prompt_cache_options':{'ttl':'30m'},"
                        + "'repeat_penalty':1,'repeat_last_n':64,'reasoning_effort':'none','tools':[],'stop':'',"
                        + "'tool_choice':'auto','parallel_tool_calls':false,'response_format':{'type':'text'},"
                        + "'chat_template_kwargs':{'enable_thinking':false},'stream_options':{'include_usage':true}"))
                .isEqualTo(baseline);
        assertThat(choice(MESSAGES + ",'max_tokens':8,'temperature':2,'top_p':0"))
                .isEqualTo(baseline);
        assertThat(choice(MESSAGES + ",'max_tokens':8,'temperature':2,'min_p':1"))
                .isEqualTo(baseline);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'typical_p':0.5 | typical_p",
                "'reasoning_effort':'high' | reasoning_effort",
                "'chat_template_kwargs':{'style':'x'} | chat_template_kwargs.style",
                "'tool_choice':'required' | tool_choice",
                "'tools':[{'type':'web_search'}] | tools[0].type",
                TOOLS + ",'tool_choice':{'type':'function','function':{'name':'g'}} | tool_choice.function.name",
                "'response_format':{'type':'json_schema','json_schema':{'schema':{'not':{}}}} | response_format.json_schema.schema"
            })
    void shouldRejectUnsupportedFieldsByName(String field, String param) throws Exception {
        assertThat(JSON.readTree(post(400, MESSAGES + "," + field))
                        .at("/error/param")
                        .asText())
                .isEqualTo(param);
    }

    @Test
    void shouldCompleteAToolCallRoundTrip() throws Exception {
        JsonNode choice = choice(MESSAGES + "," + TOOLS + ",'tool_choice':'required'");
        JsonNode function = choice.at("/message/tool_calls/0/function");

        assertThat(choice.path("finish_reason").asText()).isEqualTo("tool_calls");
        assertThat(choice.at("/message/content").isNull()).isTrue();
        assertThat(function.path("name").asText()).isEqualTo("f");
        assertThat(JSON.readTree(function.path("arguments").asText()).toString())
                .isEqualTo("{\"a\":7}");
        assertThat(post(200, MESSAGES + "," + TOOLS + ",'tool_choice':'required','stream':true,'logprobs':true"))
                .contains(function.toString(), "\"finish_reason\":\"tool_calls\"");
        assertThat(choice(MESSAGES + ",'functions':[" + FUNCTION + "],'function_call':{'name':'f'}")
                        .at("/message/function_call"))
                .isEqualTo(function);
        assertThat(choice(MESSAGES.replace("]", "," + choice.path("message") + ",{'role':'tool','content':'six'}]")
                                + "," + TOOLS + ",'max_tokens':2")
                        .at("/message/content")
                        .isTextual())
                .isTrue();
    }

    @Test
    void shouldAllowEosOnlyOnceTheSchemaIsSatisfied() throws Exception {
        String format =
                ",'response_format':{'type':'json_schema','json_schema':{'schema':{'minimum':100,'type':'integer'}}}";
        JsonNode eosBiased = choice(MESSAGES + format + ",'logit_bias':{'261':100,'45':100}");

        assertThat(eosBiased.at("/message/content").asText()).matches("[1-9][0-9]{2}");
        assertThat(eosBiased.path("finish_reason").asText()).isEqualTo("stop");
        assertThat(choice(MESSAGES + format + ",'max_tokens':2")
                        .path("finish_reason")
                        .asText())
                .isEqualTo("length");
    }
}
