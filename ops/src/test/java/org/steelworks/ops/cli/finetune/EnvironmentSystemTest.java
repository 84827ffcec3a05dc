package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.protocol.ReplyChunk;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.node.process.WorkerProcesses;
import org.steelworks.ops.run.episode.LoopbackEnvironment;
import org.steelworks.ops.run.episode.ScriptedGame;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.testkit.TinyModel;

/** Trains a random model on a text game, with real processes and a server on loopback. */
@Timeout(900)
class EnvironmentSystemTest {
    private static final int STEPS = 5;
    private static final int PROMPTS = 6;
    private static final int EPISODES = 3;

    /** In seconds. A busy machine meets it, and it shortens the pauses between attempts. */
    private static final int TIMEOUT = 20;

    /** For the test that waits until the client gives up. */
    private static final int SHORT_TIMEOUT = 6;

    @TempDir
    private Path folder;

    private Path recipe(LoopbackEnvironment environment) throws IOException {
        TinyModel.write(folder.resolve("model"));
        // A quarter of the vocabulary ends a turn, so that the random model makes moves.
        Files.writeString(
                folder.resolve("model/generation_config.json"),
                "{\"eos_token_id\": %s}"
                        .formatted(IntStream.concat(IntStream.of(261), IntStream.range(0, 128))
                                .boxed()
                                .toList()));
        Files.write(
                folder.resolve("tasks.jsonl"),
                IntStream.range(0, 12)
                        .mapToObj(i -> i % 2 == 0
                                ? "{\"reset\": {\"task\": %d}}".formatted(i)
                                : "{\"prompt\": \"Play %d.\"}".formatted(i))
                        .toList());
        return Files.writeString(
                folder.resolve("grpo.yaml"), """
                kind: grpo
                model: {init: model}
                data: {train: [{path: tasks.jsonl}], validation: [{path: tasks.jsonl}]}
                grpo: {completions: %d, prompt_tokens: 120, new_tokens: 130, environment: {url: "%s", turns: 4}}
                train:
                  steps: %d
                  global_batch: %d
                  micro_batch: 2
                  precision: fp32
                  validate_every: 2
                  validate_batches: 2
                  optimizer: {lr: 1.0e-2}
                  schedule: {warmup_steps: 0}
                checkpoint: {every_steps: 3, keep: 5}
                """.formatted(EPISODES, environment.url(), STEPS, PROMPTS));
    }

    /** The short form is {@code ReplySimulationTest}. */
    @Test
    @Tag("long")
    void shouldEndWithOneHashForOneWorkerAndForThreeWithKillsAndDelayedReplies() throws Exception {
        try (LoopbackEnvironment environment = LoopbackEnvironment.textGame()) {
            Path recipe = recipe(environment);
            TrainedRun calm = TrainedRun.reference(recipe, folder.resolve("calm"), STEPS);
            assertThat(Steel.metric(calm.dir(), 1, "turns")).isGreaterThan(2);
            assertThat(Steel.metric(calm.dir(), 1, "grad_norm")).isPositive();
            assertThat(Steel.metric(calm.dir(), 2, "validation_reward")).isPositive();
            assertThat(calm.dir().resolve("completions-1.jsonl"))
                    .content()
                    .contains("Score ")
                    .doesNotContain(ScriptedGame.SECRET);

            environment.setDelay(Duration.ofMillis(30));
            // Two of the three workers fill the server.
            environment.setCapacity(4 * EPISODES);
            TrainedRun killed = new TrainedRun(folder.resolve("killed"));
            Process node =
                    start(recipe, killed, 3, TIMEOUT, "--set", "cluster={workers: {min: 3, max: 3}, audit_every: 2}");
            try {
                whileAnActionWaits(
                        environment,
                        killed,
                        1,
                        () -> node.children()
                                .filter(WorkerProcesses::isWorker)
                                .findFirst()
                                .orElseThrow()
                                .destroyForcibly());
                whileAnActionWaits(environment, killed, 2, () -> {
                    environment.stop();
                    environment.restart();
                });
                assertThat(node.waitFor()).as(log()).isZero();
            } finally {
                node.destroyForcibly();
            }

            killed.assertSameAs(calm, STEPS);
            assertThat(Steel.metric(killed.dir(), STEPS, "generation")).isGreaterThan(1);
            assertThat(AuditFile.read(killed.dir()).lastCleanStep()).isEqualTo(STEPS);
        }
    }

    /** {@code FinetuneEpisodesSystemTest} has the short form of a resume at another address. */
    @Test
    @Tag("long")
    void shouldRepeatARunWithARandomEnvironmentWithoutContactingIt() throws Exception {
        try (LoopbackEnvironment first = randomGame();
                LoopbackEnvironment moved = randomGame()) {
            Path recipe = recipe(first);
            TrainedRun run = new TrainedRun(folder.resolve("run"));
            killEverything(start(recipe, run, 2, TIMEOUT), first, run, 1);
            killEverything(start(recipe, run, 1, TIMEOUT), first, run, 2);
            String ledger = Files.readString(run.dir().resolve("ledger.jsonl"));
            Steel.ok(
                    "train",
                    recipe,
                    "--dir",
                    run.dir(),
                    "--workers",
                    1,
                    "--resume",
                    "--set",
                    "grpo.environment.url=" + moved.url());
            assertThat(run.dir().resolve("ledger.jsonl")).content().startsWith(ledger);
            assertThat(moved.actions()).isPositive();
            assertThat(Files.readAllLines(run.dir().resolve("replies/steps-1-100.jsonl")))
                    .anyMatch(line -> line.length() > 2 * ReplyChunk.MAX_BYTES);
            int contacts = first.contacts() + moved.contacts();

            Steel.ok("ledger", "verify", run.dir());
            assertThat(Steel.ok("blame", run.dir(), "--step", 2)).isNotBlank();
            assertThat(Steel.ok("data", "show", run.dir(), "--step", 2)).contains("reset: {");
            TrainedRun fork = new TrainedRun(folder.resolve("fork"));
            Steel.ok("fork", run.dir(), "--at", 1, "--dir", fork.dir(), "--workers", 1);

            assertThat(fork.hash(STEPS)).isEqualTo(run.hash(STEPS));
            assertThat(first.contacts() + moved.contacts()).isEqualTo(contacts);
        }
    }

    /** The short form is {@code OpenEnvFaultsTest}. */
    @Test
    @Tag("long")
    void shouldFailWithTheLastStepSavedIfTheEnvironmentStaysDown() throws Exception {
        try (LoopbackEnvironment environment = LoopbackEnvironment.textGame()) {
            TrainedRun run = new TrainedRun(folder.resolve("run"));
            Process node = start(recipe(environment), run, 1, SHORT_TIMEOUT, "--set", "checkpoint.every_steps=100");
            try {
                whileAnActionWaits(environment, run, 1, environment::stop);
                assertThat(node.waitFor()).isNotZero();
            } finally {
                node.destroyForcibly();
            }

            assertThat(log()).contains(environment.url(), "was unavailable", "start the server");
            assertThat(run.dir().resolve("events.jsonl")).content().contains("environment_retried");
            assertThat(run.steps()).isBetween(1L, STEPS - 1L);
            assertThat(run.hash((int) run.steps())).isNotEmpty();
        }
    }

    @Test
    void shouldStoreNothingOfAStepWhoseRewardsFailedAndContinueOnceTheyWork() throws IOException {
        AtomicBoolean works = new AtomicBoolean();
        try (LoopbackEnvironment environment = new LoopbackEnvironment(
                ScriptedGame.MESSAGE_SCHEMA,
                () -> ScriptedGame.answering(
                        move -> ScriptedGame.observation("Again.", works.get() ? 1.0 + move.length() : null, false)))) {
            Path recipe = recipe(environment);
            TrainedRun run = new TrainedRun(folder.resolve("run"));
            assertThat(Steel.expectFailure("train", recipe, "--dir", run.dir(), "--workers", 1))
                    .contains("sent the reward null for every move", "add a reward program");
            assertThat(run.steps()).isZero();

            works.set(true);
            Steel.ok("train", recipe, "--dir", run.dir(), "--workers", 1, "--resume");
            assertThat(Steel.metric(run.dir(), 1, "reward")).isPositive();
        }
    }

    @Test
    void shouldNotApplyAFirstStepInWhichNoEpisodeGetsAReward() throws IOException {
        try (LoopbackEnvironment environment = new LoopbackEnvironment(
                ScriptedGame.MESSAGE_SCHEMA,
                () -> ScriptedGame.answering(move -> ScriptedGame.error("VALIDATION_ERROR", "Invalid message")))) {
            TrainedRun run = new TrainedRun(folder.resolve("run"));

            assertThat(Steel.expectFailure("train", recipe(environment), "--dir", run.dir(), "--workers", 1))
                    .contains("no episode of step 1 got a reward", "grpo.reward.command");
            assertThat(run.steps()).isZero();
        }
    }

    /** Its third reply is too long for the episode, and makes an entry of several chunks. */
    private static LoopbackEnvironment randomGame() {
        return new LoopbackEnvironment(ScriptedGame.MESSAGE_SCHEMA, () -> {
            AtomicInteger moves = new AtomicInteger();
            return ScriptedGame.answering(move -> ScriptedGame.observation(
                    moves.incrementAndGet() < 3
                            ? "Score " + ThreadLocalRandom.current().nextInt(10)
                            : "é".repeat(100_000),
                    Math.random(),
                    false));
        });
    }

    private Process start(Path recipe, TrainedRun run, int workers, int timeoutSeconds, Object... more)
            throws IOException {
        List<Object> arguments =
                new ArrayList<>(List.of("train", recipe, "--dir", run.dir(), "--workers", workers, "--resume"));
        arguments.addAll(List.of(more));
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:+UseSerialGC"), arguments)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("node.log").toFile());
        builder.environment().put("STEEL_ENVIRONMENT_TIMEOUT", String.valueOf(timeoutSeconds));
        return builder.start();
    }

    private String log() throws IOException {
        return Files.readString(folder.resolve("node.log"));
    }

    private void killEverything(Process node, LoopbackEnvironment environment, TrainedRun run, int step)
            throws Exception {
        try {
            whileAnActionWaits(environment, run, step, () -> SteelProcess.kill(node));
        } finally {
            node.destroyForcibly();
        }
        assertThat(run.steps()).isLessThan(STEPS);
    }

    private static long steps(TrainedRun run) {
        try {
            return run.steps();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private interface Disturbance {
        void run() throws Exception;
    }

    /** Disturbs the run in the middle of an episode, once it has recorded a step. */
    private void whileAnActionWaits(LoopbackEnvironment environment, TrainedRun run, int step, Disturbance disturbance)
            throws Exception {
        CompletableFuture<Void> reached = new CompletableFuture<>();
        CompletableFuture<Void> disturbed = new CompletableFuture<>();
        environment.setFaults(message -> {
            if (LoopbackEnvironment.isAction(message) && steps(run) >= step) {
                reached.complete(null);
                disturbed.join();
            }
            return LoopbackEnvironment.Fault.NONE;
        });
        try {
            assertThat(reached).as(log()).succeedsWithin(Duration.ofMinutes(4));
            disturbance.run();
        } finally {
            environment.setFaults(message -> LoopbackEnvironment.Fault.NONE);
            disturbed.complete(null);
        }
    }
}
