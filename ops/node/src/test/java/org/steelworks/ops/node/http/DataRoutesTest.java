package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.RunCommand;

/** Tests the HTTP routes for adding training data when reading the new shards is slow. */
@Timeout(60)
class DataRoutesTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String DATA_PATH = "/api/v1/jobs/pretrain-0001/data";
    private static final JobAnswer ADDED = new JobAnswer.DataAdded(new JobId("pretrain-0001"), 0, 3, 40);
    private static final JobAnswer REFUSED = new JobAnswer.Refused(JobAnswer.Cause.DATA_REFUSED, "it is 坏", "Pack");

    @TempDir
    Path folder;

    private RunningServer server;

    @BeforeEach
    void start() throws Exception {
        server = new RunningServer(folder);
        server.post(
                "/api/v1/jobs",
                JSON.writeValueAsString(JSON.createObjectNode()
                        .put("recipe", RunningServer.RECIPE)
                        .put("folder", folder.toString())));
        server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 1)));
        server.nextRun();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private CompletableFuture<HttpResponse<String>> postAddData(String preferHeader) {
        HttpRequest.Builder request = server.request(DATA_PATH)
                .header("Authorization", "Bearer " + server.admin)
                .POST(HttpRequest.BodyPublishers.ofString("{\"paths\": [\"/数据/more\"]}"));
        if (preferHeader != null) {
            request.header("Prefer", preferHeader);
        }
        return server.client().sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private RunCommand.AddData nextCommand() throws InterruptedException {
        return (RunCommand.AddData) server.commands.poll(20, TimeUnit.SECONDS);
    }

    private static JsonNode json(HttpResponse<String> response) throws IOException {
        return JSON.readTree(response.body());
    }

    @Test
    void shouldReturnAPollingUrlImmediately() throws Exception {
        HttpResponse<String> accepted = postAddData("respond-async").get(20, TimeUnit.SECONDS);
        assertThat(accepted.statusCode()).isEqualTo(202);
        assertThat(json(accepted).path("state").asText()).isEqualTo("working");
        String location = accepted.headers().firstValue("Location").orElseThrow();
        assertThat(json(server.get(location)).path("state").asText()).isEqualTo("working");

        RunCommand.AddData command = nextCommand();
        assertThat(command.paths()).containsExactly("/数据/more");
        command.replyTo().tell(ADDED);
        JsonNode done = server.pollUntil(
                location, change -> !change.path("state").asText().equals("working"));
        assertThat(done.at("/result/shards").asInt()).isEqualTo(3);
        assertThat(done.at("/result/blocks").asInt()).isEqualTo(40);

        CompletableFuture<HttpResponse<String>> pending = postAddData("respond-async, wait=20");
        nextCommand().replyTo().tell(ADDED);
        assertThat(json(pending.get(20, TimeUnit.SECONDS)).path("shards").asInt())
                .as("the change completed within the requested wait")
                .isEqualTo(3);
    }

    @Test
    void shouldReportARefusalWhenPolled() throws Exception {
        HttpResponse<String> accepted = postAddData("respond-async").get(20, TimeUnit.SECONDS);
        nextCommand().replyTo().tell(REFUSED);

        JsonNode finalStatus = server.pollUntil(
                accepted.headers().firstValue("Location").orElseThrow(),
                change -> !change.path("state").asText().equals("working"));

        assertThat(finalStatus.path("state").asText()).isEqualTo("refused");
        assertThat(finalStatus.at("/problem/detail").asText()).isEqualTo("it is 坏");
        assertThat(finalStatus.at("/problem/code").asText()).isEqualTo("STEEL-2009");
        assertThat(server.get("/api/v1/jobs/pretrain-0001/changes/none").statusCode())
                .isEqualTo(404);
    }

    @Test
    void shouldRespondToSynchronousClientsAfterALongWait() throws Exception {
        CompletableFuture<HttpResponse<String>> quick = postAddData(null);
        nextCommand().replyTo().tell(REFUSED);
        assertThat(quick.get(20, TimeUnit.SECONDS).statusCode()).isEqualTo(422);

        CompletableFuture<HttpResponse<java.io.InputStream>> slow = server.client()
                .sendAsync(
                        server.request(DATA_PATH)
                                .header("Authorization", "Bearer " + server.admin)
                                .POST(HttpRequest.BodyPublishers.ofString("{\"paths\": [\"/more\"]}"))
                                .build(),
                        HttpResponse.BodyHandlers.ofInputStream());
        RunCommand.AddData command = nextCommand();
        HttpResponse<java.io.InputStream> streamingResponse = slow.get(20, TimeUnit.SECONDS);
        assertThat(streamingResponse.statusCode())
                .as("headers are sent before the change completes")
                .isEqualTo(202);
        command.replyTo().tell(ADDED);
        assertThat(JSON.readTree(streamingResponse.body()).path("shards").asInt())
                .isEqualTo(3);
    }

    @Test
    void shouldAbortTheResponseOnALateRefusal() throws Exception {
        CompletableFuture<HttpResponse<java.io.InputStream>> slow = server.client()
                .sendAsync(
                        server.request(DATA_PATH)
                                .header("Authorization", "Bearer " + server.admin)
                                .POST(HttpRequest.BodyPublishers.ofString("{\"paths\": [\"/more\"]}"))
                                .build(),
                        HttpResponse.BodyHandlers.ofInputStream());
        RunCommand.AddData command = nextCommand();
        HttpResponse<java.io.InputStream> streamingResponse = slow.get(20, TimeUnit.SECONDS);
        command.replyTo().tell(REFUSED);

        assertThatThrownBy(() -> streamingResponse.body().readAllBytes()).isInstanceOf(IOException.class);
        JsonNode change = json(
                server.get(streamingResponse.headers().firstValue("Location").orElseThrow()));
        assertThat(change.path("state").asText()).isEqualTo("refused");
    }
}
