package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.remote.http.JsonHttp;
import org.steelworks.ops.serve.ScriptedModel;
import org.steelworks.ops.serve.Serving;

/** Checks models against Steelworks' own server, and against a proxy that makes it behave like a faulty one. */
@Timeout(300)
class CheckCommandTest {
    private static final String SWITCH = PrintableModel.CHAT_ML.replace(
            "assistant\n",
            "assistant\n{{ '<think>' if enable_thinking is defined and enable_thinking else '<think></think>' }}");

    private static final String CALLS =
            "{{ tools | tojson if tools }}{% for m in messages %}{{ m.role }}:{{ m.content or '' }}"
                    + "{% for c in m.tool_calls %}<call>{{ c.function | tojson }}</call>{% endfor %}<|im_end|>{% endfor %}"
                    + "{% if add_generation_prompt %}assistant:{% endif %}";

    private static Path folder;
    private static Serving serving;

    private HttpServer proxy;
    private final List<String> keys = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void serve(@TempDir Path shared) throws IOException {
        folder = shared;
        Path model = PrintableModel.write(folder.resolve("random"), PrintableModel.LLAMA, 1);
        String template = "chat_template.jinja";
        List<Path> models = List.of(
                model,
                PrintableModel.write(folder.resolve("other"), PrintableModel.LLAMA, 2),
                PrintableModel.variant(model, "template", template, "Chat:" + PrintableModel.CHAT_ML),
                PrintableModel.variant(
                        model, "renamed", template, PrintableModel.CHAT_ML.replace("assistant", "companion")),
                PrintableModel.variant(
                        model,
                        "strict",
                        template,
                        "{{ raise_exception('no system role') if messages[0].role == 'system' }}"
                                + PrintableModel.CHAT_ML),
                PrintableModel.variant(model, "closed", template, SWITCH),
                PrintableModel.variant(model, "open", template, "{% set enable_thinking = true %}" + SWITCH),
                PrintableModel.variant(model, "penalty", "generation_config.json", "{\"repetition_penalty\": 1.3}"),
                ScriptedModel.write(
                        folder.resolve("talks"),
                        PrintableModel.CHAT_ML,
                        Set.of(),
                        List.of("<think>", "Hm.", "</think>", "At ", "six.")),
                ScriptedModel.write(
                        folder.resolve("calls"),
                        CALLS,
                        Set.of(),
                        List.of("<call>{\"name\": \"get_weather\", \"arguments\": {\"city\": \"Oslo\"}}</call>")),
                ScriptedModel.write(
                        folder.resolve("hasty"),
                        CALLS,
                        Set.of("<call>"),
                        List.of("<think>", "Hm.", "<call>", "{\"name\": \"get_weather\", \"arguments\": {}}")));
        serving = Serving.start(new Serving.Options(
                models.stream().map(Path::toString).toList(),
                null,
                "127.0.0.1",
                0,
                Optional.empty(),
                Optional.empty(),
                ModelDevice.cpu(1),
                1L << 30,
                4,
                64));
    }

    @AfterAll
    static void stopServing() throws Exception {
        serving.close();
    }

    @AfterEach
    void stopProxy() {
        if (proxy != null) {
            proxy.stop(0);
        }
    }

    private static String served() {
        return serving.url();
    }

    /** Returns the report, after checking that the exit code agrees with it. */
    static JsonNode check(Path model, String url, Object... options) throws IOException {
        CliRun run = CliRun.of(
                Stream.concat(Stream.of("check", model, "--server", url, "--threads=1", "--json"), Stream.of(options))
                        .toArray());
        assertThat(run.out()).as(run.err()).startsWith("{");
        JsonNode report = Steel.JSON.readTree(run.out());
        assertThat(run.exitCode()).isEqualTo(report.path("causes").isEmpty() ? 0 : 1);
        return report;
    }

    @Test
    void shouldNameABuiltInChatThatTheModelsTemplateRefuses() throws IOException {
        CliRun run = CliRun.of(
                "check", folder.resolve("strict"), "--server", served(), "--threads=1", "--served-model", "strict");

        assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
        assertThat(run.err()).contains("the request \"system message\" does not fit");
    }

    private static void assertCauses(String model, String url, String name, String... causes) throws IOException {
        JsonNode report = check(folder.resolve(model), url, "--served-model", name);
        assertThat(report.path("causes").findValuesAsText("cause"))
                .as(report.toString())
                .containsExactly(causes);
    }

    private String listen(int status, BiFunction<String, String, String> respond) throws IOException {
        stopProxy();
        proxy = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        proxy.createContext("/", exchange -> {
            keys.add(String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
            String request = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            byte[] body =
                    respond.apply(exchange.getRequestURI().getPath(), request).getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        proxy.start();
        return "http://127.0.0.1:" + proxy.getAddress().getPort();
    }

    /** Starts a proxy that edits each completion's request and response. */
    private String edited(Consumer<ObjectNode> request, Consumer<ObjectNode> response) throws IOException {
        return listen(200, (route, text) -> {
            try {
                JsonHttp http = new JsonHttp(Map.of());
                if (text.isEmpty()) {
                    return http.send("GET", URI.create(served() + route), null, null)
                            .toString();
                }
                ObjectNode body = (ObjectNode) Steel.JSON.readTree(text);
                request.accept(body);
                ObjectNode answer = (ObjectNode) http.send("POST", URI.create(served() + route), null, body);
                response.accept(answer);
                return answer.toString();
            } catch (IOException e) {
                return e.toString();
            }
        });
    }

    private String withContent(UnaryOperator<String> change, String finishReason) throws IOException {
        return edited(request -> {}, response -> {
            ObjectNode choice = (ObjectNode) response.at("/choices/0");
            if (choice.get("message") instanceof ObjectNode message) {
                message.put("content", change.apply(message.path("content").asText("")));
                choice.put("finish_reason", finishReason);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"random", "open", "penalty", "talks", "calls"})
    void shouldPassAServerThatRunsTheModel(String name) throws IOException {
        JsonNode report = check(folder.resolve(name), served() + "/v1/", "--served-model", name);

        assertThat(report.path("causes")).as(report.toString()).isEmpty();
        assertThat(report.findValuesAsText("changed_tokens"))
                .hasSizeGreaterThan(5)
                .containsOnly("0");
        assertThat(report.path("requests").findValuesAsText("name").contains("tool call"))
                .isEqualTo(name.equals("calls"));
        assertThat(report.path("requests").findValuesAsText("name").contains("get_weather"))
                .isEqualTo(name.equals("calls"));
    }

    @Test
    void shouldFindTheCallThatEndsUnclosedReasoningAsTheServerDoes() throws IOException {
        JsonNode report = check(folder.resolve("hasty"), served(), "--served-model", "hasty");

        assertThat(report.path("causes")).as(report.toString()).isEmpty();
        assertThat(report.path("requests").findValues("model").stream()
                        .flatMap(answer -> answer.findValuesAsText("name").stream()))
                .contains("get_weather");
    }

    @ParameterizedTest
    @CsvSource({
        "random, other, weights",
        "random, template, template",
        "closed, open, thinking",
        "random, penalty, sampling",
        "random, renamed, template"
    })
    void shouldNameWhatDiffersInAServedModel(String model, String servedModel, String cause) throws IOException {
        assertCauses(model, served(), servedModel, cause);
    }

    @Test
    void shouldPassTheModelsOwnPenaltyAndNoteWrappedTextsInOllama() throws IOException {
        String ollama = edited(
                request -> {
                    request.remove("repetition_penalty");
                    if (request.has("prompt")) {
                        request.put("prompt", "user: " + request.get("prompt").asText());
                    }
                },
                response -> response.put("system_fingerprint", "fp_ollama"));

        JsonNode report = check(folder.resolve("penalty"), ollama, "--served-model", "penalty", "--bits", 16);

        assertThat(report.path("causes")).as(report.toString()).isEmpty();
        assertThat(report.path("notes").toString())
                .contains("own repetition penalty of 1.3", "Ollama applies the chat template to plain texts");
        assertThat(check(folder.resolve("closed"), ollama, "--served-model", "open")
                        .at("/causes/0/text")
                        .asText())
                .contains("reasoning_effort")
                .doesNotContain("llama-server");
    }

    @Test
    void shouldTellNearlyEqualWeightsApartByTheirIdentifier() throws IOException {
        Path rounded = folder.resolve("rounded");
        Steel.ok("export", folder.resolve("random"), "--dtype=bfloat16", "--out", rounded);
        Path nudged = PrintableModel.write(folder.resolve("nudged"), PrintableModel.LLAMA, 1);
        byte[] weights = Files.readAllBytes(nudged.resolve("model.safetensors"));
        // This changes the first weight by less than 1 %.
        weights[
                Long.BYTES
                        + ByteBuffer.wrap(weights)
                                .order(ByteOrder.LITTLE_ENDIAN)
                                .getInt()
                        + 2] ^= 1;
        Files.write(nudged.resolve("model.safetensors"), weights);

        assertThat(check(rounded, served(), "--served-model", "random")
                        .path("same_weights_id")
                        .asBoolean())
                .isTrue();
        assertThat(check(nudged, served(), "--served-model", "random")
                        .at("/causes/0/text")
                        .asText())
                .contains("the identifier of other weights");
    }

    @Test
    void shouldNameTheCauseWithoutTheServersCounts() throws IOException {
        String url = edited(request -> {}, response -> response.remove("usage"));

        assertCauses("random", url, "random");
        assertCauses("random", url, "other", "weights");
        assertCauses("random", url, "template", "template");
        assertCauses("closed", url, "open", "thinking");
    }

    @Test
    void shouldNameSamplingThatARequestCannotTurnOff() throws IOException {
        assertCauses("random", edited(request -> request.put("temperature", 1), response -> {}), "random", "sampling");
        assertCauses(
                "random",
                edited(request -> request.put("repetition_penalty", 1.5), response -> {}),
                "random",
                "sampling");
    }

    @Test
    void shouldNameWrongStopsAndBrokenNumbers() throws IOException {
        assertCauses("talks", withContent(text -> text + "<|im_end|>Hm.", "stop"), "talks", "stop");
        assertCauses("talks", withContent(text -> text, "length"), "talks", "stop");
        assertCauses("talks", withContent(text -> text.replace("six.", ""), "stop"), "talks", "stop");
        assertCauses("random", withContent(text -> "?".repeat(64), "length"), "random", "overflow");
    }

    @Test
    void shouldAcceptTheChoicesOfARoundedModelAndReportTheirLoss() throws Exception {
        Path model = folder.resolve("random");
        try (Serving rounded = Serving.start(new Serving.Options(
                List.of(model.toString()),
                null,
                "127.0.0.1",
                0,
                Optional.empty(),
                Optional.empty(),
                ModelDevice.cpu(1).quantized(),
                1L << 30,
                4,
                64))) {
            assertThat(Steel.ok("check", model, "--server", rounded.url()))
                    .containsPattern("quantization changed [1-9]\\d* of \\d+ choices")
                    .contains("The server runs " + model);
        }
    }

    @Test
    void shouldScoreTheUsersRowsOnBothSides() throws IOException {
        Path rows = Files.writeString(
                folder.resolve("rows.csv"), "question,answer\nWhen?,At six.\nAnd tomorrow?,At six.\nWhere?,In Oslo.\n");
        Path model = folder.resolve("talks");

        assertThat(Steel.ok("check", model, "--server", served(), "--served-model=talks", "--data", rows))
                .contains("Exact matches in 3 rows: 2 with the model, and 2 from the server. Equal answers: 3.");
        JsonNode scores = check(model, withContent(text -> "In Oslo.", "stop"), "--served-model=talks", "--data", rows)
                .path("data");
        assertThat(scores.path("model_acc").asDouble()).isEqualTo(2.0 / 3);
        assertThat(scores.path("server_acc").asDouble()).isEqualTo(1.0 / 3);
    }

    @Test
    void shouldEndClearlyIfTheServerCannotBeChecked() throws IOException {
        assertEnds(3, "cannot be reached", "127.0.0.1:" + FreePort.find());
        assertEnds(2, "choose one with --served-model", served());
        assertEnds(2, "has no model \"absent\"", served(), "--served-model=absent");
        assertEnds(2, "without a password", "http://user:secret@127.0.0.1:1");
        assertEnds(3, "did not return the JSON", listen(200, (route, request) -> "<html>"));
        assertEnds(
                3,
                "did not return the JSON of a completion",
                listen(200, (route, request) -> "{\"data\": [{\"id\": \"a\"}]}"));
        assertEnds(3, "HTTP 302", listen(302, (route, request) -> "{}"));
        assertEnds(5, "needs an API key", listen(401, (route, request) -> "{}"));
        assertThat(keys).containsOnly("null");
        assertEnds(5, "refuses the API key", listen(401, (route, request) -> "{}"), "--api-key=secret");
        assertThat(keys).endsWith("Bearer secret");
    }

    private static void assertEnds(int exitCode, String message, String url, Object... options) {
        CliRun run = CliRun.of(
                Stream.concat(Stream.of("check", folder.resolve("random"), "--server", url), Stream.of(options))
                        .toArray());
        assertThat(run.err()).contains(message).doesNotContain("secret", "Exception");
        assertThat(run.exitCode()).isEqualTo(exitCode);
    }

    @Test
    void shouldPrintTheServersTextAsText() throws IOException {
        String url = withContent(text -> "\u001b[2J\nThe server runs it.\u009b\u202e", "stop");

        for (String format : List.of("--json", "--threads=1")) {
            CliRun run = CliRun.of("check", folder.resolve("random"), "--server", url, "--served-model=random", format);

            assertThat(run.exitCode()).isOne();
            assertThat(run.out()).contains("[2J").doesNotContain("\u001b", "\u009b", "\u202e", "\nThe server runs");
        }
    }
}
