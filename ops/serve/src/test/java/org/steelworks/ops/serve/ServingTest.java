package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.testkit.OpenApiContract;
import org.steelworks.ops.testkit.TinyModel;

/** Tests the OpenAI-compatible server with a random byte-level model. Token 261 ends a message, and 259 is padding. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ServingTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final OpenApiContract CONTRACT = new OpenApiContract("/org/steelworks/ops/serve/page/openapi.json");
    private static final String API_KEY = "a secret of this test";
    private static final String MESSAGES = "\"messages\":[{\"role\":\"user\",\"content\":\"hi\"}]";
    /** Suppresses the stop tokens, so that generation runs to its limit. */
    private static final String ENDLESS = "\"logit_bias\":{\"259\":-100,\"261\":-100}";

    private final HttpClient client = HttpClient.newHttpClient();
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private Serving serving;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        // The server's threads append while a test reads.
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        root.addAppender(log);
        Path model = TinyModel.write(folder.resolve("tiny"));
        serving = Serving.start(options(List.of(model.toString(), "other=" + model), Optional.of(API_KEY), 3, 12));
    }

    private static Serving.Options options(List<String> models, Optional<String> key, int slots, int maxQueued) {
        return new Serving.Options(
                models, null, "127.0.0.1", 0, key, Optional.empty(), ModelDevice.cpu(1), 1L << 30, slots, maxQueued);
    }

    /** The key contains spaces, which makes its Authorization header malformed. The server must still not log it. */
    @AfterAll
    void stop() {
        serving.close();
        root.detachAppender(log);
        assertThat(log.list).extracting(ILoggingEvent::getFormattedMessage).noneMatch(line -> line.contains(API_KEY));
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(serving.url() + path)).header("Authorization", "Bearer " + API_KEY);
    }

    private HttpResponse<String> post(String path, String body) throws IOException, InterruptedException {
        return send(
                request(path).POST(HttpRequest.BodyPublishers.ofString(body)).build());
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return send(request(path).build());
    }

    /**
     * Sends a request and validates the response against {@code openapi.json}. The chat page's static files are not
     * validated.
     */
    private HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
        HttpResponse<String> response =
                client.send(request, HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
        String path = request.uri().getPath();
        if (!request.method().equals("GET") || PageFiles.at(path).isEmpty()) {
            String type =
                    response.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
            assertThat(CONTRACT.violations(request.method(), path, response.statusCode(), type, response.body()))
                    .isEmpty();
        }
        return response;
    }

    @Test
    void everyDocumentedOperationIsServed() throws Exception {
        for (var path : CONTRACT.document().path("paths").properties()) {
            HttpResponse<String> response = path.getValue().has("get")
                    ? get(path.getKey().replace("{model}", "tiny"))
                    : post(path.getKey(), "{}");
            assertThat(response.statusCode())
                    .as(path.getKey())
                    .isEqualTo(path.getValue().has("get") ? 200 : 400);
        }
    }

    private JsonNode postOk(String path, String body) throws IOException, InterruptedException {
        HttpResponse<String> response = post(path, body);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JSON.readTree(response.body());
    }

    private static List<JsonNode> events(String stream) throws IOException {
        List<JsonNode> events = new ArrayList<>();
        for (String event : stream.split("\n\n")) {
            assertThat(event).startsWith("data: ");
            String data = event.substring("data: ".length());
            events.add(data.equals("[DONE]") ? JSON.getNodeFactory().textNode(data) : JSON.readTree(data));
        }
        return events;
    }

    @Test
    void shouldStreamTheSameTextAsANonStreamingResponse() throws Exception {
        String payload = MESSAGES + ",\"seed\":7,\"temperature\":1,\"n\":2,\"max_tokens\":40," + ENDLESS;
        JsonNode nonStreaming = postOk("/v1/chat/completions", "{" + payload + "}");
        List<JsonNode> events = events(post(
                        "/v1/chat/completions",
                        "{" + payload + ",\"stream\":true,\"stream_options\":{\"include_usage\":true}}")
                .body());

        String[] texts = {"", ""};
        for (JsonNode event : events.subList(0, events.size() - 2)) {
            JsonNode choice = event.path("choices").get(0);
            texts[choice.path("index").asInt()] +=
                    choice.path("delta").path("content").asText("");
        }
        for (int choice = 0; choice < 2; choice++) {
            JsonNode expected = nonStreaming.path("choices").get(choice);
            assertThat(texts[choice])
                    .isEqualTo(expected.path("message").path("content").asText());
            assertThat(expected.path("finish_reason").asText()).isEqualTo("length");
        }
        assertThat(texts[0]).isNotEqualTo(texts[1]);
        assertThat(events.get(0).at("/choices/0/delta/role").asText()).isEqualTo("assistant");
        JsonNode usage = events.get(events.size() - 2);
        assertThat(usage.path("choices")).isEmpty();
        assertThat(usage.path("usage")).isEqualTo(nonStreaming.path("usage"));
        assertThat(usage.at("/usage/completion_tokens").asInt()).isEqualTo(80);
        assertThat(events.get(events.size() - 1).asText()).isEqualTo("[DONE]");
    }

    @Test
    void shouldGiveTheSameOutputUnderConcurrentRequests() throws Exception {
        List<String> payloads = IntStream.range(0, 8)
                .mapToObj(i -> "{\"prompt\":\"question " + i + "\",\"temperature\":1,\"seed\":" + i + ",\"max_tokens\":"
                        + (10 + 9 * i) + "}")
                .toList();
        List<JsonNode> sequential = new ArrayList<>();
        for (String payload : payloads) {
            sequential.add(postOk("/v1/completions", payload).path("choices"));
        }
        List<CompletableFuture<HttpResponse<String>>> concurrent = payloads.stream()
                .map(payload -> client.sendAsync(
                        request("/v1/completions")
                                .POST(HttpRequest.BodyPublishers.ofString(payload))
                                .build(),
                        HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8)))
                .toList();
        for (int i = 0; i < payloads.size(); i++) {
            assertThat(JSON.readTree(concurrent.get(i).join().body()).path("choices"))
                    .isEqualTo(sequential.get(i));
        }
    }

    @Test
    void shouldReturnPromptLogprobsWithEcho() throws Exception {
        // lm-eval sends this request, and treats a token as greedy if it has the highest logprob at its position.
        JsonNode choice = postOk(
                        "/v1/completions",
                        "{\"prompt\":[[228,184,173,97]],\"max_tokens\":1,\"logprobs\":1,\"echo\":true,\"temperature\":0}")
                .at("/choices/0");
        JsonNode logprobs = choice.path("logprobs");
        assertThat(choice.path("text").asText()).startsWith("中a");
        assertThat(logprobs.path("tokens")).hasSize(5);
        assertThat(logprobs.at("/tokens/0").asText()).isEqualTo("bytes:\\xe4");
        assertThat(logprobs.at("/tokens/3").asText()).isEqualTo("a");
        assertThat(logprobs.at("/token_logprobs/0").isNull()).isTrue();
        assertThat(logprobs.at("/top_logprobs/0").isNull()).isTrue();
        assertThat(logprobs.path("text_offset").toString()).isEqualTo("[0,0,0,1,2]");
        for (int i = 1; i < 5; i++) {
            double chosenLogprob = logprobs.path("token_logprobs").get(i).asDouble();
            List<Double> topLogprobs = new ArrayList<>();
            logprobs.path("top_logprobs").get(i).forEach(value -> topLogprobs.add(value.asDouble()));
            assertThat(topLogprobs).contains(chosenLogprob).allMatch(value -> value < 0);
        }
        // the new token was the most likely one
        assertThat(logprobs.at("/top_logprobs/4")).hasSize(1);
    }

    @Test
    void shouldExcludeTheStopString() throws Exception {
        String payload = "\"prompt\":\"abc\",\"max_tokens\":60,\"temperature\":0";
        String fullText = postOk("/v1/completions", "{" + payload + "}")
                .at("/choices/0/text")
                .asText();
        String stop = fullText.substring(5, 7);
        JsonNode stoppedChoice = postOk(
                        "/v1/completions", "{" + payload + ",\"stop\":" + JSON.writeValueAsString(stop) + "}")
                .at("/choices/0");
        assertThat(stoppedChoice.path("text").asText()).isEqualTo(fullText.substring(0, fullText.indexOf(stop)));
        assertThat(stoppedChoice.path("finish_reason").asText()).isEqualTo("stop");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "/v1/chat/completions | {\"model\": | 400 | null | is not valid JSON",
                "/v1/chat/completions | {\"messages\":[]} | 400 | messages | at least one",
                "/v1/chat/completions | {\"messages\":[],\"stream\":true} | 400 | messages | at least one",
                "/v1/chat/completions | {\"messages\":[{\"role\":\"robot\",\"content\":\"x\"}]} | 400 | messages[0].role | 'robot'",
                "/v1/chat/completions | {\"messages\":[{\"role\":\"user\"}]} | 400 | messages[0].content | is missing",
                "/v1/chat/completions | {\"model\":\"gpt\",\"messages\":[]} | 404 | model | only tiny, other",
                "/v1/completions | {\"prompt\":\"a\",\"max_tokens\":400} | 400 | prompt | at most 256",
                "/v1/completions | {\"prompt\":[1,512]} | 400 | prompt | from 0 to 511",
                "/v1/completions | {\"prompt\":\"a\",\"temperature\":-1} | 400 | temperature | from 0 to 100",
                "/v1/completions | {\"prompt\":\"a\",\"frequency\":1} | 400 | frequency | not supported",
                "/v1/completions | {\"prompt\":\"a\",\"suffix\":\"b\"} | 400 | suffix | not supported",
                "/v1/completions | {\"prompt\":\"a\",\"logit_bias\":{\"x\":1}} | 400 | logit_bias | token 'x'",
                "/v1/nothing | {} | 404 | null | there is no endpoint at",
                "/v1/models | {} | 405 | null | wants GET"
            })
    void shouldNameTheInvalidField(String path, String body, int status, String param, String message)
            throws Exception {
        HttpResponse<String> response = post(path, body);
        assertThat(response.statusCode()).isEqualTo(status);
        JsonNode error = JSON.readTree(response.body()).path("error");
        assertThat(error.path("message").asText()).contains(message);
        assertThat(error.path("param").asText()).isEqualTo(param);
    }

    @Test
    void shouldRejectBadKeysAndCrossOriginRequests() throws Exception {
        URI models = URI.create(serving.url() + "/v1/models");
        HttpResponse<String> none = send(HttpRequest.newBuilder(models).build());
        assertThat(none.statusCode()).isEqualTo(401);
        assertThat(none.body()).contains("invalid_api_key");
        HttpResponse<String> wrong = send(HttpRequest.newBuilder(models)
                .header("Authorization", "Bearer " + API_KEY + "x")
                .build());
        assertThat(wrong.statusCode()).isEqualTo(401);
        HttpResponse<String> crossOrigin = send(
                request("/v1/models").header("Origin", "https://pages.example").build());
        assertThat(crossOrigin.statusCode()).isEqualTo(403);
        assertThat(get("/v1/models").statusCode()).isEqualTo(200);
        assertThatThrownBy(() -> Serving.start(new Serving.Options(
                        List.of("x"),
                        null,
                        "0.0.0.0",
                        0,
                        Optional.of(API_KEY),
                        Optional.empty(),
                        ModelDevice.cpu(1),
                        1,
                        1,
                        1)))
                .hasMessageContaining("--tls-key-store");
    }

    @Test
    void shouldCancelGenerationWhenTheClientDisconnects() throws Exception {
        for (String stream : List.of("true", "false")) {
            awaitMetric("steel_serve_open", 0);
            double before = metric("steel_serve_tokens_total{kind=\"answer\"}");
            try (Socket socket =
                    new Socket("127.0.0.1", URI.create(serving.url()).getPort())) {
                // The request is large enough to still be running when the client disconnects.
                String body =
                        "{\"prompt\":\"abc\",\"n\":12,\"max_tokens\":200,\"stream\":" + stream + "," + ENDLESS + "}";
                OutputStream out = socket.getOutputStream();
                out.write(("POST /v1/completions HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + API_KEY
                                + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                        .getBytes(StandardCharsets.US_ASCII));
                if (stream.equals("true")) {
                    assertThat(socket.getInputStream().readNBytes(12))
                            .asString()
                            .isEqualTo("HTTP/1.1 200");
                }
                awaitMetric("steel_serve_open", 1);
            }
            awaitMetric("steel_serve_open", 0);
            assertThat(metric("steel_serve_tokens_total{kind=\"answer\"}") - before)
                    .isLessThan(12 * 200);
        }
        // Only the non-streaming request counts as 499, because the stream's headers were already sent.
        awaitMetric("steel_serve_requests_total{route=\"/v1/completions\",status=\"499\"}", 1);
        assertThat(metric("steel_serve_requests_total{route=\"/v1/completions\",status=\"503\"}"))
                .isZero();
        assertThat(log.list)
                .filteredOn(event -> event.getLoggerName().equals(SseResponseWriter.class.getName()))
                .isEmpty();
    }

    private void awaitMetric(String name, double expected) {
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(metric(name)).as(name).isEqualTo(expected));
    }

    private double metric(String name) throws IOException, InterruptedException {
        return get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .findFirst()
                .orElse(0);
    }

    @Test
    void shouldReturn429WhenTheQueueIsFull() throws Exception {
        HttpResponse<String> response =
                post("/v1/completions", "{\"prompt\":\"abc\",\"n\":100,\"max_tokens\":200," + ENDLESS + "}");
        assertThat(response.statusCode()).isEqualTo(429);
        assertThat(response.headers().firstValue("Retry-After")).isPresent();
        assertThat(postOk("/v1/completions", "{\"prompt\":\"abc\",\"max_tokens\":2}")
                        .path("choices"))
                .hasSize(1);
    }

    @Test
    void shouldServeTheTokenizerEndpoints() throws Exception {
        assertThat(postOk("/tokenize", "{\"prompt\":\"中a\",\"add_special_tokens\":false}")
                        .path("tokens")
                        .toString())
                .isEqualTo("[228,184,173,97]");
        assertThat(postOk("/detokenize", "{\"tokens\":[228,184,173,97]}")
                        .path("prompt")
                        .asText())
                .isEqualTo("中a");
        assertThat(JSON.readTree(get("/tokenizer_info").body()).has("eos_token"))
                .isTrue();
    }

    @Test
    void shouldLoadASecondModelOnDemand() throws Exception {
        String payload = "\"prompt\":\"abc\",\"max_tokens\":20,\"temperature\":0";
        assertThat(postOk("/v1/completions", "{\"model\":\"other\"," + payload + "}")
                        .at("/choices/0"))
                .isEqualTo(postOk("/v1/completions", "{\"model\":\"tiny\"," + payload + "}")
                        .at("/choices/0"));
        JsonNode models = JSON.readTree(get("/v1/models").body()).path("data");
        assertThat(models.get(1).path("id").asText()).isEqualTo("other");
        assertThat(models.get(1).path("loaded").asBoolean()).isTrue();
    }

    @Test
    void shouldReloadTheNewestCheckpointOfALiveRun(@TempDir Path folder) throws Exception {
        Path run = TinyModel.writeRun(folder.resolve("run"), 1);
        for (String file : List.of("vocab.json", "merges.txt", "tokenizer_config.json")) {
            Files.createDirectories(run.resolve("tokenizer"));
            Files.copy(
                    TinyModel.tokenizer().resolve(file),
                    run.resolve("tokenizer").resolve(file));
        }
        try (Serving other = Serving.start(options(List.of(run.toString()), Optional.empty(), 1, 5))) {
            URI completions = URI.create(other.url() + "/v1/completions");
            List<String> origins = new ArrayList<>();
            for (int request = 0; request < 3; request++) {
                HttpResponse<String> response = client.send(
                        HttpRequest.newBuilder(completions)
                                .POST(HttpRequest.BodyPublishers.ofString("{\"prompt\":\"a\",\"max_tokens\":1}"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
                assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
                HttpResponse<String> models = client.send(
                        HttpRequest.newBuilder(URI.create(other.url() + "/v1/models"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
                origins.add(JSON.readTree(models.body()).at("/data/0/origin").asText());
                if (request == 1) {
                    TinyModel.writeCheckpoints(run, 2);
                }
            }
            assertThat(origins.get(1)).isEqualTo(origins.get(0));
            assertThat(origins.get(2)).isNotEqualTo(origins.get(1)).contains("2");
        }
    }
}
