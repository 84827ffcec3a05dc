package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecipeOnPageTest {
    @Test
    void shouldShowTheRecipeOfAJobThatDoesNotTrain(@TempDir Path folder) throws Exception {
        try (RunningServer server = new RunningServer(folder)) {
            String request = "{\"recipe\": \"kind: prepare\\nprepare: {in: texts, out: clean}\\n\"}";
            HttpResponse<String> accepted = server.post("/api/v1/jobs", request);
            assertThat(accepted.statusCode()).as(accepted.body()).isEqualTo(202);

            await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> assertThat(
                            server.get("/ui/runs/prepare-0001").body())
                    .contains("prepare.recipe: steel-text"));
        }
    }
}
