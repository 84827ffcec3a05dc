package org.steelworks.data.clean.actor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.clean.flow.InputSet;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.flow.PrepareFlow;
import org.steelworks.data.clean.flow.PrepareProgress;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.flow.ProgressListener;
import org.steelworks.data.clean.flow.ProgressListener.EventType;
import org.steelworks.data.clean.flow.ProgressListener.NodeEvent;
import org.steelworks.data.clean.recipe.RecipeText;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.unit.DurableStore;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitTally;

/** Tests preprocessing on data nodes. Real and fake hosts are discovered through the receptionist, as in a cluster. */
@InterruptAfter(120)
class DataNodesActorTest {
    private static final Duration WAIT = Duration.ofSeconds(20);
    private static final RecipeText RECIPE = new RecipeText(
            "/recipes/short.yaml",
            """
            process:
              - clean_email_mapper:
              - text_length_filter:
                  min_len: 12
              - document_deduplicator:
            """);

    @TempDir
    Path temp;

    private ActorTestKit kit;
    private final List<NodeEvent> nodeEvents = Collections.synchronizedList(new ArrayList<>());
    private final List<PrepareProgress> progressUpdates = Collections.synchronizedList(new ArrayList<>());
    private final ProgressListener listener = new ProgressListener() {
        @Override
        public void progress(PrepareProgress progress) {
            progressUpdates.add(progress);
        }

        @Override
        public void node(NodeEvent event) {
            nodeEvents.add(event);
        }
    };

    @BeforeEach
    void start() throws IOException {
        kit = ActorTestKit.create();
        Path raw = Files.createDirectories(temp.resolve("raw"));
        for (int file = 0; file < 3; file++) {
            StringBuilder lines = new StringBuilder();
            for (int i = 0; i < 200; i++) {
                lines.append(
                        i % 17 == 0
                                ? "{broken\n"
                                : "{\"text\": \"%s number %d of %d\"}%n"
                                        .formatted(i % 5 == 0 ? "a@b.cc" : "some words", i % 90, file % 2));
            }
            Files.writeString(raw.resolve("part-" + file + ".jsonl"), lines);
        }
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private PrepareSpec spec(String out) {
        InputSet set = new InputSet(
                "texts",
                List.of(temp.resolve("raw")),
                RawFormat.AUTO,
                RECIPE.read().recipe(),
                RECIPE.read().digest());
        return PrepareSpec.of(List.of(set), temp.resolve(out), 2)
                .withTrace(true)
                .withUnitBytes(1500);
    }

    private Map<String, String> referenceResult() throws Exception {
        PrepareResults.of(PrepareRun.start(spec("whole"), kit.system(), ProgressListener.NONE));
        return result("whole");
    }

    private PrepareRun onNodes(String out) {
        return PrepareRun.onDataNodes(spec(out), RECIPE, PrepareSteps.IN_PROCESS, kit.system(), listener);
    }

    private Map<String, String> result(String out) throws IOException {
        return PrepareResults.files(temp.resolve(out));
    }

    private ActorRef<UnitHost.Command> host(int threads) {
        return kit.spawn(UnitHost.create(threads));
    }

    /** Registers a test probe as a host. */
    private TestProbe<UnitHost.Command> fakeHost() {
        TestProbe<UnitHost.Command> probe = kit.createTestProbe(UnitHost.Command.class);
        TestProbe<Receptionist.Registered> registered = kit.createTestProbe(Receptionist.Registered.class);
        kit.system().receptionist().tell(Receptionist.register(UnitHost.KEY, probe.getRef(), registered.getRef()));
        registered.receiveMessage(WAIT);
        return probe;
    }

    private static UnitHost.Do order(TestProbe<UnitHost.Command> fakeHost) {
        return (UnitHost.Do) fakeHost.receiveMessage(WAIT);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldGiveTheSameBytesOnAnyNumberOfNodes(int hosts) throws Exception {
        for (int i = 0; i < hosts; i++) {
            host(1 + i);
        }

        PrepareReport report = PrepareResults.of(onNodes("out"));

        assertThat(result("out")).isEqualTo(referenceResult());
        assertThat(report.total().quarantined()).isEqualTo(36);
        assertThat(progressUpdates.get(progressUpdates.size() - 1).bytesDone())
                .isEqualTo(progressUpdates.get(0).bytesTotal());
        assertThat(progressUpdates).extracting(PrepareProgress::nodes).contains(hosts);
        assertThat(nodeEvents)
                .extracting(NodeEvent::type)
                .containsOnly(EventType.JOINED)
                .hasSize(hosts);
    }

    @Test
    void shouldReassignUnitsOfALostNodeAndIgnoreItsLateResults() throws Exception {
        TestProbe<UnitHost.Command> paused = fakeHost();
        PrepareRun run = onNodes("out");
        UnitHost.Do first = order(paused);
        UnitHost.Do second = order(paused);
        paused.stop();
        Awaitility.await().atMost(WAIT).until(() -> moved() >= 2);

        // The lost node keeps working and reporting after its units were reassigned.
        attempt(first.order());
        first.replyTo().tell(new UnitReport.Failed(first.order().attempt(), "from the grave"));
        host(2);
        PrepareResults.of(run);

        assertThat(result("out")).isEqualTo(referenceResult());
        assertThat(nodeEvents).extracting(NodeEvent::type).doesNotContain(EventType.FAILED);
        Map<String, String> before = result("out");
        assertThatThrownBy(() -> attempt(second.order())).isInstanceOf(CompletionException.class);
        assertThat(result("out")).isEqualTo(before);
    }

    private long moved() {
        return List.copyOf(nodeEvents).stream()
                .filter(event -> event.type() == EventType.MOVED
                        && event.reason().english().contains("is done elsewhere"))
                .count();
    }

    /** Processes a work unit locally, without checking whether it has been reassigned. */
    private UnitTally attempt(UnitOrder order) {
        var executor = Executors.newSingleThreadExecutor();
        try {
            return new PrepareFlow(
                            order.plan(RECIPE.read().recipe(), 1),
                            order.unitFolder(),
                            new DurableStore(),
                            executor,
                            System::nanoTime)
                    .run(order.unit(), order.attempt(), kit.system(), bytes -> {})
                    .toCompletableFuture()
                    .join();
        } finally {
            executor.shutdown();
        }
    }

    @Test
    void shouldWaitWithAReasonWhileNoNodeCanDoAUnit() throws Exception {
        PrepareRun run = onNodes("out");
        TestProbe<UnitHost.Command> unfit = fakeHost();
        for (int i = 0; i < 2; i++) {
            UnitHost.Do order = order(unfit);
            order.replyTo()
                    .tell(new UnitReport.Returned(
                            order.order().attempt(), UnitReport.Why.UNFIT, "the input file x is missing there"));
        }
        Awaitility.await()
                .atMost(WAIT)
                .until(() -> !progressUpdates.isEmpty()
                        && progressUpdates
                                .get(progressUpdates.size() - 1)
                                .blockedReason()
                                .english()
                                .contains("this node: the input file x is missing there"));
        assertThat(progressUpdates.get(0).blockedReason().english()).startsWith("the job waits for a data node");
        assertThat(nodeEvents).extracting(NodeEvent::type).contains(EventType.REFUSED, EventType.MOVED);

        host(2);
        PrepareResults.of(run);

        assertThat(progressUpdates
                        .get(progressUpdates.size() - 1)
                        .blockedReason()
                        .english())
                .isEmpty();
        assertThat(result("out")).isEqualTo(referenceResult());
    }

    /** Registers a host that replies to every work request with {@code answer} applied to the attempt ID. */
    private void registerStubHost(Function<String, UnitReport> answer) {
        ActorRef<UnitHost.Command> host = kit.spawn(Behaviors.receive(UnitHost.Command.class)
                .onMessage(UnitHost.Do.class, order -> {
                    order.replyTo().tell(answer.apply(order.order().attempt()));
                    return Behaviors.same();
                })
                .build());
        kit.system().receptionist().tell(Receptionist.register(UnitHost.KEY, host));
    }

    @Test
    void shouldFailWhenAUnitFailsAgainAndAgain() {
        registerStubHost(attempt -> new UnitReport.Failed(attempt, "the disk is full"));

        assertThatThrownBy(() -> PrepareResults.of(onNodes("out")))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("failed 3 times: the disk is full");
        assertThat(nodeEvents).extracting(NodeEvent::type).contains(EventType.FAILED);
    }

    @Test
    void shouldRejectACompletionWithoutOutputFiles() {
        registerStubHost(attempt -> new UnitReport.Done(attempt, UnitTally.NONE));

        assertThatThrownBy(() -> PrepareResults.of(onNodes("out")))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("the output path must lead to the same files on all data nodes");
    }

    @Test
    void shouldCancelRemoteUnitsOnStop() throws Exception {
        TestProbe<UnitHost.Command> fakeHost = fakeHost();
        PrepareRun run = onNodes("out");
        UnitHost.Do order = order(fakeHost);

        run.stop();

        fakeHost.expectTerminated(order.replyTo(), WAIT);
        assertThatThrownBy(() -> PrepareResults.of(run))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("was stopped");
    }

    @Test
    void shouldMakeAnAttemptOnceHoweverOftenItIsOrdered() throws Exception {
        TestProbe<UnitHost.Command> fakeHost = fakeHost();
        PrepareRun run = onNodes("out");
        UnitOrder order = order(fakeHost).order();
        // Stop the run, so that the host receives only this test's requests.
        run.stop();
        assertThatThrownBy(() -> PrepareResults.of(run)).hasMessageContaining("was stopped");
        ActorRef<UnitHost.Command> host = host(1);
        TestProbe<UnitReport> requester = kit.createTestProbe(UnitReport.class);
        UnitHost.Do request = new UnitHost.Do(order, requester.getRef());

        host.tell(request);
        host.tell(request);
        UnitReport end = end(requester);
        assertThat(end).isInstanceOf(UnitReport.Done.class);
        Path documents = order.unitFolder().part(order.piece().number(), UnitFolder.Part.DOCUMENTS);
        Object written = Files.readAttributes(documents, "unix:ino").get("ino");
        host.tell(request);

        assertThat(end(requester)).isEqualTo(end);
        assertThat(Files.readAttributes(documents, "unix:ino").get("ino")).isEqualTo(written);
    }

    private static UnitReport end(TestProbe<UnitReport> requester) {
        UnitReport report = requester.receiveMessage(WAIT);
        while (report instanceof UnitReport.Read) {
            report = requester.receiveMessage(WAIT);
        }
        return report;
    }

    @Test
    void shouldRefuseAnUnusableOrderWithAReason() throws Exception {
        TestProbe<UnitHost.Command> fakeHost = fakeHost();
        PrepareRun run = onNodes("out");
        UnitOrder order = order(fakeHost).order();
        run.stop();
        assertThatThrownBy(() -> PrepareResults.of(run)).hasMessageContaining("was stopped");
        ActorRef<UnitHost.Command> host = host(1);
        Path input = Path.of(order.piece().path());

        Files.writeString(input, Files.readString(input) + "\n");
        assertThat(refusal(host, order, "longer")).contains(input.toString(), "bytes there");
        Files.delete(input);
        assertThat(refusal(host, order, "missing")).contains(input + " is missing there");
        UnitOrder foreign = new UnitOrder("", "nobody", order.folder(), order.rules(), order.piece(), null);
        assertThat(refusal(host, foreign, "foreign")).contains(order.folder(), "is not this job's folder on that node");
    }

    @Test
    void shouldRefuseARecipeWithADifferentDigest() throws Exception {
        TestProbe<UnitHost.Command> fakeHost = fakeHost();
        PrepareRun run = onNodes("out");
        UnitOrder order = order(fakeHost).order();
        run.stop();
        assertThatThrownBy(() -> PrepareResults.of(run)).hasMessageContaining("was stopped");
        UnitOrder.Rules rules = order.rules();
        UnitOrder.Rules other = new UnitOrder.Rules(
                rules.recipe(),
                "0".repeat(32),
                rules.set(),
                rules.textField(),
                rules.reading(),
                rules.traceDocuments(),
                rules.longestLine());

        assertThat(refusal(
                        host(1),
                        new UnitOrder("", order.owner(), order.folder(), other, order.piece(), null),
                        "other models"))
                .contains("model files", rules.recipe().file());
    }

    private String refusal(ActorRef<UnitHost.Command> host, UnitOrder order, String attempt) {
        TestProbe<UnitReport> requester = kit.createTestProbe(UnitReport.class);
        host.tell(new UnitHost.Do(
                new UnitOrder(attempt, order.owner(), order.folder(), order.rules(), order.piece(), null),
                requester.getRef()));
        UnitReport.Returned returned = requester.expectMessageClass(UnitReport.Returned.class, WAIT);
        assertThat(returned.why()).isEqualTo(UnitReport.Why.UNFIT);
        return returned.reason();
    }

    @Test
    void shouldSpreadTheSearchOverNodesAndSurviveTheLossOfOne() throws Exception {
        Files.write(
                temp.resolve("raw/many.jsonl"),
                IntStream.range(0, 70_000)
                        .mapToObj(i -> "{\"text\": \"document number " + i % 50_000 + "\"}")
                        .toList());
        PrepareSpec spec = spec("out").withTrace(false).withUnitBytes(400_000);
        host(1);
        CompletableFuture<SearchTask> lost = new CompletableFuture<>();
        ActorRef<UnitHost.Command> dying = kit.spawn(
                Behaviors.receive(UnitHost.Command.class)
                        .onMessage(UnitHost.Do.class, order -> {
                            if (order.order().search() != null) {
                                lost.complete(order.order().search());
                                return Behaviors.stopped();
                            }
                            order.replyTo()
                                    .tell(new UnitReport.Done(order.order().attempt(), attempt(order.order())));
                            return Behaviors.same();
                        })
                        .build(),
                DispatcherSelector.blocking());
        kit.system().receptionist().tell(Receptionist.register(UnitHost.KEY, dying));

        PrepareResults.of(PrepareRun.onDataNodes(spec, RECIPE, PrepareSteps.IN_PROCESS, kit.system(), listener));

        assertThat(lost).isCompletedWithValueMatching(task -> task.stage().size() == 5);
        assertThat(nodeEvents)
                .anyMatch(event -> event.reason().english().contains("of the duplicate search is done elsewhere"));
        assertThat(Files.readAllLines(temp.resolve("out/texts.jsonl")).stream()
                        .filter(line -> line.contains("document number"))
                        .toList())
                .isEqualTo(Files.readAllLines(temp.resolve("raw/many.jsonl")).subList(0, 50_000));
    }
}
