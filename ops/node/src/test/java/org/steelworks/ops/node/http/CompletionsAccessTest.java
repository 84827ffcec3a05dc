package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.run.curves.SampleSteps;

@Timeout(120)
class CompletionsAccessTest {
    @Test
    void shouldShowCurvesToEverybodyAndCompletionsOnlyWithAccessToTheData(@TempDir Path folder) throws Exception {
        try (ConfinedServer node = new ConfinedServer(folder)) {
            Path data = ConfinedServer.write(node.readRoot.resolve("rows.jsonl"), "{}\n");
            ConfinedServer.ApiResponse job = node.submit(node.token(Role.SUBMITTER), node.sftRecipe(data))
                    .hasStatus(202);
            Path run = Path.of(job.text("dir"));
            ConfinedServer.write(
                    run.resolve("completions-1.jsonl"),
                    "{\"prompt\":\"private prompt\",\"completion\":\"<script>x\",\"verdict\":\"right\",\"reward\":1}\n");
            SampleSteps.append(run, 1, Map.of("reward", 0.625, "entropy", 2.0));
            node.server.pollUntil(
                    "/api/v1/status", status -> !status.path("jobs").isEmpty());

            for (Role role : List.of(Role.ADMIN, Role.SUBMITTER)) {
                assertThat(page(node, job.text("id"), node.token(role))).contains("private prompt", "&lt;script&gt;x");
            }

            for (String token : List.of(node.token(Role.VIEWER), node.token("other", Role.SUBMITTER))) {
                assertThat(page(node, job.text("id"), token))
                        .doesNotContain("private prompt", "script&gt;x")
                        .containsSubsequence(
                                "Reward", "0.6250", "chart-reward", "chart-loss", "chart-entropy", "are hidden");
            }

            Path shared = node.writeRoot.resolve("shared");
            String sharedJob = node.submit(node.token(Role.ADMIN), node.sftRecipe(data), "dir", shared)
                    .hasStatus(202)
                    .text("id");
            Files.copy(
                    run.resolve("completions-1.jsonl"),
                    Files.createDirectories(shared).resolve("completions-1.jsonl"));
            node.server.pollUntil(
                    "/api/v1/status", status -> status.path("jobs").size() == 2);
            assertThat(page(node, sharedJob, node.token(Role.SUBMITTER))).contains("private prompt");
            assertThat(page(node, sharedJob, node.token(Role.VIEWER))).contains("are hidden");
        }
    }

    private static String page(ConfinedServer node, String job, String token) throws Exception {
        return node.server
                .send(node.server.request("/ui/runs/" + job).header("Authorization", "Bearer " + token))
                .body();
    }
}
