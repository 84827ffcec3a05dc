package org.steelworks.ops.remote.mlflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.json.Mappers.JSON;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The expected header and links are those of MLflow 3.18's Python client. */
@Timeout(60)
class MlflowClientTest {
    private static final String RUN = "{\"run\": {\"info\": {\"run_id\": \"r1\", \"experiment_id\": \"7\"}}}";

    private final List<String> workspaces = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private String url;

    @TempDir
    Path home;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        url = "http://127.0.0.1:" + server.getAddress().getPort();
        answer("runs", 200, RUN);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void answer(String path, int status, String body) {
        server.createContext("/api/2.0/mlflow/" + path, exchange -> {
            try (exchange) {
                workspaces.add(exchange.getRequestHeaders().getFirst("X-MLFLOW-WORKSPACE"));
                exchange.sendResponseHeaders(status, 0);
                exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    private MlflowClient client(String address, String workspace) throws IOException {
        return new MlflowClient(address, Map.of("HOME", home.toString(), "MLFLOW_WORKSPACE", workspace));
    }

    @Test
    void shouldSendTheSelectedWorkspaceWithEveryRequest() throws IOException {
        client(url, " team-a ").get("r1");
        client(url, "team-a").setStatus("r1", "FINISHED", 1);
        client(url, "").get("r1");

        assertThat(workspaces).containsExactly("team-a", "team-a", null);
    }

    @Test
    void shouldRefuseAWorkspaceThatCannotBeAHeader() {
        assertThatThrownBy(() -> client(url, "team\na")).hasMessageContaining("MLFLOW_WORKSPACE");
    }

    /** Building a link sends no request. */
    @ParameterizedTest
    @CsvSource({
        "http://localhost:5000, '', /#/experiments/7/runs/r1",
        "http://localhost:5000, default, /#/experiments/7/runs/r1",
        "http://localhost:5000, team-a, /#/experiments/7/runs/r1?workspace=team-a",
        "https://example.com/a.databricks.com, '', /#/experiments/7/runs/r1",
        "https://dbc-1.cloud.databricks.com, '', /ml/experiments/7/runs/r1",
        "https://adb-1.2.azuredatabricks.net:443, '', /ml/experiments/7/runs/r1"
    })
    void shouldLinkToTheRunsPage(String address, String workspace, String page) throws IOException {
        assertThat(client(address, workspace)
                        .page(MlflowRun.of(JSON.readTree(RUN).path("run"))))
                .isEqualTo(address + page);
    }

    @Test
    void shouldNameTheRecipeKeyWhenTheServerRefusesTheExperimentsName() {
        answer("experiments/get-by-name", 404, "{\"error_code\": \"RESOURCE_DOES_NOT_EXIST\"}");
        answer("experiments/create", 400, "{\"error_code\": \"INVALID_PARAMETER_VALUE\", \"message\": \"not a path\"}");

        assertThatThrownBy(() -> client(url, "").experiment("steelworks"))
                .hasMessageContainingAll("not a path", "track.experiment", "/Shared/steelworks");
    }
}
