package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.node.http.ConfinedServer.MARKER;
import static org.steelworks.ops.node.http.ConfinedServer.MAX_PRIORITY;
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
import org.steelworks.ops.node.http.ConfinedServer.Answer;

/**
 * Tests access checks that {@link RoleTableTest} does not cover: request fields, and files that other files reference.
 */
@Timeout(120)
class AccessGuardTest {
    private static ConfinedServer cluster;
    private static String ada;
    private static String admin;
    private static Path root;
    private static Path marker;
    private static String allowed;

    @BeforeAll
    static void start(@TempDir Path temp) throws Exception {
        cluster = new ConfinedServer(temp);
        ada = cluster.token(Role.SUBMITTER);
        admin = cluster.token(Role.ADMIN);
        root = cluster.root;
        marker = cluster.outside.resolve("marker");
        allowed = cluster.sft(root.resolve("rows.jsonl"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void shouldNotQuoteARecipeFile() throws Exception {
        cluster.submit(ada, marker).forbidden("read-roots");
        Path readable = write(root.resolve("one-line"), MARKER);
        cluster.submit(ada, readable).is(422).quotesNothing();
        cluster.submit(ada, "kind: pipeline\nstages: [" + readable + "]")
                .is(422)
                .quotesNothing();
        cluster.submit(ada, prepareRecipe(readable)).is(422).quotesNothing();

        cluster.submit(ada, write(root.resolve("good.yaml"), cluster.sft("rows.jsonl")))
                .is(202);
        assertThat(cluster.submit(ada, "kind: sft\nmodle: 1\n").is(422).text("detail"))
                .contains("recipe:2: modle", "Did you mean model?");
    }

    @Test
    void shouldCheckWhatTheReplayOfAStepReads() throws Exception {
        write(root.resolve("steps/run/recipe.resolved.yaml"), cluster.sft(marker));
        String recipe =
                "kind: sft\nmodel: {init: '%s'}\ndata: {train: [{path: rows.jsonl}]}\ntrain: {global_batch: 8}\n";
        String evaluation = "kind: eval\neval: {model: '%s', tasks: [bpb], data: rows.jsonl}\n";

        // The first path also looks like a Hugging Face Hub id with a revision.
        for (String init : List.of("steps/run@3", root + "/steps/run@3", cluster.outside + "@3")) {
            cluster.submit(ada, recipe.formatted(init), "folder", root).forbidden("read-roots");
            cluster.submit(ada, evaluation.formatted(init), "folder", root).forbidden("read-roots");
        }
        cluster.submit(ada, allowed + "fork: {run: '" + root.resolve("steps/run") + "'}\n")
                .forbidden("read-roots");
    }

    @Test
    void shouldDenySecretsInsideARoot() throws Exception {
        for (String name :
                List.of("node/marker", "hf/token", "hf/hub/marker", "certs/a.join", "certs/authority.password")) {
            Path file = write(root.resolve(name), MARKER);
            cluster.submit(ada, cluster.sft(file)).forbidden("read-roots");
            cluster.submit(ada, cluster.sft(file.getParent())).forbidden("read-roots");
        }
        cluster.submit(ada, cluster.sft(root.resolve("keys/link"))).forbidden("read-roots");
        cluster.submit(ada, cluster.sft(root)).forbidden("read-roots");
        Path alias = Files.createSymbolicLink(root.resolve("alias"), root.resolve("node"));
        cluster.submit(ada, cluster.sft(alias.resolve("marker"))).forbidden("read-roots");
    }

    @Test
    void shouldFollowLinksThatStayInsideARoot() throws Exception {
        Path blobs = write(root.resolve("linked/blobs/1"), "").getParent();
        Path snapshot = Files.createDirectories(root.resolve("linked/snapshot"));
        Files.createSymbolicLink(snapshot.resolve("rows"), Path.of("../blobs"));
        Files.createSymbolicLink(snapshot.resolve("self"), Path.of("."));
        cluster.submit(ada, cluster.sft(snapshot)).is(202);

        Files.createSymbolicLink(blobs.resolve("2"), marker);
        cluster.submit(ada, cluster.sft(snapshot)).forbidden("read-roots");
        Path loop = Files.createSymbolicLink(root.resolve("linked/loop"), Path.of("loop"));
        cluster.submit(ada, cluster.sft(loop)).forbidden("read-roots");
    }

    @Test
    void shouldOpenAJobsResultsToItsOwnTokenOnly() throws Exception {
        Tokens.Issued first = cluster.server.tokens.create(new JobOwner("bob", 0, 0), Role.SUBMITTER, null, "test");
        Path results = Path.of(cluster.submit(first.token(), allowed).is(202).text("dir"));
        String next = cluster.sft(write(results.resolve("kept.jsonl"), MARKER));

        cluster.submit(first.token(), next).is(202);
        cluster.submit(ada, next).forbidden("read-roots");
        cluster.submit(ada, allowed, "dir", results).forbidden("write-roots");
        cluster.server.tokens.revoke(first.entry().id());
        cluster.submit(cluster.token("bob", Role.SUBMITTER), next).forbidden("read-roots");
    }

    @Test
    void shouldGiveAJobOnlyANewFolderInAWriteRoot() throws Exception {
        Path others = cluster.scratch.resolve("team/run");
        cluster.submit(admin, allowed, "dir", others).is(202);
        for (Path dir : List.of(
                cluster.outside.resolve("new"),
                root.resolve("new"),
                cluster.scratch,
                others,
                others.resolve("inside"),
                others.getParent(),
                write(cluster.scratch.resolve("used/file"), MARKER).getParent(),
                Files.createSymbolicLink(cluster.scratch.resolve("exit"), cluster.outside)
                        .resolve("new"))) {
            cluster.submit(ada, allowed, "dir", dir).forbidden("write-roots");
        }
        Path ownFolder = cluster.scratch.resolve("own");
        String elsewhere = allowed + "checkpoint: {dir: " + others.resolve("checkpoints") + "}";
        cluster.submit(ada, elsewhere, "dir", ownFolder).forbidden("write-roots");
        String id = cluster.submit(ada, allowed, "dir", ownFolder).is(202).text("id");

        write(ownFolder.resolve("ledger.jsonl"), "");
        cluster.post(admin, "/api/v1/jobs/" + id + "/stop", Map.of()).is(202);
        cluster.submit(ada, allowed, "dir", ownFolder).is(202);
    }

    @Test
    void shouldCapThePriority() throws Exception {
        cluster.submit(ada, allowed, "priority", MAX_PRIORITY + 1).forbidden("max-priority");
        String id =
                cluster.submit(ada, allowed, "priority", MAX_PRIORITY).is(202).text("id");

        String route = "/api/v1/jobs/" + id + "/priority";
        String operator = cluster.token(Role.OPERATOR);
        cluster.post(operator, route, Map.of("priority", MAX_PRIORITY + 1)).forbidden("max-priority");
        cluster.post(operator, route, Map.of("priority", -1)).is(202);
        cluster.post(admin, route, Map.of("priority", 1000)).is(202);
    }

    @Test
    void shouldConfineAddedData() throws Exception {
        String operator = cluster.token(Role.OPERATOR);
        Map<String, ?> outside = Map.of("paths", List.of(root + "/shards", cluster.outside.toString()));
        cluster.post(operator, "/api/v1/jobs/none/data", outside).forbidden("read-roots");
        // these two reach the scheduler, which has no such job
        cluster.post(admin, "/api/v1/jobs/none/data", outside).is(404);
        cluster.post(operator, "/api/v1/jobs/none/data", Map.of("paths", List.of(root + "/shards")))
                .is(404);
    }

    @Test
    void shouldAnswerARepeatedSubmitWithoutAllowingAnotherUnderItsKey() throws Exception {
        String stored = cluster.sft(marker);
        String id = cluster.submit(admin, stored, "key", "k", "priority", 99)
                .is(202)
                .text("id");

        assertThat(cluster.submit(ada, stored, "key", "k", "priority", 99)
                        .is(200)
                        .text("id"))
                .isEqualTo(id);
        cluster.submit(ada, "kind: pipeline\nstages: [" + marker + "]", "key", "k")
                .is(409)
                .quotesNothing();
        cluster.submit(ada, marker, "key", "k").forbidden("read-roots");
        cluster.submit(ada, stored, "key", "new").forbidden("read-roots");
    }

    @Test
    void shouldNotRevealWhetherAHubNameIsAFolderOutsideTheRoots() throws Exception {
        String recipe = allowed.replace(root.resolve("model").toString(), "acme/tiny");
        Answer before = cluster.submit(ada, recipe, "folder", cluster.outside).forbidden("hub-models");
        write(cluster.outside.resolve("acme/tiny/config.json"), MARKER);
        Answer after = cluster.submit(ada, recipe, "folder", cluster.outside).forbidden("hub-models");
        assertThat(after.text("detail")).isEqualTo(before.text("detail"));

        write(root.resolve("acme/tiny/config.json"), "{}");
        cluster.submit(ada, recipe, "folder", root).is(202);
    }

    @Test
    void shouldNotLetAFileReplaceAWordOfAListedCommand() throws Exception {
        Path folder = write(root.resolve("own-programs/reward"), "").getParent();
        cluster.submit(ada, grpo("/usr/bin/env, reward, --strict"), "folder", folder)
                .forbidden("reward-commands");
        cluster.submit(ada, grpo("/usr/bin/env, reward, --strict, more")).forbidden("reward-commands");
    }

    @Test
    void shouldConfineTheModelsOfCleaningOperators() throws Exception {
        String operators = "process:\n  - perplexity_filter: {kenlm_model: %s}\n";
        Path file = root.resolve("cleaning/operators.yaml");
        cluster.submit(ada, prepareRecipe(write(file, operators.formatted("zh.arpa"))))
                .is(202);
        cluster.submit(ada, prepareRecipe(write(file, operators.formatted("../../outside/marker"))))
                .forbidden("read-roots");

        Files.createSymbolicLink(file.resolveSibling("models"), cluster.outside);
        cluster.submit(ada, prepareRecipe(write(file, operators.formatted("zh.arpa"))))
                .forbidden("read-roots");
        cluster.submit(ada, prepareRecipe(file.resolveSibling("written-later.yaml")))
                .is(422);
    }

    @Test
    void shouldConfineWhatAVerifiedRunNames() throws Exception {
        Path run = cluster.scratch.resolve("verified");
        Path recipe = run.resolve("recipe.resolved.yaml");
        String verify = "kind: verify\nverify: {run: " + run + "}";
        write(recipe, grpo("sh, -c, exit"));
        cluster.submit(ada, verify).forbidden("reward-commands");
        write(recipe, cluster.sft(marker));
        cluster.submit(ada, verify).forbidden("read-roots");
        write(recipe, allowed + "checkpoint: {dir: " + cluster.outside + "}");
        cluster.submit(ada, verify).forbidden("read-roots");

        write(recipe, allowed);
        Path model = root.resolve("model");
        String rows = "{\"start\": \"%s\", \"tokenizer\": \"%s\", \"rows\": {\"train\": [{\"folder\": \"%s\"}]}}";
        for (String rowsJson : List.of(
                rows.formatted(cluster.outside, model, "0"),
                rows.formatted(model, cluster.outside, "0"),
                rows.formatted(model, model, cluster.outside))) {
            write(run.resolve("examples/rows.json"), rowsJson);
            cluster.submit(ada, verify).forbidden("read-roots");
        }
        write(run.resolve("examples/rows.json"), rows.formatted(model, model, "0"));
        cluster.submit(ada, verify).is(202);
    }

    @Test
    void shouldNotAddScoresToARunThatTheTokenMayOnlyRead() throws Exception {
        String eval = "kind: eval\neval: {tasks: [humaneval], data: " + root.resolve("model") + ", model: %s}";
        Path shared =
                write(root.resolve("shared-run/recipe.resolved.yaml"), allowed).getParent();
        Path checkpoint = Files.createDirectories(shared.resolve("checkpoints/step-00000001"));
        for (Path model : List.of(shared, checkpoint.getParent(), checkpoint)) {
            cluster.submit(ada, eval.formatted(model)).forbidden("write-roots");
        }
        cluster.submit(ada, "kind: verify\nverify: {run: " + shared + "}").forbidden("write-roots");
        cluster.submit(
                        ada,
                        eval.formatted(write(shared.resolve("export/config.json"), "{}")
                                .getParent()))
                .is(202);

        Files.createSymbolicLink(shared.resolve("tokenizer"), cluster.outside);
        cluster.submit(ada, allowed.replace(root + "/model", checkpoint.toString()))
                .forbidden("read-roots");
    }

    @Test
    void shouldTellARunWhetherItsTokenIsConfined() throws Exception {
        for (Role role : List.of(Role.SUBMITTER, Role.OPERATOR, Role.ADMIN)) {
            String id = cluster.submit(cluster.token(role), prepareRecipe("steel-text"), "priority", MAX_PRIORITY)
                    .is(202)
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
        return allowed.replace("sft", "grpo") + "grpo: {reward: {command: [" + command + "]}}";
    }
}
