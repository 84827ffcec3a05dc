package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.ops.run.episode.OpenEnvTest.IDLE;
import static org.steelworks.ops.run.episode.OpenEnvTest.move;
import static org.steelworks.ops.run.episode.OpenEnvTest.replies;
import static org.steelworks.ops.run.episode.OpenEnvTest.spec;
import static org.steelworks.ops.run.episode.OpenEnvTest.starts;
import static org.steelworks.ops.run.episode.ScriptedGame.error;
import static org.steelworks.ops.run.episode.ScriptedGame.json;
import static org.steelworks.ops.run.episode.ScriptedGame.observation;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.ops.run.episode.Environment.Action;
import org.steelworks.ops.run.episode.Environment.Reply;

/** Errors that are the model's fault, and errors of a broken server that look the same. */
@Timeout(120)
class BadMovesTest {
    private static final Reply FINE = new Reply("Fine.", 1.0, false, false);
    private static final Reply ILLEGAL = new Reply("illegal move", null, true, true);

    private volatile boolean isBroken;

    private LoopbackEnvironment game() {
        return new LoopbackEnvironment(
                ScriptedGame.MESSAGE_SCHEMA,
                () -> ScriptedGame.answering(move -> switch (isBroken ? "broken" : move) {
                    case "broken" -> error("EXECUTION_ERROR", "no database");
                    case "illegal" -> error("EXECUTION_ERROR", "illegal move");
                    case "invalid" -> error("SESSION_ERROR", "Unable to serialize unknown type: <class 'ValueError'>");
                    default -> observation("Fine.", 1.0, false);
                }));
    }

    private static Environment connect(LoopbackEnvironment server) {
        return OpenEnv.connect(
                spec(server.url(), ""), reason -> {}, OpenEnvLimits.DEFAULT.withPause(Duration.ofMillis(5)), Map.of());
    }

    private static List<Reply> play(Environment environment, String... moves) {
        List<List<Action>> actions =
                Stream.of(moves).map(text -> List.of(move(text))).toList();
        return environment.play(starts(moves.length), sessions -> sessions.step(actions), IDLE).stream()
                .map(List::getFirst)
                .toList();
    }

    @Test
    void shouldEndOnlyTheEpisodeOfABadMove() {
        try (LoopbackEnvironment server = game();
                Environment environment = connect(server)) {
            assertThat(play(environment, "a", "illegal", "invalid"))
                    .containsExactly(FINE, ILLEGAL, new Reply("The action is invalid.", null, true, true));
            assertThat(play(environment, "illegal", "illegal")).containsExactly(ILLEGAL, ILLEGAL);
            environment.requireWorking();
        }
    }

    @Test
    void shouldFailIfAMoveFailsThatWorkedBefore() {
        try (LoopbackEnvironment server = game();
                Environment environment = connect(server)) {
            play(environment, "a");
            isBroken = true;

            assertThatThrownBy(() -> play(environment, "b"))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContainingAll("failed 3 times", "an action that it took before: 'no database'");
        }
    }

    @Test
    void shouldFailIfNoMoveHasEverWorked() {
        isBroken = true;
        try (LoopbackEnvironment server = game();
                Environment environment = connect(server)) {
            play(environment, "a", "b");

            assertThatThrownBy(environment::requireWorking)
                    .hasMessageContaining("every action, first with 'no database'");
            assertThatThrownBy(() -> play(environment, "a", "b", "c", "d", "e", "f"))
                    .hasMessageContainingAll("failed 3 times", "every action");
        }
    }

    @Test
    void shouldNotTrainOnTheErrorsOfAToolWhoseBackendIsDown() {
        Action lookup = new Action("lookup", "{\"name\": \"Jo\"}");
        Action unknown = new Action("lookup", "{\"name\": \"Nobody\"}");
        try (LoopbackEnvironment server = new LoopbackEnvironment(ScriptedGame.TOOL_SCHEMA, () -> new ScriptedGame() {
                    private final ScriptedGame tools = new ScriptedGame.Tools(() -> 0);

                    @Override
                    public String reset(JsonNode arguments) {
                        return tools.reset(arguments);
                    }

                    @Override
                    public String step(JsonNode action) {
                        String name = action.at("/arguments/name").asText();
                        String error = isBroken ? "no database for " + name : "no such person";
                        return name.equals("Nobody") || (isBroken && !name.isEmpty())
                                ? observation(json("{\"error\": {\"message\": \"" + error + "\"}}"), null, false)
                                : tools.step(action);
                    }
                });
                Environment environment = connect(server)) {
            replies(environment, lookup);
            assertThat(replies(environment, unknown)).containsExactly(new Reply("no such person", null, false, true));
            isBroken = true;

            assertThatThrownBy(() -> replies(environment, unknown))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContaining("an action that it took before: 'no database for Jo'");
        }
    }
}
