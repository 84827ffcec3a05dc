package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.node.http.ConfinedServer.MAX_PRIORITY;
import static org.steelworks.ops.node.http.ConfinedServer.SECRET_MARKER;
import static org.steelworks.ops.node.http.ConfinedServer.write;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.RunRequest;
import org.steelworks.ops.node.http.ConfinedServer.ApiResponse;

/**
 * Tests access checks that {@link RoleTableTest} does not cover: request fields, and files that other files reference.
 */
@Timeout(120)
class AccessGuardTest {
    private static ConfinedServer cluster;
    private static String submitterToken;
    private static String adminToken;
    private static Path root;
    private static Path secretFile;
    private static String allowedRecipe;

    @BeforeAll
    static void start(@TempDir Path temp) throws Exception {
        cluster = new ConfinedServer(temp);
        submitterToken = cluster.token(Role.SUBMITTER);
        adminToken = cluster.token(Role.ADMIN);
        root = cluster.readRoot;
        secretFile = cluster.outside.resolve("marker");
        allowedRecipe = cluster.sftRecipe(root.resolve("rows.jsonl"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void shouldNotLeakRecipeFileContentsInErrors() throws Exception {
        cluster.submit(submitterToken, secretFile).isForbiddenBy("read-roots");
        Path readable = write(root.resolve("one-line"), SECRET_MARKER);
        cluster.submit(submitterToken, readable).hasStatus(422).leaksNoSecret();
        cluster.submit(submitterToken, "kind: pipeline\nstages: [" + readable + "]")
                .hasStatus(422)
                .leaksNoSecret();
        cluster.submit(submitterToken, prepareRecipe(readable)).hasStatus(422).leaksNoSecret();

        cluster.submit(submitterToken, write(root.resolve("good.yaml"), cluster.sftRecipe("rows.jsonl")))
                .hasStatus(202);
        assertThat(cluster.submit(submitterToken, "kind: sft\nmodle: 1\n")
                        .hasStatus(422)
                        .text("detail"))
                .contains("recipe:2: modle", "Did you mean model?");
    }

    @Test
    void shouldCheckACommandAndAnEnvironmentWithoutARecipe() throws Exception {
        String route = "/api/v1/access/check";
        Map<String, ?> unlisted = Map.of("reward_command", List.of("other"), "environment", "http://127.0.0.1:1");

        assertThat(cluster.post(submitterToken, route, unlisted)
                        .isForbiddenBy("reward-commands")
                        .isForbiddenBy("environments")
                        .body()
                        .toString())
                .doesNotContain("/usr/bin/env", "--strict");
        cluster.post(adminToken, route, unlisted).hasStatus(204);
        cluster.post(submitterToken, route, Map.of("reward_command", ConfinedServer.ALLOWED_REWARD_COMMAND))
                .hasStatus(204);
        for (Map<String, ?> malformed : List.<Map<String, ?>>of(
                Map.of("reward_command", "other"),
                Map.of("reward_command", List.of(1)),
                Map.of("environment", "nowhere"),
                Map.of("recipe", ""))) {
            cluster.post(submitterToken, route, malformed).hasStatus(400);
        }
    }

    @Test
    void shouldCheckAccessToFilesNeededToReplayAStep() throws Exception {
        write(root.resolve("steps/run/recipe.resolved.yaml"), cluster.sftRecipe(secretFile));
        String recipe =
                "kind: sft\nmodel: {init: '%s'}\ndata: {train: [{path: rows.jsonl}]}\ntrain: {global_batch: 8}\n";
        String evaluation = "kind: eval\neval: {model: '%s', tasks: [bpb], data: rows.jsonl}\n";

        // The first path also looks like a Hugging Face Hub id with a revision.
        for (String init : List.of("steps/run@3", root + "/steps/run@3", cluster.outside + "@3")) {
            cluster.submit(submitterToken, recipe.formatted(init), "folder", root)
                    .isForbiddenBy("read-roots");
            cluster.submit(submitterToken, evaluation.formatted(init), "folder", root)
                    .isForbiddenBy("read-roots");
        }
        cluster.submit(submitterToken, allowedRecipe + "fork: {run: '" + root.resolve("steps/run") + "'}\n")
                .isForbiddenBy("read-roots");
    }

    @Test
    void shouldDenySecretsInsideARoot() throws Exception {
        for (String name :
                List.of("node/marker", "hf/token", "hf/hub/marker", "certs/a.join", "certs/authority.password")) {
            Path file = write(root.resolve(name), SECRET_MARKER);
            cluster.submit(submitterToken, cluster.sftRecipe(file)).isForbiddenBy("read-roots");
            cluster.submit(submitterToken, cluster.sftRecipe(file.getParent())).isForbiddenBy("read-roots");
        }
        cluster.submit(submitterToken, cluster.sftRecipe(root.resolve("keys/link")))
                .isForbiddenBy("read-roots");
        cluster.submit(submitterToken, cluster.sftRecipe(root)).isForbiddenBy("read-roots");
        Path alias = Files.createSymbolicLink(root.resolve("alias"), root.resolve("node"));
        cluster.submit(submitterToken, cluster.sftRecipe(alias.resolve("marker")))
                .isForbiddenBy("read-roots");
    }

    @Test
    void shouldFollowLinksThatStayInsideARoot() throws Exception {
        Path blobs = write(root.resolve("linked/blobs/1"), "").getParent();
        Path snapshot = Files.createDirectories(root.resolve("linked/snapshot"));
        Files.createSymbolicLink(snapshot.resolve("rows"), Path.of("../blobs"));
        Files.createSymbolicLink(snapshot.resolve("self"), Path.of("."));
        cluster.submit(submitterToken, cluster.sftRecipe(snapshot)).hasStatus(202);

        Files.createSymbolicLink(blobs.resolve("2"), secretFile);
        cluster.submit(submitterToken, cluster.sftRecipe(snapshot)).isForbiddenBy("read-roots");
        Path loop = Files.createSymbolicLink(root.resolve("linked/loop"), Path.of("loop"));
        cluster.submit(submitterToken, cluster.sftRecipe(loop)).isForbiddenBy("read-roots");
    }

    @Test
    void shouldRestrictJobOutputsToTheSubmittingToken() throws Exception {
        Tokens.Issued first = cluster.server.tokens.create(new JobOwner("bob", 0, 0), Role.SUBMITTER, null, "test");
        Path results = Path.of(
                cluster.submit(first.token(), allowedRecipe).hasStatus(202).text("dir"));
        String next = cluster.sftRecipe(write(results.resolve("kept.jsonl"), SECRET_MARKER));

        cluster.submit(first.token(), next).hasStatus(202);
        cluster.submit(submitterToken, next).isForbiddenBy("read-roots");
        cluster.submit(submitterToken, allowedRecipe, "dir", results).isForbiddenBy("write-roots");
        cluster.server.tokens.revoke(first.entry().id());
        cluster.submit(cluster.token("bob", Role.SUBMITTER), next).isForbiddenBy("read-roots");
    }

    @Test
    void shouldGiveAJobOnlyANewFolderInAWriteRoot() throws Exception {
        Path otherUsersRunDir = cluster.writeRoot.resolve("team/run");
        cluster.submit(adminToken, allowedRecipe, "dir", otherUsersRunDir).hasStatus(202);
        for (Path dir : List.of(
                cluster.outside.resolve("new"),
                root.resolve("new"),
                cluster.writeRoot,
                otherUsersRunDir,
                otherUsersRunDir.resolve("inside"),
                otherUsersRunDir.getParent(),
                write(cluster.writeRoot.resolve("used/file"), SECRET_MARKER).getParent(),
                Files.createSymbolicLink(cluster.writeRoot.resolve("exit"), cluster.outside)
                        .resolve("new"))) {
            cluster.submit(submitterToken, allowedRecipe, "dir", dir).isForbiddenBy("write-roots");
        }
        Path ownFolder = cluster.writeRoot.resolve("own");
        String externalCheckpointRecipe =
                allowedRecipe + "checkpoint: {dir: " + otherUsersRunDir.resolve("checkpoints") + "}";
        cluster.submit(submitterToken, externalCheckpointRecipe, "dir", ownFolder)
                .isForbiddenBy("write-roots");
        String id = cluster.submit(submitterToken, allowedRecipe, "dir", ownFolder)
                .hasStatus(202)
                .text("id");

        write(ownFolder.resolve("ledger.jsonl"), "");
        cluster.post(adminToken, "/api/v1/jobs/" + id + "/stop", Map.of()).hasStatus(202);
        cluster.submit(submitterToken, allowedRecipe, "dir", ownFolder).hasStatus(202);
    }

    @Test
    void shouldCapThePriority() throws Exception {
        cluster.submit(submitterToken, allowedRecipe, "priority", MAX_PRIORITY + 1)
                .isForbiddenBy("max-priority");
        String id = cluster.submit(submitterToken, allowedRecipe, "priority", MAX_PRIORITY)
                .hasStatus(202)
                .text("id");

        String route = "/api/v1/jobs/" + id + "/priority";
        String operator = cluster.token(Role.OPERATOR);
        cluster.post(operator, route, Map.of("priority", MAX_PRIORITY + 1)).isForbiddenBy("max-priority");
        cluster.post(operator, route, Map.of("priority", -1)).hasStatus(202);
        cluster.post(adminToken, route, Map.of("priority", 1000)).hasStatus(202);
    }

    @Test
    void shouldRestrictAddedDataToReadRoots() throws Exception {
        String operator = cluster.token(Role.OPERATOR);
        Map<String, ?> outside = Map.of("paths", List.of(root + "/shards", cluster.outside.toString()));
        cluster.post(operator, "/api/v1/jobs/none/data", outside).isForbiddenBy("read-roots");
        // these two reach the scheduler, which has no such job
        cluster.post(adminToken, "/api/v1/jobs/none/data", outside).hasStatus(404);
        cluster.post(operator, "/api/v1/jobs/none/data", Map.of("paths", List.of(root + "/shards")))
                .hasStatus(404);
    }

    @Test
    void shouldAllowIdempotentRetriesWithoutBypassingAccessChecks() throws Exception {
        String stored = cluster.sftRecipe(secretFile);
        String id = cluster.submit(adminToken, stored, "key", "k", "priority", 99)
                .hasStatus(202)
                .text("id");

        assertThat(cluster.submit(submitterToken, stored, "key", "k", "priority", 99)
                        .hasStatus(200)
                        .text("id"))
                .isEqualTo(id);
        cluster.submit(submitterToken, "kind: pipeline\nstages: [" + secretFile + "]", "key", "k")
                .hasStatus(409)
                .leaksNoSecret();
        cluster.submit(submitterToken, secretFile, "key", "k").isForbiddenBy("read-roots");
        cluster.submit(submitterToken, stored, "key", "new").isForbiddenBy("read-roots");
    }

    @Test
    void shouldNotRevealWhetherAHubNameIsAFolderOutsideTheRoots() throws Exception {
        String recipe = allowedRecipe.replace(root.resolve("model").toString(), "acme/tiny");
        ApiResponse before = cluster.submit(submitterToken, recipe, "folder", cluster.outside)
                .isForbiddenBy("hub-models");
        write(cluster.outside.resolve("acme/tiny/config.json"), SECRET_MARKER);
        ApiResponse after = cluster.submit(submitterToken, recipe, "folder", cluster.outside)
                .isForbiddenBy("hub-models");
        assertThat(after.text("detail")).isEqualTo(before.text("detail"));

        write(root.resolve("acme/tiny/config.json"), "{}");
        cluster.submit(submitterToken, recipe, "folder", root).hasStatus(202);
    }

    @Test
    void shouldRejectShadowedOrExtraArgumentsOfAnAllowlistedCommand() throws Exception {
        Path folder = write(root.resolve("own-programs/reward"), "").getParent();
        cluster.submit(submitterToken, grpo("/usr/bin/env, reward, --strict"), "folder", folder)
                .isForbiddenBy("reward-commands");
        cluster.submit(submitterToken, grpo("/usr/bin/env, reward, --strict, more"))
                .isForbiddenBy("reward-commands");
    }

    @Test
    void shouldRestrictPreprocessingModelsToReadRoots() throws Exception {
        String operators = "process:\n  - perplexity_filter: {kenlm_model: %s}\n";
        Path file = root.resolve("cleaning/operators.yaml");
        cluster.submit(submitterToken, prepareRecipe(write(file, operators.formatted("zh.arpa"))))
                .hasStatus(202);
        cluster.submit(submitterToken, prepareRecipe(write(file, operators.formatted("../../outside/marker"))))
                .isForbiddenBy("read-roots");

        Files.createSymbolicLink(file.resolveSibling("models"), cluster.outside);
        cluster.submit(submitterToken, prepareRecipe(write(file, operators.formatted("zh.arpa"))))
                .isForbiddenBy("read-roots");
        cluster.submit(submitterToken, prepareRecipe(file.resolveSibling("written-later.yaml")))
                .hasStatus(422);
    }

    @Test
    void shouldCheckPathsAndCommandsReferencedByARunToVerify() throws Exception {
        Path run = cluster.writeRoot.resolve("verified");
        Path recipe = run.resolve("recipe.resolved.yaml");
        String verify = "kind: verify\nverify: {run: " + run + "}";
        write(recipe, grpo("sh, -c, exit"));
        cluster.submit(submitterToken, verify).isForbiddenBy("reward-commands");
        write(recipe, cluster.sftRecipe(secretFile));
        cluster.submit(submitterToken, verify).isForbiddenBy("read-roots");
        write(recipe, allowedRecipe + "checkpoint: {dir: " + cluster.outside + "}");
        cluster.submit(submitterToken, verify).isForbiddenBy("read-roots");

        write(recipe, allowedRecipe);
        Path model = root.resolve("model");
        String rows = "{\"start\": \"%s\", \"tokenizer\": \"%s\", \"rows\": {\"train\": [{\"folder\": \"%s\"}]}}";
        for (String rowsJson : List.of(
                rows.formatted(cluster.outside, model, "0"),
                rows.formatted(model, cluster.outside, "0"),
                rows.formatted(model, model, cluster.outside))) {
            write(run.resolve("examples/rows.json"), rowsJson);
            cluster.submit(submitterToken, verify).isForbiddenBy("read-roots");
        }
        write(run.resolve("examples/rows.json"), rows.formatted(model, model, "0"));
        cluster.submit(submitterToken, verify).hasStatus(202);
    }

    @Test
    void shouldNotAddScoresToARunThatTheTokenMayOnlyRead() throws Exception {
        String eval = "kind: eval\neval: {tasks: [humaneval], data: " + root.resolve("model") + ", model: %s}";
        Path shared = write(root.resolve("shared-run/recipe.resolved.yaml"), allowedRecipe)
                .getParent();
        Path checkpoint = Files.createDirectories(shared.resolve("checkpoints/step-00000001"));
        for (Path model : List.of(shared, checkpoint.getParent(), checkpoint)) {
            cluster.submit(submitterToken, eval.formatted(model)).isForbiddenBy("write-roots");
        }
        cluster.submit(submitterToken, "kind: verify\nverify: {run: " + shared + "}")
                .isForbiddenBy("write-roots");
        cluster.submit(
                        submitterToken,
                        eval.formatted(write(shared.resolve("export/config.json"), "{}")
                                .getParent()))
                .hasStatus(202);

        Files.createSymbolicLink(shared.resolve("tokenizer"), cluster.outside);
        cluster.submit(submitterToken, allowedRecipe.replace(root + "/model", checkpoint.toString()))
                .isForbiddenBy("read-roots");
    }

    @Test
    void shouldMarkNonAdminRunsAsConfined() throws Exception {
        for (Role role : List.of(Role.SUBMITTER, Role.OPERATOR, Role.ADMIN)) {
            String id = cluster.submit(cluster.token(role), prepareRecipe("steel-text"), "priority", MAX_PRIORITY)
                    .hasStatus(202)
                    .text("id");
            RunRequest run = cluster.server.nextRun();
            while (!run.job().value().equals(id)) {
                run = cluster.server.nextRun();
            }
            assertThat(run.confined()).as(role.key()).isEqualTo(role != Role.ADMIN);
        }
    }

    private static String prepareRecipe(Object operators) {
        return "kind: prepare\nprepare: {in: [" + root.resolve("model") + "], recipe: " + operators + "}";
    }

    private static String grpo(String command) {
        return allowedRecipe.replace("sft", "grpo") + "grpo: {reward: {command: [" + command + "]}}";
    }
}
