package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.run.finetune.CompletionScorer;
import org.steelworks.ops.serve.ScriptedModel;
import org.steelworks.ops.serve.Serving;
import org.steelworks.ops.testkit.TinyModel;

/** Runs the manual's example judge against Steelworks' own server, and against a scripted one. */
@Tag("needs-python")
@Timeout(300)
class ExampleJudgeTest {
    private static final String ROW = """
            {"prompt": "Hi?", "answer": "Hello", "steelworks_scoring": 3,
             "messages": [{"role": "system", "content": "Be kind."}, {"role": "user", "content": "Hi?"}]}
            """;

    @TempDir
    private Path folder;

    private HttpServer server;
    private volatile int context = Integer.MAX_VALUE;
    private final List<JsonNode> requests = new CopyOnWriteArrayList<>();

    @AfterEach
    void stopServer() {
        if (server != null) {
            server.stop(0);
        }
    }

    /** Starts a server that gives these statuses in order, and then repeats the last one. */
    private String scripted(String content, int... statuses) throws IOException {
        ObjectNode response = JSON.createObjectNode();
        response.putArray("choices").addObject().putObject("message").put("content", content);
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/v1/chat/completions", exchange -> {
            ObjectNode request = (ObjectNode) JSON.readTree(exchange.getRequestBody());
            requests.add(request.put("key", exchange.getRequestHeaders().getFirst("Authorization")));
            response.putObject("usage")
                    .put(
                            "prompt_tokens",
                            Math.min(context, request.get("messages").toString().length() / 4));
            byte[] body = JSON.writeValueAsBytes(response);
            exchange.getResponseHeaders().add("Location", "/v1/chat/completions");
            exchange.sendResponseHeaders(statuses[Math.min(requests.size(), statuses.length) - 1], body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/v1";
    }

    private static List<Double> rewards(String url, int completions, String... options) {
        String judge = TinyModel.home().resolve("docs/examples/judge.py").toString();
        List<String> command =
                new ArrayList<>(List.of("env", "JUDGE_KEY=secret", "python3", judge, "--url", url, "--model", "judge"));
        command.addAll(List.of(options));
        ObjectiveSpec.Grpo settings = new ObjectiveSpec.Grpo(
                        2, 16, 16, 1, 1, 0.2, 0, 0, true, ObjectiveSpec.Mean.TOKEN, "", command, false, false)
                .withFeedback(new FeedbackSpec(true, 2, List.of(), null));
        try (CompletionScorer scorer = new CompletionScorer(settings, TinyModel.tokenizer())) {
            List<Answer> answers =
                    Collections.nCopies(completions, new Answer("Hey".chars().toArray(), false));
            List<ScoredAnswer> scores = scorer.score(new int[] {'q'}, ROW, answers, () -> {});
            scorer.finish(() -> {});
            assertThat(scorer.warning().isEmpty()).isTrue();
            return scores.stream().map(ScoredAnswer::reward).toList();
        }
    }

    @Test
    void shouldGetGradesFromTheModelServer() throws IOException {
        Path model = ScriptedModel.write(
                folder.resolve("judge"),
                "{{ messages[-1].content }}<|im_end|>",
                Set.of(),
                List.of("{\"grade\":", " 8}"));
        try (Serving serving = Serving.start(new Serving.Options(
                List.of("judge=" + model),
                null,
                "127.0.0.1",
                0,
                Optional.of("secret"),
                Optional.empty(),
                ModelDevice.cpu(1),
                1L << 30,
                2,
                8))) {
            assertThat(rewards(serving.url() + "/v1", 3, "--key-variable", "JUDGE_KEY"))
                    .containsExactly(0.8, 0.8, 0.8);
            assertThatThrownBy(() -> rewards(serving.url() + "/v1", 1)).hasMessageContaining("HTTP 401");
        }
    }

    @Test
    void shouldGiveNoGradeIfTheServerReadOnlyAPartOfThePrompt() throws IOException {
        String url = scripted("{\"grade\": 3}", 200);
        String criterion = "Is it kind? ".repeat(100);
        assertThat(rewards(url, 1, "--criterion", criterion)).containsExactly(0.3);

        context = 256;
        assertThatThrownBy(() -> rewards(url, 1, "--criterion", criterion))
                .hasMessageContaining("the server read only 256 tokens");
    }

    @Test
    void shouldSendTheConversationAndWaitForAFullServer() throws IOException {
        assertThat(rewards(scripted("```json\n{\"grade\": 3}\n```", 429, 503, 200), 1, "--criterion", "Is it {kind}?"))
                .containsExactly(0.3);

        assertThat(requests).hasSize(3);
        JsonNode request = requests.get(2);
        assertThat(request.get("key").isNull()).isTrue();
        assertThat(request.at("/messages/0/content").asText()).contains("Is it {kind}?");
        JsonNode graded = JSON.readTree(request.at("/messages/1/content").asText());
        assertThat(graded.get("conversation").findValuesAsText("content")).containsExactly("Be kind.", "Hi?", "Hey");
        assertThat(graded.get("reference_answer").asText()).isEqualTo("Hello");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            503 | {"grade": 5}  | HTTP 503
            307 | {"grade": 5}  | HTTP 307
            200 | Quite good.   | the response has no grade
            200 | {"grade": 11} | the grade 11 is not
            """)
    void shouldFailInsteadOfScoringZero(int status, String content, String problem) throws IOException {
        String url = scripted(content, status);

        assertThatThrownBy(() -> rewards(url, 1, "--wait", "0"))
                .isInstanceOf(RewardFailed.class)
                .hasMessageContainingAll("judge: no grade from " + url, problem);
        assertThat(requests).hasSize(3);
    }
}
