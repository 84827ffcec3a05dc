package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;

/** What a token may learn of another token's job, and what becomes of a job whose token is revoked. */
@Timeout(120)
class JobPrivacyTest {
    private static final String QUOTE = "the salary of the treasurer";

    private ConfinedServer node;
    private Tokens.Issued owner;
    private String recipe;
    private RunRequest run;

    @BeforeEach
    void submit(@TempDir Path folder) throws Exception {
        node = new ConfinedServer(folder);
        owner = node.server.tokens.create(new JobOwner("team", 0, 0), Role.SUBMITTER, null, "test");
        Path documents = ConfinedServer.write(node.readRoot.resolve("raw/documents.jsonl"), "{}\n");
        recipe = "kind: prepare\nprepare: {in: ['%s']}\n".formatted(documents.getParent());
        node.submit(owner.token(), recipe).hasStatus(202);
        run = node.server.nextRun();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private HttpResponse<String> send(String method, String path, String token) throws Exception {
        return node.server.send(node.server
                .request(path)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .header("Authorization", "Bearer " + token));
    }

    @Test
    void shouldHideTheLogTheEventsAndTheErrorFromOtherTokens() throws Exception {
        String job = "/api/v1/jobs/" + run.job();
        ConfinedServer.write(run.dir().resolve("run.log"), QUOTE + "\n");
        run.replyTo().tell(new RunUpdate.Failed(0, "line 3: " + QUOTE));
        node.server.pollUntil("/api/v1/status", status -> status.toString().contains(QUOTE));
        List<String> summaries = List.of(job, "/api/v1/jobs", "/api/v1/status", "/ui/runs/" + run.job(), "/");

        for (String token : List.of(owner.token(), node.token(Role.ADMIN))) {
            assertThat(send("GET", job + "/logs", token).body()).contains(QUOTE);
            assertThat(send("GET", job + "/events", token).statusCode()).isEqualTo(200);
            for (String path : summaries) {
                assertThat(send("GET", path, token).body()).as(path).contains(QUOTE);
            }
        }
        for (String token : List.of(node.token(Role.VIEWER), node.token(Role.SUBMITTER))) {
            assertThat(send("GET", job + "/logs", token).statusCode()).isEqualTo(403);
            assertThat(send("GET", job + "/events", token).statusCode()).isEqualTo(403);
            for (String path : summaries) {
                assertThat(send("GET", path, token).body())
                        .as(path)
                        .contains(run.job().value())
                        .doesNotContain(QUOTE);
            }
        }
    }

    @Test
    void shouldStopTheJobsOfARevokedTokenAndNoOthers() throws Exception {
        JobId other = new JobId(
                node.submit(node.token(Role.SUBMITTER), recipe).hasStatus(202).text("id"));

        assertThat(revoke("").path("stopped_jobs"))
                .map(JsonNode::asText)
                .containsExactly(run.job().value());

        RunCommand command = node.server.commands.poll(30, TimeUnit.SECONDS);
        while (command != null && !(command instanceof RunCommand.Stop)) {
            command = node.server.commands.poll(30, TimeUnit.SECONDS);
        }
        assertThat(command).isNotNull();
        assertThat(node.server.jobState(other)).isIn("QUEUED", "STARTING");
    }

    @Test
    void shouldKeepTheJobsOnRequestAndNotPassThemToANamesake() throws Exception {
        assertThat(revoke("?keep_jobs=true").path("stopped_jobs")).isEmpty();

        assertThat(node.server.jobState(run.job())).isEqualTo("STARTING");
        assertThat(send("GET", "/api/v1/jobs/" + run.job() + "/logs", node.token("team", Role.SUBMITTER))
                        .statusCode())
                .isEqualTo(403);
    }

    private JsonNode revoke(String query) throws Exception {
        HttpResponse<String> response =
                send("DELETE", "/api/v1/tokens/" + owner.entry().id() + query, node.token(Role.ADMIN));
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return ConfinedServer.JSON.readTree(response.body());
    }
}
