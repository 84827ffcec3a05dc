package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.steelworks.core.json.Mappers.JSON;
import static org.steelworks.ops.run.episode.OpenEnvTest.IDLE;
import static org.steelworks.ops.run.episode.OpenEnvTest.move;
import static org.steelworks.ops.run.episode.OpenEnvTest.replies;
import static org.steelworks.ops.run.episode.OpenEnvTest.spec;
import static org.steelworks.ops.run.episode.OpenEnvTest.starts;
import static org.steelworks.ops.run.episode.ScriptedGame.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.ScoringProgram;
import org.steelworks.ops.examples.RoomsTask;
import org.steelworks.ops.run.episode.Environment.Action;
import org.steelworks.ops.run.episode.Environment.Opening;
import org.steelworks.ops.run.episode.Environment.Reply;
import org.steelworks.ops.run.episode.Environment.Start;

/** Plays against the Python package openenv. The short forms are {@link OpenEnvTest} and {@link OpenEnvFaultsTest}. */
@Tag("long")
@Timeout(900)
class OpenEnvPackageTest {
    @TempDir
    Path folder;

    private final List<Reason> waits = new CopyOnWriteArrayList<>();

    private Environment connect(String url) {
        return OpenEnv.connect(
                spec(url, ""), waits::add, OpenEnvLimits.DEFAULT.withPause(Duration.ofMillis(50)), Map.of());
    }

    @Test
    void shouldPlayEveryKindOfGame() throws Exception {
        Path games = Path.of(
                OpenEnvPackageTest.class.getResource("/openenv/games.py").toURI());
        try (OpenEnvProcess server = new OpenEnvProcess(games, folder.resolve("server.log"))) {
            playWords(server.url() + "/words/");
            playGrid(server.url() + "/grid");
            readFiles(server.url() + "/files");
            handIn(server.url() + "/ledger");
            guessNumbers(server.url() + "/arena");
            try (Environment environment = connect(server.url() + "/none")) {
                assertThatThrownBy(() -> replies(environment)).hasMessageContaining("give the base URL");
            }
        }
    }

    private void playWords(String url) {
        try (Environment environment = connect(url)) {
            assertThat(environment.capacity(8, IDLE)).isEqualTo(1);
            assertThatThrownBy(() -> environment.play(starts(8), Environment.Sessions::openings, IDLE))
                    .hasMessageContainingAll("has a capacity of 1", "max_concurrent_envs=8");
            List<List<Reply>> replies = environment.play(
                    List.of(new Start(7, json("{\"level\": 2, \"unknown\": 1}"))),
                    sessions -> {
                        assertThat(sessions.openings())
                                .containsExactly(new Opening("seed 7, level 2", JSON.createArrayNode()));
                        // The server closes a connection that ignores its pings for 4 s.
                        await().pollDelay(Duration.ofSeconds(6))
                                .atMost(Duration.ofMinutes(1))
                                .until(() -> true);
                        return sessions.step(List.of(
                                List.of(move("élan"), move("too long"), move("nan"), move("crane"), move("crash"))));
                    },
                    IDLE);

            assertThat(replies.get(0))
                    .containsExactly(
                            new Reply("ÉLAN", 0.25, false, false),
                            new Reply(
                                    "Invalid message\nword: String should have at most 5 characters",
                                    null,
                                    false,
                                    true),
                            new Reply("NAN", null, false, false),
                            new Reply("CRANE", 1.0, true, false));
            assertThat(waits).noneMatch(reason -> reason.is(ReasonCode.ENVIRONMENT_RETRIED));
            assertThat(replies(environment, move("crash")))
                    .containsExactly(new Reply("the game crashed", null, true, true));
            assertThat(replies(environment, move("12345")))
                    .containsExactly(new Reply("The action is invalid.", null, true, true));
        }
    }

    /** Three workers compete for the sessions of one batch. */
    private void playGrid(String url) throws Exception {
        waits.clear();
        Callable<Opening> worker = () -> {
            try (Environment environment = connect(url)) {
                List<Action> actions =
                        List.of(new Action("act", "{\"x\": 1, \"y\": 2}"), new Action("act", "{\"x\": 1}"));
                for (int batch = 0; batch < 5; batch++) {
                    List<List<Reply>> replies = environment.play(
                            starts(4), sessions -> sessions.step(Collections.nCopies(4, actions)), IDLE);
                    assertThat(replies)
                            .containsOnly(List.of(
                                    new Reply("{\"y\":2,\"x\":1}", 3.0, false, false),
                                    new Reply("Invalid message\ny: Field required", null, false, true)));
                }
                return environment.play(
                        starts(1), sessions -> sessions.openings().get(0), IDLE);
            }
        };
        List<FutureTask<Opening>> workers =
                Stream.generate(() -> new FutureTask<>(worker)).limit(3).toList();
        workers.forEach(task -> new Thread(task).start());
        for (FutureTask<Opening> task : workers) {
            assertThat(task.get().tools().toString()).isEqualTo("""
                            [{"type":"function","function":{"name":"act","description":"Move on the grid.","parameters":\
                            {"additionalProperties":false,"properties":{"y":{"title":"Y","type":"integer"},\
                            "x":{"title":"X","type":"integer"}},"required":["y","x"],"type":"object"}}}]""");
        }
        assertThat(waits).noneMatch(reason -> reason.is(ReasonCode.ENVIRONMENT_RETRIED));
    }

    /** The action is a subclass of CallToolAction, and the question is in the metadata. */
    private void handIn(String url) {
        try (Environment environment = connect(url)) {
            Opening opening =
                    environment.play(starts(1), sessions -> sessions.openings().get(0), IDLE);

            assertThat(opening.tools().at("/0/function/parameters/required").toString())
                    .isEqualTo("[\"size\"]");
            assertThat(opening.possibleTasks()).containsOnlyKeys("metadata.question");
            assertThat(replies(environment, new Action("read", "{\"size\": 2}")))
                    .containsExactly(new Reply("xx", null, false, false));
        }
    }

    /** TextArena's number lies between 1 and 20. A search finds it only with the game's feedback. */
    private void guessNumbers(String url) {
        try (Environment environment = connect(url)) {
            Reply last = environment.play(starts(1), OpenEnvPackageTest::search, IDLE);

            assertThat(last.reward()).isEqualTo(1);
        }
    }

    private static Reply search(Environment.Sessions sessions) {
        assertThat(sessions.openings().get(0).observation()).contains("guess the number between 1 and 20");
        int low = 1;
        int high = 20;
        while (true) {
            int guess = (low + high) / 2;
            Reply reply = sessions.step(List.of(List.of(move("[" + guess + "]"))))
                    .get(0)
                    .get(0);
            if (reply.isDone()) {
                return reply;
            }
            assertThat(reply.text()).containsOnlyOnce("The target number is");
            if (reply.text().contains("is higher")) {
                low = guess + 1;
            } else {
                high = guess - 1;
            }
        }
    }

    private void readFiles(String url) {
        try (Environment environment = connect(url)) {
            List<Reply> replies = replies(
                    environment, new Action("read", "{\"size\": 3000000}"), new Action("read", "{\"size\": -1}"));

            assertThat(replies.get(0).text()).hasSize(3_000_000).matches("x+");
            assertThat(replies.get(1).isError()).isTrue();
            assertThat(replies.get(1).text()).contains("no such file");
            // The server repeats a result three times in its message.
            assertThatThrownBy(() -> replies(environment, new Action("read", "{\"size\": 6000000}")))
                    .hasMessageContaining("more than 16777216 bytes");
        }
    }

    @Test
    void shouldServeAndSolveTheRoomsTask() throws Exception {
        RoomsTask.write(folder);
        List<JsonNode> rows = Files.readAllLines(folder.resolve("held-out.jsonl")).stream()
                .<JsonNode>map(ScriptedGame::json)
                .toList();
        try (OpenEnvProcess server = new OpenEnvProcess(folder.resolve("server.py"), folder.resolve("server.log"));
                Environment environment = connect(server.url())) {
            for (JsonNode row : List.of(rows.get(0), rows.get(12), rows.get(24))) {
                environment.play(
                        List.of(new Start(1, (ObjectNode) row.get("reset"))),
                        sessions -> findRoom(sessions, row),
                        IDLE);
            }
            assertThat(solve(server.url(), 0))
                    .contains(
                            "model: lookup(",
                            "right: the room is " + rows.get(35).get("answer"));
            assertThat(solve(server.url(), 1)).contains("wrong: the room is");
        }
    }

    @Test
    void shouldRewardOnlyAFinishedAnswerWhoseOnlyNumberIsTheRoom() throws IOException {
        RoomsTask.write(folder);
        List<String> command =
                List.of(OpenEnvProcess.PYTHON, folder.resolve("reward.py").toString());
        try (ScoringProgram program =
                new ScoringProgram(command, ScoringProgram.DEFAULT_TIMEOUT, false, ScoringProgram.Mode.IMMEDIATE)) {
            List<Double> rewards = new ArrayList<>();
            for (String answer : List.of("Room 21.", "21, yes, 21", "21 or 22", "Room 210", "Ask Jo.", "Room 21")) {
                ObjectNode line = JSON.createObjectNode().put("answer", 21).put("completion", answer);
                rewards.add(program.score(
                        line.put("cut_off", answer.equals("Room 21")).toString(), () -> {}));
            }

            assertThat(rewards).containsExactly(1.0, 1.0, 0.0, 0.0, 0.0, 0.0);
        }
    }

    private static Reply findRoom(Environment.Sessions sessions, JsonNode row) {
        String name = row.at("/reset/person").asText();
        Opening opening = sessions.openings().get(0);
        assertThat(opening.observation())
                .isEqualTo("Find " + name + "'s room number. Keep calling lookup until you get a number.");
        assertThat(opening.tools().toString()).isEqualTo("""
                        [{"type":"function","function":{"name":"lookup","description":"Get a person's room.","parameters":\
                        {"additionalProperties":false,"properties":{"name":{"type":"string"}},"required":["name"],\
                        "type":"object"}}}]""");
        for (int i = 0; i < row.get("redirects").asInt(); i++) {
            name = json(lookup(sessions, name).text()).get("name").asText();
        }
        assertThat(lookup(sessions, "Nobody").text()).isEqualTo("unknown name");
        Reply last = lookup(sessions, name);
        assertThat(last).isEqualTo(new Reply("{\"room\": " + row.get("answer") + "}", null, false, false));
        return last;
    }

    private static Reply lookup(Environment.Sessions sessions, String name) {
        return sessions.step(List.of(List.of(new Action("lookup", "{\"name\": \"" + name + "\"}"))))
                .get(0)
                .get(0);
    }

    /** Runs solve.py with a scripted model that follows redirects, and adds {@code error} to the room. */
    private String solve(String environment, int error) throws Exception {
        HttpServer model = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        model.createContext("/v1", exchange -> {
            try (exchange) {
                String reply = exchange.getRequestMethod().equals("GET")
                        ? "{\"data\": [{\"id\": \"model\"}]}"
                        : "{\"choices\": [{\"message\": " + nextTurn(JSON.readTree(exchange.getRequestBody()), error)
                                + "}]}";
                exchange.getResponseHeaders().add("Content-Type", "application/json");
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(reply.getBytes(StandardCharsets.UTF_8));
            }
        });
        model.start();
        Path log = folder.resolve("solve.log");
        String api = "http://127.0.0.1:" + model.getAddress().getPort() + "/v1";
        Process process = OpenEnvProcess.python(
                log, folder.resolve("solve.py").toString(), "--server", api, "--environment", environment);
        try {
            assertThat(process.waitFor()).as(Files.readString(log)).isEqualTo(error);
            return Files.readString(log);
        } finally {
            process.destroyForcibly();
            model.stop(0);
        }
    }

    private static ObjectNode nextTurn(JsonNode request, int error) {
        JsonNode messages = request.get("messages");
        String last = messages.get(messages.size() - 1).get("content").asText();
        ObjectNode turn = JSON.createObjectNode().put("role", "assistant");
        if (last.startsWith("{\"room\"")) {
            return turn.put("content", "Room " + (json(last).get("room").asInt() + error) + ".");
        }
        turn.putArray("tool_calls")
                .addObject()
                .put("id", "call")
                .put("type", "function")
                .putObject("function")
                .put("name", request.at("/tools/0/function/name").asText())
                .put("arguments", last.replaceFirst("^Find (\\w+)'s.*", "{\"name\": \"$1\"}"));
        return turn;
    }
}
