package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.json.Mappers;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.node.http.RunningServer;

/** Tests {@code submit --halving} against a server with fake runs. */
@Timeout(300)
class HalvingCommandsTest {
    private static final String VALIDATION = "data.validation=[{path: shards}]";
    private static final String RATES = "train.optimizer.lr=1e-4,1e-3,1e-2";
    private static final int STEPS = 20;

    @TempDir
    Path folder;

    private RunningServer server;
    private Path recipe;

    @BeforeEach
    void start() throws Exception {
        server = new RunningServer(Files.createDirectories(folder.resolve("node")));
        recipe = TinyRun.write(folder, STEPS);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private CliRun steel(int exitCode, Object... arguments) {
        CliRun run = CliRun.of(Stream.concat(
                        Stream.of(arguments),
                        Stream.of("--cluster", server.url(), "--token-file", server.tokens.tokenFile()))
                .toArray());
        assertThat(run.exitCode()).as(run.err()).isEqualTo(exitCode);
        return run;
    }

    private CliRun sweep(int exitCode, int factor) {
        return steel(
                exitCode,
                "submit",
                recipe,
                "--set",
                VALIDATION,
                "--name",
                "g",
                "--key",
                "k",
                "--sweep",
                RATES,
                "--sweep",
                "train.seed=1,2",
                "--halving",
                factor);
    }

    private String send(HttpRequest.Builder request, String path) throws Exception {
        request.uri(URI.create(server.url() + path))
                .header(
                        "Authorization",
                        "Bearer " + Files.readString(server.tokens.tokenFile()).strip());
        return HttpClient.newHttpClient()
                .send(request.build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }

    /** Lets the next run train as far as it may, and returns its job. */
    private String train(double validation) throws Exception {
        RunRequest run = server.nextRun();
        long step = run.contender().haltStep(STEPS);
        Files.writeString(
                Files.createDirectories(run.dir()).resolve("metrics.jsonl"),
                "{\"step\":" + step
                        + ",\"loss\":5,\"lr\":0.1,\"grad_norm\":1.0,\"tokens\":1,\"tokens_total\":1,\"seconds\":1.0,"
                        + "\"tokens_per_second\":1.0,\"mfu\":0.1,\"workers\":1,\"generation\":1,\"validation_loss\":"
                        + validation + "}\n");
        run.replyTo()
                .tell(new RunUpdate.Measured(
                        new JobView.Results(5.0, null, new LeadingMetric("validation_loss", validation))));
        run.replyTo()
                .tell(
                        step < STEPS
                                ? new RunUpdate.Stopped(step, OptionalDouble.of(validation))
                                : new RunUpdate.Finished(step));
        return run.job().value();
    }

    @Test
    void shouldKeepTheSeedsOfTheBestSettingAndShowWhereTheOthersWereDropped() throws Exception {
        CliRun submitted = sweep(0, 3);
        assertThat(submitted.err()).contains("halving: of 3 settings, the sweep keeps 1 after step 5");
        assertThat(sweep(0, 3).out()).hasLineCount(6).isEqualTo(submitted.out());
        assertThat(sweep(2, 2).err()).contains("was used for another request");

        // With one worker, each point starts only if the earlier ones wait without it.
        server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 1)));
        for (double validation : new double[] {1, 9, 4, 5, 6}) {
            train(validation);
        }
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(steel(0, "job", "pretrain-0001").out())
                        .contains("the job has reached round 1 of 1 of its sweep; it waits for 1 other point"));
        train(7);
        // The kept points overfit, and end with higher losses than the dropped ones had.
        assertThat(Stream.of(train(8), train(9))).containsExactly("pretrain-0003", "pretrain-0004");

        assertThat(steel(0, "wait", "--group", "g").err())
                .contains("Job pretrain-0001 stopped at step 5: dropped in round 1 of 1: its setting ranked 2 of 3");
        assertThat(steel(0, "compare", "--group", "g").out()).containsPattern("pretrain-0001 +1.0000 +5 +round 1 ");
        JsonNode compared = Mappers.JSON.readTree(
                steel(0, "compare", "--group", "g", "--json").out());
        assertThat(compared.path("ranking"))
                .extracting(id -> id.asText().substring("pretrain-000".length()))
                .containsExactly("3", "4", "1", "5", "6", "2");
        assertThat(compared.path("means"))
                .extracting(mean -> mean.path("mean").asDouble())
                .containsExactly(8.5, 5.0, 6.5);
        assertThat(compared.path("dropped_in_round")).hasToString("[1,1,null,null,1,1]");
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(send(HttpRequest.newBuilder(), "/ui/runs/pretrain-0001/group"))
                        .containsSubsequence(
                                "href=\"/ui/runs/pretrain-0003\"",
                                "href=\"/ui/runs/pretrain-0005\"",
                                "round 1, step 5"));
        assertThat(steel(0, "jobs", "--group", "g", "--sort", "validation_loss", "--csv")
                        .out())
                .containsSubsequence("pretrain-0003", "pretrain-0004", "pretrain-0001", "pretrain-0002");

        steel(0, "resume", "pretrain-0001");
        assertThat(train(0.1)).isEqualTo("pretrain-0001");
        assertThat(steel(0, "wait", "pretrain-0001").err()).contains("succeeded");
    }

    @Test
    void shouldLeaveARoundUndecidedWhileAPointHasNoTimeLeft() throws Exception {
        server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 1)));
        Object[] command = {
            "submit", recipe, "--set", VALIDATION, "--name", "g", "--sweep", RATES, "--halving", 3, "--time-limit", "1s"
        };
        List<String> ids = steel(0, command).out().lines().toList();
        for (String id : ids) {
            RunRequest run = server.nextRun();
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> server.jobState(run.job()).equals("STOPPING"));
            // The run reaches its round before it learns of the stop.
            run.replyTo().tell(new RunUpdate.Stopped(5, OptionalDouble.of(1)));
            assertThat(steel(1, "wait", id).err()).contains("the time limit of 1s is used up");
        }

        steel(0, "resume", ids.get(1), "--time-limit", "1h");
        assertThat(train(0.5)).isEqualTo(ids.get(1));
        assertThat(steel(1, "wait", ids.get(1)).err()).contains("the round stays undecided", ids.get(0));

        steel(0, "delete", ids.get(0));
        steel(0, "delete", ids.get(2));
        assertThat(train(0.5)).isEqualTo(ids.get(1));
        assertThat(steel(0, "wait", ids.get(1)).err()).contains("succeeded");
    }

    @Test
    void shouldSayWhileWaitingThatASweepWasNotFullySubmitted() throws Exception {
        Files.writeString(
                recipe, Files.readString(recipe).replace("  order:", "  validation: [{path: shards}]\n  order:"));
        post("{\"sweep\":\"s\",\"factor\":2,\"index\":0,\"points\":2,\"setting\":0,\"settings\":2}");
        server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 1)));
        String id = train(1);

        StringWriter err = new StringWriter();
        FutureTask<CliRun> wait = new FutureTask<>(() ->
                CliRun.watched(err, "wait", id, "--cluster", server.url(), "--token-file", server.tokens.tokenFile()));
        new Thread(wait).start();
        try {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(err.toString())
                            .contains("the sweep lacks 1 point: repeat its steel submit with --key s"));
        } finally {
            steel(0, "stop", id);
        }
        assertThat(wait.get().exitCode()).isEqualTo(1);
        assertThat(err.toString()).containsOnlyOnce("the sweep lacks");
    }

    @Test
    void shouldRefuseWhatCannotBeJudged() throws IOException {
        assertThat(steel(2, "submit", recipe, "--halving", 3).err()).contains("add --sweep");
        assertThat(steel(2, "submit", recipe, "--sweep", RATES, "--halving", 3).err())
                .contains("set data.validation");
        assertThat(steel(
                                2,
                                "submit",
                                recipe,
                                "--set",
                                VALIDATION,
                                "--sweep",
                                "train.validate_every=5,0",
                                "--halving",
                                3)
                        .err())
                .contains("the point train.validate_every=0 has none");
        assertThat(steel(2, "submit", recipe, "--set", VALIDATION, "--sweep", "train.seed=1,2", "--halving", 2)
                        .err())
                .contains("only one setting");
        assertThat(sweep(2, 1).err()).contains("give 2 or more");
        Path used = Files.createDirectories(folder.resolve("runs/2"));
        Files.writeString(used.resolve("notes.txt"), "");
        assertThat(steel(
                                2,
                                "submit",
                                recipe,
                                "--set",
                                VALIDATION,
                                "--sweep",
                                RATES,
                                "--halving",
                                3,
                                "--dir",
                                used.getParent())
                        .err())
                .contains("must start at step 0");
        assertThat(Mappers.JSON.readTree(steel(0, "jobs", "--json").out()).path("jobs"))
                .isEmpty();
    }

    @Test
    void shouldCheckAPointThatIsSentToTheApi() throws Exception {
        String point = "{\"sweep\":\"s\",\"factor\":2,\"index\":0,\"points\":2,\"setting\":0,\"settings\":2}";
        assertThat(post(point)).contains("this job has none");
        Files.writeString(
                recipe, Files.readString(recipe).replace("  order:", "  validation: [{path: shards}]\n  order:"));
        assertThat(post("3")).contains("not an object");
        assertThat(post(point.replace("\"factor\":2", "\"factor\":1"))).contains("factor must be at least 2");
        assertThat(post(point.replace("\"index\":0", "\"index\":2"))).contains("index must be");
        assertThat(post(point)).contains("pretrain-0001");
        assertThat(post(point)).contains("already has this point");
    }

    private String post(String point) throws Exception {
        String body = "{\"recipe\":\"" + recipe + "\",\"group\":\"g\",\"halving\":" + point + "}";
        return send(
                HttpRequest.newBuilder()
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(body)),
                "/api/v1/jobs");
    }
}
