package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.ops.run.episode.ScriptedGame.json;
import static org.steelworks.ops.run.episode.ScriptedGame.observation;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.ops.run.episode.Environment.Action;
import org.steelworks.ops.run.episode.Environment.Opening;
import org.steelworks.ops.run.episode.Environment.Reply;
import org.steelworks.ops.run.episode.Environment.Start;

/** OpenEnv's protocol with a server that works. */
@Timeout(120)
class OpenEnvTest {
    static final Runnable IDLE = () -> {};

    static EnvironmentSpec spec(String url, String field) {
        return new EnvironmentSpec(url, 4, field, EnvironmentSpec.Total.SUM);
    }

    static Environment client(String url) {
        return OpenEnv.connect(spec(url, ""), reason -> {}, OpenEnvLimits.DEFAULT, Map.of());
    }

    static List<Start> starts(int count) {
        return Collections.nCopies(count, new Start(7, json("{}")));
    }

    static Action move(String text) {
        return new Action(null, text);
    }

    /** Plays one episode of one round. */
    static List<Reply> replies(Environment environment, Action... actions) {
        return environment.play(
                starts(1), sessions -> sessions.step(List.of(List.of(actions))).get(0), IDLE);
    }

    @Test
    void shouldPlayATextGameAndSendNothingAfterItsEnd() {
        try (LoopbackEnvironment server = LoopbackEnvironment.textGame();
                Environment environment = client(server.url())) {
            assertThat(server.contacts()).isZero();
            server.setDelay(Duration.ofMillis(20));
            List<Start> starts = List.of(
                    new Start(107, json("{\"moves\": 2}")),
                    new Start(1, json("{\"seed\": 2}")),
                    new Start(3, json("{}")));

            // The hash codes of a, b and c are 97, 98 and 99.
            List<List<Reply>> last = environment.play(
                    starts,
                    sessions -> {
                        assertThat(sessions.openings())
                                .extracting(Opening::observation)
                                .containsExactly("Game 7.", "Game 2.", "Game 3.");
                        assertThat(sessions.openings())
                                .allMatch(opening -> opening.tools().isEmpty());
                        assertThat(sessions.step(List.of(
                                        List.of(move("a"), move("b"), move("c")), List.of(move("a")), List.of())))
                                .containsExactly(
                                        List.of(
                                                new Reply("Score 4.", 0.4, false, false),
                                                new Reply("Score 5.", 0.5, true, false)),
                                        List.of(new Reply("Score 9.", 0.9, false, false)),
                                        List.of());
                        return sessions.step(List.of(List.of(move("a")), List.of(), List.of(move("c"))));
                    },
                    IDLE);

            assertThat(last)
                    .containsExactly(
                            List.of(new Reply("", 0.0, true, false)),
                            List.of(),
                            List.of(new Reply("Score 2.", 0.2, false, false)));
            assertThat(server.actions()).isEqualTo(4);
            assertThat(environment.warning()).isEqualTo(Reason.NONE);
        }
    }

    @Test
    void shouldSendTheActionsOfAllEpisodesConcurrently() {
        try (LoopbackEnvironment server = LoopbackEnvironment.textGame();
                Environment environment = client(server.url())) {
            Phaser allArrived = new Phaser(5);
            server.setFaults(message -> {
                allArrived.arriveAndAwaitAdvance();
                return LoopbackEnvironment.Fault.NONE;
            });

            List<List<Reply>> replies = environment.play(
                    starts(5), sessions -> sessions.step(Collections.nCopies(5, List.of(move("a")))), IDLE);

            assertThat(replies).hasSize(5).containsOnly(List.of(new Reply("Score 4.", 0.4, false, false)));
        }
    }

    @Test
    void shouldOfferToolsInTheServersOrderAndShowTheirErrors() {
        try (LoopbackEnvironment server = LoopbackEnvironment.tools();
                Environment environment = client(server.url())) {
            Opening opening =
                    environment.play(starts(1), sessions -> sessions.openings().get(0), IDLE);
            List<Reply> replies = replies(
                    environment,
                    new Action("lookup", "{\"name\": \"a\"}"),
                    new Action("lookup", "{}"),
                    new Action("lookup", "[1]"),
                    new Action("lookup", "{} x"),
                    new Action("reset", "{}"),
                    move("a"),
                    new Action("finish", ""));

            assertThat(opening.observation()).isEqualTo("Task 7.");
            assertThat(opening.tools().toString()).isEqualTo("""
                            [{"type":"function","function":{"name":"lookup","description":"Get a person's room.",\
                            "parameters":{"properties":{"name":{"type":"string"}},"required":["name"],"type":"object"}}},\
                            {"type":"function","function":{"name":"finish","description":"End the task.",\
                            "parameters":{"properties":{},"type":"object"}}}]""");
            assertThat(replies)
                    .containsExactly(
                            new Reply("{\"room\": 4}", 0.4, false, false),
                            new Reply("name is missing", null, false, true),
                            new Reply("The arguments of 'lookup' must be a JSON object.", null, false, true),
                            new Reply("The arguments of 'lookup' must be a JSON object.", null, false, true),
                            new Reply("Unknown tool 'reset'. The tools are: lookup, finish.", null, false, true),
                            new Reply("Call a tool. The tools are: lookup, finish.", null, false, true),
                            new Reply("finished", 1.0, true, false));
            assertThat(server.actions()).isEqualTo(3);
        }
    }

    @Test
    void shouldOfferAnotherSchemaAsOneToolAndResetAServerThatTookTheQuestionForAMove() {
        String schema = """
                {"title": "Move", "properties": {"metadata": {"type": "object"}, "y": {"type": "integer"},
                 "x": {"type": "integer"}}, "required": ["y", "x"], "type": "object"}""";
        Supplier<ScriptedGame> board = () -> new ScriptedGame() {
            private int moves;

            @Override
            public String reset(JsonNode arguments) {
                moves = 0;
                return observation(json("{\"y\": 0, \"x\": 0}"), null, false);
            }

            @Override
            public String step(JsonNode action) {
                return observation(json("{}").put("moves", ++moves).set("action", action), null, false);
            }
        };
        try (LoopbackEnvironment server = new LoopbackEnvironment(schema, board);
                Environment environment = client(server.url())) {
            assertThat(replies(environment, new Action("act", "{\"y\": 1, \"x\": 2}")))
                    .containsExactly(new Reply("{\"moves\":1,\"action\":{\"y\":1,\"x\":2}}", null, false, false));
            Opening opening =
                    environment.play(starts(1), sessions -> sessions.openings().get(0), IDLE);

            assertThat(opening.observation()).isEqualTo("{\"y\":0,\"x\":0}");
            assertThat(opening.tools().toString()).isEqualTo("""
                            [{"type":"function","function":{"name":"act","description":"Take an action in the environment.",\
                            "parameters":{"properties":{"y":{"type":"integer"},"x":{"type":"integer"}},\
                            "required":["y","x"],"type":"object"}}}]""");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    "verb": {"type": "string"}, "metadata": {}                              | TEXT
                    "verb": {"type": "string"}, "type": {"const": "say", "default": "say"}  | TEXT
                    "verb": {"type": "string"}, "x": {"type": "integer", "default": null}   | SCHEMA
                    "verb": {"type": "integer"}                                             | SCHEMA
                    """)
    void shouldPlayInTextOnlyIfAStringIsAllThatAnActionHas(String properties, ActionSpace.Style style) {
        assertThat(ActionSpace.ofSchema(json("{\"required\": [\"verb\"], \"properties\": {" + properties + "}}"))
                        .style())
                .isEqualTo(style);
    }

    @Test
    void shouldJoinFragmentsUpToTheLimit() {
        // Fragments end within characters of three bytes.
        String text = "房".repeat(WebSocketPeer.FRAGMENT_BYTES * 5 / 6) + "😀é";
        int size = observation(text, null, false).getBytes(StandardCharsets.UTF_8).length;
        OpenEnvLimits limits =
                new OpenEnvLimits(Duration.ofMinutes(1), Duration.ofSeconds(1), Duration.ofHours(1), size);
        try (LoopbackEnvironment server = new LoopbackEnvironment(
                        ScriptedGame.MESSAGE_SCHEMA,
                        () -> ScriptedGame.answering(move -> observation(move, null, false)));
                Environment environment = OpenEnv.connect(spec(server.url(), ""), reason -> {}, limits, Map.of())) {
            assertThat(replies(environment, move(text), move(text), move("a\ud800")))
                    .extracting(Reply::text)
                    .containsExactly(text, text, "a?");
            assertThatThrownBy(() -> replies(environment, move(text + "x")))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContaining("sent a message of more than " + size + " bytes");
            assertThat(server.actions()).isEqualTo(4);
        }
    }

    @Test
    void shouldNameTheFieldsIfTheChosenOneIsMissingOrHidden() {
        try (LoopbackEnvironment server = LoopbackEnvironment.textGame()) {
            for (String field : List.of("board", "metadata")) {
                try (Environment environment = OpenEnv.connect(spec(server.url(), field), reason -> {})) {
                    assertThatThrownBy(() -> replies(environment))
                            .isInstanceOf(RewardFailed.class)
                            .hasMessage(
                                    "the environment " + server.url() + " sent an observation without a field '" + field
                                            + "' that the model may see; set grpo.environment.observation to one of text");
                }
            }
        }
    }

    @Test
    void shouldWarnIfEqualStartsBeginDifferently() {
        AtomicInteger tasks = new AtomicInteger();
        Supplier<ScriptedGame> unseeded = () -> new ScriptedGame() {
            @Override
            public String reset(JsonNode arguments) {
                return observation("Task " + tasks.incrementAndGet(), null, false);
            }

            @Override
            public String step(JsonNode action) {
                return ScriptedGame.error("VALIDATION_ERROR", "Invalid message");
            }
        };
        try (LoopbackEnvironment server = new LoopbackEnvironment(ScriptedGame.MESSAGE_SCHEMA, unseeded);
                Environment environment = client(server.url())) {
            environment.play(
                    List.of(new Start(1, json("{}")), new Start(2, json("{}")), new Start(1, json("{\"a\": 1}"))),
                    Environment.Sessions::openings,
                    IDLE);
            assertThat(environment.warning()).isEqualTo(Reason.NONE);

            environment.play(starts(2), Environment.Sessions::openings, IDLE);
            assertThat(environment.warning()).isEqualTo(ReasonCode.ENVIRONMENT_IGNORES_SEED.of(server.url()));
        }
    }

    @Test
    void shouldWarnWhileAllOfEightOrMoreCallsHaveFailed() {
        try (LoopbackEnvironment server = LoopbackEnvironment.tools();
                Environment environment = client(server.url())) {
            Action wrong = new Action("lookup", "{}");
            replies(environment, Collections.nCopies(7, wrong).toArray(Action[]::new));
            assertThat(environment.warning()).isEqualTo(Reason.NONE);

            replies(environment, wrong);
            assertThat(environment.warning())
                    .isEqualTo(ReasonCode.ALL_CALLS_FAILED.of(server.url(), "name is missing"));

            replies(environment, new Action("finish", "{}"));
            assertThat(environment.warning()).isEqualTo(Reason.NONE);
        }
    }
}
