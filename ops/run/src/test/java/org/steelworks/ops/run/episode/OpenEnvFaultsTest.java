package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.steelworks.ops.run.episode.OpenEnvTest.IDLE;
import static org.steelworks.ops.run.episode.OpenEnvTest.client;
import static org.steelworks.ops.run.episode.OpenEnvTest.move;
import static org.steelworks.ops.run.episode.OpenEnvTest.replies;
import static org.steelworks.ops.run.episode.OpenEnvTest.spec;
import static org.steelworks.ops.run.episode.OpenEnvTest.starts;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.ops.run.episode.Environment.Opening;
import org.steelworks.ops.run.episode.Environment.Reply;
import org.steelworks.ops.run.episode.LoopbackEnvironment.Fault;

/** An OpenEnv server that is down, full, silent or wrong. */
@Timeout(120)
class OpenEnvFaultsTest {
    private static final OpenEnvLimits SHORT_PAUSES = OpenEnvLimits.DEFAULT.withPause(Duration.ofMillis(5));
    private static final List<Reply> SCORE = List.of(new Reply("Score 4.", 0.4, false, false));

    private final LoopbackEnvironment server = LoopbackEnvironment.textGame();
    private final List<Reason> waits = new CopyOnWriteArrayList<>();

    @AfterEach
    void stopServer() {
        server.close();
    }

    private Environment connect(OpenEnvLimits limits) {
        return OpenEnv.connect(spec(server.url(), ""), waits::add, limits, Map.of());
    }

    private List<Reason> waits(ReasonCode code) {
        return waits.stream().filter(reason -> reason.is(code)).toList();
    }

    private void awaitNoSessions() {
        await().atMost(Duration.ofMinutes(1)).until(() -> server.openSessions() == 0);
    }

    @Test
    void shouldPlayAgainAfterAnErrorThatDoesNotRecur() {
        try (Environment environment = connect(SHORT_PAUSES)) {
            server.failActions(Fault.EXECUTION_ERROR, 1);

            assertThat(replies(environment, move("a"))).isEqualTo(SCORE);
            assertThat(waits(ReasonCode.ENVIRONMENT_RETRIED))
                    .singleElement()
                    .matches(reason -> reason.english().contains("reported EXECUTION_ERROR: 'the game crashed'"));
        }
    }

    @Test
    void shouldPlayAgainTwiceAndThenFail() {
        Fault fault = Fault.DISCONNECT;
        String problem = "a connection";
        try (Environment environment = connect(SHORT_PAUSES)) {
            server.failActions(fault, 2);
            assertThat(replies(environment, move("a"))).isEqualTo(SCORE);
            assertThat(waits(ReasonCode.ENVIRONMENT_RETRIED))
                    .hasSize(2)
                    .allMatch(reason -> reason.english().contains(problem));
            assertThat(waits).endsWith(Reason.NONE);

            server.failActions(fault, 3);
            assertThatThrownBy(() -> replies(environment, move("a")))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContainingAll(server.url(), "failed 3 times", problem);
            assertThat(server.actions()).isEqualTo(6);
            awaitNoSessions();
        }
    }

    @Test
    void shouldSayThatItWaitsForASilentServerAndThenFail() {
        server.setFaults(message -> Fault.SILENCE);
        try (Environment environment = connect(SHORT_PAUSES.withSilence(Duration.ofSeconds(1)))) {
            assertThatThrownBy(() -> replies(environment, move("a")))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContainingAll("failed 3 times", "did not answer", "STEEL_ENVIRONMENT_TIMEOUT");
            assertThat(waits).startsWith(ReasonCode.ENVIRONMENT_SLOW.of(server.url()));
            awaitNoSessions();
        }
    }

    @Test
    void shouldFailIfItsOwnHungSessionFillsTheServer() {
        Semaphore hang = new Semaphore(0);
        server.setCapacity(1);
        server.setFaults(message -> {
            hang.acquireUninterruptibly();
            return Fault.DISCONNECT;
        });
        try (Environment environment = connect(SHORT_PAUSES.withSilence(Duration.ofSeconds(3)))) {
            assertThatThrownBy(() -> replies(environment))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContaining("did not answer, and was then full");
        } finally {
            hang.release();
        }
    }

    @Test
    void shouldWaitForARestartWithoutUsingUpItsAttempts() {
        AtomicInteger attempts = new AtomicInteger();
        AtomicInteger refused = new AtomicInteger();
        server.setStatuses(path -> attempts.get() == 1 && refused.incrementAndGet() < 10 ? 503 : 0);
        Consumer<Reason> restart = reason -> {
            waits.add(reason);
            if (reason.english().contains("cannot be reached")) {
                server.restart();
            }
        };
        try (Environment environment = OpenEnv.connect(spec(server.url(), ""), restart, SHORT_PAUSES, Map.of())) {
            List<List<Reply>> replies = environment.play(
                    starts(1),
                    sessions -> {
                        if (attempts.incrementAndGet() == 1) {
                            server.stop();
                        }
                        return sessions.step(List.of(List.of(move("a"))));
                    },
                    IDLE);

            assertThat(replies).containsExactly(SCORE);
            assertThat(attempts).hasValue(2);
            assertThat(waits).anyMatch(reason -> reason.english().endsWith("answered HTTP 503 at /ws"));
        }
    }

    @Test
    void shouldFailIfTheServerStaysDown() {
        server.stop();
        try (Environment environment = connect(SHORT_PAUSES.withSilence(Duration.ofMillis(500)))) {
            assertThatThrownBy(() -> replies(environment))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContainingAll(server.url(), "cannot be reached", "start the server");
        }
    }

    @Test
    void shouldFailAtOnceIfABatchCanNeverFitAndTellTheCapacity() {
        server.setCapacity(3);
        try (Environment environment = connect(OpenEnvLimits.DEFAULT)) {
            assertThat(IntStream.of(2, 3, 4, 9).map(wanted -> environment.capacity(wanted, IDLE)))
                    .containsExactly(2, 3, 3, 3);
            assertThat(server.messages()).noneMatch(message -> message.has("data"));
            assertThatThrownBy(() -> environment.play(starts(4), Environment.Sessions::openings, IDLE))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContainingAll("has a capacity of 3", "max_concurrent_envs=4");
            assertThat(waits(ReasonCode.ENVIRONMENT_FULL)).isEmpty();
        }
    }

    @Test
    void shouldWaitForAsLongAsAnotherWorkerHoldsTheSessions() {
        server.setCapacity(3);
        try (Environment holder = client(server.url());
                Environment waiter = connect(SHORT_PAUSES)) {
            FutureTask<List<Opening>> waiting =
                    new FutureTask<>(() -> waiter.play(starts(2), Environment.Sessions::openings, IDLE));
            holder.play(
                    starts(2),
                    sessions -> {
                        new Thread(waiting).start();
                        await().atMost(Duration.ofMinutes(1)).until(() -> server.refusals() >= 10);
                        return sessions.openings();
                    },
                    IDLE);

            assertThat(waiting).succeedsWithin(Duration.ofMinutes(1));
            // With such short pauses, a first connection that takes 0.1 s is announced as slow.
            assertThat(waits.stream().dropWhile(reason -> reason.isEmpty() || reason.is(ReasonCode.ENVIRONMENT_SLOW)))
                    .containsExactly(ReasonCode.ENVIRONMENT_FULL.of(server.url(), 2), Reason.NONE);
        }
    }

    @Test
    void shouldLetManyWorkersTakeTurns() throws Exception {
        server.setCapacity(5);
        server.setDelay(Duration.ofMillis(5));
        List<FutureTask<Void>> workers = Stream.generate(() -> new FutureTask<Void>(
                        () -> {
                            try (Environment environment = connect(SHORT_PAUSES)) {
                                for (int batch = 0; batch < 3; batch++) {
                                    List<List<Reply>> replies = environment.play(
                                            starts(4),
                                            sessions -> sessions.step(Collections.nCopies(4, List.of(move("a")))),
                                            IDLE);
                                    assertThat(replies).containsOnly(SCORE);
                                }
                            }
                        },
                        null))
                .limit(4)
                .toList();

        workers.forEach(worker -> new Thread(worker).start());
        for (FutureTask<Void> worker : workers) {
            worker.get();
        }

        assertThat(server.actions()).isEqualTo(4 * 3 * 4);
        assertThat(waits(ReasonCode.ENVIRONMENT_RETRIED)).isEmpty();
    }

    @Test
    void shouldAnswerAndSendPingsWhileTheModelGenerates() {
        try (Environment environment = connect(SHORT_PAUSES)) {
            List<List<Reply>> replies = environment.play(
                    starts(1),
                    sessions -> {
                        for (int ping = 1; ping <= 3; ping++) {
                            server.pingAll();
                            await().atMost(Duration.ofMinutes(1)).until(server::pongs, Integer.valueOf(ping)::equals);
                        }
                        await().atMost(Duration.ofMinutes(1)).until(() -> server.pings() >= 3);
                        return sessions.step(List.of(List.of(move("a"))));
                    },
                    IDLE);

            assertThat(replies).containsExactly(SCORE);
        }
    }

    @Test
    void shouldCloseAllSocketsWhenItIsCancelledOrClosed() {
        server.failActions(Fault.SILENCE, 6);
        Function<Environment.Sessions, Object> step =
                sessions -> sessions.step(Collections.nCopies(3, List.of(move("a"))));
        RuntimeException cancelled = new CancellationException();
        Environment environment = connect(OpenEnvLimits.DEFAULT);

        assertThatThrownBy(() -> environment.play(starts(3), step, () -> {
                    if (server.actions() == 3) {
                        throw cancelled;
                    }
                }))
                .isSameAs(cancelled);
        awaitNoSessions();

        assertThatThrownBy(() -> environment.play(starts(3), step, () -> {
                    if (server.actions() == 6) {
                        environment.close();
                    }
                }))
                .isInstanceOf(RewardFailed.class)
                .hasMessageContaining("the job has ended");
        awaitNoSessions();
    }

    @ParameterizedTest
    @CsvSource({"/ws, 307, redirects are not followed", "/schema, 302, redirects are not followed", "/ws, 403, base URL"
    })
    void shouldFailAtOnceAtARedirectOrARefusal(String route, int status, String advice) {
        server.setStatuses(path -> path.equals(route) ? status : 0);
        try (Environment environment = connect(OpenEnvLimits.DEFAULT)) {
            assertThatThrownBy(() -> replies(environment))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContainingAll("answered HTTP " + status + " at " + route, advice);
            assertThat(server.requests())
                    .extracting(request -> request.get(":path"))
                    .isSubsetOf("/ws", "/schema");
            assertThat(waits(ReasonCode.ENVIRONMENT_RETRIED)).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    <html>\033[2J                                                        | not JSON: '<html>\\u001b[2J'
                    {"type": "state"}                                                    | not an observation
                    {"type": "observation", "data": {"observation": {}, "reward": "1"}}  | sent the reward "1"
                    {"type": "observation", "data": {"observation": {}, "reward": 1e999}} | sent the reward
                    """)
    void shouldRefuseAnUnusableReplyAtOnce(String message, String problem) {
        try (LoopbackEnvironment wrong = new LoopbackEnvironment(
                        ScriptedGame.MESSAGE_SCHEMA, () -> ScriptedGame.answering(move -> message));
                Environment environment = client(wrong.url())) {
            assertThatThrownBy(() -> replies(environment, move("a")))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContaining(problem);
            assertThat(wrong.actions()).isEqualTo(1);
        }
    }

    @Test
    void shouldRefuseABinaryReply() {
        server.failActions(Fault.BINARY, 1);
        try (Environment environment = connect(OpenEnvLimits.DEFAULT)) {
            assertThatThrownBy(() -> replies(environment, move("a"))).hasMessageContaining("sent a binary message");
        }
    }
}
