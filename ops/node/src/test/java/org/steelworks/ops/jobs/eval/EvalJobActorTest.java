package org.steelworks.ops.jobs.eval;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.spec.Thinking;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.eval.run.EvalRun;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.run.ExampleOptions;
import org.steelworks.eval.run.PromptOptions;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.Style;
import org.steelworks.ops.platform.health.ExclusionMark;
import org.steelworks.ops.run.finetune.EvalRewards;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.scores.Score;
import org.steelworks.ops.run.scores.ScoresFile;
import org.steelworks.ops.testkit.TinyModel;

/** Tests evaluation jobs with real evaluation processes. */
@Timeout(400)
class EvalJobActorTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int QUESTIONS = 90;

    @TempDir
    Path temp;

    private ActorTestKit kit;
    private TestProbe<RunUpdate> scheduler;

    @BeforeEach
    void start() throws IOException {
        kit = ActorKits.create();
        scheduler = kit.createTestProbe(RunUpdate.class);
        TinyModel.write(temp.resolve("model"));
        StringBuilder table = new StringBuilder(",Question,A,B,C,D,Answer\n");
        for (int i = 0; i < QUESTIONS; i++) {
            table.append(i + "," + i + "加二," + (i + 2) + "," + i + "," + (i + 1) + "," + (i + 3) + ",A\n");
        }
        Files.createDirectories(temp.resolve("exam/test"));
        Files.writeString(temp.resolve("exam/test/arts.csv"), table);
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private ActorRef<RunCommand> launch(String model, boolean resume, long fence) {
        return launch(model, "", resume, fence);
    }

    private ActorRef<RunCommand> launch(String model, String extraKeys, boolean resume, long fence) {
        return launch("model: " + model + ", tasks: [cmmlu], data: exam, partial: true" + extraKeys, fence, resume);
    }

    private ActorRef<RunCommand> launch(String keys, long fence, boolean resume) {
        String recipe = "kind: eval\neval: {" + keys + "}\n";
        RunRequest request = new RunRequest(
                new JobId("eval-1"),
                RunRecipes.reader().read(recipe, "eval.yaml", temp, Overrides.none()),
                temp.resolve("job"),
                resume,
                0,
                fence,
                scheduler.getRef(),
                kit.system().ignoreRef(),
                false,
                false);
        return kit.spawn(EvalJob.launch(request, observation -> {}, Clock.systemUTC()), DispatcherSelector.blocking());
    }

    private <T extends RunUpdate> T await(Class<T> kind) {
        RunUpdate update = scheduler.receiveMessage(TIMEOUT);
        while (!kind.isInstance(update)) {
            assertThat(update).isNotInstanceOf(RunUpdate.Failed.class);
            update = scheduler.receiveMessage(TIMEOUT);
        }
        return kind.cast(update);
    }

    private static Stream<ProcessHandle> evalProcesses() {
        return ProcessHandle.current()
                .children()
                .filter(child -> commandLine(child).contains(EvalMain.class.getName()));
    }

    /** {@link ProcessHandle#info} cuts a command line off within the class path. */
    private static String commandLine(ProcessHandle process) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(process.pid()), "cmdline"));
        } catch (IOException ended) {
            return "";
        }
    }

    /** Reads the sample files, keyed by file name without the timestamp. */
    private static Map<String, String> samples(Path results) throws IOException {
        Map<String, String> samples = new TreeMap<>();
        try (Stream<Path> files = Files.walk(results)) {
            for (Path file :
                    files.filter(file -> file.toString().endsWith(".jsonl")).toList()) {
                samples.put(file.getFileName().toString().replaceFirst("_20.*", ""), Files.readString(file));
            }
        }
        return samples;
    }

    @Test
    void shouldKillAProcessThatHangsButNotOneThatWaitsForARequest() throws Exception {
        String recipe = RunRecipes.reader()
                .read(
                        "kind: eval\neval: {model: model, tasks: [cmmlu], data: exam, partial: true}\n",
                        "eval.yaml",
                        temp,
                        Overrides.none())
                .resolvedYaml();
        CompletableFuture<String> ready = new CompletableFuture<>();
        CompletableFuture<String> exit = new CompletableFuture<>();
        Duration limit = Duration.ofSeconds(8);
        EvalProcess process = EvalProcess.start(
                new EvalMain.Begin(recipe, temp.toString(), 0),
                0,
                false,
                temp.resolve("log"),
                limit,
                ready::complete,
                exit::complete);
        try {
            assertThat(ready).succeedsWithin(TIMEOUT).asString().startsWith(EvalMain.METADATA_PREFIX);
            assertThat(exit.copy()).failsWithin(limit.plusSeconds(2));

            long pid = evalProcesses().findFirst().orElseThrow().pid();
            assertThat(new ProcessBuilder("kill", "-STOP", Long.toString(pid))
                            .start()
                            .waitFor())
                    .isZero();

            assertThat(exit).succeedsWithin(TIMEOUT).asString().startsWith("its process hung and was killed");
        } finally {
            process.kill();
        }
    }

    /** Prints whether it has progressed while a thread was blocked in native code, and while one computed. */
    static final class Activity {
        public static void main(String[] arguments) throws Exception {
            ProcessActivity activity = new ProcessActivity();
            Daemons.start(
                    "blocked", () -> System.out.println(new Scanner(System.in, StandardCharsets.UTF_8).hasNext()));
            while (activity.hasProgressed()) {
                Thread.sleep(100);
            }
            System.out.println("still");
            Daemons.start(
                    "busy",
                    () -> System.out.println(Stream.generate(Math::random).anyMatch(value -> value > 1)));
            while (!activity.hasProgressed()) {
                Thread.sleep(100);
            }
            System.out.println("busy");
        }
    }

    @Test
    void shouldTellWorkFromABlockedThread() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-cp",
                System.getProperty("java.class.path"),
                Activity.class.getName());
        try (ChildProcess child = ChildProcess.start(builder).withDeadline(TIMEOUT)) {
            assertThat(child.stdout()).hasContent("still\nbusy\n");
        }
    }

    @Test
    void shouldMatchASingleProcessDespiteKills() throws IOException {
        EvalRun.run(
                EvalSpec.of(temp.resolve("model"), List.of(EvalTask.CMMLU), temp.resolve("exam"), temp.resolve("alone"))
                        .withPromptOptions(new PromptOptions(false, false, true)),
                (task, done, total) -> {});
        kit.spawn(EvalHost.create(1, temp.resolve("node-1"), true), DispatcherSelector.blocking());
        kit.spawn(EvalHost.create(1, temp.resolve("node-2"), true), DispatcherSelector.blocking());

        ActorRef<RunCommand> first = launch("model", false, 1);
        assertThat(await(RunUpdate.UnitProgress.class).unitsTotal()).isEqualTo(QUESTIONS);
        evalProcesses().forEach(ProcessHandle::destroyForcibly);
        RunUpdate.UnitProgress progressAfterKill = await(RunUpdate.UnitProgress.class);
        kit.stop(first, TIMEOUT);
        ActorRef<RunCommand> second = launch("model", true, 2);

        assertThat(await(RunUpdate.UnitProgress.class).unitsDone())
                .isGreaterThanOrEqualTo(progressAfterKill.unitsDone());
        assertThat(await(RunUpdate.Finished.class).step()).isEqualTo(QUESTIONS);
        assertThat(samples(temp.resolve("job/results"))).hasSize(1).isEqualTo(samples(temp.resolve("alone")));
        assertThat(EvalScores.read(temp.resolve("job")).get("cmmlu_arts")).containsOnlyKeys("acc");

        // the scheduler may stop before it receives the job's result
        kit.stop(second, TIMEOUT);
        launch("model", true, 3);
        assertThat(await(RunUpdate.Finished.class).step()).isEqualTo(QUESTIONS);
    }

    /** The short form is {@code CheckpointCurveSystemTest}. */
    @Test
    @Tag("long")
    void shouldScoreCheckpointsAsTheyAppearEvenIfTheRunDeletesThem() throws Exception {
        Path run = temp.resolve("run");
        TinyModel.writeRun(run, 1);
        Files.writeString(run.resolve("recipe.resolved.yaml"), "kind: pretrain\n");
        for (String file : List.of("vocab.json", "merges.txt", "tokenizer_config.json")) {
            Files.createDirectories(run.resolve("tokenizer"));
            Files.copy(
                    TinyModel.tokenizer().resolve(file),
                    run.resolve("tokenizer").resolve(file));
        }
        EvalRun.run(
                EvalSpec.of(run, List.of(EvalTask.CMMLU), temp.resolve("exam"), temp.resolve("alone"))
                        .withPromptOptions(new PromptOptions(false, false, true))
                        .withLimit(12),
                (task, done, total) -> {});
        kit.spawn(EvalHost.create(1, temp.resolve("node"), true), DispatcherSelector.blocking());

        String allCheckpointsKeys = ", limit: 12, checkpoints: all";
        ActorRef<RunCommand> first = launch("run", allCheckpointsKeys, false, 1);
        await(RunUpdate.UnitProgress.class);
        new DirectoryStore(run.resolve("checkpoints")).delete("step-00000001");
        kit.stop(first, TIMEOUT);
        launch("run", allCheckpointsKeys, true, 2);
        while (await(RunUpdate.UnitProgress.class).message().isEmpty()) {}
        assertThat(run.resolve("scoring-eval-1")).doesNotExist();
        assertThat(samples(temp.resolve("job/results"))).isEqualTo(samples(temp.resolve("alone")));
        TinyModel.writeCheckpoints(run, 2);
        Files.writeString(run.resolve("events.jsonl"), "{\"type\":\"ended\",\"reason\":\"the last step is done\"}\n");

        assertThat(await(RunUpdate.Finished.class).step()).isEqualTo(24);
        assertThat(ScoresFile.read(run)).extracting(Score::step).containsExactly(1L, 2L);
    }

    /** The previous checkpoint's results look new if file times are coarse, or after a kill between two checkpoints. */
    @Test
    void shouldScoreACheckpointWithoutMetadataEvenIfResultsLookNew() throws IOException {
        Files.writeString(
                TinyModel.writeRun(temp.resolve("run"), 1).resolve("recipe.resolved.yaml"), "kind: pretrain\n");
        TestProbe<EvalProtocol.Order> host = kit.createTestProbe();
        kit.system().receptionist().tell(Receptionist.register(EvalProtocol.KEY, host.getRef()));
        launch("run", ", checkpoints: all", false, 1);
        EvalProtocol.Order order = host.receiveMessage(TIMEOUT);
        Path results = Files.createDirectories(temp.resolve("job/results/earlier"));
        Files.writeString(results.resolve("results_2025.json"), "{}");
        EvalMetadata metadata = new EvalMetadata("digest", Map.of(), Map.of("cmmlu_arts", 4L), Map.of());

        order.replyTo().tell(new EvalProtocol.Ready(order.process(), metadata.toJson()));

        while (order.task().isEmpty()) {
            order = host.receiveMessage();
        }
        assertThat(order)
                .extracting(EvalProtocol.Order::task, EvalProtocol.Order::from, EvalProtocol.Order::to)
                .containsExactly("cmmlu_arts", 0L, 4L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "null", "{\"identity\": \"ab", "{\"samples\": {}}"})
    void shouldFailOnCorruptMetadataWithoutOverwritingIt(String damaged) throws IOException {
        Path file = Files.createDirectories(temp.resolve("job")).resolve("evaluation.json");
        Files.writeString(file, damaged);

        launch("model", true, 2);

        assertThat(await(RunUpdate.Failed.class).reason())
                .contains(file + " cannot be read", "submit the evaluation again");
        assertThat(file).hasContent(damaged);
    }

    @Test
    void shouldReportWhyNoNodeCanLoadTheModel() {
        kit.spawn(EvalHost.create(1, temp.resolve("node"), true), DispatcherSelector.blocking());

        launch("elsewhere", false, 1);

        RunUpdate update = scheduler.receiveMessage(TIMEOUT);
        while (update instanceof RunUpdate.Waiting) {
            update = scheduler.receiveMessage(TIMEOUT);
        }
        assertThat(((RunUpdate.Failed) update).reason()).contains("elsewhere: there is no such folder");
    }

    @Test
    void shouldMatchASingleProcessOnPiqaBitsPerByteAndCustomExamples() throws IOException {
        Map<String, String> files = Map.of(
                "piqa/valid.csv", "goal,sol1,sol2,label\nDry a cup,Soak it,Wipe it,1\nBoil,Heat it,Cool it,0\n",
                "bpb/text.txt", "A line of text. ".repeat(40),
                "examples/sums.csv", "question,answer\n2+2?,4\n");
        for (Map.Entry<String, String> file : files.entrySet()) {
            Path path = temp.resolve("own").resolve(file.getKey());
            Files.createDirectories(path.getParent());
            Files.writeString(path, file.getValue());
        }
        List<EvalTask> tasks = List.of(EvalTask.PIQA, EvalTask.BITS_PER_BYTE, EvalTask.EXAMPLES);
        EvalRun.run(
                EvalSpec.of(temp.resolve("model"), tasks, temp.resolve("own"), temp.resolve("alone"))
                        .withPromptOptions(new PromptOptions(
                                false,
                                false,
                                false,
                                false,
                                Style.ORIGINAL,
                                "",
                                EvalRewards.named("gsm8k"),
                                Thinking.AUTO,
                                ExampleOptions.DEFAULT)),
                (task, done, total) -> {});
        kit.spawn(EvalHost.create(2, temp.resolve("node-1"), true), DispatcherSelector.blocking());

        launch("model: model, tasks: [piqa, bpb, examples], data: own, reward: gsm8k", 1, false);

        assertThat(await(RunUpdate.Finished.class).step()).isEqualTo(2 + 3 + 1);
        assertThat(samples(temp.resolve("job/results"))).hasSize(3).isEqualTo(samples(temp.resolve("alone")));
        assertThat(EvalScores.read(temp.resolve("job")).get("piqa")).containsOnlyKeys("acc", "acc_norm");
    }

    @Test
    void shouldNotEvaluateOnAnExcludedDevice() throws IOException {
        Path node = temp.resolve("node");
        new ExclusionMark(node, 0).write(new Exclusion(Reason.plain("ECC errors"), false, 0));
        kit.spawn(EvalHost.create(1, node, true), DispatcherSelector.blocking());
        TestProbe<Receptionist.Listing> listings = kit.createTestProbe();
        kit.system().receptionist().tell(Receptionist.subscribe(EvalProtocol.KEY, listings.getRef()));
        Set<ActorRef<EvalProtocol.Order>> hosts = Set.of();
        while (hosts.isEmpty()) {
            hosts = listings.receiveMessage(TIMEOUT).getServiceInstances(EvalProtocol.KEY);
        }
        TestProbe<EvalProtocol.Report> reports = kit.createTestProbe();

        hosts.iterator()
                .next()
                .tell(new EvalProtocol.Order("p", "kind: eval", "", 0, 0, reports.getRef(), false, false, List.of()));

        assertThat(reports.expectMessageClass(EvalProtocol.Ended.class, TIMEOUT).why())
                .isEqualTo(EvalProtocol.Why.BUSY);
    }

    @Test
    void shouldStayWithinItsGrantAndLeaveADeviceThatARunClaims() {
        ActorRef<EvalHost.Command> host =
                kit.spawn(EvalHost.create(1, temp.resolve("node"), true), DispatcherSelector.blocking());
        ActorRef<RunCommand> job = launch("model", false, 1);
        job.tell(new RunCommand.Scale(0));
        while (!await(RunUpdate.Waiting.class).cause().is(ReasonCode.WAITS_FOR_GRANT)) {}

        job.tell(new RunCommand.Scale(1));
        ProcessHandle process =
                scheduler.awaitAssert(TIMEOUT, () -> evalProcesses().findAny().orElseThrow());
        host.tell(new EvalHost.SlotUse(0, true));
        process.onExit().join();
        while (await(RunUpdate.Waiting.class).cause().isEmpty()) {}
        assertThat(evalProcesses()).isEmpty();

        host.tell(new EvalHost.SlotUse(0, false));
        assertThat(await(RunUpdate.Finished.class).step()).isEqualTo(QUESTIONS);
    }
}
