package org.steelworks.ops.transfer.track;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.json.Mappers.JSON;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.remote.http.JsonHttp;
import org.steelworks.ops.remote.http.RetrySchedule;

/** Tests credentials and failing servers. {@code MlflowSystemTest} uses a real server. */
@Timeout(60)
class TrackerFailuresTest {
    private final List<String> authorizations = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private TrackedRun run;

    @TempDir
    private Path dir;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.start();
        Files.writeString(
                dir.resolve("events.jsonl"),
                "{\"time\":\"2026-01-02T03:04:05Z\",\"type\":\"failed\"}\n{\"type\":\"mirrored\"}\n");
        run = TrackedRun.of(
                dir,
                "job",
                Map.of("track.mlflow", "http://127.0.0.1:" + server.getAddress().getPort()),
                TrackedState.read(dir));
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void answer(int status, String body) {
        server.createContext("/", exchange -> {
            authorizations.add(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.getResponseHeaders().add("Retry-After", "120");
            exchange.getResponseHeaders().add("Location", "/elsewhere");
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
    }

    private void update(Map<String, String> variables) throws IOException {
        Map<String, String> environment = new HashMap<>(variables);
        environment.put("HOME", dir.toString());
        new MlflowSync(environment).update(run, step -> {});
    }

    @Test
    void shouldSendCredentialsAndNeverReportThem() throws IOException {
        answer(400, "{\"message\": \"wrong: open sesame\"}");
        Map<String, String> token = Map.of("MLFLOW_TRACKING_TOKEN", "sesame");
        assertThatThrownBy(() -> update(token)).hasMessageNotContaining("sesame");
        assertThatThrownBy(() -> update(Map.of("MLFLOW_TRACKING_TOKEN", "open\nsesame")))
                .hasMessageNotContaining("sesame");
        assertThatThrownBy(() -> update(
                        Map.of("MLFLOW_TRACKING_USERNAME", "Aladdin", "MLFLOW_TRACKING_PASSWORD", "open sesame")))
                .hasMessageNotContaining("sesame");
        Files.writeString(
                Files.createDirectory(dir.resolve(".mlflow")).resolve("credentials"),
                "[mlflow]\r\nmlflow_tracking_username = Aladdin\r\nmlflow_tracking_password = open sesame\r\n");
        assertThatThrownBy(() -> update(token)).hasMessageNotContaining("sesame");

        String exampleOfRfc7617 = "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==";
        assertThat(authorizations).containsExactly("Bearer sesame", exampleOfRfc7617, exampleOfRfc7617);
    }

    @ParameterizedTest
    @CsvSource({"200, does not answer like an MLflow server", "302, check track.mlflow", "401, MLFLOW_TRACKING_TOKEN"})
    void shouldReportARefusalWithoutWaiting(int status, String hint) throws InterruptedException {
        answer(status, "<html>");
        RunTrackers trackers = new RunTrackers(Map.of("HOME", dir.toString()));
        List<String> console = new CopyOnWriteArrayList<>();
        trackers.reportTo(console::add);

        assertThat(trackers.finish(run, Duration.ofHours(1))).isFalse();
        assertThat(console).singleElement().asString().contains(hint);
        assertThat(authorizations).hasSize(1);
        assertThat(dir.resolve(RunTrackers.PENDING)).exists();
    }

    @ParameterizedTest
    @CsvSource({"429, true", "503, true", "401, false"})
    void shouldReportTheStatusAndDelayOfAPostWithoutItsPath(int status, boolean temporary) {
        answer(status, "{}");
        assertThatThrownBy(() -> new JsonHttp(Map.of())
                        .send("POST", URI.create(run.url() + "/sesame"), null, JSON.createObjectNode()))
                .hasMessageNotContaining("sesame")
                .isInstanceOfSatisfying(HttpFailure.class, failure -> {
                    assertThat(failure.status()).isEqualTo(status);
                    assertThat(failure.isTemporary()).isEqualTo(temporary);
                    assertThat(RetrySchedule.delay(1, failure.retryAfter())).hasSeconds(120);
                });
    }

    @Test
    void shouldNotWaitForAServerThatNeverAnswers() throws InterruptedException {
        CountDownLatch requested = new CountDownLatch(1);
        server.createContext("/", exchange -> requested.countDown());
        RunTrackers trackers = new RunTrackers(Map.of("HOME", dir.toString()));
        trackers.track(run);
        requested.await();

        assertThat(trackers.finish(run, Duration.ofMillis(10))).isFalse();
    }
}
